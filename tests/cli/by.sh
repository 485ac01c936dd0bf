#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with --tokens, the record of every kind of write names the writer's token. A name that
# the client supplies is ignored. Only clients that may write a key see its writer.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

"$aryavarth" token alice write >tokens 2>alice
"$aryavarth" token bob read >>tokens 2>bob
"$aryavarth" token carol write in/ >>tokens 2>carol
serve --dir data --tokens tokens --durability never

# as NAME ARGUMENT...: curl with the token of NAME.
as() {
	who=$1
	shift
	curl -sS -f -H "Authorization: Bearer $(cat "$who")" "$@"
}
# wrote CMD KEY NAME: the last line of KEY in the log is a CMD, and says that NAME wrote it.
wrote() {
	grep "\"key\":\"$2\"" data/logs/0.log | tail -n 1 | grep "\"cmd\":\"$1\"" |
		grep -q "\"by\":\"$3\""
}

as alice -T tokens "$server_url/keys/put"
check "a PUT records its writer" wrote Set put alice
as carol -X PUT -d x "$server_url/keys/in/put"
as alice -X DELETE "$server_url/keys/in/put"
check "a DELETE records its writer" wrote Rm in/put alice
as carol -X PUT -d x "$server_url/keys/in/many"
as carol -X DELETE "$server_url/keys?prefix=in/m" >/dev/null
check "a delete by prefix records its writer" wrote Rm in/many carol
as carol -d x "$server_url/keys?prefix=in/new-" >/dev/null
named_new() {
	[ "$(count "\"key\":\"in/new-.*\"by\":\"$1\"" data/logs/0.log)" -eq 1 ]
}
check "a POST with a generated key records its writer" named_new carol
head -c 3000000 /dev/zero >large
as alice -T large "$server_url/keys/large"
check "a value in parts records its writer" wrote Set large alice
echo '[{"cmd":"Set","key":"b1","value":"1"},{"cmd":"Set","key":"b2","value":"1"}]' |
	as alice -d @- "$server_url/changes" >/dev/null
check "a transaction's first Set records its writer" wrote Set b1 alice
check "a transaction's second Set records its writer" wrote Set b2 alice
printf '%s\n' '{"cmd":"Set","key":"l1","value":"1","by":"bob"}' '{"cmd":"Rm","key":"put"}' |
	as alice -T - -X POST "$server_url/changes" >/dev/null
check "an imported Set records its writer" wrote Set l1 alice
check "an imported Rm records its writer" wrote Rm put alice
# A line of our own, with a checksum that includes another name.
as alice "$server_url/changes?prefix=in/new-" >own
as alice -T own -X POST "$server_url/changes" >/dev/null
check "an imported line with a checksum gets the importer's name" named_new alice

# Who sees the writer's name.
as alice "$server_url/changes" >all
check "a writer's feed has the names" [ "$(count '"by":' all)" -ge 5 ]
as bob "$server_url/changes" >some
check "a reader's feed has no names" [ "$(count '"by":' some)" -eq 0 ]
check "a reader's feed has all lines" [ "$(wc -l <some)" -eq "$(wc -l <all)" ]
expect 0 import --dir copy some
expect 0 get --dir copy large
check "a reader's feed has valid checksums" cmp -s out large
as carol "$server_url/changes?prefix=in/" >in
check "the writer of a prefix sees the names there" grep -q '"by":"alice"' in
as bob -N -H 'Accept: text/event-stream' "$server_url/changes?after=0" >events 2>/dev/null &
check "the events are up to date" wait_for grep -q '"Mark"' events
check "a reader's event stream has the changes" grep -q '"key":"b1"' events
check "a reader's event stream has no names" [ "$(count '"by":' events)" -eq 0 ]
stop_server TERM
wait

# Without a token there is no name.
expect 0 set --dir data put again
check "a write without a token records no name" \
	[ "$(tail -n 3 data/logs/0.log | count '"by":')" -eq 0 ]
expect 0 verify --dir data

finish
