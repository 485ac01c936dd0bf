#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: no reader sees the copy of a move that is not complete. When the target takes the keys
# over, each reader of its changes gets all of them, or is told that it cannot go on.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1

# mark URL: sets $seq and $store from the last Mark.
mark() {
	ask 200 "$1/changes?after=now"
	seq=$(sed -n '$s/^{"seq":\([0-9]*\),.*/\1/p' body)
	store=$(sed -n '$s/.*"store":\([0-9]*\),.*/\1/p' body)
}

# copy PREFIX: the steps of a move from a to b, up to the hand-over.
copy() {
	send_step "$url_a" "$1" here "\"to\":\"$url_b\""
	number=$tag
	numbers="\"move\":$tag,\"copied\":$tag"
	send_step "$url_b" "$1" copying "\"at\":\"$url_a\",\"move\":$number"
	curl -qsS -o lines "$url_a/changes?prefix=$1"
	ask 200 -X POST -T lines "$url_b/changes?move=$number"
	send_step "$url_b" "$1" copying "\"at\":\"$url_a\",$numbers"
}

# sets PREFIX FILE: prints how many Sets of keys with PREFIX are in FILE.
sets() {
	grep '"cmd":"Set"' "$2" | count "\"key\":\"$1"
}

# has_sets COUNT PREFIX FILE
has_sets() {
	[ "$(sets "$2" "$3")" = "$1" ] || fail "$3 has $(sets "$2" "$3") keys of $2, not $1"
}

start a
start b
for prefix in early late left; do
	ask 201 -X PUT -d 1 "$url_a/keys/$prefix/1"
	ask 201 -X PUT -d 2 "$url_a/keys/$prefix/in/2"
done
ask 201 -X PUT -d 1 "$url_a/keys/own/1"
head -c 1500000 /dev/zero >large
ask 201 -T large "$url_a/keys/late/large"
# After this move, the revisions of b are so far ahead that the next ones make no jump.
move early/ "$url_a" "$url_b"
move own/ "$url_a" "$url_b"
mark "$url_b"
before=$seq

# ---- During the copy ----
curl -qsS -N -m 60 -o live "$url_b/changes?after=now&follow" &
check "the watch has begun" wait_for grep -q '"Mark"' live
copy late/
ask 204 -X PUT -d 2 "$url_b/keys/own/1"
check "the watch gets the keys of b" wait_for grep -q own/1 live
has_sets 0 late/ live
for query in '' "?after=$before"; do
	ask 200 "$url_b/changes$query"
	has_sets 0 late/ body
	! grep -q '"Part"' body || fail "a part of the copy is shown"
done
mark "$url_b"
during=$seq

# ---- While nobody owns the keys, the backup of the source has them ----
send_step "$url_a" late/ away "\"at\":\"$url_b\",$numbers"
ask 200 "$url_a/changes"
has_sets 3 late/ body

# ---- After the hand-over ----
send_step "$url_b" late/ here "$numbers"
check "the watch gets the moved keys" wait_for grep -q late/large live
check "the watch gets a Reset" grep -q '"Reset"' live
send_step "$url_a" late/ away "\"at\":\"$url_b\",\"move\":$number"
ask 200 "$url_a/changes"
has_sets 0 late/ body
copy left/
send_step "$url_a" left/ here "\"move\":$number"
stop TERM b
start b
ask 200 "$url_b/changes?after=$during"
check "a reader that has passed the copy begins anew" grep -q '"Reset"' body
has_sets 3 late/ body
ask 409 "$url_b/changes?after=$during&store=$store"
ask 200 "$url_b/changes?after=$during&store=$store&prefix=own/"
ask 200 "$url_b/changes?after=$before&store=$store"
! grep -q '"Reset"' body || fail "a reader from before the copy begins anew"
has_sets 3 late/ body

# ---- A copy that was given up, also below a route of its own ----
send_step "$url_b" left/in/ away "\"at\":\"$url_a\""
for options in '' --changes; do
	expect 0 export --server "$url_b" $options
	has_sets 0 left/ out
done
stop TERM b
for options in '' --changes; do
	expect 0 export --dir storeb $options
	has_sets 0 left/ out
	has_sets 3 late/ out
done
expect 0 list --dir storeb --prefix le
assert_stdout ''
expect 0 list --dir storeb --limit 7
check "hidden keys do not count for the limit" [ "$(tail -n 1 out)" = own/1 ]
finish
