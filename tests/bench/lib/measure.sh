# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Measuring: servers take turns under the load generator, and each turn leaves samples.
# A SETTING is one of tests/bench/load/main.c.

round=1

# sample CASE SERVER FIGURE AWK-EXPRESSION: one sample of this round.
sample() {
	printf '%s\t%s\t%s\t%s\t%s\n' "$1" "$2" "$3" "$round" \
		"$(awk "BEGIN { printf \"%.7g\", $4 }")" >>"$work/samples"
}

# Whether --cases selects case $1.
is_wanted() {
	[[ $1 =~ $cases ]]
}

# load ACTION SERVER SETTING...: sets $requests, $took_us, $p50_us and $p99_us.
load() {
	local out=$work/$2.load
	# shellcheck disable=SC2086 # settings have no spaces
	run_client "$out" "$tools/load" "$1" "seed=$round" "${@:3}" ${settings_of[$2]} || {
		cat "$out" >&2
		fail_server "$2" "did not answer as it should"
	}
	read -r requests took_us p50_us p99_us <"$out"
}

# fill SERVER SETTING...: stores each key once, in the fastest way that the server has. For ours,
# that is /changes for text of less than 10,000 bytes, and otherwise PUT.
fill() {
	local name=$1 url=${url_of[$1]} all="${*:2} ${settings_of[$1]}" token=()
	shift
	if [[ $name = nginx ]]; then
		(cd "$www/keys" && "$tools/load" files "$@")
	elif [[ $all = *protocol=resp* ]]; then
		"$tools/load" print "$@" protocol=resp |
			redis-cli -h 127.0.0.1 -p "${url##*:}" --pipe
	elif [[ $all =~ protocol=etcd|kind=binary|tls=1|bytes=[0-9]{5} ]]; then
		(load fill "$name" "$@")
	else
		[[ ! $all =~ token=([^ ]+) ]] || token=(--oauth2-bearer "${BASH_REMATCH[1]}")
		"$tools/load" print "$@" protocol=lines | curl -sS --fail-with-body --noproxy '*' \
			"${token[@]}" -X POST -T - "$url/changes"
	fi >"$work/$name.fill" 2>&1 || fail_showing "$work/$name.fill" "$name cannot be filled"
}

# list_running 'SERVER...': sets $running to those that run. The others are not installed.
list_running() {
	local name
	running=()
	for name in $1; do
		[[ -z ${served_by[$name]-} ]] || running+=("$name")
	done
}

# fill_all 'SERVER...' SETTING...: at the same time, and until they are idle.
fill_all() {
	local name running pid pids=() status=0
	list_running "$1"
	for name in "${running[@]}"; do
		fill "$name" "${@:2}" &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid" || status=1
	done
	((status == 0)) || exit 1
	for name in "${running[@]}"; do
		await_idle "$name" 100
	done
}

# hold FOLDER: locks its files in the page cache, until the process `hold` is stopped.
hold() {
	spawn hold "$tools/load" hold "$1"
	wait_until hold grep -qs held "$work/hold.out"
}

# warm_up 'SERVER...' SETTING...: locks all data in the page cache until stop_servers, and gives
# each server a short turn that does not count.
warm_up() {
	local name running
	hold "$data"
	list_running "$1"
	for name in "${running[@]}"; do
		load run "$name" "${@:2}" ms=200 seed=0
	done
}

# count_cpu SERVER COMMAND...: sets $used_us to the processor time that the server needs for
# COMMAND, with what it does after its last reply.
count_cpu() {
	local begin_us
	begin_us=$(cpu_us "$1") || fail_server "$1" "has ended"
	"${@:2}"
	await_idle "$1" 30
	used_us=$(($(cpu_us "$1") - begin_us))
}

# take_turn CASE SERVER SETTING...
take_turn() {
	local case=$1 name=$2 used_us cpu
	count_cpu "$name" load run "$name" "ms=$turn_ms" "${@:3}"
	cpu="$used_us / $requests"
	sample "$case" "$name" cpu "$cpu"
	sample "$case" "$name" rate "$requests * 1e6 / $took_us"
	sample "$case" "$name" p99 "$p99_us / 1000"
	awk -v name="$case, round $round, $name:" "BEGIN {
		printf \"    %-52s %9.2f us %7.0f/s, p99 %6.2f ms\n\", name, $cpu,
			$requests * 1e6 / $took_us, $p99_us / 1000 }"
}

# in_rounds FUNCTION CASE 'SERVER...' ARGUMENT...: calls FUNCTION CASE SERVER ARGUMENT... for each
# of the servers that runs, in each round. A turn can leave work for the disk that slows the next
# one, so every other round is in reverse order.
in_rounds() {
	local round i running
	is_wanted "$2" || return 0
	list_running "$3"
	for ((round = 1; round <= rounds; round++)); do
		for i in "${!running[@]}"; do
			"$1" "$2" "${running[round % 2 ? i : -1 - i]}" "${@:4}"
		done
	done
}

# compare CASE 'SERVER...' SETTING...
compare() {
	in_rounds take_turn "$@"
}
