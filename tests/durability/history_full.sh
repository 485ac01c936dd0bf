#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: on a real disk of 64 MB, earlier values stay until writes need their space, and then the
# oldest go first. An upload that cannot fit costs none. The log, /stats and `compact` say what the
# history has.
# Skipped (77) where nothing can be mounted.
# Tier: tsan_soak
set -u

# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

disk=$work/disk
mkdir "$disk"
mount -t tmpfs -o size=64m tmpfs "$disk" || { fail "cannot mount"; exit 1; }

at_exit 'end_children KILL; umount "$disk"'
cd "$work" || exit 1
head -c 524288 /dev/zero | tr '\0' x >piece

# put KEY STATUS...: stores half a megabyte; the reply has one of these.
put() {
	key=$1
	shift
	code=$(command curl -s -m 30 -o reply -w '%{http_code}' -T piece "$server_url/keys/$key")
	case " $* " in
	*" $code "*) ;;
	*) return 1 ;;
	esac
}
remove() {
	[ "$(curl -s -m 30 -o reply -w '%{http_code}' -X DELETE "$server_url/keys/$1")" = 204 ]
}
history_bytes() {
	find "$disk/data/history" -name '*.log' -printf '%s\n' 2>/dev/null |
		awk '{ sum += $1 } END { print sum + 0 }'
}
free_bytes() {
	df --output=avail -B1 "$disk" | tail -n 1
}
compact() {
	curl -s -m 60 -X POST "$server_url/compact" | grep -q '"result":"ok"'
}

serve --dir "$disk/data" --compact-stale-bytes 0 --preallocate-bytes 0
for n in 1 2 3 4; do
	for again in {1..15}; do
		check "overwrite $again succeeds" put key 201 204
	done
	check "compaction $n succeeds" compact
done
kept=$(history_bytes)
check "earlier values take more than is free: $kept bytes" [ "$kept" -gt "$(free_bytes)" ]
expect 0 compact --server "$server_url"
check "compact prints the history's size" grep -qx "history_bytes $kept" out
truncate -s 45M film
check "an upload that base64 makes too large gets 507" ask 507 -T film "$server_url/keys/film"
check "the server stays ready" ask 200 "$server_url/readyz"
check "/stats?history gets 200" ask 200 "$server_url/stats?history"
check "the log has no part of the refused upload" grep -q '"log_bytes":[0-9]\{6\},' body
check "the refused upload has cost no history" \
	grep -q '"history_since":null,"history_dropped_early":false' body
for n in {1..10}; do
	check "PUT other$n succeeds" put "other$n" 201
done

fill_disk "$disk/foreign"
check "a write reclaims space from the history" put new 201
check "a delete is taken" remove other1
check "the history has shrunk" [ "$(history_bytes)" -lt "$kept" ]
check "the newest history is kept" [ "$(history_bytes)" -gt $((kept / 4)) ]
check "the early drop logs a warning" wait_for grep -q \
	'history_dropped_early reason=free_space .* reaches_back_seconds=.*--history-except' serve
check "writes go on" wait_for put new 201 204
check "a delete succeeds after the drop" remove other2
check "/stats?history gets 200 after the drop" ask 200 "$server_url/stats?history"
check "/stats reports the early drop" \
	grep -q '"history_since":"20[^"]*","history_dropped_early":true' body
rm "$disk/foreign"
stop_server TERM
expect 0 verify --dir "$disk/data"

finish
