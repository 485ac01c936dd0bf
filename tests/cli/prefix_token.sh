#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a token for one prefix changes nothing outside it, whatever it sends. A store that an
# earlier version let such a token damage can be used, backed up and restored again.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1
data=$top/tests/data/prefix-token
url_d=
url_e=
url_f=
url_g=

"$aryavarth" token root admin >tokens 2>root
"$aryavarth" token app write a >>tokens 2>app
root=root:$(cat root)
app=app:$(cat app)

# with USER URL: prints URL with the name and the token of USER.
with() {
	echo "http://$1@${2#http://}"
}
# revision URL: writes a key of another client, and prints its revision.
revision() {
	curl -qsS -u "$root" -X PUT -d v -o /dev/null -D - "$1/keys/other" |
		sed -n 's/^ETag: "\([0-9]*\)".*/\1/p'
}

# ---- Revisions ----

start a --tokens tokens --durability never
before=$(revision "$url_a")
ask 200 -u "$app" --data-binary "@$data/high-seq.jsonl" "$url_a/changes"
check "a prefix token causes no revision jump" [ "$(revision "$url_a")" -eq $((before + 2)) ]
ask 200 -u "$app" "$url_a/keys/a/high"
is_body high
ask 200 -u "$root" --data-binary "@$data/high-seq.jsonl" "$url_a/changes"
after=$(revision "$url_a")
check "a token for all keys causes a revision jump" [ "$after" -gt $((1 << 32)) ]
check "the jump stays below 2^51" [ "$after" -lt $((1 << 51)) ]

# The revisions of this store are above 2^52. Its backup restores, and its keys can move.
mkdir storeb
cp -R "$data/jumped" storeb/logs
chmod -R u+w storeb
start b --tokens tokens --durability never
check "the store has jumped" [ "$(revision "$url_b")" -gt $((1 << 52)) ]
ask 200 -u "$root" "$url_b/changes"
cp body backup
expect 0 import --dir restored backup
expect 0 get --dir restored a/high
assert_stdout high
ask 200 -u "$root" --data-binary @backup "$url_b/changes"
start d --tokens tokens --durability never
move a/ "$(with "$root" "$url_b")" "$(with "$root" "$url_d")"
ask 200 -u "$app" "$url_d/keys/a/high"

# ---- The shard map ----

map=aryavarth:places
ask 200 -u "$root" "$url_b/changes"
grep "\"$map\"" body | tail -n 1 >map-line
away='{"x/":{"state":"away","at":"http://127.0.0.1:1"}}'
plain=$(printf '{"cmd":"Set","key":"%s","value":"%s"}' $map "$(echo "$away" | sed 's/"/\\"/g')")
for url in "$url_a" "$url_b"; do
	ask 403 -u "$app" --data-binary @map-line "$url/changes"
	ask 403 -u "$app" -d "$plain" "$url/changes"
	ask 403 -u "$app" -d "[$plain]" "$url/changes"
	ask 403 -u "$app" -X PUT -d "$away" "$url/keys/$map"
	ask 403 -u "$app" -X PUT -d "$away" "$url/keys-b64/$(printf $map | base64 | tr -d =)"
	ask 403 -u "$app" -X DELETE "$url/keys/$map"
	ask 403 -u "$app" "$url/keys/$map"
	check "other clients are served" [ -n "$(revision "$url")" ]
done
ask 200 -u "$app" "$url_b/keys?prefix=ar&include=value"
is_body '{"keys":[],"prefixes":[],"next":null}'
ask 200 -u "$app" "$url_b/keys?prefix=ar&count"
is_body '{"count":0}'
ask 200 -u "$root" "$url_b/keys?prefix=ar&count"
is_body '{"count":1}'
# The token's own backup does not have the key, and so can be restored.
ask 200 -u "$app" "$url_b/changes"
cp body backup
check "the token's backup omits the placement map" [ "$(count $map backup)" -eq 0 ]
ask 200 -u "$app" --data-binary @backup "$url_a/changes"

