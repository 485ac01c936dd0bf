# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Tail latency under an open-loop load, while a background task runs, in a small and a large store.
# Our stores are the servers PROGRAM-small and PROGRAM-large. A task is a function task_NAME SERVER,
# which prepares what it needs, and calls `under_load` for the part that counts.

packages_of[tail]='redis-server etcd-server'
tail_rounds_max=3
tail_us_min=3000000        # a task is repeated until it has run for so long
tail_warmup_us=400000      # the load runs for so long before a task begins
tail_connections=256       # for each method; with too few, the load would not be open-loop
expiry_lead_us=            # the time for importing the keys that will expire
declare -A keys_of=() rate_of=()
stores=()

# ---- The load ----

now_us() {
	echo "${EPOCHREALTIME/./}"
}

# stat_of SERVER MEMBER
stat_of() {
	answers -f "${url_of[$1]}/stats" && jq -r ".$2" "$work/answer"
}

# under_load SERVER COMMAND...: COMMAND calls `counts_for` for the times that count.
under_load() {
	local name=$1
	: >"$work/windows"
	# shellcheck disable=SC2086 # settings have no spaces
	spawn open "$tools/load" open "seed=$RANDOM" "keys=${keys_of[$name]}" writes=50 ms=3600000 \
		"rate=${rate_of[$name]}" "connections=$tail_connections" timing=1 \
		${settings_of[$name]}
	wait_until open grep -qs running "$work/open.err"
	# The server accepts the connections first, and that pause belongs to no task.
	sleep "${tail_warmup_us}e-6"
	"${@:2}"
	kill -USR1 "${pid_of[open]}" && wait "${pid_of[open]}" ||
		fail_showing "$work/open.err" "$name did not answer as it should"
	unset 'pid_of[open]' 'served_by[open]'
	stop hold
	awk -v OFS='\t' 'NR == FNR { from[$1] = $2; to[$1] = $3; next }
		{ for (t in from) if ($2 >= from[t] && $2 < to[t]) print t, $1, $3, $4 }' \
		FS='\t' "$work/windows" FS=' ' "$work/open.out" >>"$work/latencies"
}

# counts_for TASK COMMAND...: the requests that are planned while COMMAND runs count for TASK.
counts_for() {
	local begin end
	begin=$(now_us)
	"${@:2}" || fail "${*:2} has failed"
	end=$(now_us)
	printf '%s\t%s\t%s\n' "$1" "$begin" "$end" >>"$work/windows"
	counted_us=$((counted_us + end - begin))
}

# Samples for each task and method of $work/latencies. SIZE is small or large.
sample_latencies() {
	local server=$1 size=$2 task stat us
	sort -t $'\t' -k 1,2 -k 3,3n "$work/latencies" | awk -F'\t' -v OFS='\t' '
	function at(name, share) { print task, method " " name, us[int(share * (n - 1) + 1.5)] }
	function flush() {
		if (n > 0) { at("p50", 0.5); at("p99", 0.99); at("p99.9", 0.999); at("max", 1) }
		if (sync > 0) print task, "slowest fsync", sync
		if (sync > 0) print task, "PUT beyond fsync", us[n] - sync
		n = sync = 0
	}
	$1 != task || $2 != method { flush(); task = $1; method = $2 }
	{ us[++n] = $3 }
	$4 > sync { sync = $4 }
	END { flush() }' | while IFS=$'\t' read -r task stat us; do
		sample "$task, $size" "$server" "$stat" "$us / 1000"
		[[ $stat != @(*p99.9|*max|slowest*) ]] || printf '    %-60s %9.2f ms\n' \
			"$task, round $round, $server, $size, $stat:" "${us}e-3"
	done
}

# take_tail_turn CASE SERVER TASK-FUNCTION
take_tail_turn() {
	local name=$2 counted_us=0 size=small
	: >"$work/latencies"
	while ((counted_us < tail_us_min)); do
		"$3" "$name"
	done
	[[ $name != *-large ]] || size=large
	sample_latencies "${name%-"$size"}" "$size"
}

# rest SERVER: until it is idle, and the disk has nothing left to do from earlier turns.
rest() {
	await_idle "$1" 30
	sync -f "$data"
}

# warm_and_rest SERVER: also locks its files in the page cache, until the end of the next load.
warm_and_rest() {
	await_idle "$1" 30
	hold "$data/$1"
	rest "$1"
}

# find_rate SERVER OTHER...: all of them get a third of what SERVER can do.
find_rate() {
	local name
	load run "$1" "keys=${keys_of[$1]}" writes=50 timing=1 ms=2000
	stop hold
	for name; do
		rate_of[$name]=$((requests * 1000000 / took_us / 3))
	done
	echo "    $*: ${rate_of[$1]} requests a second"
}

