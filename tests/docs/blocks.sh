#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: each line of shell that README.md, docs/ and examples/ show does what it says there.
#
# The blocks of a page are run in order (tests/lib/page.sh), in a folder with the project's
# README.md and beside a new server. If the page names the port 8081, a second one serves there. If
# it names 8083 too, the three from 8081 form a cluster, started by the page's own command. If it
# starts a server with a tokens file, so is this one. /backup is a folder of the test. A bucket of
# S3 is a stand-in that checks signatures. If the page starts a server with a certificate, so is
# this one, and the page says how to make the certificate.
#
# With ARYAVARTH_PAGE=docs/use/NAME.md, only the lines of that page are run.
# Tier: tsan_soak
only_page=${ARYAVARTH_PAGE-}
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/page.sh
. "$(dirname "$0")/../lib/page.sh"

# The comparison finds a difference.
cd "$work" || exit 1
echo '{"a":...,"b":2}' >pattern
echo '{"a":1,"b":2}' >right
echo '{"a":1,"b":3}' >wrong
matches pattern right || fail "the comparison refuses what fits"
matches pattern wrong && fail "the comparison takes what does not fit"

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

# Starts a second server, which the page calls a copy. Sets $copy_url.
serve_copy() {
	launch copied.log --threads 1 --dir copied
	copy_pid=$!
	await_event copied.log serving $!
	copy_url=$(url_in copied.log)
}

# Starts what stands in for a bucket of S3. Sets $bucket_url.
serve_bucket() {
	python3 "$top/tests/lib/s3_mock.py" bucket.url 2>bucket.log &
	copy_pid="$copy_pid $!"
	wait_for test -s bucket.url || fail "there is no bucket"
	bucket_url=$(cat bucket.url)
}

# Starts the nodes a, b and c of page $1 on this host, by the page's command.
serve_cluster() {
	# Every test has loopback addresses of its own, on which every port is free.
	net=127.$(($$ % 250 + 1)).$(($$ / 250 % 250))
	"$aryavarth" cluster-key >peer.key
	# The page's first such command, which may have several lines.
	sed -e :a -e '/\\$/{N;s/\\\n *//;ba' -e '}' "$1" |
		sed -n "s/^ *\(aryavarth serve .* --peers .*\)/\1/p" | sed -n 1p |
		sed -e "s/a\.example/$net.1/g; s/b\.example/$net.2/g; s/c\.example/$net.3/g" \
			-e 's/--listen 0.0.0.0:8080 --tokens tokens/--listen 127.0.0.1:0/' \
			>serve.sh
	for i in 1 2 3; do
		sed "s/--dir data/--dir $i/; s/\(--peer-address $net\).1/\1.$i/" serve.sh >"$i.sh"
		# On a busy host, the leader would change again and again.
		ARYAVARTH_PEER_ELECTION_MS=3000 sh "./$i.sh" 2>"$i.log" >/dev/null </dev/null &
		copy_pid="$copy_pid $!"
	done
	for i in 1 2 3; do
		wait_for grep -q 'event=serving' "$i.log" || fail "node $i does not serve"
		wait_for grep -q 'event=leader' "$i.log" || fail "node $i knows no leader"
	done
	copy_url=$(url_in page/1.log)
	second_url=$(url_in page/2.log)
	third_url=$(url_in page/3.log)
}

# Runs the shell blocks of file $1, named $page.
run_page() {
	mkdir backup
	localize "$top/examples/backup/archive.sh" >archive.sh
	cp "$top"/examples/{shell/worker.sh,redis/redis-export.sh,backup/backup.sh} .
	localize "$1" >page.md
	run_blocks page.md
}

at_exit 'cd "$work"; end_processes_in "$work/page"'

# People see curl's progress; it is not part of the output.
echo silent >"$work/.curlrc"
CURL_HOME=$work
mkdir "$work/bin"
ln -s "$aryavarth" "$work/bin/aryavarth"
# These print what other stores do.
ln -s "$top"/tests/data/other-stores/* "$work/bin"
PATH=$work/bin:$PATH
export CURL_HOME PATH

all=0
for file in "$top"/README.md "$top"/docs/{,*/}*.md "$top"/examples/{,*/}README.md; do
	grep -q '^```sh$' "$file" || continue
	page=${file#"$top/"}
	# It starts its own servers, in tests/jobs/tutorial.sh.
	[ "$page" != docs/TUTORIAL.md ] || continue
	# It needs systemd, which tests/jobs/on-a-server starts.
	[ "$page" != docs/operate/SERVER.md ] || continue
	[ "$page" = "${only_page:-$page}" ] || continue
	[ "$page" = "${only_page:-README.md}" ] || is_sampled || continue
	[ "$page" != docs/operate/CLUSTER.md ] || has_cluster_support || continue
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
		set -- "$@" --listen 127.0.0.1:0 --tls-cert tls.crt --tls-key tls.key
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
	unset ARYAVARTH_SERVER ARYAVARTH_TOKEN_FILE
	stop_server TERM
	check "$page: there are lines to run" [ "$compared" -gt 0 ]
	all=$((all + compared))
	cd "$work" || exit 1
	end_processes_in "$work/page"
	# shellcheck disable=SC2086 # one word a process
	[ -z "$copy_pid" ] || wait $copy_pid || :
	rm -r "$work/page"
done
[ -n "$only_page" ] || [ $one_in_few -gt 1 ] ||
	check "the pages show the program at work ($all commands)" [ "$all" -ge 110 ]
finish
