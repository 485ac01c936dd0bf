# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# A store that is larger than its memory, on a disk that takes 1 ms for a read.

packages_of[cold]='libfuse3-dev e2fsprogs'
cold_case='cold GET'
cold_page_cases=('cold list of 1,000 keys' 'cold multi-get of 100 keys' 'cold first sync')
loop_device=
cgroups=()

# Sets $cgroup_parent and $cgroup_limit_file. With cgroup v1, the new cgroups are inside ours, so
# that our limits still hold. Version 2 allows no children in a cgroup with processes.
find_cgroup_parent() {
	local mount own
	if mount=$(findmnt -fno TARGET -t cgroup -O memory); then
		own=$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)
		cgroup_parent=$mount$own
		cgroup_limit_file=memory.limit_in_bytes
	else
		mount=$(findmnt -fno TARGET -t cgroup2) || return
		own=$(sed -n 's/^0:://p' /proc/self/cgroup)
		cgroup_parent=$mount${own%/*}
		cgroup_limit_file=memory.max
	fi
}

cgroup_of() {
	echo "$cgroup_parent/${work##*/}-$1"
}

make_cgroups() {
	local name
	find_cgroup_parent || return
	for name in "${ours[@]}"; do
		mkdir "$(cgroup_of "$name")" || return
		cgroups+=("$(cgroup_of "$name")")
		[[ -w ${cgroups[-1]}/$cgroup_limit_file ]] || return
	done
}

# ext4 on a loop device with direct I/O, over the one file of tests/bench/slow_disk.c. Its
# image is on tmpfs, so that the real disk adds nothing.
mount_slow_disk() {
	local tries image=$in_memory/image
	truncate -s 8G "$image" && : >"$work/slow" &&
		mkfs.ext4 -q -b 4096 -E lazy_itable_init=0,lazy_journal_init=0 "$image" || return
	spawn slow_disk "$tools/slow_disk" "$image" "$work/slow" 1000
	# The servers end before their disk does.
	lasting_pid=${pid_of[slow_disk]}
	unset 'pid_of[slow_disk]'
	for ((tries = 0; tries < 200; tries++)); do
		[[ -s $work/slow ]] && break
		sleep 0.05
	done
	[[ -s $work/slow ]] || { cat "$work/slow_disk.err" >&2; return 1; }
	loop_device=$(losetup --find --show --direct-io=on "$work/slow") &&
		mount "$loop_device" "$data"
}

