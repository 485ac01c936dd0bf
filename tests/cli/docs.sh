#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: each line of shell that README.md and docs/ show does what it says there, the files that
# they name are there, and README.md's figures are those of docs/BENCHMARKS.md.
#
# A block of shell is run command by command, in a folder with the project's README.md and beside a
# new server for each page; if the page names the port 8081, a second one serves there, and if it
# names 8083 too, the three from 8081 share a store, started by the page's own command. If it starts
# a server with a file of tokens, so is this one. A command may have several lines. Lines that begin
# with "#> " are its output; ... stands for any text, and alone in the last line for any more lines.
# The commands of a crontab are run once. /backup is a folder of the test. A bucket of S3 is a
# stand-in that checks signatures. If the page starts a server with a certificate, so is this one,
# and the page says how to make the certificate.
#
# With ARYAVARTH_PAGE=docs/NAME.md, only the lines of that page are run.
only_page=${ARYAVARTH_PAGE-}
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

# Whether the lines of file $2 are those of file $1.
matches() {
	awk -v wanted_file="$1" '
		function fits(line, wanted,    n, parts, i, at) {
			n = split(wanted, parts, /\.\.\./)
			if (n == 1)
				return line == wanted
			if (substr(line, 1, length(parts[1])) != parts[1])
				return 0
			line = substr(line, length(parts[1]) + 1)
			for (i = 2; i < n; i++) {
				at = index(line, parts[i])
				if (at == 0)
					return 0
				line = substr(line, at + length(parts[i]))
			}
			return length(line) >= length(parts[n]) &&
				substr(line, length(line) - length(parts[n]) + 1) == parts[n]
		}
		BEGIN {
			while ((getline wanted < wanted_file) > 0)
				lines[++count] = wanted
		}
		{
			sub(/\r$/, "")
			if (NR > count ? lines[count] != "..." : !fits($0, lines[NR]))
				wrong = 1
		}
		END { exit wrong || NR < count }' "$2"
}

# The comparison finds a difference.
cd "$work" || exit 1
echo '{"a":...,"b":2}' >pattern
echo '{"a":1,"b":2}' >right
echo '{"a":1,"b":3}' >wrong
matches pattern right || fail "the comparison refuses what fits"
matches pattern wrong && fail "the comparison takes what does not fit"

# Compares what the last command printed with what the page shows.
compare() {
	[ -n "$command" ] || return
	[ "$result" -eq 0 ] || fail "$page: $command: exit status $result"
	matches shown printed || {
		fail "$page: $command"
		sed 's/^/  shown:   /' shown
		sed 's/^/  printed: /' printed
		echo
	}
	compared=$((compared + 1))
}

# Copies file $1, with the addresses of the servers of this test.
localize() {
	here=http://127.0.0.1
	sed -e "s|https://localhost:8080|https://localhost:${server_url##*:}|g" \
		-e "s|$here:8080|$server_url|g" -e "s|$here:8081|$copy_url|g" \
		-e "s|$here:8082|$second_url|g" -e "s|$here:8083|$third_url|g" \
		-e "s|https://archive.s3.eu-west-1.amazonaws.com|$bucket_url|g" \
		-e "s|/backup|$PWD/backup|g" \
		-e 's/(sleep 1; aryavarth set/(wait_for is_watched; aryavarth set/' \
		-e 's/^sleep 3$/wait_for knows_tokens/' "$1"
}

# Where a page sleeps, the test waits for the event that the page means.
is_watched() {
	command curl -s "$server_url/metrics" | grep -q '^aryavarth_watchers [1-9]'
}
knows_tokens() {
	command curl -s -u "web:$(cat web.token)" "$server_url/whoami" | grep -q public/
}

