#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with --prefix, --strip-prefix or --if-absent, `import` makes only ordinary writes, in a
# directory, on a server and across shards. It names each field that it ignores once.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"

cd "$work" || exit 1
start a --dir a --max-key-bytes 30
start b --dir b

printf 'A=first\nB=new\nA=last\nC=first\n' >.env
echo C=local >.env.local
seq 200000 | tr -d '\n' >large
{ printf 'key,value\nlarge,' && cat large; } >large.csv
printf 'key,value\n\nfine,"1\n1"\n%031d,2\n' 0 >long.csv
printf '{"cmd":"Set","key":"%s","value":"v","ttl":900,"base64":true}\n' x y >unknown

# holds_value KEY VALUE: in the store $store.
holds_value() {
	expect 0 get "$store" "$1"
	assert_stdout "$2"
}

# try_store OPTION PREFIX
try_store() {
	store=$1
	expect 0 set "$store" "$2B" old
	expect 0 import "$store" --prefix "$2" --if-absent .env .env.local
	has out '^sets 2$' '^conflicts 1$'
	holds_value "$2A" last
	holds_value "$2B" old
	holds_value "$2C" local

	expect 0 import "$store" --prefix "$2" <(cat large.csv)
	expect 0 import "$store" --prefix "$2" unknown
	equals "warnings about a file" "$(count base64 err)" 1
	expect 0 import "$store" <(cat unknown)
	equals "warnings about a pipe" "$(count base64 err)" 1

	"$aryavarth" export "$store" --prefix "$2" >exported
	has exported '"expires"'
	expect 0 import "$store" --strip-prefix "$2" --prefix "copy-$2" exported
	expect 0 export "$store" --prefix "copy-$2"
	check "the copy equals the export" cmp <(grep -v '"upload"' exported) \
		<(sed '/"upload"/d; s/"key":"copy-/"key":"/' out)
	expect 0 get "$store" "copy-$2large"
	check "a large value is copied whole" cmp out large
}

# The store would hold memory for the Parts of a replaced value until the import ends.
mkdir first second
tee first/{kept,replaced,untouched} <large >/dev/null
echo later >second/replaced
store=--dir=overlay
expect 0 import "$store" --if-absent --format folder first second
check "only three Sets and the four Parts of two values are sent" has out '^lines 7$'
expect 0 get "$store" replaced
check "the later folder wins" cmp out second/replaced
expect 0 get "$store" untouched
check "a large value after a replaced one is whole" cmp out large

try_store --dir=local p/
try_store --server="$url_a" p/
expect 3 import "$store" .env long.csv
assert_stderr 'long.csv, line 5, key 00*: .*--max-key-bytes'
move far/ "$url_a" "$url_b"
try_store --server="$url_a" far/
expect 1 import "$store" .env long.csv
assert_stderr 'long.csv, line 5, key 00*: .*--max-key-bytes'
stop TERM a
stop TERM b

# Neither a shard's placement map nor the revisions of a log are carried over.
store=--dir=fresh
"$aryavarth" export --dir b --changes | grep -v '"cmd":"Reset"' >feed
expect 0 import "$store" --if-absent feed
assert_stderr 'internal keys of a store): aryavarth:places'
expect 0 stat "$store" far/B
# The five Parts of a later value may be written first.
has out '^seq [2-7]$'
grep '"key":"far/B"' feed | jq -c '.ttl = 60' >edited
expect 0 import "$store" edited
assert_stderr 'unknown fields): ttl'
# The line of `help import` that edits records. No field of a record is unknown.
jq -c 'select(.cmd == "Set" and .parts == null) | del(.seq, .crc) | .key = "old/" + .key' \
	a/logs/*.log >edited
has edited '"durable":'
expect 0 import --dir from-log edited
check "the fields of edited records cause no warning" fails grep 'not imported' err
grep '"key":"far/[AB]"' feed | tac >reversed
expect 3 import --dir refused --prefix q/ reversed

for line in '{"cmd":"Rm","key":"p/k"}' '{"cmd":"Expire","key":"p/k"}' \
	'{"cmd":"Reset","prefix":"p/"}' '{"cmd":"Set","key":"p/k","value":"","if_seq":3}' \
	'{"cmd":"Set","key":"other","value":""}' '{"cmd":"Set","key":"p/","value":""}'; do
	expect 3 import --dir refused --strip-prefix p/ \
		<(printf '%s\n' '{"cmd":"Set","key":"p/1","value":""}' "$line" '{"cmd":"Mark"}')
	assert_stderr 'line 2.*--strip-prefix.*nothing was applied'
done
check "a refused import creates no store" [ ! -e refused ]
finish
