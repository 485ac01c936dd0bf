#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: compactions keep earlier values and removals for --history, by default 7 days. The server
# says how much that is, and removes it in time. After a full compaction no file has a value that
# was deleted.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# is_on_disk TEXT [FOLDER]: whether a file of the store has it.
is_on_disk() {
	grep -rqF "$1" "data/${2-}"
}
lacks() {
	fails is_on_disk "$@"
}
# stat_of NAME: what the server says.
stat_of() {
	curl -s "$server_url/stats" | sed -n "s/.*\"$1\":\([^,}]*\).*/\1/p"
}
dropped_early() {
	curl -s "$server_url/metrics" >reply
	grep -qx "aryavarth_history_early_drops_total $1" reply
}

# Commands on a directory keep history too.
expect 0 set key 'first value'
expect 0 set key 'second value'
expect 0 compact
check "a compaction archives the old value" is_on_disk 'first value' history
expect 0 stats
check "stats has the history's size" grep -q '^history_bytes [1-9]' out
expect 0 set key 'third value'
expect 0 compact --history 0
check "--history 0 leaves no archive" [ "$(find data/history -name '*.log' | wc -l)" -eq 0 ]
check "--history 0 drops the old value" lacks 'second value'

serve --dir data
check "/stats has the history's horizon" [ "$(stat_of history_since | cut -c 1-3)" = '"20' ]
curl -s -X PUT -d 'a secret' "$server_url/keys/secret"
curl -s -X DELETE "$server_url/keys/secret"
curl -s -X POST "$server_url/compact" >reply
check "a deleted value is kept" is_on_disk 'a secret' history
check "/stats has the history's size" [ "$(stat_of history_bytes)" -gt 0 ]
curl -s "$server_url/metrics" >reply
check "the metrics have the history's size" grep -q '^aryavarth_history_bytes [1-9]' reply
check "the metrics have the history's horizon" \
	grep -q '^aryavarth_history_since_timestamp_seconds [1-9]' reply
curl -s -X POST "$server_url/compact?full" >reply
check "a full compaction erases the deleted value" lacks 'a secret'
check "a full compaction empties the history" [ "$(stat_of history_bytes)" -eq 0 ]
check "a full compaction does not count as an early drop" dropped_early 0
stop_server TERM

# One compaction drops more than the limit allows.
serve --dir data --history-bytes-max 100
curl -s -X PUT -d 'too much' "$server_url/keys/key"
curl -s -X POST "$server_url/compact" >reply
check "an early drop is counted" dropped_early 1
check "an early drop logs a warning" \
	grep -q 'level=warn event=history_dropped_early reason=size_limit' serve
stop_server TERM

# The retention ends on an idle server.
serve --dir data --history 2s
curl -s -X PUT -d 'fourth value' "$server_url/keys/key"
curl -s -X PUT -d 'fifth value' "$server_url/keys/key"
curl -s -X POST "$server_url/compact" >reply
is_over() {
	[ -z "$(find data/history -name '*.log')" ] && [ "$(stat_of history_bytes)" -eq 0 ]
}
check "the history expires" wait_for is_over
check "expiry does not count as an early drop" dropped_early 0
stop_server TERM
expect 0 get key
assert_stdout 'fifth value'

finish
