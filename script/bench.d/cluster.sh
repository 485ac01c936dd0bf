# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Three machines that share a store: how fast they are, and how long writes wait when the one that
# leads is lost.

title_of[cluster]='three machines share a store'
losses=20                 # how often the leader is killed, and how often it is stopped
address_of_machine=()     # where the others find it
all_addresses=            # of the three, with commas
larger_values=(10000 100000 1000000)

section_cluster() {
	begin_section cluster reads
	start_machines
	start_etcds
	join_leaders reads
	run_turns cluster-get 64
	join_leaders writes
	run_turns cluster-put 64
	lose_leaders
	measure_larger_values
	stop_section
	count_of[cluster]='3 machines each'
}

start_machines() {
	local n
	for n in 1 2 3; do
		choose_port
		address_of_machine[n]=127.0.0.1:$port
	done
	printf -v all_addresses '%s,' "${address_of_machine[@]}"
	for n in 1 2 3; do
		begin_machine "$n"
	done
	for n in 1 2 3; do
		await_machine "$n"
	done
}

# Each serves only when all three are there, so none is waited for before all have begun.
begin_machine() {
	begin_serve "machine$1" "$data/machine$1" env "ARYAVARTH_PEERS=${all_addresses%,}" \
		"ARYAVARTH_PEER_ADDRESS=${address_of_machine[$1]}" "$program"
}

await_machine() {
	await_serve "machine$1"
	wait_until "machine$1" answers -f "${url_of[machine$1]}/readyz"
}

start_etcds() {
	local n peers=() members=
	can_have 'three of etcd' etcd-server || return 0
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
}

# find_leader KIND PATH PATTERN CURL-ARGUMENT...: sets $leader to the number of the server that
# leads. Only its own answer fits the pattern.
find_leader() {
	local kind=$1 path=$2 pattern=$3 tries
	shift 3
	for ((tries = 0; tries < 1200; tries++)); do
		for leader in 1 2 3; do
			answers "$@" "${url_of[$kind$leader]}$path" &&
				grep -qE "$pattern" "$work/answer" && return
		done
		sleep 0.05
	done
	fail "no $kind leads"
}

find_our_leader() {
	find_leader machine /cluster '"leader":"([^"]+)","self":"\1"'
}

# join_group LABEL KIND READ-LOAD WRITE-LOAD: the clients ask the leader, and all three cost.
join_group() {
	served_by[$2]="${pid_of[${2}1]} ${pid_of[${2}2]} ${pid_of[${2}3]}"
	url_of[$2]=${url_of[$2$leader]}
	join "$@"
}

join_leaders() {
	labels=()
	asked_for=$1
	find_our_leader
	answers -X PUT --data-binary "@$work/value" "${url_of[machine$leader]}/keys/bench"
	ask machine 200 "${url_of[machine$leader]}/keys/bench"
	expect_answer machine "$work/value"
	join_group aryavarth machine 'GET /keys/bench' "PUT /keys/b{n} $work/value"
	[[ -n ${pid_of[etcd1]-} ]] || return 0
	find_leader etcd /v3/maintenance/status '"member_id":"([0-9]+)".*"leader":"\1"' -d '{}'
	ask etcd 200 --data-binary "@$work/put0.json" "${url_of[etcd$leader]}/v3/kv/put"
	ask etcd 200 --data-binary "@$work/range.json" "${url_of[etcd$leader]}/v3/kv/range"
	expect_answer etcd "$work/encoded"
	join_group 'etcd v3 JSON' etcd "POST /v3/kv/range $work/range.json" \
		"POST /v3/kv/put $work/put.json"
}

# Beside one machine that shares its store with nobody.
measure_larger_values() {
	local bytes
	start_ours
	for bytes in "${larger_values[@]}"; do
		make_value "$bytes"
		join_leaders writes
		join 'aryavarth, one machine' ours '' "PUT /keys/b{n} $work/value"
		run_turns "cluster-put-$bytes" 16
	done
}

# Each that is lost comes back before the next one goes.
lose_leaders() {
	local i way
	say "cluster: the leader is killed $losses times, and stopped as often"
	for ((i = 0; i < losses; i++)); do
		for way in killed stopped; do
			find_our_leader
			measure_wait "$way" "machine$((leader % 3 + 1))" "machine$leader"
			begin_machine "$leader"
			await_machine "$leader"
		done
	done
}

# measure_wait WAY OTHER LEADER: a client writes one value after the other on OTHER while the leader
# goes. Notes the milliseconds of the longest time between two acknowledged writes.
measure_wait() {
	local put=(-X PUT --data-binary "@$work/value")
	start writer stdbuf -oL curl -s --noproxy '*' "${put[@]}" -o "$work/written" \
		-w '%{http_code} %{time_total}\n' "${url_of[$2]}/keys/w[1-1000000]"
	wait_until writer grep -qs '^20' "$work/writer.out"
	if [[ $1 = killed ]]; then
		kill -9 "${pid_of[$3]}"
		wait "${pid_of[$3]}" 2>/dev/null || :
	fi
	stop "$3"
	wait_until "$2" answers -f "${put[@]}" "${url_of[$2]}/keys/last"
	sleep 0.1
	stop writer
	note "cluster:$1" "$(awk '
		{ waited += $2 }
		/^20/ { longest = waited > longest ? waited : longest; waited = 0 }
		END { print longest * 1000 }' "$work/writer.out")"
}

print_cluster() {
	local killed stopped bytes
	killed=$(printf '%.0f' "$(median cluster:killed)")
	stopped=$(printf '%.0f' "$(median cluster:stopped)")
	cat <<-END
		All servers run on one machine, and share its processors and its disk. Clients ask
		the leader. The processor time is that of all three servers. More than half of the
		servers confirm each reply, also that of a read.

		If the leader is killed (\`kill -9\`), a client of another machine waits $killed
		ms for its write. If the leader is stopped (SIGTERM), it waits $stopped ms. Both
		are medians of $losses losses.

	END
	printf '### GET of 100 bytes\n\n'
	print_table cluster-get
	printf '\n### PUT of 100 bytes, on most disks before the answer\n\n'
	print_table cluster-put
	for bytes in "${larger_values[@]}"; do
		printf '\n### PUT of %s bytes, on most disks before the answer\n\n' "$bytes"
		print_table "cluster-put-$bytes"
	done
}
