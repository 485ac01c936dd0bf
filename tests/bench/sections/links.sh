# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# A cluster across slow links: how many round trips a write, a read and a watch take.

packages_of[links]='etcd-server iproute2 nftables'

# take_links_turn CASE SERVER quiet|loaded ROUND-TRIP-MS
take_links_turn() {
	local trips request folder=$data/$2
	mkdir "$folder"
	run_client "$work/trips" "$here/round_trips.py" "${2/before/aryavarth}" \
		"${program_of[$2]-etcd}" "$folder" "${@:3}" ||
		fail_showing "$work/trips" "$2 did not answer as it should"
	while read -r trips request; do
		sample "$1: $request" "$2" 'round trips' "$trips"
		echo "    $1: $request, round $round, $2: $trips round trips"
	done <"$work/trips"
	rm -r "$folder"
}

section_links() {
	local name servers=${ours[*]}
	((EUID == 0)) || { skip 'all cases' 'network namespaces need root'; return; }
	can_have 'all cases' iproute2 nftables || return 0
	! can_have etcd etcd-server || servers+=' etcd'
	# in_rounds leaves out a server without processes, but here each turn starts its own.
	for name in $servers; do
		served_by[$name]=turn
	done
	in_rounds take_links_turn '30 ms, quiet' "$servers" quiet 30
	in_rounds take_links_turn '150 ms, under load' "$servers" loaded 150
}

print_links() {
	local case
	paragraph <<-'END'
		## A cluster across slow links (`links`)

		Three nodes run in network namespaces, joined by emulated links of 100 Mbit/s with
		a round trip of 30 or 150 ms. Each client is on the host of its node. A figure is
		the median latency divided by the round trip, so it includes fsyncs. Values have
		100 B, and reads are linearizable. A watch counts from the start of a write at the
		leader until its event arrives. Only here, etcd is asked through its JSON gateway,
		which adds no round trip between nodes.

		Each turn starts a new cluster. A client makes 15 requests, with pauses of 50 to
		150 ms. A quiet cluster has one such client. Under load, 16 of them read at one
		follower, while 4 others write at the leader without a pause.
	END
	begin_table 'round trips' "${shown[@]}" etcd
	list_cases 'round trips' "$kept/links.samples" | while read -r case; do
		stat_row "$case" "$case" 'round trips'
	done
}
