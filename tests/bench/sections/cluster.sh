# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Several servers: a cluster of three nodes, and a read that one shard proxies.

packages_of[cluster]='etcd-server'
declare -A peer_address_of=() peers_of=()

# begin_node NAME NUMBER
begin_node() {
	begin_ours "$1$2" "${program_of[$1]}" --compact-stale-bytes 0 --peers "${peers_of[$1]}" \
		--peer-address "${peer_address_of[$1$2]}"
}

await_node() {
	await_ours "$1"
	wait_until "$1" answers -f "${url_of[$1]}/readyz"
}

# find_leader NAME PATH PATTERN CURL-ARGUMENT...: sets $leader to the number of the node whose
# answer matches the pattern. Server NAME is then reached at that node, and costs what all three do.
find_leader() {
	local name=$1 path=$2 pattern=$3 tries
	for ((tries = 0; tries < 1200; tries++)); do
		for leader in 1 2 3; do
			answers "${@:4}" "${url_of[$name$leader]}$path" &&
				grep -qE "$pattern" "$work/answer" || continue
			served_by[$name]="${pid_of[${name}1]} ${pid_of[${name}2]}"
			served_by[$name]+=" ${pid_of[${name}3]}"
			url_of[$name]=${url_of[$name$leader]}
			settings_of[$name]=${settings_of[$name$leader]}
			return
		done
		sleep 0.05
	done
	fail "$name has no leader"
}

find_our_leader() {
	find_leader "$1" /cluster '"leader":"([^"]+)","self":"\1"'
}

# start_cluster NAME [FUNCTION]: FUNCTION stands in for begin_node. A node serves only when it has a
# quorum, so none is awaited before all have begun.
start_cluster() {
	local n
	for n in 1 2 3; do
		choose_port
		peer_address_of[$1$n]=127.0.0.1:$port
		peers_of[$1]+=${peers_of[$1]:+,}127.0.0.1:$port
	done
	for n in 1 2 3; do
		"${2:-begin_node}" "$1" "$n"
	done
	for n in 1 2 3; do
		await_node "$1$n"
	done
	find_our_leader "$1"
}

start_etcd_cluster() {
	local n peers=() members=
	local etcd_tuning=("${etcd_tuning[@]}" "GOMAXPROCS=$((($(nproc) + 2) / 3))")
	can_have etcd etcd-server || return 0
	for n in 1 2 3; do
		choose_port
		peers[n]=http://127.0.0.1:$port
		members+=${members:+,}etcd$n=${peers[n]}
	done
	for n in 1 2 3; do
		begin_etcd "etcd$n" "${peers[n]}" "$members"
	done
	for n in 1 2 3; do
		wait_until "etcd$n" answers -f "${url_of[etcd$n]}/health"
	done
	find_leader etcd /v3/maintenance/status '"member_id":"([0-9]+)".*"leader":"\1"' -d '{}'
}

# start_direct OPTION...: for each of ours, a single server that has the keys itself. Sets $direct
# to their names.
start_direct() {
	local name
	direct=()
	for name in "${ours[@]}"; do
		direct+=("$(direct_of "$name")")
		begin_ours "${direct[-1]}" "${program_of[$name]}" "$@"
		await_ours "${direct[-1]}"
		fill "${direct[-1]}" "keys=$((keys / 10))"
	done
}

direct_of() {
	[[ $1 = aryavarth ]] && echo direct || echo "direct-$1"
}

measure_cluster() {
	local name direct servers="${ours[*]} etcd"
	for name in "${ours[@]}"; do
		start_cluster "$name"
	done
	start_etcd_cluster
	for name in "${ours[@]}"; do
		fill "$name" "keys=$((keys / 10))"
	done
	settings_of[etcd]+=" keys=$((keys / 200))"
	fill_all etcd
	start_direct --compact-stale-bytes 0
	warm_up "${direct[*]} $servers" "keys=$((keys / 10))"
	compare 'three nodes, GET 100 B' "${direct[*]} $servers" "keys=$((keys / 10))"
	compare 'three nodes, PUT 100 B' "$servers" "keys=$((keys / 10))" writes=100
	stop_servers
}

measure_proxying() {
	local case='GET 100 B, proxied to its shard' name direct
	is_wanted "$case" || return 0
	start_ours
	for name in "${ours[@]}"; do
		begin_ours "$name-owner" "${program_of[$name]}"
		await_ours "$name-owner"
		"${program_of[$name]}" move user/ --server "${url_of[$name]}" \
			--to "${url_of[$name-owner]}" >"$work/move" 2>&1 ||
			fail_showing "$work/move" "$name cannot move a prefix"
		fill "$name-owner" "keys=$((keys / 10))"
		served_by[$name]+=" ${pid_of[$name-owner]}"
	done
	start_direct
	warm_up "${direct[*]} ${ours[*]}" "keys=$((keys / 10))"
	compare "$case" "${direct[*]} ${ours[*]}" "keys=$((keys / 10))"
	stop_servers
}

section_cluster() {
	measure_cluster
	measure_proxying
}

print_cluster() {
	local name direct=()
	for name in "${shown[@]}"; do
		direct+=("$(direct_of "$name")")
	done
	paragraph <<-END
		## Clusters and shards (\`cluster\`)

		All nodes share one host and one disk, and the processor time is their sum. 64
		connections ask the leader, or a shard that does not own the key. Reads are
		linearizable. Aryavarth has 100,000 keys, with compaction off, and etcd has 5,000.
		The server \`direct\` is one node that has the keys itself.
	END
	print_costs cluster "${direct[@]}" etcd
}
