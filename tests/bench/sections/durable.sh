# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# PUT of values of several sizes, each synced before its reply.

packages_of[durable]='redis-server webdis etcd-server'

# Every write is synced. No log is rewritten: that would fall into few turns, which a median drops.
start_durable() {
	start_ours --compact-stale-bytes 0
	start_redis Redis "${redis_durable[@]}" "${redis_no_rewrite[@]}"
	start_etcd
}

# compare_puts CASE 'PEER...' SETTING...
compare_puts() {
	local case=$1 servers="${ours[*]} Redis etcd $2" set=(writes=100 "${@:3}")
	local put=(-X PUT -d value)
	is_wanted "$case" || return 0
	start_durable
	[[ $2 != *webdis* ]] || start_webdis
	if [[ $2 = *inline-sync* ]]; then
		answers -f "${put[@]}" "${url_of[aryavarth]}/keys/sample"
		start_bare inline-sync "${put[@]}" "${url_of[aryavarth]}/keys/sample"
	fi
	warm_up "$servers" "${set[@]}"
	compare "$case" "$servers" "${set[@]}"
	stop_servers
}

section_durable() {
	compare_puts 'PUT 100 B' 'webdis inline-sync' "keys=$keys"
	local etcd_tuning=()
	compare_puts 'PUT 16 KB JSON' '' keys=16384 bytes=16384
	compare_puts 'PUT 256 KB binary' '' keys=1024 bytes=262144 kind=binary connections=16
}

print_durable() {
	paragraph <<-'END'
		## Durable writes (`durable`)

		Every server calls fsync before it replies; Redis has `appendfsync always`. The
		stores begin empty, and keys and connections are as for reads. Our compaction and
		the AOF rewrite of Redis are off, and etcd does not compact by default:
		[`disk`](#disk-space-disk) shows what compaction costs. `webdis` is an HTTP proxy,
		counted together with its Redis. `inline-sync` is libmicrohttpd with one write and
		one `fdatasync` for each request, so it shows what group commit gains.
	END
	print_costs durable Redis etcd webdis inline-sync
}