# ---- The tasks ----

# write_extra COUNT [MILLISECONDS]: the lines of new keys, in a scattered order. They expire within
# one second from MILLISECONDS since 1970.
write_extra() {
	awk -v count="$1" -v at="${2-0}" 'BEGIN {
		for (i = 0; i < count; i++) {
			ttl = at ? sprintf("\"expires\":%.0f,", at + int(i * 1000 / count)) : ""
			printf "{\"cmd\":\"Set\",\"key\":\"extra/%07d\",%s\"value\":\"x\"}\n",
				i * 2654435761 % count, ttl
		}
	}' >"$work/extra"
}

post_extra() {
	answers -f -X POST -T "$work/extra" "${url_of[$1]}/changes"
}

delete_extra() {
	answers -f -X DELETE "${url_of[$1]}/keys?prefix=extra/"
}

task_nothing() {
	warm_and_rest "$1"
	under_load "$1" counts_for nothing sleep 3
}

task_backup() {
	warm_and_rest "$1"
	under_load "$1" counts_for backup \
		"${program_of[$1]}" backup --server "${url_of[$1]}" "$data/backup"
	rm -r "$data/backup"
}

# The export of a point in time reads the whole log, and the changes since.
task_history() {
	local seq
	seq=$(stat_of "$1" seq)
	warm_and_rest "$1"
	under_load "$1" counts_for 'history query' \
		curl -sSf --noproxy '*' -o /dev/null "${url_of[$1]}/changes?at=$seq&prefix=user/0"
}

start_store() {
	begin_ours "$1" "${program_of[$1]}" --compact-stale-bytes 0 --checkpoint-bytes-min 1M
	await_ours "$1"
}

# A start sizes the hash table for the keys that it finds, and a sixteenth more.
task_growth() {
	stop "$1"
	start_store "$1"
	write_extra $((keys_of[$1] < keys ? keys_of[$1] : keys))
	warm_and_rest "$1"
	under_load "$1" counts_for 'growth of the hash table' post_extra "$1"
	delete_extra "$1"
}

task_delete() {
	write_extra "$keys"
	post_extra "$1"
	warm_and_rest "$1"
	under_load "$1" counts_for 'delete of a prefix' delete_extra "$1"
}

has_expired_all() {
	answers -f "${url_of[$1]}/stats" && grep -qE "\"expired\": ?$2\b" "$work/answer"
}

# await_expiry SERVER MICROSECONDS TOTAL
await_expiry() {
	local left_us=$(($2 - $(now_us)))
	((left_us <= 0)) || sleep "${left_us}e-6"
	counts_for expiry wait_until "$1" has_expired_all "$1" "$3"
}

# If the keys expire before the load could begin, the turn is repeated with more time.
task_expiry() {
	local total at_us
	: "${expiry_lead_us:=$((2000000 + keys * 8))}"
	at_us=$(($(now_us) + expiry_lead_us))
	total=$(($(stat_of "$1" expired) + keys))
	write_extra "$keys" $((at_us / 1000))
	post_extra "$1"
	warm_and_rest "$1"
	if (($(now_us) + tail_warmup_us + 500000 < at_us)); then
		under_load "$1" await_expiry "$1" "$at_us" "$total"
	else
		stop hold
		expiry_lead_us=$((expiry_lead_us * 3 / 2))
		wait_until "$1" has_expired_all "$1" "$total"
	fi
}

count_snapshots() {
	grep -c event=snapshot_written "$work/$1.err" || :
}

has_more_snapshots() {
	(($(count_snapshots "$1") > $2))
}

# A full compaction removes SNAPSHOT, so a new one follows it. The stale record makes the compaction
# seal the active segment too, or the sealed ones might be too few for a SNAPSHOT.
compact_and_await_snapshot() {
	local snapshots
	answers -f -X PUT -d x "${url_of[$1]}/keys/stale" &&
		answers -f -X DELETE "${url_of[$1]}/keys/stale" || fail_server "$1" "has failed"
	snapshots=$(count_snapshots "$1")
	counts_for compaction answers -f -X POST "${url_of[$1]}/compact?full"
	counts_for SNAPSHOT wait_until "$1" has_more_snapshots "$1" "$snapshots"
}

