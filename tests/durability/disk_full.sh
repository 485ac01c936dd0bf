#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a write to a full disk is refused, never acknowledged. Reads still work, deletes use the
# reserve, and writes resume by themselves once there is room.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
expect 0 set kept value
expect 0 set dropped value

# Less is free than is held in reserve.
reserve=--disk-reserve-bytes=1048576GiB
expect 3 set kept other "$reserve"
assert_stderr 'free'
expect 3 set new value "$reserve"
expect 0 get kept "$reserve"
assert_stdout 'value'
expect 0 rm dropped "$reserve"
expect 1 get dropped
expect 1 get new
expect 0 set new value

printf 'a value' >piece

# put NAME: stores one value on the server, and answers with the status.
put() {
	curl -s -o "$work/reply" -w '%{http_code}' -X PUT --data-binary @piece "$server_url/keys/$1"
}

# times_told EVENT: in how many lines the server has said so, with what to do.
times_told() {
	count "event=$1 .*hint=" "$work/serve"
}

told() {
	[ "$(times_told "$1")" -gt 0 ]
}

serve --dir data "$reserve"
check "a write is answered 507" [ "$(put new)" = 507 ]
check "the 507 has a problem body" grep -q '"status":507' reply
check "a second write gets 507" [ "$(put new)" = 507 ]
check "the server logs disk_full once" [ "$(times_told disk_full)" -eq 1 ]
expect 1 health --server "$server_url"
assert_stderr 'disk'
check "the full server is live" curl -sf -o reply "$server_url/livez"
check "a delete is taken" curl -sf -o reply -X DELETE "$server_url/keys/kept"
stop_server TERM
expect 1 get kept
expect 0 get new
assert_stdout 'value'

# A limit on the size of files stands in for the end of the disk: it can be lifted again.
head -c 6000 /dev/zero | tr '\0' a >piece
ulimit -S -f 64
serve
ulimit -S -f hard
stored=0
code=201
while [ "$code" = 201 ] && [ $stored -lt 50 ]; do
	code=$(put "piece$((stored + 1))")
	[ "$code" != 201 ] || stored=$((stored + 1))
done
check "the disk is full after $stored values: 507, not $code" [ "$code" = 507 ]
check "some values were stored before the disk filled" [ $stored -gt 2 ]
check "the 507 has a problem body" grep -q '"status":507' reply
check "a second write gets 507" [ "$(put again)" = 507 ]
curl -sf "$server_url/keys/piece1" | cmp - piece || fail "a read fails on the full disk"
check "the refused value is not stored" \
	[ "$(curl -s -o reply -w '%{http_code}' "$server_url/keys/again")" = 404 ]
if has_command prlimit; then
	prlimit --pid "$server_pid" --fsize=unlimited
	check "writes go on when there is room" [ "$(put more)" = 201 ]
	check "the server logs disk_has_room" wait_for told disk_has_room
	# The limit is not seen in the free space, so a slow test is told more often.
	before=$(times_told disk_has_room)
	check "a further write succeeds" [ "$(put more)" = 204 ]
	check "disk_has_room is not logged again" [ "$(times_told disk_has_room)" -eq "$before" ]
	check "the server has logged disk_full" told disk_full
fi
stop_server TERM
expect 0 list --prefix piece
check "all $stored acknowledged values are there" [ "$(wc -l <out)" -eq $stored ]
n=0
while [ $n -lt $stored ]; do
	n=$((n + 1))
	"$aryavarth" get piece$n | cmp - piece || fail "piece$n came back different"
done
expect 1 get again
finish
