# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The report, from the samples that the sections have left in $kept.
#
# In BENCHMARKS.md, a section without samples keeps its text and its conditions. So the summary of
# losses and the figures of README.md are read from the finished tables, and not from samples.

published=$root/docs/reference/BENCHMARKS.md
tables=$root_of_build/tables.md  # the sections of the page that is printed

list_compared() {
	awk -f "$here/lib/compared.awk" "$tables"
}

# print_loss PEER REGEX more|fewer TEXT [NTH]: a line, if we are worse by over a twentieth in any
# row for which "TITLE: ROW" matches REGEX. It compares the NTH number of the cells.
print_loss() {
	list_compared | awk -F'\t' -v peer="$1" -v rows="$2" -v sense="$3" -v text="$4" \
		-v nth="${5-1}" '
	function number(cell, n,   part) {
		gsub(/[,()]/, "", cell)
		split(cell, part, " ")
		return part[n] + 0
	}
	$3 != peer || $1 ": " $2 !~ rows || !number($4, nth) || !number($5, nth) { next }
	{
		ratio = $1 ~ /ours \/ / ? number($5, 2) : number($4, nth) / number($5, nth)
		loss = sense == "more" ? ratio : 1 / ratio
		count++
	}
	loss > 1.05 {
		lost++
		if (loss > worst) {
			worst = loss
			example = sprintf("%s: %.2f times", $2, ratio)
		}
	}
	END {
		if (lost > 0)
			printf "- %s than %s in %d of %d cases (worst: %s).\n", text, peer, lost,
				count, example
	}'
}

print_losses() {
	local peer
	paragraph <<-'END'
		## Where Aryavarth loses

		A case counts as lost if its ratio is worse by more than 5 %. Where a table shows no
		ratio, that of the two medians counts.
	END
	for peer in nginx Redis etcd; do
		print_loss "$peer" '^us per ' more 'More processor time'
		print_loss "$peer" '^requests a second' fewer 'Fewer requests a second'
		print_loss "$peer" '^requests a second' more 'A higher p99' 2
		print_loss "$peer" '^PUT, ms: .*p99.9$' more \
			'A higher p99.9 of PUTs at a fixed rate'
		print_loss "$peer" '^round trips' more 'More round trips'
		print_loss "$peer" ': bytes per key[^,]*$' more 'More memory per key'
		print_loss "$peer" ': seconds until it serves' more 'A slower start'
		print_loss "$peer" '(on disk|overwrites)$' more 'More disk space'
		print_loss "$peer" 'per byte sent$' more 'More bytes written'
	done | fold -s -w 98 | sed 's/ *$//; s/^[^-]/  &/' | grep . ||
		echo 'In none of the cases that were measured.'
}

is_measured() {
	[[ -s $kept/$1.samples ]]
}

# build/bench/results.md, which also shows the goals, and the program of --before.
make_results() {
	local section
	read_medians "$kept"/*.samples
	shown=(aryavarth)
	! grep -q $'\tbefore\t' "$kept"/*.samples || shown+=(before)
	for section in "${all_sections[@]}"; do
		! is_measured "$section" || "print_$section"
	done >"$tables"
	{
		print_losses
		print_goals
		cat "$tables"
		printf '\n## Measured on\n\n'
		awk '!seen[$0]++' "$kept"/*.about
	} | cat -s >"$root_of_build/results.md"
}

# print_published REGEX: the part of BENCHMARKS.md whose heading matches. Fails if there is none.
print_published() {
	awk -v heading="$1" '/^## / { inside = $0 ~ heading } inside { print; found = 1 }
		END { exit !found }' "$published"
}

# print_conditions_of SECTION: in BENCHMARKS.md, they are the list after the section's name.
print_conditions_of() {
	if is_measured "$1"; then
		cat "$kept/$1.about"
	else
		print_published 'Measured on' | awk -v RS= -v name="\`$1\`" \
			'is_next { print } { is_next = /^`/ && index($0, name) }' | grep .
	fi
}

# Sections with the same conditions share a list.
print_origins() {
	local section list lists=()
	local -A names_of=()
	for section in "${all_sections[@]}"; do
		list=$(print_conditions_of "$section") || fail "the origin of $section is unknown"
		[[ -n ${names_of[$list]-} ]] || lists+=("$list")
		names_of[$list]+="${names_of[$list]:+, }\`$section\`"
	done
	printf '\n## Measured on\n'
	for list in "${lists[@]}"; do
		paragraph <<<"${names_of[$list]}:"
		echo "$list"
	done
}

# headline TEXT ROW PEER...
headline() {
	list_compared | awk -F'\t' -v text="$1" -v row="$2" -v peers=" ${*:3} " '
	$2 != row || !index(peers, " " $3 " ") { next }
	{ sub(/ .*/, "", $4); sub(/ .*/, "", $5); sub(/etcd/, "etcd (gRPC)", $3) }
	$1 ~ /^requests a second/ { rate = $4 }
	$1 ~ /^us per / { ours = $4; theirs = theirs (theirs ? ", " : "") $3 ": " $5 " µs" }
	END {
		printf "| %s | %s | %s µs | %s |\n", text, rate ? rate : "-", ours, theirs
		exit !ours
	}' || fail "the report lacks the row '$2' of $3"
}