# SNAPSHOT is written only for a log of eight times the index, so large values fill the log up.
add_ballast() {
	local index_bytes live_bytes
	index_bytes=$(stat_of "$1" index_bytes)
	live_bytes=$(stat_of "$1" live_bytes)
	load fill "$1" prefix=ballast kind=binary bytes=262144 connections=8 \
		"keys=$(((9 * index_bytes - live_bytes) / 349526))"
	answers -f -X POST "${url_of[$1]}/compact?full"
	await_idle "$1" 300
}

is_rewritten() {
	redis-cli -h 127.0.0.1 -p "${url_of[Redis]##*:}" info persistence >"$work/answer" &&
		! grep -qE 'aof_rewrite_(in_progress|scheduled):1' "$work/answer"
}

rewrite_aof() {
	redis-cli -h 127.0.0.1 -p "${url_of[Redis]##*:}" bgrewriteaof >"$work/answer" &&
		wait_until Redis is_rewritten
}

compact_etcd() {
	local body
	answers -f -d '{}' "${url_of[etcd]}/v3/maintenance/status" &&
		body=$(jq '{revision: .header.revision, physical: true}' "$work/answer") &&
		answers -f -d "$body" "${url_of[etcd]}/v3/kv/compaction"
}

# The files are only read, not locked: the server could not free a file that is locked.
task_compaction() {
	await_idle "$1" 30
	find "$data/$1" -type f -exec cat {} + >/dev/null 2>&1 || :
	rest "$1"
	case $1 in
	Redis) under_load Redis counts_for compaction rewrite_aof ;;
	etcd) under_load etcd counts_for compaction compact_etcd ;;
	*) under_load "$1" compact_and_await_snapshot "$1" ;;
	esac
}

# replace_disk SERVER NUMBER: the recipe of RECOVERY.md for a node with a new, empty disk.
replace_disk() {
	local address=${peer_address_of[$1$2]}
	"${program_of[$1]}" cluster replace "$address" "$address" --server "${url_of[$1]}" \
		>"$work/replace" 2>&1 || fail_showing "$work/replace" "$1 cannot replace a node"
	await_node "$1$2"
}

task_copy() {
	local leader follower
	find_our_leader "$1"
	follower=$((leader % 3 + 1))
	stop "$1$follower"
	rm -r "${data:?}/$1$follower"
	begin_node "$1" "$follower"
	warm_and_rest "$1$leader"
	under_load "$1" counts_for 'copy by a follower' replace_disk "$1" "$follower"
}

# ---- The section ----

