# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# Increments of one hot counter, each synced before its reply.

packages_of[counter]='redis-server'

section_counter() {
	local name servers='aryavarth PUTs Redis'
	is_wanted 'one counter' || return 0
	for name in aryavarth PUTs; do
		begin_ours "$name" "${program_of[aryavarth]}" --compact-stale-bytes 0
		await_ours "$name"
	done
	start_redis Redis "${redis_durable[@]}" "${redis_no_rewrite[@]}"
	settings_of[aryavarth]+=' protocol=http-incr keys=1'
	settings_of[Redis]+=' protocol=resp-incr keys=1'
	warm_up "$servers" writes=100 "keys=$keys"
	compare 'one counter' "$servers" writes=100 "keys=$keys"
	stop_servers
}

print_counter() {
	paragraph <<-'END'
		## A hot counter (`counter`)

		64 connections increment one key, with one request each time, as durably as above.
		`PUTs` is Aryavarth with 100 B to a million keys instead. Redis gets `INCR`.
	END
	print_costs counter PUTs Redis
}