# The figures that README.md shows.
print_headlines() {
	echo '| what an app does | requests a second | CPU time of the server |' \
		'CPU time of another server |'
	echo '|---|--:|--:|--:|'
	headline 'read 100 B, among a million keys' 'GET 100 B' Redis
	headline 'read a hot document of 16 KB' 'hot GET 16 KB' Redis
	headline 'read 100 keys at once' 'multi-get of 100 keys' Redis
	headline 'write 100 B durably' 'PUT 100 B' Redis etcd
	headline 'write 100 keys in a durable transaction' 'transaction of 100 keys' Redis
	headline 'send nothing for a second' 'idle, a million keys' Redis
}

print_how_to_measure() {
	cat <<-'END'

		## Measure your own host

		    script/bench values durable           # some sections
		    script/bench --cases '16 KB' values   # some rows
		    script/bench --rounds 9 --seconds 2   # more exactly
		    script/bench --before main values     # beside another commit or program
		    script/bench --before main --no-peers # has anything become slower?
		    script/bench --report                 # rewrite this page
		    script/bench --report cold            # replace only that section

		The script installs the other servers, and writes `build/bench/results.md`. If it
		leaves out a section or a server, it says why. Its first comment has all options.

		- With `--before`, all sections take about an hour on two processors. Half of that
		  goes to `tail`.
		- Allow 12 GB of memory, and about 30 GB of disk in `build/bench`.
		- `cold` needs root, FUSE, a loop device and memory cgroups. `links` needs root.
		- The rows for Django in `clients` need `micromamba`, which installs Django 5.2 from
		  conda-forge.
		- The script measures the first `etcd` in `PATH`. Use 3.5 or later, as in Debian 13.
		  Debian 12's 3.4 needs more processor time for a read.
		- `script/soak scale` measures the memory of twelve shards.
	END
}

print_page() {
	paragraph <<-'END'
		# Benchmarks

		This page compares Aryavarth with Redis, etcd and nginx. It also says where
		Aryavarth [loses](#where-aryavarth-loses). The client and all servers shared
		one host. Each section has its [date and commit](#measured-on).
		Rates vary between runs and hosts, so compare only within
		a table. You can also [measure your own host](#measure-your-own-host).

		## Method

		`script/bench --report` writes this page. The servers take turns on loopback, with
		the same keys, values and single-threaded client. The client checks every reply.
		Outside `tail`, the load is closed-loop: each connection waits for its reply, so a
		p99 is that of a saturated server. Figures are medians of the rounds. A ratio is the
		median of each round's ratio. KB and MB are powers of 1024.

		Processor time (CPU time), in microseconds (us), is the steadiest figure. It counts
		user and system time of all threads and processes of a server, until the server is
		idle again. The client shares the processors, and so limits the rates. Redis gets
		its own protocol, without pipelining. Options are the defaults unless this page
		names others.

		etcd gets gRPC, through the library nghttp2. Where another server has 64
		connections, etcd has 64 streams on one connection, which costs it less. For values
		of 100 B it runs with `GOGC=800`, and each node of a cluster has a third of the
		processors, rounded up, as `GOMAXPROCS`. Both lower its processor time.
	END
	print_losses
	echo
	cat "$tables"
	print_origins
	print_how_to_measure
}

# put_between MARK FILE: standard input takes the place of what FILE has between its two lines
# "<!-- MARK: begin -->" and "<!-- MARK: end -->".
put_between() {
	local page
	page=$(new=$(cat) awk -v mark="$1" '
		$0 == "<!-- " mark ": end -->" { inside = 0 }
		!inside
		$0 == "<!-- " mark ": begin -->" { print ENVIRON["new"]; inside = 1 }' "$2")
	printf '%s\n' "$page" >"$2"
}

publish_report() {
	local section headlines page=$root_of_build/BENCHMARKS.md
	shown=(aryavarth)
	for section in "${all_sections[@]}"; do
		if is_measured "$section"; then
			"print_$section"
			echo
		else
			print_published "[(]\`$section\`[)]\$" ||
				fail "the page lacks a section: run script/bench --report $section"
		fi
	done >"$tables"
	headlines=$(print_headlines)
	print_page | cat -s | sed 1d >"$page"
	cp "$page" "$published"
	put_between figures "$root/README.md" <<<"$headlines"
}
