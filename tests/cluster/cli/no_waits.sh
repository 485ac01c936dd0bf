#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: followers get entries and the commit index without waiting for a heartbeat, also after a
# late answer. A restarted follower does not wait for an election timeout. A membership change does
# not break off an upload.
# Tier: tsan_soak

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

start_steady --peer-heartbeat-ms 1000

# A heartbeat for each would take over a minute.
await_commits() {
	for n in {1..80}; do
		curl -sf -X PUT --data-binary "$n" "$1/keys/flag" >/dev/null || return 1
		until [ "$(curl -s "$2/keys/flag?consistency=stale")" = "$n" ]; do :; done
	done
}
export -f await_commits
check "a quiet follower applies each write" timeout 60 bash -c "await_commits $url_1 $url_2"

is_logged() {
	grep -aq "$2" "$work/store$1"/logs/*.log
}

# libraft only probes node 2 once it has missed heartbeats. The frozen leader sends no more of them.
kill -STOP "$(pid_of 2)"
sleep 3
ask 201 -X PUT --data-binary 1 "$url_1/keys/after-a-hiccup"
check "node 3 has the write" has_value 3 after-a-hiccup 1
sleep 0.1
kill -STOP "$(pid_of 1)"
kill -CONT "$(pid_of 2)"
check "the late follower was sent the write" wait_for is_logged 2 after-a-hiccup
kill -CONT "$(pid_of 1)"

# The node takes connections while it opens its store, which outlasts a heartbeat.
make_slow_wrapper 1100
stop KILL 2
ask 201 -X PUT --data-binary 1 "$url_1/keys/missed"
start_through slow 2
check "the restarted follower catches up" wait_for is_logged 2 missed

count_changes() {
	cat "$work/store1"/logs/*.log | grep -ac '"Members"'
}
has_begun_change() {
	[ "$(count_changes)" -gt "$changes" ]
}
changes=$(count_changes)
head -c 1200k /dev/zero | tr '\0' x >"$work/value"
change_members remove "$host:7073" --server "$url_1" &
change=$!
check "the change begins" wait_for has_begun_change
ask 201 -T "$work/value" "$url_1/keys/upload"
check "the change ends" wait "$change"
finish