# Each size is filled once, into $work/SIZE. All servers of that size begin with a copy.
start_stores() {
	local name size
	for size in small:$((keys / 10)) large:$((keys * 10)); do
		begin_ours "${size%:*}" "${program_of[${ours[-1]}]}"
		await_ours "${size%:*}"
		fill_all "${size%:*}" "keys=${size#*:}"
		stop "${size%:*}"
		mv "$data/${size%:*}" "$work"
		for name in "${ours[@]/%/-${size%:*}}"; do
			stores+=("$name")
			program_of[$name]=${program_of[${name%-*}]}
			keys_of[$name]=${size#*:}
			cp -r "$work/${size%:*}" "$data/$name"
			start_store "$name"
		done
	done
	for name in "${stores[@]}"; do
		await_idle "$name" 100
	done
	warm_and_rest aryavarth-large
	find_rate aryavarth-large "${stores[@]}"
}

start_peers() {
	local name running
	is_wanted nothing || is_wanted 'compaction, SNAPSHOT' || return 0
	start_redis Redis "${redis_durable[@]}" "${redis_no_rewrite[@]}"
	start_etcd
	fill_all 'Redis etcd' "keys=$((keys / 10))" connections=256
	list_running 'Redis etcd'
	for name in "${running[@]}"; do
		keys_of[$name]=$((keys / 10))
		find_rate "$name"
	done
}

measure_single_nodes() {
	local name
	start_stores
	start_peers
	in_rounds take_tail_turn nothing "${stores[*]} Redis etcd" task_nothing
	for name in backup history growth delete expiry; do
		in_rounds take_tail_turn "$name" "${stores[*]}" "task_$name"
	done
	for name in "${stores[@]}"; do
		! is_wanted 'compaction, SNAPSHOT' || add_ballast "$name"
	done
	in_rounds take_tail_turn 'compaction, SNAPSHOT' "${stores[*]} Redis etcd" task_compaction
	stop_servers
}

measure_copies() {
	local name leader
	is_wanted copy || return 0
	for name in "${stores[@]}"; do
		cp -r "$work/${name##*-}" "$data/${name}1"
		start_cluster "$name"
	done
	for name in "${stores[@]}"; do
		await_idle "$name" 100
	done
	find_our_leader aryavarth-large
	warm_and_rest "aryavarth-large$leader"
	find_rate aryavarth-large "${stores[@]}"
	in_rounds take_tail_turn copy "${stores[*]}" task_copy
	stop_servers
}

# Adds a sample of the large store's p99.9, divided by that of the small store in the same round.
sample_growth() {
	awk -F'\t' -v OFS='\t' '$3 ~ /p99\.9$/ { value[$1, $2, $3, $4] = $5 }
	END {
		for (name in value) {
			split(name, part, SUBSEP)
			small = part[1]
			if (sub(/large$/, "small", small))
				print part[1], part[2], part[3] " / small", part[4],
					value[name] / value[small, part[2], part[3], part[4]]
		}
	}' "$work/samples" >"$work/growth"
	cat "$work/growth" >>"$work/samples"
}

section_tail() {
	local rounds=$((rounds < tail_rounds_max ? rounds : tail_rounds_max)) wait_seconds=600
	((keys <= 1000000)) || fail "the large store has ten times --keys, and at most ten million"
	measure_single_nodes
	sample single aryavarth planned "${rate_of[aryavarth-large]}"
	measure_copies
	sample cluster aryavarth planned "${rate_of[aryavarth-large]}"
	sample_growth
}

# ---- The report ----

list_tail_tasks() {
	list_cases 'GET max' "$kept/tail.samples" | sed 's/, [a-z]*$//' | awk '!seen[$0]++'
}

# latency_row TEXT TASK SERVER METHOD
latency_row() {
	local size part
	has_stat "$2, small" "$3" "$4 max" || return 0
	printf '| %s |' "$1"
	for size in small large; do
		for part in p50 p99 p99.9 max; do
			printf ' %s |' "$(median "$2, $size" "$3" "$4 $part")"
		done
	done
	echo " $(median "$2, large" "$3" "$4 p99.9 / small") |"
}

print_latencies() {
	local task name
	echo
	begin_table "$1, ms" '100,000 keys: p50' p99 p99.9 max '10 million: p50' p99 p99.9 max \
		'ratio of p99.9'
	list_tail_tasks | while read -r task; do
		latency_row "$task" "$task" aryavarth "$1"
		for name in "${shown[@]:1}" Redis etcd; do
			latency_row "... $name" "$task" "$name" "$1"
		done
	done
}

# Adds the case "worst task" to the figures: the highest of all tasks and sizes.
find_worst_tasks() {
	local name stat case worst
	for name in "${shown[@]}"; do
		for stat in {GET,PUT}' p99.9 / small' 'PUT beyond fsync'; do
			worst=$(list_cases "$stat" "$kept"/*.samples | while read -r case; do
				echo "${median_of[$case|$name|$stat]-}"
			done | sort -g | tail -n 1)
			median_of["worst task|$name|$stat"]=$worst
		done
	done
}

print_tail_goals() {
	local method
	find_worst_tasks
	for method in GET PUT; do
		goal "worst task: p99.9 of $method at 10 million keys / at 100,000" most 2 \
			'worst task' "$method p99.9 / small"
	done
	goal 'worst task: longest PUT, less the slowest fsync, ms' most 100 \
		'worst task' 'PUT beyond fsync'
}

print_tail() {
	paragraph <<-END
		## Tail latency beside background tasks (\`tail\`)

		The load is open-loop: requests are planned at a fixed rate, and a latency counts
		from the planned time. Half are GETs, and half are durable PUTs of 100 B, of uniform
		keys. Each half has $tail_connections connections. The rate is a third of what the
		server can do: $(median single aryavarth planned) a second for Aryavarth, and
		$(median cluster aryavarth planned) for its cluster. The files are in the page
		cache. The row \`nothing\` has no background task.

		Only requests during the task count. A short task is repeated until it has run for
		3 s. There are at most $tail_rounds_max rounds. The slowest fsync is the highest
		\`sync\` in the \`Server-Timing\` of a PUT.

		The backup is a full one, to the same disk. The history query exports a tenth of
		the keys at an earlier revision. The hash table grows by an import of 100,000 or a
		million keys. The deleted prefix has a million keys, and a million keys expire
		within one second. The compaction is a full one; Redis rewrites its AOF, and etcd
		compacts all revisions. For it and \`SNAPSHOT\`, large values fill the log to nine
		times the index. The follower has a new, empty disk, and shares the host with the
		two other nodes.

		These figures vary several times over between rounds. The task, the servers and the
		client can saturate a few processors, and then requests queue whenever the host
		slows.
	END
	print_latencies GET
	print_latencies PUT
}
