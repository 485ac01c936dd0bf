# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Memory for many keys and for one large value, and the time to start after a crash.

packages_of[memory]='redis-server'
name_bytes=16

# restart_killed CASE NAME
restart_killed() {
	local name=$2 begin
	kill -9 "${pid_of[$name]}"
	wait "${pid_of[$name]}" 2>/dev/null || :
	find "$data/$name" -type f -exec cat {} + >/dev/null
	begin=${EPOCHREALTIME/./}
	if [[ $name = Redis ]]; then
		start_redis Redis "${redis_durable[@]}"
	else
		begin_ours "$name" "${program_of[$name]}"
		await_ours "$name"
	fi
	sample "$1" "$name" start "(${EPOCHREALTIME/./} - $begin) / 1e6"
	load run "$name" "keys=$keys" ms=50
}

# note_memory CASE SERVER FIGURE EMPTY-KIB
note_memory() {
	await_idle "$2" 300
	sample "$1" "$2" "$3" "($(memory_of "$2" RssAnon) - $4) * 1024 / $keys - $name_bytes"
}

# measure_keys CASE SETTING...
measure_keys() {
	local case=$1 name running
	local -A empty_kib=()
	is_wanted "$case" || return 0
	start_ours
	start_redis Redis "${redis_durable[@]}"
	list_running "${ours[*]} Redis"
	for name in "${running[@]}"; do
		empty_kib[$name]=$(memory_of "$name" RssAnon)
	done
	fill_all "${running[*]}" "keys=$keys" "${@:2}"
	for name in "${running[@]}"; do
		note_memory "$case" "$name" memory "${empty_kib[$name]}"
	done
	for name in "${running[@]}"; do
		restart_killed "$case" "$name"
		note_memory "$case" "$name" 'memory after a start' "${empty_kib[$name]}"
	done
	stop_servers
}

# store_and_read NAME: the file $data/value.
store_and_read() {
	local url=${url_of[$1]}/keys/large
	answers -f -T "$data/value" "$url" && curl -s --noproxy '*' "$url" | cmp - "$data/value"
}

# The kernel notes only the peak of all resident pages, so that of anonymous ones is polled.
measure_peak() {
	local case=$1 name=$2 resident_kib begin_kib peak_kib kib client
	resident_kib=$(memory_of "$name" VmHWM)
	begin_kib=$(memory_of "$name" RssAnon)
	peak_kib=$begin_kib
	store_and_read "$name" &
	client=$!
	while kill -0 "$client" 2>/dev/null; do
		sleep 0.05
		kib=$(memory_of "$name" RssAnon)
		peak_kib=$((kib > peak_kib ? kib : peak_kib))
	done
	wait "$client" || fail_server "$name" "does not answer what was stored"
	sample "$case" "$name" peak "($peak_kib - $begin_kib) / 1024"
	sample "$case" "$name" 'resident peak' "($(memory_of "$name" VmHWM) - $resident_kib) / 1024"
}

measure_large_value() {
	local case='one large value' name i
	is_wanted "$case" || return 0
	head -c "$((64 * keys / 1000000))M" /dev/urandom >"$data/part"
	for ((i = 0; i < 16; i++)); do
		cat "$data/part"
	done >"$data/value"
	start_ours --max-value-bytes 1GiB
	for name in "${ours[@]}"; do
		measure_peak "$case" "$name"
	done
	stop_servers
}

section_memory() {
	measure_keys 'keys without TTL'
	measure_keys 'keys with TTL' ttl=86400
	measure_large_value
}

print_memory() {
	paragraph <<-END
		## Memory and start (\`memory\`)

		A running server gets a million keys of $name_bytes bytes, with values of 100 B.
		Memory per key is the growth of its anonymous resident memory, less the key's name.
		For Redis that includes the values. Aryavarth leaves values in the page cache, which
		the kernel can reclaim. The start follows a \`kill -9\`, with the files in the page
		cache. Each figure is measured once.
	END
	begin_table '' "${shown[@]}" Redis
	stat_row 'bytes per key' 'keys without TTL' memory
	stat_row '... after a restart' 'keys without TTL' 'memory after a start'
	stat_row 'bytes per key with a TTL' 'keys with TTL' memory
	stat_row '... after a restart' 'keys with TTL' 'memory after a start'
	stat_row 'seconds until it serves' 'keys without TTL' start
	stat_row 'seconds until it serves, with TTLs' 'keys with TTL' start
	stat_row 'MiB more at most, to store and read a value of 1 GiB' 'one large value' peak
	stat_row '... with the pages of the program' 'one large value' 'resident peak'
}