clean_up_cold() {
	! mountpoint -q "$data" || umount "$data" || umount -l "$data"
	[[ -z $loop_device ]] || losetup -d "$loop_device"
	pid_of[slow_disk]=$lasting_pid
	stop slow_disk
	! findmnt -M "$work/slow" >/dev/null || umount -l "$work/slow"
	((${#cgroups[@]} == 0)) || rmdir "${cgroups[@]}"
}

# read_disk READERS: each reads 500 blocks, one after the other. Sets $took_us.
read_disk() {
	local i pids=() begin=${EPOCHREALTIME/./}
	for ((i = 0; i < $1; i++)); do
		dd if="$loop_device" of=/dev/null iflag=direct bs=4k count=500 skip=$((i * 1000)) \
			status=none &
		pids+=($!)
	done
	wait "${pids[@]}"
	took_us=$((${EPOCHREALTIME/./} - begin))
}

measure_slow_disk() {
	read_disk 1
	sample "$cold_case" disk latency "$took_us / 500 / 1000"
	read_disk 16
	sample "$cold_case" disk rate "16 * 500 * 1e6 / $took_us"
}

# The server fills its store inside its cgroup. Then the limit evicts most of the page cache.
start_cold() {
	local name=$1 limit_mib
	# shellcheck disable=SC2016 # variables of that shell
	local beneath=(sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$(cgroup_of "$name")")
	begin_ours "$name" "${program_of[$name]}"
	await_ours "$name"
	fill "$name" prefix=warm
	fill "$name" "${cold_data[@]}"
	await_idle "$name" 500
	sync -f "$data"
	# That leaves about a twentieth of the store in the page cache.
	limit_mib=$(($(memory_of "$name" RssAnon) / 1024 + 8 + 24 * keys / 1000000))
	echo $((limit_mib << 20)) >"$(cgroup_of "$name")/$cgroup_limit_file"
	sample "$cold_case" "$name" limit "$limit_mib"
	sample "$cold_case" "$name" store "$(du -sm "$data/$name" | cut -f1)"
	load run "$name" "${cold_data[@]}" connections=16 ms=500 seed=0
}

# Sets $disk_reads and $disk_sectors to the totals of the loop device.
count_disk_reads() {
	read -r disk_reads _ disk_sectors _ <"/sys/block/${loop_device##*/}/stat"
}

take_cold_turn() {
	local case=$1 name=$2 reads sectors turn_ms=$((turn_ms * 3))
	local warm=(prefix=warm connections=1 pause_us=1000)
	load run "$name" "${warm[@]}" ms=300
	sample "$case" "$name" 'warm p99 alone' "$p99_us / 1000"
	count_disk_reads
	reads=$disk_reads sectors=$disk_sectors
	# shellcheck disable=SC2086 # settings have no spaces
	spawn warm "$tools/load" run "${warm[@]}" "ms=$turn_ms" ${settings_of[$name]}
	take_turn "$case" "$name" "${cold_data[@]}" connections=16
	count_disk_reads
	sample "$case" "$name" 'disk reads' "($disk_reads - $reads) / $requests"
	sample "$case" "$name" 'disk KiB' "($disk_sectors - $sectors) / 2 / $requests"
	wait "${pid_of[warm]}" || fail_server warm "got a wrong answer from $name"
	unset 'pid_of[warm]'
	read -r _ _ p50_us p99_us <"$work/warm.out"
	sample "$case" "$name" 'warm p50' "$p50_us / 1000"
	sample "$case" "$name" 'warm p99' "$p99_us / 1000"
}

# take_cold_page_turn CASE SERVER PROTOCOL PAGE: one request at a time. Each case has its own seeds,
# or it would begin with keys that the last case has left in the page cache.
take_cold_page_turn() {
	local reads
	local -A settings_of=([$2]="${settings_of[$2]} protocol=$3")
	count_disk_reads
	reads=$disk_reads
	take_turn "$1" "$2" "${cold_data[@]}" connections=1 "page=$4" "seed=$((round * $4))"
	count_disk_reads
	sample "$1" "$2" ms "$took_us / 1000 / $requests"
	sample "$1" "$2" 'disk reads' "($disk_reads - $reads) / $requests"
}

# take_cold_sync_turn CASE SERVER: one first sync of a thousandth of the keys.
take_cold_sync_turn() {
	local folder=$((round * 37 % 1000)) prefix reads used_us
	local keys_of_user=$(((keys / 2 - folder + 999) / 1000))
	printf -v prefix user/%03d/ "$folder"
	count_disk_reads
	reads=$disk_reads
	count_cpu "$2" fetch "$2" "changes?prefix=$prefix" "$work/feeds"
	count_disk_reads
	sample "$1" "$2" cpu "$used_us"
	sample "$1" "$2" ms "$fetched_seconds * 1000"
	sample "$1" "$2" 'disk reads' "$disk_reads - $reads"
	fetch "$2" "keys?prefix=$prefix&include=value&limit=1000" "$work/lists"
	check_syncs "$2" 1
}

section_cold() {
	local name cold_data=(bytes=1024 "keys=$((keys / 2))")
	can_have 'the section' libfuse3-dev e2fsprogs || return 0
	if ((EUID != 0)); then
		skip 'the section' 'only root can make the slow disk'
	elif ! make_cgroups; then
		skip 'the section' 'no memory cgroup can be made'
	elif ! make_in_memory $((keys * 2)); then
		skip 'the section' '/dev/shm is too small'
	elif ! mount_slow_disk; then
		skip 'the section' 'FUSE or the loop device cannot be mounted'
	else
		sample "$cold_case" aryavarth keys $((keys / 2))
		for name in "${ours[@]}"; do
			start_cold "$name"
		done
		measure_slow_disk
		in_rounds take_cold_turn "$cold_case" "${ours[*]}"
		in_rounds take_cold_page_turn "${cold_page_cases[0]}" "${ours[*]}" http-range 1000
		in_rounds take_cold_page_turn "${cold_page_cases[1]}" "${ours[*]}" http-multiget 100
		in_rounds take_cold_sync_turn "${cold_page_cases[2]}" "${ours[*]}"
	fi
}

print_cold() {
	local case=$cold_case
	paragraph <<-END
		## A store larger than its memory (\`cold\`)

		The server has default options and $(median "$case" aryavarth keys) values of
		1 KB, which take $(median "$case" aryavarth store) MiB. A memory cgroup limits it to
		$(median "$case" aryavarth limit) MiB. The disk is ext4 on a loop device with direct
		I/O, over a FUSE file that answers each read 1 ms late. With \`dd\`, a read takes
		$(median "$case" disk latency) ms, and 16 readers get $(median "$case" disk rate) a
		second. 16 connections read uniformly. One more reads a key that is in memory, with
		a pause of 1 ms before each request. Turns are three times as long as elsewhere.
	END
	begin_table '' "${shown[@]}"
	stat_row 'cold GETs a second' "$case" rate
	stat_row 'processor time per cold GET, us' "$case" cpu
	stat_row 'disk reads per cold GET' "$case" 'disk reads'
	stat_row 'KiB read from the disk per cold GET' "$case" 'disk KiB'
	stat_row 'key in memory, beside the cold readers: p50, ms' "$case" 'warm p50'
	stat_row 'key in memory, beside the cold readers: p99, ms' "$case" 'warm p99'
	stat_row 'key in memory, alone: p99, ms' "$case" 'warm p99 alone'
	paragraph <<-'END'
		In the same store, one client asks for many keys, one request at a time. The list
		starts at a random key, and has no values. The first sync is of a prefix with 500
		keys.
	END
	begin_table '' "${shown[@]}"
	for case in "${cold_page_cases[@]}"; do
		stat_row "$case: elapsed time, ms" "$case" ms
		stat_row '... processor time, us' "$case" cpu
		stat_row '... disk reads' "$case" 'disk reads'
	done
}
