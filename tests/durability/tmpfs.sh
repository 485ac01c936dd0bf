#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: on a real disk of 64 MB that is full, writes get 507, and everything that was
# acknowledged can be read. Deletes use the reserve. A compaction works there and makes space,
# although one log of the wanted size would fill the disk. Then writes go on by themselves. The
# same holds if another program has taken the last byte, and after kill -9.
# Skipped (77) where nothing can be mounted.
# Tier: tsan_soak
set -u

# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

disk=$work/disk
have=$work/have # holds the value of each key that was acknowledged and not deleted
mkdir "$disk" "$have"
mount -t tmpfs -o size=64m tmpfs "$disk" || { fail "cannot mount"; exit 1; }

at_exit 'end_children KILL; umount "$disk"'
cd "$work" || exit 1
ask_options=(-m 60)

head -c 524288 /dev/zero | tr '\0' x >filler

# The value of key $1: half a megabyte, but for keys called tiny.
value_of() {
	printf 'the value of %s ' "$1"
	case $1 in
	tiny*) ;;
	*) cat filler ;;
	esac
}

# put KEY: sets $code, the status. What is stored is noted.
put() {
	value_of "$1" >piece
	code=$(command curl -s -m 30 -o body -w '%{http_code}' -T piece "$server_url/keys/$1")
	case $code in
	201 | 204) mv piece "$have/$1" ;;
	507) grep -q '/problems/no-space' body ||
		fail "the 507 is not the problem no-space: $(cat body)" ;;
	esac
}

stores() {
	put "$1"
	[ "$code" = 201 ]
}

removes() {
	remove "$1"
	[ "$code" = 204 ]
}

is_refused() {
	put "$1"
	[ "$code" = 507 ]
}

# remove KEY: sets $code, the status. What is removed is noted.
remove() {
	code=$(curl -s -m 30 -o body -w '%{http_code}' -X DELETE "$server_url/keys/$1")
	[ "$code" != 204 ] || rm -f "$have/$1"
}

# Every key that should be there has its value, and no other key is there.
expect_all() {
	rm -rf got
	mkdir got
	for path in "$have"/*; do
		echo "url = $server_url/keys/${path##*/}"
		echo "output = got/${path##*/}"
	done >wanted
	check "$1: all keys are answered" command curl -sf -m 60 -K wanted
	check "$1: all keys have their values" diff -rq "$have" got
	check "$1: there are as many keys as were acknowledged" \
		[ "$(curl -s "$server_url/stats" | jq .keys)" = "$(find "$have" -type f | wc -l)" ]
}

no_leftovers() {
	check "$1: nothing is left of a compaction" [ -z "$(find "$disk" -name '*.tmp')" ]
}

begin() {
	serve --dir "$disk/data" --compact-stale-bytes 0 --history 0 --preallocate-bytes 0
}

begin
count=0
while [ $count -lt 200 ] && stores "key$((count + 1))"; do
	count=$((count + 1))
done
check "the disk holds some 56 MB of values (as base64), not $count" [ $count -gt 75 ]
check "a PUT on the full disk gets 507" [ "$code" = 507 ]
check "a second PUT is refused" is_refused again
check "the full server is not ready" ask 503 "$server_url/readyz"
check "/readyz names the disk" grep -q '^\[-\]disk failed' body
expect_all "on the full disk"

# Half of the values.
key=0
while [ $key -lt $count ]; do
	key=$((key + 2))
	[ $key -gt $count ] || check "DELETE key$key succeeds" removes key$key
done
before=$(df --output=avail -B1 "$disk" | tail -n 1)
check "compaction works on the full disk" ask 200 -X POST "$server_url/compact"
after=$(df --output=avail -B1 "$disk" | tail -n 1)
echo "$before bytes were free on the full disk, and $after after the compaction"
check "the compaction frees the deleted values' space" [ $((after - before)) -gt 20000000 ]
expect_all "after the compaction"
no_leftovers "after the compaction"
check "writes go on by themselves" wait_for stores more
check "the server is ready after the compaction" ask 200 "$server_url/readyz"

# Something else takes the last byte, the reserve too.
for n in 1 2 3 4 5 6 7 8; do
	check "PUT extra$n succeeds" stores "extra$n"
	check "DELETE extra$n succeeds" removes "extra$n"
	check "a second PUT extra$n succeeds" stores "extra$n"
done
for n in {1..90}; do
	value_of "tiny$n" >"$have/tiny$n"
done
(cd "$have" && command curl -s -m 30 -w '%{http_code}\n' -T 'tiny[1-90]' "$server_url/keys/") >codes
equals 'the number of tiny values stored' "$(count -x 201 codes)" 90
fill_disk "$disk/foreign"
check "nothing is free" [ "$(df --output=avail "$disk" | tail -n 1)" -eq 0 ]
check "a PUT without a byte free is refused" is_refused refused
# The folder `history` makes room then. This is taken, too.
has_no_history() {
	[ -z "$(ls "$disk/data/history")" ]
}
check "the history is dropped" wait_for has_no_history
fill_disk "$disk/foreign"
check "nothing is free again" [ "$(df --output=avail "$disk" | tail -n 1)" -eq 0 ]
refused=0
curl -s -m 30 -o body -w '%{http_code} %{url}\n' -X DELETE "$server_url/keys/tiny[1-90]" >codes
while read -r code url; do
	case $code in
	204) rm "$have/${url##*/}" ;;
	507) refused=$((refused + 1)) ;;
	*) fail "DELETE without a byte free: $code" ;;
	esac
done <codes
echo "$refused of 90 deletes were refused without a byte free"
# What the log's last page still holds is room, too, but not for all.
[ "$(getconf PAGESIZE)" -gt 4096 ] || check "some deletes were refused" [ $refused -gt 0 ]
expect_all "without a byte free"
check "a compaction without a byte free gets 507" ask 507 -X POST "$server_url/compact"
no_leftovers "without a byte free"
expect_all "after that compaction"

# A crash in this state: what was acknowledged is served again.
stop_server KILL
begin
expect_all "after kill -9 without a byte free"
check "a PUT after the restart is refused" is_refused refused

rm "$disk/foreign"
check "writes go on by themselves when the space is back" wait_for stores later
check "the server is ready again" ask 200 "$server_url/readyz"
check "compaction works again" ask 200 -X POST "$server_url/compact"
expect_all "with space"
stop_server TERM
expect 0 verify --dir "$disk/data"
begin
expect_all "after a restart"
for key in again refused; do
	check "$key was refused and is not there" ask 404 "$server_url/keys/$key"
done
stop_server TERM
finish
