# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# A store that is a cache: its hit ratio, and the size of its directory.

packages_of[cache]=

# measure_cache CASE KIND TIMES: the traffic is TIMES the size of the cache.
measure_cache() {
	local case=$1 bytes=$(((1 << 30) * keys / 1000000)) name value
	is_wanted "$case" || return 0
	# A smaller cache would refuse the largest values.
	((bytes >= 80000000)) || bytes=80000000
	begin_ours aryavarth "${program_of[aryavarth]}" --cache-bytes "$bytes"
	await_ours aryavarth
	"$here/cache_load.py" "${url_of[aryavarth]##*:}" "$data/aryavarth" "$bytes" \
		$(($3 * bytes)) "$2" >"$work/figures" || fail_server aryavarth "failed as a cache"
	while IFS=$'\t' read -r name value; do
		sample "$case" aryavarth "$name" "$value"
	done <"$work/figures"
	stop_servers
}

section_cache() {
	need_packages python3
	measure_cache 'cache, zipfian' zipfian 10
	measure_cache 'cache, only PUTs' puts 4
}

print_cache() {
	local case='cache, zipfian'
	paragraph <<-'END'
		## A cache (`cache`)

		A server with `--cache-bytes 1G` gets 10 GiB of traffic from 8 clients, measured
		once. Each client GETs one of 10,000 keys (zipfian, 0.99), and PUTs it after a miss.
		Values are random bytes, log-uniform from 1 KB to 10 MB. LRU is a model on the same
		trace that holds 1 GiB of values; the server holds a quarter less, because of
		base64. The directory is measured every 5 ms. Its bound is 1.5 GiB + 64 MiB.
	END
	begin_table '' aryavarth
	stat_row 'hits, %' "$case" hits
	stat_row 'hits of LRU, %' "$case" 'LRU hits'
	stat_row 'responses 507' "$case" refused
	stat_row 'peak size of the directory, GiB' "$case" 'of size'
	stat_row '... under 4 GiB of PUTs of new keys' 'cache, only PUTs' 'of size'
	stat_row '... responses 507 there' 'cache, only PUTs' refused
}
