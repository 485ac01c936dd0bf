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
	# shellcheck disable=SC2086 # settings have no spaces
	run_client "$work/client" "$tools/load" "$1" "seed=$round" "${@:3}" ${settings_of[$2]} || {
		cat "$work/client" >&2
		fail_server "$2" "did not answer as it should"
	}
	read -r requests took_us p50_us p99_us <"$work/client"
}

# fill SERVER SETTING...: stores each key once, in the fastest way that the server has.
fill() {
	local name=$1
	shift
	if [[ ${settings_of[$name]} = *protocol=resp* ]]; then
		"$tools/load" print "$@" protocol=resp |
			redis-cli -h 127.0.0.1 -p "${url_of[$name]##*:}" --pipe
	elif [[ $name = nginx ]]; then
		(cd "$data/www/keys" && "$tools/load" files "$@")
	elif [[ -n ${program_of[$name]-} && " $* " != *@( kind=binary | ttl=)* ]]; then
		"$tools/load" print "$@" protocol=lines |
			curl -sS --fail-with-body --noproxy '*' -X POST -T - "${url_of[$name]}/changes"
	else
		load fill "$name" "$@"
	fi >"$work/fill" 2>&1 || fail_showing "$work/fill" "$name cannot be filled"
}

# take_turn CASE SERVER SETTING...: the processor time includes what the server does after its last
# reply.
take_turn() {
	local case=$1 name=$2 begin_us cpu
	begin_us=$(cpu_us "$name") || fail_server "$name" "has ended"
	load run "$name" "ms=$((seconds * 1000))" "${@:3}"
	await_idle "$name"
	cpu="($(cpu_us "$name") - $begin_us) / $requests"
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
	local round name names reversed
	is_wanted "$2" || return 0
	read -ra names <<<"$3"
	for ((round = 1; round <= rounds; round++)); do
		reversed=()
		for name in "${names[@]}"; do
			[[ -z ${served_by[$name]-} ]] || "$1" "$2" "$name" "${@:4}"
			reversed=("$name" "${reversed[@]}")
		done
		names=("${reversed[@]}")
	done
}

# compare CASE 'SERVER...' SETTING...
compare() {
	in_rounds take_turn "$@"
}
