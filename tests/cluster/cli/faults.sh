#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node whose disk fails exits, so that it can be restarted, and its peers keep serving. A
# node that lacks space for a sync, a vote or the repair of its log stays in the cluster, and
# reopens its store at most once.
# strace makes the calls fail. Skipped (77) where processes cannot be traced.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

command -v strace >/dev/null || { echo "skipped: no strace here"; exit 77; }
strace -o /dev/null true 2>/dev/null || { echo "skipped: no tracing here"; exit 77; }
# A leak checker traces too, and two tracers are one too many.
export LSAN_OPTIONS=detect_leaks=0

# inject N ARGUMENT...: calls of node N fail from now on, as the arguments say.
inject() {
	pid=$(pid_of "$1")
	shift
	: >"$work/attached"
	strace -f -p "$pid" -o "$work/trace" "$@" 2>"$work/attached" &
	tracer=$!
	check "strace watches process $pid" wait_for grep -q attached "$work/attached"
}

end_injection() {
	kill "$tracer"
	wait "$tracer" || :
}

# ends N: node N says why, and ends by itself with the status of a store that fails.
ends() {
	wait_for grep -q 'event=cluster_failed.*Input/output error' "$work/log$1" || return 1
	await_node_exit "$1" 3
}

# put N KEY VALUE: writes through node N. That can fail during an election.
put() {
	curl -s -f -o "$work/body" -X PUT --data-binary "$3" "$(url_of "$1")/keys/$2"
}

start_all
find_roles
check "a write succeeds" ask_retrying 201 -X PUT --data-binary 1 "$lead_url/keys/one"

# A follower's disk fails.
failing=$follower
inject "$failing" -e trace=fdatasync -e inject=fdatasync:error=EIO
check "the other nodes accept a write" wait_for put "$leader" two 2
check "the failing follower exits" ends "$failing"
start_node "$failing"
check "the restarted follower catches up" wait_for has_value "$failing" two 2

# How often a node has heard of a new leader, or has lost one.
elections() {
	cat "$work"/log? | count -e event=leader -e event=no_leader
}

# The leader's disk fails.
fail_leader() {
	find_roles
	before=$(elections)
	failing=$leader
	inject "$failing" -e trace=fdatasync -e inject=fdatasync:error=EIO
	got=$(curl -s -o "$work/body" -w '%{http_code}' -X PUT --data-binary 3 \
		"$lead_url/keys/three")
}
fail_leader
# The leader is slow under strace, so another node may have been elected.
while [ "$got" != 500 ] && [ "$(elections)" -ne "$before" ]; do
	check "the deposed leader exits" ends "$failing"
	start_node "$failing"
	fail_leader
done
# The others may have stored the write.
check "the write gets 500, not $got" [ "$got" = 500 ]
check "the problem is outcome-unknown" grep -q outcome-unknown "$work/body"
check "the failing leader exits" ends "$failing"
check "the survivors accept a write" wait_for put "$follower" two 4
start_node "$failing"
check "the former leader catches up after a restart" wait_for has_value "$failing" two 4

# A disk says only in a sync that it is full.
logged() {
	count "event=$1" "$work/log$failing"
}
has_logged() {
	[ "$(logged "$1")" -gt "$2" ]
}
is_reported_full() {
	"$aryavarth" cluster --check --server "$other_url" 2>&1 |
		grep -q "the disk of $host:707$failing is full"
}
# lack_space ROLE: $failing is the node with that role, which is passive now.
lack_space() {
	await_health
	find_roles
	eval "failing=\$$1"
	starts=$(logged starting)
	before=$(logged node_passive)
	inject "$failing" -e trace=fdatasync,fsync -e inject=fdatasync,fsync:error=ENOSPC
	put "$leader" two 5 || :
	check "the $1 becomes passive" wait_for has_logged node_passive "$before"
}
for role in follower leader; do
	lack_space "$role"
	check "writes go on" wait_for put "$other" two "$role"
	check "the $role reports its full disk" wait_for is_reported_full
	end_injection
	check "the $role catches up when it has space" wait_for has_value "$failing" two "$role"
	check "the $role has reopened its store once" [ "$(logged starting)" -eq $((starts + 1)) ]
done

# The exit status reports the failed sync. At the next start, the log cannot be repaired.
lack_space follower
stop TERM "$failing" 3
cat >"$work/no_space" <<-END
	#!/bin/sh
	exec strace -D -f -qq -o /dev/null -e trace=fdatasync -e inject=fdatasync:error=ENOSPC \
		"$aryavarth" "\$@"
END
chmod +x "$work/no_space"
start_through no_space "$failing"
check "the node starts, and follows the leader" wait_for has_logged 'leader ' 0
# The next start would replace the log messages that say why.
! has_failed || finish
check "writes go on" wait_for put "$other" two 8
check "the started node reports its full disk" wait_for is_reported_full
kill -KILL "$(sed -n 's/^TracerPid:\s*//p' "/proc/$(pid_of "$failing")/status")"
check "the started node catches up when it has space" wait_for has_value "$failing" two 8
check "the started node has reopened its store once" [ "$(logged starting)" -eq 2 ]

# The node reopens its store while its token file is being replaced.
find_roles
failing=$follower
stop TERM "$failing"
echo 'anyone admin -' >"$work/tokens"
start_node "$failing" --tokens "$work/tokens" --probe-listen "$host:7270"
check "the other nodes accept a write" wait_for put "$leader" two 6
check "the node serves with a token file" wait_for has_value "$failing" two 6
echo 'half of a li' >"$work/tokens"
inject "$failing" -e trace=fdatasync -e inject=fdatasync:error=ENOSPC
put "$leader" two 7 || :
check "the node with a token file becomes passive" wait_for has_logged node_passive 0
end_injection
check "the node waits for a valid token file" \
	wait_for grep -q 'event=waiting.*--tokens' "$work/log$failing"
check "the waiting node is live" ask 200 "http://$host:7270/livez"
check "the waiting node is not ready" ask 503 "http://$host:7270/readyz"
echo 'anyone admin -' >"$work/tokens"
check "the node resumes with a valid token file" wait_for has_value "$failing" two 7
check "the probe port reports ready" wait_for ask 200 "http://$host:7270/readyz"

# There is no space for a vote, and without it no node can lead.
find_roles
inject "$follower" -P TERM.tmp -e trace=openat -e inject=openat:error=ENOSPC
stop KILL "$leader"
check "the node says why it cannot vote" \
	wait_for grep -q 'event=node_passive.*TERM.*No space left' "$work/log$follower"
end_injection
check "a leader is elected once the vote can be stored" \
	wait_for grep -q 'event=leader .*this=' "$work/log$other"
check "writes go on" wait_for put "$other" two 5
check "the follower has the write" wait_for has_value "$follower" two 5
check "no node has left the cluster for lack of space" \
	[ "$(cat "$work"/log? | count 'event=cluster_failed.*No space left')" -eq 0 ]
finish
