# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# What tests of several stores have in common. Source it after shell.sh.
# shellcheck disable=SC2034,SC2154 # what is set here is used there, and the other way round

url_a=
url_b=
url_c=
url_d=
pid_a=
pid_b=
pid_c=

# move PREFIX FROM TO: moves PREFIX from the store at one URL to that at another.
move() {
	"$aryavarth" move "$1" --server "$2" --to "$3" >"$work/moved" 2>&1 ||
		fail "move $1 from $2 to $3: $(cat "$work/moved")"
}

# send_step URL PREFIX STATE MEMBERS: a step of a move. $tag is the revision in the reply.
send_step() {
	ask 204 -X PUT -d "{\"$2\":{\"state\":\"$3\",$4}}" "$1/places"
	tag=$(sed -n 's/^ETag: "\([0-9]*\)".*/\1/p' "$work/head")
}

# assert_key_count COUNT URL: the store has COUNT keys besides its map, hidden ones included.
assert_key_count() {
	ask 200 "$2/stats"
	grep -q "\"keys\":$(($1 + 1))[,}]" "$work/body" ||
		fail "$2 does not hold $1 keys: $(grep -o '"keys":[0-9]*' "$work/body")"
}

# map_has URL PATTERN, map_lacks URL PATTERN: the store's placement map matches, or does not.
map_has() {
	ask 200 "$1/places"
	grep -q -- "$2" "$work/body" || fail "no '$2' in the map of $1: $(cat "$work/body")"
}
map_lacks() {
	ask 200 "$1/places"
	! grep -q -- "$2" "$work/body" || fail "'$2' is in the map of $1: $(cat "$work/body")"
}

# flatten_map URL OWNER: the write of a repair that leaves the store one route, to OWNER. That route
# gets the number of a later move, which was cancelled.
flatten_map() {
	ask 200 "$1/places"
	flatten_move=$(grep -o '"move":[0-9]*' "$work/body" | cut -d : -f 2 | sort -n | tail -n 1)
	flatten_move=$((flatten_move + 9))
	send_step "$1" later/ copying "\"at\":\"$2\",\"move\":$flatten_move"
	send_step "$1" later/ away "\"at\":\"$2\",\"move\":$flatten_move"
	ask 204 -X PUT -H "If-Match: \"$tag\"" -d "{\"\":{\"state\":\"away\",\"at\":\"$2\"}}" \
		"$1/places"
}
