# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What the tests of `places --repair` have in common. Source it after sharding.sh.
# shellcheck disable=SC2034,SC2154 # what is set here is used there, and the other way round

cd "$work" || exit 1
a=http://$host:7101 b=http://$host:7102 c=http://$host:7103 d=http://$host:7104

# start_at NAME URL: starts store NAME at URL.
start_at() {
	start "$1" --listen "${2#*//}"
}

# id_of URL: prints the shard ID.
id_of() {
	curl -qsS -o /dev/null -D - "$1/places" | sed -n 's/^Aryavarth-Store: \([0-9]*\).*/\1/p'
}

# routes URL...: prints each map on a line, as "prefix>address" for a route, or "prefix>state".
routes() {
	for routes_url; do
		curl -qsS "$routes_url/places"
	done | sed 's/"\([^"]*\)":{"state":"away","at":"\([^"]*\)"[^}]*}/\1>\2/g
		s/"\([^"]*\)":{"state":"\([a-z]*\)"[^}]*}/\1>\2/g; s/[{}]//g; s/^>here,//'
}

# has_routes URL TEXT: `routes` prints TEXT. An entry that says `here` for "" is left out.
has_routes() {
	[ "$(routes "$1")" = "$2" ] || fail "the routes of $1 are $(routes "$1"), not $2"
}

# map_revisions URL...: prints the revisions of the maps.
map_revisions() {
	for versions_url; do
		curl -qsS -o /dev/null -D - "$versions_url/places" | grep -i '^ETag'
	done
}

# misroute URL PREFIX OTHER: the store at URL gets a route without an ID, as older versions store.
misroute() {
	send_step "$1" "$2" away "\"at\":\"$3\""
}
