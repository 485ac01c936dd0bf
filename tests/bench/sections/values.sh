# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# GET of values of several sizes and kinds, over HTTP and HTTPS.

packages_of[values]='nginx redis-server openssl'
first_key=keys/user/000/0000000

# How many values of $1 bytes make 256 MiB, which no processor cache holds. Fewer with --keys.
count_for() {
	echo $(((256 << 20) / $1 * keys / 1000000 + (keys < 1000000)))
}

# start_nginx_for KEYS [tls]: a disk can need minutes to remove many small files, so those are on
# tmpfs. The next case may overwrite them with values that are not shorter.
start_nginx_for() {
	if (($1 < 2000)); then
		start_nginx "$data/www" "${@:2}"
	elif make_in_memory $(($1 * 5 + 262144)); then
		start_nginx "$in_memory" "${@:2}"
	else
		skip "nginx with $1 files" '/dev/shm is too small'
	fi
}

# compare_gets CASE 'PEER...' KEYS SETTING...
compare_gets() {
	local case=$1 peers=$2 set=("keys=$3" "${@:4}") options=()
	is_wanted "$case" || return 0
	[[ ! ${set[*]} =~ origin=([^ ]+) ]] || options=(--cors-origin "${BASH_REMATCH[1]}")
	start_ours "${options[@]}"
	[[ $peers != *nginx* ]] || start_nginx_for "$3"
	start_redis Redis
	fill_all "${ours[*]} nginx Redis" "${set[@]}"
	[[ $peers != *libmicrohttpd* ]] ||
		start_bare libmicrohttpd "${url_of[aryavarth]}/$first_key"
	warm_up "${ours[*]} $peers" "${set[@]}"
	compare "$case" "${ours[*]} $peers" "${set[@]}"
	stop_servers
}

# compare_https CASE KEYS SETTING...
compare_https() {
	local case=$1 set=("keys=$2" "${@:3}") name
	is_wanted "$case" && can_have HTTPS openssl || return 0
	make_certificate
	"$program" token bench write user/ >"$work/tokens" 2>"$work/token"
	start_ours --tls-cert "$work/tls.crt" --tls-key "$work/tls.key" --tokens "$work/tokens"
	start_nginx_for "$2" tls
	for name in "${ours[@]}" nginx; do
		settings_of[$name]+=" tls=1 token=$(<"$work/token")"
	done
	fill_all "${ours[*]} nginx" "${set[@]}"
	warm_up "${ours[*]} nginx" "${set[@]}"
	compare "$case" "${ours[*]} nginx" "${set[@]}"
	stop_servers
}

section_values() {
	local all='nginx Redis' count
	compare_gets 'GET 100 B, one key' 'Redis libmicrohttpd' 1
	compare_gets 'GET 100 B' "$all libmicrohttpd" "$keys"
	compare_gets 'GET 1 KB JSON' "$all" "$keys" bytes=1024
	remove_in_memory
	count=$(count_for 16384)
	compare_gets 'GET 16 KB JSON' "$all" "$count" bytes=16384
	compare_gets 'GET 16 KB Hindi' "$all" "$count" bytes=16384 kind=hindi
	compare_gets 'GET 16 KB binary' "$all" "$count" bytes=16384 kind=binary
	remove_in_memory
	count=$(count_for 262144)
	compare_gets 'GET 256 KB binary' "$all" "$count" bytes=262144 kind=binary connections=16
	compare_gets 'GET 4 MB binary' "$all" "$(count_for 4194304)" bytes=4194304 kind=binary \
		connections=16
	compare_https 'HTTPS GET 1 KB JSON' $((keys / 20)) bytes=1024 connections=16
	compare_https 'HTTPS GET 256 KB binary' "$count" bytes=262144 kind=binary connections=16
}

print_values() {
	paragraph <<-'END'
		## Reads by size and kind of value (`values`)

		Reads are uniform over a million keys for 100 B and 1 KB, over 50,000 for 1 KB with
		HTTPS, and otherwise over 256 MiB of values. All data is locked in the page cache.
		There are 64 connections, or 16 for HTTPS and from 256 KB on. About a fifth of the
		JSON is quotes. nginx serves a file per key (on tmpfs up to 16 KB), with `sendfile`,
		`tcp_nopush` and a worker per event loop of ours, without `open_file_cache` or an
		access log. `libmicrohttpd` is our HTTP library alone, repeating one of our replies.
		HTTPS is TLS 1.3 with AES-128-GCM on open connections, and only Aryavarth checks a
		token there.
	END
	print_costs values nginx Redis libmicrohttpd
}
