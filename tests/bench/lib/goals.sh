# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# The goals of the project for speed and size, and whether the figures meet them.

# goal TEXT most|least LIMIT CASE FIGURE [SERVER]: with SERVER, the figure is ours divided by its.
goal() {
	local name verdict='**not met**' versus=${6:+/$6}
	has_stat "$4" "aryavarth$versus" "$5" || return 0
	awk -v x="${median_of[$4|aryavarth$versus|$5]}" -v limit="${3//,/}" -v sense="$2" \
		'BEGIN { exit !(sense == "most" ? x <= limit : x >= limit) }' && verdict=met
	printf '| %s | at %s %s |' "$1" "$2" "$3"
	for name in "${shown[@]}"; do
		[[ ${6-} != direct ]] || versus=/$(direct_of "$name")
		printf ' %s |' "$(median "$4" "$name$versus" "$5")"
	done
	echo " $verdict |"
}

# cost_goal CASE SERVER LIMIT
cost_goal() {
	goal "$1: processor time / $2" most "$3" "$1" cpu "$2"
}

print_read_goals() {
	local kind
	cost_goal 'GET 100 B, one key' libmicrohttpd 1.20
	cost_goal 'GET 100 B' libmicrohttpd 1.4
	cost_goal 'GET 1 KB JSON' nginx 1.0
	for kind in JSON Hindi binary; do
		cost_goal "GET 16 KB $kind" nginx 2.0
	done
	cost_goal 'GET 256 KB binary' nginx 2.0
	cost_goal 'GET 4 MB binary' nginx 4.0
	cost_goal 'HTTPS GET 256 KB binary' nginx 2.5
	for kind in '' ', TTL and Origin'; do
		cost_goal "hot GET 16 KB$kind" Redis 1.2
		cost_goal "hot GET 60 KB$kind" Redis 1.05
	done
	cost_goal 'multi-get of 100 keys' Redis 1.5
	cost_goal 'list of 100 keys, 996 prefixes' 11-prefixes 2.0
	cost_goal 'count, 996 prefixes' 11-prefixes 2.0
	cost_goal 'GET 100 B, proxied to its shard' direct 3.5
	cost_goal 'three nodes, GET 100 B' direct 1.4
}

print_user_goals() {
	cost_goal 'GET with a JWT' file-token 1.2
	goal 'GET with a JWT: own instructions / file-token' most 1.2 \
		'counted JWT' 'own instructions' file-token
	goal 'memory for a million JWTs / for 250,000' most 1.1 'many JWTs' growth
	goal 'errors of the others beside a flood' most 0 'beside a flood' errors
	goal 'p99 of the others beside a flood / without' most 3 'beside a flood' p99 calm
}

print_sync_goals() {
	local case
	for case in "${sync_cases[@]}"; do
		goal "$case: processor time / list" most 3 "$case" 'sync / list'
	done
	goal "$gzip_case, compressed: bytes / list" most 3 "$gzip_case" 'compressed / list'
}

# With --before: no case may cost over 5 % more.
print_regression_goals() {
	local stat case
	for stat in cpu 'cpu ms' 'cpu with compaction' sync list 'plain us' 'own instructions'; do
		list_cases "$stat" "$kept"/*.samples | while read -r case; do
			goal "$case: $stat / before" most 1.05 "$case" "$stat" before
		done
	done
}

print_goals() {
	printf '\n## Goals\n\n'
	begin_table goal limit "${shown[@]}" verdict
	print_read_goals
	print_https_goals
	cost_goal 'PUT 256 KB binary' Redis 1.3
	goal 'PUT 100 B: requests a second / inline-sync' least 5 'PUT 100 B' rate inline-sync
	goal 'PUT 100 B: requests a second / webdis' least 1.2 'PUT 100 B' rate webdis
	cost_goal 'transaction of 100 keys' Redis 2.5
	cost_goal 'transaction of 100 keys, with conditions' Redis 2.5
	cost_goal 'import, compact lines' Redis 2.0
	cost_goal 'import, spaced lines' Redis 2.0
	cost_goal 'YCSB A, zipfian' Redis 1.5
	goal 'one counter: increments a second / PUTs' least 0.7 'one counter' rate PUTs
	goal 'p99 of a key in memory beside 16 cold readers, ms' most 1 'cold GET' 'warm p99'
	goal 'cold GETs a second by 16 readers, on a disk of 1 ms' least 8,000 'cold GET' rate
	# A tenth of 1,000 reads in series.
	goal "${cold_page_cases[0]}, on a disk of 1 ms: ms" most 110 "${cold_page_cases[0]}" ms
	cost_goal 'idle, a million keys' Redis 1.0
	goal 'bytes of memory per key, beside its name' most 48 'keys without TTL' memory
	goal 'bytes of memory per key with a TTL, beside its name' most 80 'keys with TTL' memory
	goal 'MiB of anonymous memory for a value of 1 GiB' most 64 'one large value' peak
	goal 'cache: responses 507' most 0 'cache, zipfian' refused
	goal 'cache: peak size of the directory / its bound' most 1 'cache, zipfian' 'of bound'
	goal 'cache: hit ratio / that of LRU' least 0.9 'cache, zipfian' 'of LRU'
	print_user_goals
	print_client_goals
	print_sync_goals
	print_search_goals
	print_tail_goals
	print_regression_goals
}
