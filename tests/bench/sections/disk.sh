# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Space amplification and write amplification, with the default compaction of each server.

packages_of[disk]='redis-server etcd-server'

# Bytes that server $1 and its ended children have sent to the disk.
written_by() {
	awk '$1 == "write_bytes:" { print $2 }' "/proc/${pid_of[$1]}/io"
}

# note_space CASE SERVER BYTES: BYTES is the size of the live keys and values.
note_space() {
	local folder=$data/$2
	await_idle "$2" 500
	sample "$1" "$2" space "$(du -sB1 "$folder" | cut -f1) / $3"
	sample "$1" "$2" 'space without history' \
		"$(du -sB1 --exclude=history "$folder" | cut -f1) / $3"
}

# measure_disk CASE KIND: each key is written three times.
measure_disk() {
	local case=$1 count=$((8192 * keys / 1000000)) name running live etcd_tuning=()
	local set=("keys=$count" bytes=16384 "kind=$2")
	is_wanted "$case" || return 0
	live=$((count * (16384 + name_bytes)))
	start_ours
	start_redis Redis "${redis_durable[@]}"
	# etcd is slow to fill, and stores text as it stores any bytes.
	[[ $2 != binary ]] || start_etcd
	list_running "${ours[*]} Redis etcd"
	for name in "${running[@]}"; do
		load fill "$name" "${set[@]}"
		note_space "$case, written once" "$name" "$live"
		load fill "$name" "${set[@]}"
		load fill "$name" "${set[@]}"
		note_space "$case, written 3 times" "$name" "$live"
		sample "$case" "$name" written "$(written_by "$name") / (3 * $live)"
		sample "$case" "$name" 'cpu with compaction' "$(cpu_us "$name") / (3 * $count)"
	done
	stop_servers
}

measure_small_on_disk() {
	local case='100 B JSON, written once' count=$((keys / 4)) name running
	is_wanted "$case" || return 0
	start_ours
	start_redis Redis "${redis_durable[@]}"
	list_running "${ours[*]} Redis"
	fill_all "${running[*]}" "keys=$count"
	for name in "${running[@]}"; do
		note_space "$case" "$name" $((count * (100 + name_bytes)))
	done
	stop_servers
}

section_disk() {
	measure_small_on_disk
	measure_disk '16 KB JSON' json
	measure_disk '16 KB binary' binary
}

print_disk() {
	local case
	paragraph <<-'END'
		## Disk space (`disk`)

		Space and write amplification, in bytes per byte of keys and values, measured once.
		64 connections write 128 MiB of 16 KB values three times, durably. The 250,000
		values of 100 B are loaded in bulk. Each server compacts as it does by default.
		Aryavarth keeps replaced values as history, which `--history 0` turns off. etcd
		keeps all revisions, and preallocates its log. Redis keeps no history, and
		compresses when it rewrites its AOF. Bytes written are `write_bytes` of
		`/proc/PID/io`.
	END
	begin_table '' "${shown[@]}" Redis etcd
	stat_row '100 B JSON: on disk' '100 B JSON, written once' space
	for case in '16 KB JSON' '16 KB binary'; do
		stat_row "$case: on disk" "$case, written once" space
		stat_row '... after two overwrites' "$case, written 3 times" space
		stat_row '... of that, outside `history`' "$case, written 3 times" \
			'space without history'
		stat_row '... written, per byte sent' "$case" written
		stat_row '... processor time per PUT with compaction, us' "$case" \
			'cpu with compaction'
	done
}
