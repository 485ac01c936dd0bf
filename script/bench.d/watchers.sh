# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Thousands of clients that follow the changes: what they take while nothing happens, whether they
# slow others down, and how soon they have a change.

title_of[watchers]='10,000 clients that follow the changes'
watcher_count=10000
reached_count=1000
idle_seconds=16           # each client gets a sign of life every 15 seconds

section_watchers() {
	begin_section watchers reads
	"${CC-cc}" -O2 -D_GNU_SOURCE -o "$work/watchers" "$root/tests/bench/watchers.c" ||
		fail "tests/bench/watchers.c cannot be built"
	start_serve alone "$data/alone" "$program"
	start_serve watched "$data/watched" "$program"
	store_value alone
	store_value watched
	measure_idle
	join_both reads
	run_turns watchers-get 64
	join_both writes
	run_turns watchers-put 64
	measure_reach
	stop_section
	count_of[watchers]="$watcher_count clients"
}

store_value() {
	ask "$1" 201 -X PUT -H 'Content-Type:' --data-binary "@$work/value" \
		"${url_of[$1]}/keys/bench"
}

join_both() {
	labels=()
	asked_for=$1
	join 'no clients' alone 'GET /keys/bench' "PUT /keys/b{n} $work/value"
	join 'with clients' watched 'GET /keys/bench' "PUT /keys/b{n} $work/value"
}

measure_idle() {
	local before ticks
	before=$(memory_of watched VmRSS)
	start clients "$work/watchers" idle "${url_of[watched]##*:}" "$watcher_count"
	wait_until clients grep -qs '^ready' "$work/clients.out"
	note_of watchers:memory \
		"($(memory_of watched VmRSS) - $before) * 1024 / $watcher_count"
	ticks=$(cpu_ticks watched)
	sleep "$idle_seconds"
	ticks=$(($(cpu_ticks watched) - ticks))
	note_of watchers:cpu "$ticks * 100 / $ticks_a_second / $idle_seconds"
}

measure_reach() {
	local round median
	for ((round = 1; round <= rounds; round++)); do
		run_client "$work/reach.out" "$work/watchers" reach "${url_of[alone]##*:}" \
			"$reached_count" 20 ||
			fail_showing "$work/reach.out" "a client got no change"
		median=$(sed -n 's/^median \([0-9.]*\) .*/\1/p' "$work/reach.out")
		note watchers:reach "$median"
	done
}

print_watchers() {
	local bytes cpu reach
	bytes=$(printf '%.0f' "$(median watchers:memory)")
	cpu=$(printf '%.2f' "$(median watchers:cpu)")
	reach=$(printf '%.1f' "$(median watchers:reach)")
	cat <<-END
		$watcher_count clients follow the changes of a prefix each, below which nothing
		changes. Each takes $bytes bytes of the server's memory. All together take $cpu %
		of a processor, for the lines that keep their connections open. A change reaches
		$reached_count clients of one prefix in $reach ms (median over all clients, from
		sending the PUT).

	END
	printf '### GET of 100 bytes\n\n'
	print_table watchers-get
	printf '\n### PUT of 100 bytes, on disk before the answer\n\n'
	print_table watchers-put
}
