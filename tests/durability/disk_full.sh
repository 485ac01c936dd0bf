#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a full disk is answered, never acknowledged; what is there can be read, deletes are
# taken from the reserve, and writes go on by themselves once there is room.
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
check "it says so as a problem" grep -q '"status":507' reply
check "again" [ "$(put new)" = 507 ]
check "the server's log has it once" [ "$(times_told disk_full)" -eq 1 ]
expect 1 health --server "$server_url"
assert_stderr 'disk'
check "it lives" curl -sf -o reply "$server_url/livez"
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
check "some were stored" [ $stored -gt 2 ]
check "it says so as a problem" grep -q '"status":507' reply
check "again" [ "$(put again)" = 507 ]
curl -sf "$server_url/keys/piece1" | cmp - piece || fail "reading goes on"
check "what was refused is not there" \
	[ "$(curl -s -o reply -w '%{http_code}' "$server_url/keys/again")" = 404 ]
if has_command prlimit; then
	prlimit --pid "$server_pid" --fsize=unlimited
	check "writes go on when there is room" [ "$(put more)" = 201 ]
	check "the server's log says so" wait_for told disk_has_room
	# The limit is not seen in the free space, so a slow test is told more often.
	before=$(times_told disk_has_room)
	check "again" [ "$(put more)" = 204 ]
	check "it says so no more" [ "$(times_told disk_has_room)" -eq "$before" ]
	check "it had said that the disk was full" told disk_full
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
