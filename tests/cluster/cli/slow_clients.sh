#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node whose disk is slow answers its own clients while others write all the time,
# also if it has just lost the leader and found it again.
# Tier: tsan

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

make_slow_wrapper 400
start_all --peer-election-ms 500
find_roles
ask_retrying 201 -X PUT --data-binary first "$lead_url/keys/first"
stop TERM "$follower"
start_through slow "$follower" --peer-election-ms 500
check "the slow follower is ready" wait_for are_ready "$follower"
# Each of these writes brings it a record while it still stores those before. `curl` alone would run
# below a shell, and only that would end with the test.
for writer in 1 2 3 4; do
	command curl -s -X PUT --data-binary value "$lead_url/keys/busy$writer/[1-1000000]" \
		>/dev/null &
done
lead_pid=$(pid_of "$leader")
other_pid=$(pid_of "$other")
slow_url=$(url_of "$follower")/keys/first
has_no_leader() {
	grep -e 'event=leader ' -e event=no_leader "$work/log$follower" | tail -n 1 |
		grep -q no_leader
}
has_leader() {
	! has_no_leader
}
# is_sent NAME: curl has written the request.
is_sent() {
	grep -q '^=> Send header' "$work/$1.trace"
}
for _ in 1 2 3 4 5; do
	check "the slow follower finds a leader" wait_for has_leader
	kill -s STOP "$lead_pid" "$other_pid"
	check "the slow follower loses the leader" wait_for has_no_leader
	rm -f "$work/put.trace" "$work/get.trace"
	command curl -s -m 30 --trace-ascii % -o "$work/put" -X PUT --data-binary changed \
		"$slow_url" 2>"$work/put.trace" &
	put=$!
	command curl -s -m 30 --trace-ascii % -o "$work/get" "$slow_url" 2>"$work/get.trace" &
	get=$!
	check "the write is sent" wait_for is_sent put
	check "the read is sent" wait_for is_sent get
	kill -s CONT "$lead_pid" "$other_pid"
	check "a write gets an answer" wait "$put"
	check "a read gets an answer" wait "$get"
done
finish
