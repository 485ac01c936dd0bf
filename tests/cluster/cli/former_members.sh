#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: more nodes come and go than a node can have peers at a time. Each former member gives
# back its threads and sockets, on the leader and on a follower. The leader drops its uploads.
# Tier: tsan
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

# has_peers PID COUNT: the process has the threads for COUNT peers: two send, and two receive.
has_peers() {
	# A thread may end before its name is read.
	cat /proc/"$1"/task/*/comm >"$work/threads" 2>/dev/null || :
	[ "$(count peer-out "$work/threads")" = $((2 * $2)) ] &&
		[ "$(count peer-in "$work/threads")" = $((2 * $2)) ]
}

sockets() {
	find /proc/"$1"/fd -lname 'socket:*' 2>/dev/null | wc -l
}

has_no_more_sockets() {
	[ "$(sockets "$1")" -le "$2" ]
}

# join ADDRESS: a read replica joins, and reads through the leader.
join() {
	rm -rf "$work/store4"
	start_node 4 --peers "$peers,$1" --peer-address "$1"
	expect 0 cluster add "$1" --copy --server "$url_1" --timeout-ms 20000
	check "$1 serves reads" wait_for ask_retrying 200 "$url_4/keys/a"
}

# visit ADDRESS [FLAG]: a read replica joins, is removed, and is killed.
visit() {
	join "$1"
	expect 0 cluster remove "$@" --server "$url_1" --timeout-ms 20000
	check "$1 is not shown as joining" [ "$(count joining "$work/out")" -eq 0 ]
	stop KILL 4
}

# The upload repeats one line, which the log has in base64.
leader_has_upload() {
	grep -q YWIKYWIKYWIK "$work"/store1/logs/*
}

compaction_drops_upload() {
	curl -s -X POST -H 'Prefer: wait=20' "$url_1/compact" && ! leader_has_upload
}

start_steady
check "a value is stored" ask_retrying 201 -X PUT -d 1 "$url_1/keys/a"
sockets1=$(sockets "$pid_1")
sockets2=$(sockets "$pid_2")

# A read replica is killed while it forwards a large value, so it cannot end the upload.
join "$host:7101"
mkfifo "$work/value"
command curl -s -o /dev/null -H Expect: -T - "$url_4/keys/large" <"$work/value" &
client=$!
exec 9>"$work/value"
yes ab | head -c 2500000 >&9
check "the leader stores a part" wait_for leader_has_upload
stop KILL 4
exec 9>&-
wait "$client" || :
expect 0 cluster remove "$host:7101" --server "$url_1" --timeout-ms 20000
check "the leader drops the upload" wait_for compaction_drops_upload

# Only a run with all cases overfills the table of peers. tests/ageing does so in each run.
for port in $(seq 7102 7131); do
	if is_sampled; then visit "$host:$port"; fi
done
# An address that was forgotten comes back.
visit "$host:7101" --json

check "the leader has threads only for members" wait_for has_peers "$pid_1" 2
check "the leader leaks no sockets" wait_for has_no_more_sockets "$pid_1" "$sockets1"
check "a follower has threads only for members" wait_for has_peers "$pid_2" 2
check "the follower leaks no sockets" wait_for has_no_more_sockets "$pid_2" "$sockets2"

# Node 3 has node 2 in --peers. The follower has room for new members when it is the leader.
expect 0 cluster lead "$host:7073" --server "$url_1" --timeout-ms 20000
expect 0 cluster remove "$host:7072" --server "$url_1" --timeout-ms 20000
stop KILL 2
visit "$host:7132"
check "a former node of --peers has no thread" wait_for has_peers "$pid_3" 1
finish
