# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the parts set variables for each other
# GET of a hot set: few enough values for the reply cache.

packages_of[hot]='redis-server'

section_hot() {
	local web=(ttl=86400 origin=https://app.example)
	compare_gets 'hot GET 100 B' Redis 5000
	compare_gets 'hot GET 16 KB' Redis 100 bytes=16384
	compare_gets 'hot GET 16 KB, TTL and Origin' Redis 100 bytes=16384 "${web[@]}"
	compare_gets 'hot GET 60 KB' Redis 20 bytes=61440
	compare_gets 'hot GET 60 KB, TTL and Origin' Redis 20 bytes=61440 "${web[@]}"
}

print_hot() {
	paragraph <<-'END'
		## Hot values (`hot`)

		64 connections read a hot set of JSON values uniformly: 5,000 of 100 B, 100 of
		16 KB, or 20 of 60 KB. In two rows, each value has a TTL, and each request has an
		`Origin` that `--cors-origin` allows. Redis has the same TTLs.
	END
	print_costs hot Redis
}
