# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Requests for many keys: multi-gets, lists and transactions, and a shard with many prefixes.

packages_of[lists]='redis-server'

# compare_pages CASE OUR-PROTOCOL [REDIS-PROTOCOL]: `load` puts the protocol of a server last.
compare_pages() {
	local servers="${ours[*]} ${3:+Redis}" set=("keys=$keys" connections=16) name
	is_wanted "$1" || return 0
	start_ours --compact-stale-bytes 0
	[[ -z ${3-} ]] || start_redis Redis "${redis_durable[@]}" "${redis_no_rewrite[@]}"
	fill_all "$servers" "keys=$keys"
	for name in "${ours[@]}"; do
		settings_of[$name]+=" protocol=$2"
	done
	settings_of[Redis]+=" protocol=${3-}"
	warm_up "$servers" "${set[@]}"
	compare "$1" "$servers" "${set[@]}"
	stop_servers
}

# start_shard NAME PROGRAM PREFIXES: a shard that has given away/ to another. Its map has that many
# prefixes. Neighbours name the other shard differently, so that each has a key range of its own.
start_shard() {
	local name url owner map tag i hosts=(127.0.0.1 localhost)
	for name in "$1-owner" "$1"; do
		begin_ours "$name" "$2"
		await_ours "$name"
	done
	url=${url_of[$1]} owner=${url_of[$1-owner]}
	"$2" move away/ --server "$url" --to "$owner" >"$work/move" 2>&1 ||
		fail_showing "$work/move" "$1 cannot move a prefix"
	tag=$(answers -f -w '%header{etag}' "$url/places") || fail_server "$1" "has no map"
	map=$(<"$work/answer")
	{
		printf %s "${map%\}}"
		for ((i = 1; i < $3; i++)); do
			printf ',"away/%04d/":{"state":"away","at":"http://%s:%s"}' "$i" \
				"${hosts[i % 2]}" "${owner##*:}"
		done
		echo '}'
	} >"$work/map"
	answers --fail-with-body -T "$work/map" -H "If-Match: $tag" "$url/places" ||
		fail_showing "$work/answer" "$1 does not take $3 prefixes"
}

# compare_shards CASE PROTOCOL SETTING...: `load` puts the protocol of a server last.
compare_shards() {
	local name
	for name in "${ours[@]}" 11-prefixes; do
		settings_of[$name]+=" protocol=$2"
		load run "$name" "${@:3}" ms=100
	done
	compare "$1" "${ours[*]} 11-prefixes" "${@:3}"
}

measure_prefixes() {
	local list='list of 100 keys, 996 prefixes' count='count, 996 prefixes' name
	local set=("keys=$((keys / 10))" connections=16)
	is_wanted "$list" || is_wanted "$count" || return 0
	for name in "${ours[@]}"; do
		start_shard "$name" "${program_of[$name]}" 996
	done
	start_shard 11-prefixes "${program_of[aryavarth]}" 11
	fill_all "${ours[*]} 11-prefixes" "${set[@]}"
	warm_up "${ours[*]} 11-prefixes" "${set[@]}"
	compare_shards "$list" http-list "${set[@]}"
	compare_shards "$count" http-count "${set[@]}"
	stop_servers
}

section_lists() {
	compare_pages 'multi-get of 100 keys' http-multiget resp-multiget
	compare_pages 'list of 100 keys with values' http-range-values
	compare_pages 'transaction of 100 keys' http-batch resp-batch
	compare_pages 'transaction of 100 keys, with conditions' http-batch-checked resp-batch
	measure_prefixes
}

print_lists() {
	paragraph <<-'END'
		## Multi-gets, lists and transactions (`lists`)

		16 connections ask for 100 values of 100 B at once, uniformly from a million. The
		servers are as in `durable`. Redis gets `MGET` or `MSET` with as many keys, so the
		ratio is also that per key. The list starts at a random key. The transaction with
		conditions has ten `Check`s, and a TTL and a type for each value. Redis gets a plain
		`MSET` there too.

		The last two rows ask a shard with 100,000 keys and 996 prefixes in its placement
		map. `11-prefixes` is Aryavarth with a small map. That list is the first page,
		without values. The count finds 100 keys.
	END
	print_costs lists Redis 11-prefixes
}