# A store has the key as an ordinary value. A removal by prefix leaves it.
ask 201 -u "$root" -X PUT -d "$away" "$url_a/keys/$map"
ask 200 -u "$app" -X DELETE "$url_a/keys?prefix=ar"
is_body '{"deleted":0}'
# Its backup makes a store that serves nobody, until the documented request.
ask 200 -u "$root" "$url_a/changes"
cp body backup
start e --tokens tokens --durability never
ask 200 -u "$root" --data-binary @backup "$url_e/changes"
ask 503 -u "$root" "$url_e/keys/other"
is_problem place-unknown
ask 503 -u "$app" -d '{"cmd":"Set","key":"a/new","value":"v"}' "$url_e/changes"
ask 204 -u "$root" -X PUT -d '{"":{"state":"here"}}' "$url_e/places"
ask 200 -u "$root" "$url_e/keys/other"
expect 0 places --server "$(with "$root" "$url_e")"
ask 200 -u "$root" "$url_e/changes"
cp body backup
check "the backup is whole" grep -q '"Mark","store":[0-9]*,"crc"' backup
expect 0 import --dir healed backup
expect 0 list --dir healed
assert_stdout 'a/high\nother\n'
start f --tokens tokens --durability never
move a/ "$(with "$root" "$url_e")" "$(with "$root" "$url_f")"
# Without the key, the backups of the first store are right again.
ask 204 -u "$root" -X DELETE "$url_a/keys/$map"
ask 200 -u "$root" "$url_a/changes"
cp body backup
expect 0 import --dir cleaned backup
expect 0 get --dir cleaned other

# ---- Moves ----

# A move of ab/ from store e to store f has begun. Only the operator writes to the copy.
ask 204 -u "$root" -X PUT -d "{\"ab/\":{\"state\":\"here\",\"to\":\"$url_f\"}}" "$url_e/places"
number=$(sed -n 's/^ETag: "\([0-9]*\)".*/\1/p' head)
ask 204 -u "$root" -X PUT "$url_f/places" \
	-d "{\"ab/\":{\"state\":\"copying\",\"at\":\"$url_e\",\"move\":$number}}"
line='{"cmd":"Set","key":"ab/1","value":"v"}'
ask 200 -u "$root" -d "$line" "$url_f/changes?move=$number"
ask 403 -u "$app" -d "$line" "$url_f/changes?move=$number"
ask 403 -u "$app" -d "[$line]" "$url_f/changes?move=$number"
ask 403 -u "$app" -X DELETE "$url_f/keys?prefix=ab/&move=$number"

# ---- Exports and undo ----

# An expiry that only a line with a checksum can have spoils neither of them.
ask 200 -u "$app" --data-binary "@$data/late-expiry.jsonl" "$url_a/changes"
expect 0 export --server "$(with "$root" "$url_a")"
cp out exported
expect 0 import --dir imported exported
expect 0 get --dir imported a/late
before=$(revision "$url_a")
ask 204 -u "$app" -X DELETE "$url_a/keys/a/late"
expect 0 undo --at "$before" --server "$(with "$root" "$url_a")"
ask 200 -u "$app" "$url_a/keys/a/late"

# ---- Memory ----

# The token's part of this budget is 14 MiB. A request with lines holds 4 MiB, and 257 KiB for each
# value that it has begun.
start g --tokens tokens --durability never --flight-bytes-max 32MiB
seq 60 | sed 's/.*/{"cmd":"Part","upload":&,"part":0,"value":"v"}/' >parts
ask 503 -u "$app" --data-binary @parts "$url_g/changes"
is_problem too-many-bytes
ask 200 -u "$root" --data-binary @parts "$url_g/changes"
is_free() {
	curl -qsS -u "$root" "$url_g/stats" | grep -q '"flight_bytes":0[,}]'
}
check "the memory is given back" wait_for is_free
mkfifo release
holders=
for i in 1 2 3; do
	{
		echo "{\"cmd\":\"Set\",\"key\":\"a/$i\",\"value\":\"v\"}"
		cat
	} <release | command curl -qsSf -u "$app" -X POST -T - "$url_g/changes" >"held$i" &
	holders="$holders $!"
done
exec 9>release
for i in 1 2 3; do
	check "request $i is open" wait_for curl -qsf -u "$app" "$url_g/keys/a/$i"
done
ask 503 -u "$app" -d "$line" "$url_g/changes"
ask 200 -u "$root" -d "$line" "$url_g/changes"
exec 9>&-
for holder in $holders; do
	check "an open request succeeds" wait "$holder"
done
check "all memory is given back" wait_for is_free
ask 200 -u "$app" -d "$line" "$url_g/changes"

finish