# Prints what there is to run in file $1.
commands_of() {
	localize "$1" | awk '
		/^```/ {
			kind = $0 == "```sh" || $0 == "```crontab" ? substr($0, 4) : ""
			next
		}
		kind == "crontab" && !/^[A-Z]*=/ {
			for (i = 0; i < 5; i++)
				sub(/^[^ ]+ +/, "")
			$0 = "(" $0 ")"
		}
		kind != "" { print }'
}

# Whether the shell needs more lines than $1 to run it.
is_unfinished() {
	case $1 in
	*\\) return 0 ;;
	*"<<'END'"*)
		[ "$(printf '%s\n' "$1" | tail -n 1)" != END ]
		return
		;;
	esac
	! sh -n -c "$1" 2>/dev/null
}

# Prints where the server listens whose messages are in file $1.
url_in() {
	sed -n 's/.*event=listening address=\([^ ]*\).*/http:\/\/\1/p' "$1"
}

# Starts a second server, which the page calls a copy. Sets $copy_url.
serve_copy() {
	"$aryavarth" serve --listen 127.0.0.1:0 --threads 1 --dir copied 2>copied.log >/dev/null \
		</dev/null &
	copy_pid=$!
	wait_for grep -q 'event=serving' copied.log || fail "the second server does not serve"
	copy_url=$(url_in copied.log)
}

# Starts what stands in for a bucket of S3. Sets $bucket_url.
serve_bucket() {
	python3 "$top/tests/lib/s3_mock.py" bucket.url 2>bucket.log &
	copy_pid="$copy_pid $!"
	wait_for test -s bucket.url || fail "there is no bucket"
	bucket_url=$(cat bucket.url)
}

# Starts the machines a, b and c of page $1 as it says, on this computer.
serve_cluster() {
	# Every test has loopback addresses of its own, on which every port is free.
	net=127.$(($$ % 250 + 1)).$(($$ / 250 % 250))
	"$aryavarth" cluster-key >peer.key
	sed -n "s/^ *\(aryavarth serve .* --peers .*\)/\1/p" "$1" |
		sed -e "s/a\.example/$net.1/g; s/b\.example/$net.2/g; s/c\.example/$net.3/g" \
			-e 's/--listen 0.0.0.0:8080 --tokens tokens/--listen 127.0.0.1:0/' \
			>serve.sh
	for i in 1 2 3; do
		sed "s/--dir data/--dir $i/; s/\(--peer-address $net\).1/\1.$i/" serve.sh >"$i.sh"
		# On a busy machine, others would lead again and again.
		ARYAVARTH_PEER_ELECTION_MS=3000 sh "./$i.sh" 2>"$i.log" >/dev/null </dev/null &
		copy_pid="$copy_pid $!"
	done
	for i in 1 2 3; do
		wait_for grep -q 'event=leader' "$i.log" || fail "machine $i knows no leader"
	done
	copy_url=$(url_in 1.log)
	second_url=$(url_in 2.log)
	third_url=$(url_in 3.log)
}

# Runs the shell blocks of file $1, named $page.
run_page() {
	mkdir backup
	localize "$top/docs/archive.sh" >archive.sh
	cp "$top/docs/worker.sh" "$top/docs/redis-export.sh" "$top/docs/backup.sh" .
	commands_of "$1" >block
	command=
	compared=0
	: >shown
	: >printed
	while IFS= read -r line <&3; do
		case $line in
		'#> '*)
			printf '%s\n' "${line#"#> "}" >>shown
			;;
		'' | '#'*) ;;
		*)
			compare
			: >shown
			while is_unfinished "$line" && IFS= read -r more <&3; do
				line="$line
$more"
			done
			command=$line
			result=0
			eval "$line" >printed 2>&1 || result=$?
			;;
		esac
	done 3<block
	compare
}

# Ends what the page has left in the background: all that runs in its folder. Otherwise `watch`
# would look for its server for ever, and one day find that of another test at the same port.
end_rest() {
	find /proc -maxdepth 2 -path '/proc/[0-9]*/cwd' -lname "$work/page" 2>/dev/null |
		while IFS=/ read -r _ _ process _; do
			kill "$process" 2>/dev/null
		done
}
trap 'cd "$work"; end_rest; stop_all' EXIT

# Prints what links call the headings of file $1, and an empty line for the whole file.
anchors_of() {
	sed -n '1s/.*//p; s/^###* //p' "$1" | tr 'A-Z ' 'a-z-' | tr -cd 'a-z0-9_\n-'
}

# People see curl's progress; it is no part of the output.
echo silent >"$work/.curlrc"
CURL_HOME=$work
mkdir "$work/bin"
ln -s "$aryavarth" "$work/bin/aryavarth"
# These print what other stores do.
ln -s "$top"/tests/data/other-stores/* "$work/bin"
PATH=$work/bin:$PATH
export CURL_HOME PATH

all=0
for file in "$top"/README.md "$top"/docs/*.md; do
	grep -q '^```sh$' "$file" || continue
	page=${file#"$top/"}
	[ "$page" = "${only_page:-$page}" ] || continue
	[ "$page" != docs/CLUSTER.md ] || can_share || continue
	mkdir "$work/page"
	cd "$work/page" || exit 1
	cp "$top/README.md" .
	set --
	if grep -q 'serve --tokens tokens' "$file"; then
		touch tokens
		set -- --tokens tokens
	fi
	if grep -q 'serve --tls-cert tls.crt' "$file"; then
		sed -n '/^ *openssl req/,/[^\\]$/p' "$file" >make-certificate
		check "$page makes a certificate" sh ./make-certificate 2>/dev/null
		set -- "$@" --tls-cert tls.crt --tls-key tls.key
	fi
	serve --dir served "$@"
	copy_url=''
	second_url=''
	third_url=''
	bucket_url=''
	copy_pid=''
	if grep -q 'http://127.0.0.1:8083' "$file"; then
		serve_cluster "$file"
	elif grep -q 'http://127.0.0.1:8081' "$file"; then
		serve_copy
	fi
	! grep -q 'amazonaws.com' "$file" || serve_bucket
	run_page "$file"
	unset ARYAVARTH_SERVER
	stop_server TERM
	check "$page: the server ends well" [ "$status" -eq 0 ]
	check "$page: there are lines to run" [ "$compared" -gt 0 ]
	all=$((all + compared))
	cd "$work" || exit 1
	end_rest
	# shellcheck disable=SC2086 # one word a process
	[ -z "$copy_pid" ] || wait $copy_pid
	rm -r "$work/page"
done
[ -z "$only_page" ] || finish
check "the pages show the program at work ($all commands)" [ "$all" -ge 110 ]

# Files that they name, also without .c; not those that a test leaves, nor NAME for any name. Files
# of src/ are named by their folder there.
cat "$top"/README.md "$top"/docs/*.md |
	grep -o '`\(tests\|docs\|src\|script\|docker\)/[A-Za-z0-9_/.-]*`' | tr -d '`' |
	grep -v -e '\.log$' -e '^tests/exchanges$' -e NAME -e TARGET | sort -u >named
grep -oh '`[a-z]*/[a-z0-9_/]*\.[ch]`' "$top"/README.md "$top"/docs/*.md | tr -d '`' |
	grep -v '^\(src\|tests\)/' | sed 's|^|src/|' | sort -u >sources
check "docs/ARCHITECTURE.md names the files of src/" [ "$(wc -l <sources)" -ge 40 ]
cat sources >>named
while IFS= read -r name; do
	[ -e "$top/$name.c" ] || check "the docs name $name, which is not there" [ -e "$top/$name" ]
done <named

# Pages and headings that they link to.
for file in "$top"/README.md "$top"/CHANGELOG.md "$top"/docs/*.md; do
	grep -o ']([A-Za-z./-]*\.md[^)]*)\|](#[^)]*)' "$file" | sed 's/^](//; s/)$//' |
		sort -u >links
	while IFS='#' read -r name heading; do
		to=$file
		[ -z "$name" ] || to=$(dirname "$file")/$name
		anchors_of "$to" | grep -qxF -e "$heading" ||
			fail "${file#"$top/"} links to $name#$heading, which is not there"
	done <links
done

# Figures are those of the report, row by row.
sed -n '/<!-- figures: begin -->/,/<!-- figures: end -->/p' "$top/README.md" | grep '^|' >figures
while IFS= read -r line; do
	check "README.md has a figure that the report has not: $line" \
		grep -qxF -e "$line" "$top/docs/BENCHMARKS.md"
done <figures
check "README.md has figures" [ "$(wc -l <figures)" -ge 5 ]
check "README.md is short" [ "$(wc -l <"$top/README.md")" -le 120 ]
finish
