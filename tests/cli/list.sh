#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: list prints every key once, in the order of its bytes, and can be narrowed.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
for key in b a/2 a/10 a/1 c Z 'ab'; do
	expect 0 set "$key" value
done
expect 0 list
assert_stdout 'Z\na/1\na/10\na/2\nab\nb\nc\n'
expect 0 list --prefix a/
assert_stdout 'a/1\na/10\na/2\n'
expect 0 list --limit 2
assert_stdout 'Z\na/1\n'
expect 0 list --prefix=a/ --limit=1
assert_stdout 'a/1\n'
expect 0 list --prefix nothing
assert_stdout ''
expect 0 rm a/10
expect 0 list --prefix a/ --json
check "JSON has key and seq" grep -Eq '^\{"key":"a/1","seq":[0-9]+\}$' "$work/out"
check "--json prints one line for each key" [ "$(wc -l <"$work/out")" -eq 2 ]

expect 0 set "$(printf 'two\n"lines"')" value
expect 0 set "$(printf '\377')" value
expect 0 list --json
check "a newline is escaped" grep -qF '{"key":"two\n\"lines\"",' "$work/out"
check "bytes that are not text are base64" grep -qF '{"key_b64":"/w==",' "$work/out"
if has_command jq; then
	check "jq parses the list" jq -ce . "$work/out" >/dev/null
fi

# More keys than a page of the listing holds.
serve --dir many --durability never
awk -v url="$server_url" 'BEGIN {
	for (i = 0; i < 2500; i++)
		printf "next\nurl = %s/keys/k%05d\nupload-file = one\nsilent\nfail\n", url, i
}' | sed 1d >uploads
printf 1 >one
check "2500 keys are stored" curl -K uploads
stop_server TERM
expect 0 list --dir many
awk 'BEGIN { for (i = 0; i < 2500; i++) printf "k%05d\n", i }' >wanted-keys
check "all 2500 keys are listed" cmp wanted-keys "$work/out"
expect 0 list --dir many --limit 1001
check "--limit 1001 lists 1001 keys" [ "$(wc -l <"$work/out")" -eq 1001 ]

# A search passes pages without a match: these keys are few, but long.
serve --dir long --durability never
seq -f "$(printf %01000d 0)%03.0f" 1 900 | cat - <(printf 'a/Db\nb\nc/dB\n') |
	sed 's/.*/{"cmd":"Set","key":"&","value":""}/' >lines
expect 0 import --server "$server_url" lines
curl -qsSf "$server_url/keys?contains=db" >page
check "long keys end a page early" grep -qF '{"keys":[],"prefixes":[],"next":"' page
check "a text list continues past an empty page" \
	[ "$(curl -qsSf -H 'Accept: text/plain' "$server_url/keys?contains=c")" = c/dB ]
search() {
	expect 0 list "$1" --contains DB
	assert_stdout 'a/Db\nc/dB\n'
	expect 0 list "$1" --contains db --limit 1
	assert_stdout 'a/Db\n'
	expect 2 rm "$1" --prefix a --contains x
}
search "--server=$server_url"
stop_server TERM
search --dir=long
finish
