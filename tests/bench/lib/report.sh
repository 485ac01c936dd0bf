# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The report, from the samples that the sections have left in $kept.

# print_loss PEER FIGURE more|fewer TEXT: a line, if we are worse by over a twentieth in any case.
print_loss() {
	local case
	list_cases "$2" "$kept"/*.samples | while read -r case; do
		! has_stat "$case" "aryavarth/$1" "$2" ||
			printf '%s\t%s\n' "${median_of[$case|aryavarth/$1|$2]}" "$case"
	done | awk -F'\t' -v peer="$1" -v sense="$3" -v text="$4" '
	{ loss = sense == "more" ? $1 : 1 / $1 }
	loss > 1.05 {
		lost++
		if (loss > worst) {
			worst = loss
			sub(/, small$/, ", 100,000 keys", $2)
			example = sprintf("%s: %.2f times", $2, $1)
		}
	}
	END {
		if (lost > 0)
			printf "- %s than %s in %d of %d cases (worst: %s).\n", text, peer, lost,
				NR, example
	}'
}

print_losses() {
	local peer
	printf '\n## Where Aryavarth loses\n\n'
	printf 'A case counts as lost if its ratio is worse by more than 5 %%.\n\n'
	for peer in nginx Redis etcd; do
		print_loss "$peer" cpu more 'More processor time per request'
		print_loss "$peer" rate fewer 'Fewer requests a second'
		print_loss "$peer" p99 more 'A higher p99'
		print_loss "$peer" 'PUT p99.9' more 'A higher p99.9 of PUTs at a fixed rate'
		print_loss "$peer" 'round trips' more 'More round trips'
		print_loss "$peer" memory more 'More memory per key'
		print_loss "$peer" start more 'A slower start'
		print_loss "$peer" space more 'More disk space'
		print_loss "$peer" written more 'More bytes written'
	done | fold -s -w 98 | sed 's/ *$//; s/^[^-]/  &/' | grep . ||
		echo 'In none of the cases that were measured.'
}

print_sections() {
	local section
	for section in "${all_sections[@]}"; do
		[[ ! -s $kept/$section.samples ]] || "print_$section"
	done
	printf '\n## Measured on\n\n'
	awk '!seen[$0]++' "$kept"/*.about
}

# build/bench/results.md, which also shows the goals, and the program of --before.
make_results() {
	read_medians "$kept"/*.samples
	shown=(aryavarth)
	! grep -q $'\tbefore\t' "$kept"/*.samples || shown+=(before)
	{ print_losses && print_goals && print_sections; } | cat -s >"$root_of_build/results.md"
}

# headline TEXT CASE PEER...
headline() {
	local peer theirs=
	for peer in "${@:3}"; do
		theirs+="${theirs:+, }${peer/etcd/etcd (gRPC)}: $(median "$2" "$peer" cpu) µs"
	done
	printf '| %s | %s | %s µs | %s |\n' "$1" "$(median "$2" aryavarth rate)" \
		"$(median "$2" aryavarth cpu)" "$theirs"
}

# The figures that README.md shows.
print_headlines() {
	echo '| request, to a random key | requests a second | CPU time per request |' \
		'CPU time of another server |'
	echo '|---|--:|--:|--:|'
	headline 'GET of 100 B, a million keys' 'GET 100 B' Redis
	headline 'GET of 1 KB of JSON, a million keys' 'GET 1 KB JSON' nginx
	headline 'GET of 256 KB, a thousand keys' 'GET 256 KB binary' nginx
	headline 'durable PUT of 100 B, a million keys' 'PUT 100 B' Redis etcd
	headline 'durable PUT of 100 B on three nodes, 100,000 keys' 'three nodes, PUT 100 B' etcd
	headline 'linearizable GET of 100 B on three nodes' 'three nodes, GET 100 B' etcd
}

print_how_to_measure() {
	cat <<-'END'

		## Measure your own host

		    script/bench values durable           # some sections
		    script/bench --cases '16 KB' values   # some rows
		    script/bench --rounds 9 --seconds 2   # more exactly
		    script/bench --before main values     # beside another commit or program
		    script/bench --report                 # rewrite this page
		    script/bench --report cold            # replace one section of your last report

		The script installs the other servers, and writes `build/bench/results.md`. If it
		leaves out a section or a server, it says why. Its first comment has all options.

		- With `--before`, all sections take about an hour on two processors. Half of that
		  goes to `tail`.
		- Allow 12 GB of memory, and about 30 GB of disk in `build/bench`.
		- `cold` needs root, FUSE, a loop device and memory cgroups. `links` needs root.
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
		[one host](#measured-on). Rates vary between runs and hosts, so compare only within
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
	print_sections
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
	local section page=$root_of_build/BENCHMARKS.md
	for section in "${all_sections[@]}"; do
		[[ -e $kept/$section.samples ]] ||
			fail "the report lacks a section: run script/bench --report $section"
	done
	shown=(aryavarth)
	print_page | cat -s | sed 1d >"$page"
	cp "$page" "$root/docs/reference/BENCHMARKS.md"
	print_headlines | put_between figures "$root/README.md"
}
