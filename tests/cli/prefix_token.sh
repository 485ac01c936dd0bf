#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: a token for one prefix changes nothing outside it, whatever it sends. A store that an
# earlier version let such a token damage can be used, backed up and restored again.
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/places.sh
. "$(dirname "$0")/../lib/places.sh"

cd "$work" || exit 1
data=$top/tests/data/prefix-token
url_d=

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
check "no jump for a prefix" [ "$(revision "$url_a")" -eq $((before + 2)) ]
ask 200 -u "$app" "$url_a/keys/a/high"
is_body high
ask 200 -u "$root" --data-binary "@$data/high-seq.jsonl" "$url_a/changes"
after=$(revision "$url_a")
check "a jump for all keys" [ "$after" -gt $((1 << 32)) ]
check "which leaves room" [ "$after" -lt $((1 << 51)) ]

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
printed high
ask 200 -u "$root" --data-binary @backup "$url_b/changes"
start d --tokens tokens --durability never
move a/ "$(with "$root" "$url_b")" "$(with "$root" "$url_d")"
ask 200 -u "$app" "$url_d/keys/a/high"

finish
