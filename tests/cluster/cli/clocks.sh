#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: every node reports a node with clock skew, which does not stay the leader. So values keep
# their TTLs. If no two clocks agree, the cluster still elects a leader.
# Tier: tsan_soak

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# Only the wall clock is set. A file says how, and is read at each look at the clock.
make_preload_wrapper wrong_clock

# set_clock N SECONDS: the clock of node N is ahead by so much.
set_clock() {
	printf '%+d\n' "$2" >"$work/clock$1.new"
	mv "$work/clock$1.new" "$work/clock$1"
}

begin() {
	WRONG_CLOCK_FILE=$work/clock$1
	export WRONG_CLOCK_FILE
	start_through wrong_clock "$@" --peer-election-ms 1000
	unset WRONG_CLOCK_FILE
}

for number in 1 2 3; do
	set_clock $number 0
done

# answers PATTERN URL: the body has a line that matches.
answers() {
	command curl -sf "$2" | grep -q -e "$1"
}

# sees N M PATTERN: the last log message of node N about the clock of node M matches.
sees() {
	grep "event=clock_[a-z]* address=$host:707$2" "$work/log$1" | tail -n 1 | grep -q -e "$3"
}

has_another_leader() {
	find_leader && [ "$leader" -ne "$wrong" ]
}

# The first node begins the cluster. Its clock is wrong from the start.
wrong=1
set_clock 1 18000
for number in 1 2 3; do
	begin $number
done
check "node 1 is ready" wait_for answers '^ok$' "$url_1/readyz"
# On a busy host it may lead for a moment, until it has heard the clocks of both others.
check "the skewed node is not the leader" wait_for has_another_leader
set_clock 1 0
is_silent() {
	[ "$(command curl -s "$1/readyz")" = ok ]
}
# A node judges its own clock by what it has last heard of the others.
await_no_skew() {
	for url in "$url_1" "$url_2" "$url_3"; do
		check "$url reports no clock any more" wait_for is_silent "$url"
	done
}
await_no_skew
find_roles
check "a lock is acquired" ask_retrying 201 -X PUT -d me "$lead_url/keys/lock?ttl=3600"

# The clock of the leader is set five hours ahead.
wrong=$leader
wrong_url=$lead_url
# set_wrong: the clock of node $wrong jumps ahead, and the node reports it.
set_wrong() {
	reports=$(count event=clock_wrong "$work/log$wrong")
	set_clock "$wrong" 18000
	check "node $wrong logs its clock skew" wait_for has_new_report
}
has_new_report() {
	[ "$(count event=clock_wrong "$work/log$wrong")" -gt "$reports" ]
}
set_wrong
check "the skewed leader steps down" wait_for has_another_leader
find_roles
check "the new leader is not the skewed node" [ "$leader" -ne "$wrong" ]
for number in "$leader" $((6 - wrong - leader)); do
	check "node $number logs the peer's clock skew" \
		wait_for sees "$number" "$wrong" 'ahead_ms=1[78]'
done
check "the skewed node is ready" ask_retrying 200 "$wrong_url/readyz"
check "/readyz warns of the skew" \
	has body '^\[!\]clock of .* is 1[78][0-9.]* s behind that of this node' '^ok$'
check "the leader serves /metrics" ask_retrying 200 "$lead_url/metrics"
check "the metrics have the skew" \
	has body "^aryavarth_cluster_clock_ahead_seconds{member=\"$host:707$wrong\"} 1[78]"
expect 0 cluster --server "$lead_url"
check "the table has a column for the skew" grep -q "^$host:707$wrong .* +1[78][0-9.]*$" "$work/out"
expect 1 cluster --check --server "$lead_url"
assert_stderr "$host:707$wrong has a clock that differs"
expect 3 cluster lead "$host:707$wrong" --server "$lead_url" --timeout-ms 20000
assert_stderr 'differs by more than a minute'
check "the lock has not expired" ask_retrying 200 "$lead_url/keys/lock"

# That clock is corrected, and then the next leader's clock is skewed.
set_clock "$wrong" 0
await_no_skew
find_roles
wrong=$leader
set_wrong
check "the second skewed leader steps down" wait_for has_another_leader
find_roles
check "the lock survives the second skew" ask_retrying 200 "$lead_url/keys/lock"

# The leader dies. The skewed node and one with a correct clock are left.
stop KILL "$leader"
lost=$leader
right=$((6 - wrong - lost))
: >"$work/log$lost"
check "the node with the correct clock is elected" wait_for claims_leadership "$right"
check "the new leader has the lock" ask_retrying 200 "$(url_of "$right")/keys/lock"

# Each has another time, so any may lead. A lock ends in time, although the next leader's clock is
# hours behind.
set_clock "$lost" 36000
begin "$lost"
check "the restarted node is ready" wait_for answers '^ok$' "$(url_of "$lost")/readyz"
for number in "$right" "$wrong"; do
	check "node $number measures the restarted node's skew" wait_for answers \
		"clock_ahead_seconds{member=\"$host:707$lost\"} [0-9]\{5\}" \
		"$(url_of "$number")/metrics"
done
expect 0 cluster lead "$host:707$lost" --server "$(url_of "$right")" --timeout-ms 20000
check "a lock with a short TTL is acquired" \
	ask_retrying 201 -X PUT -d you "$(url_of "$lost")/keys/short?ttl=2"
stop KILL "$lost"
: >"$work/log$lost"
find_roles
check "the new leader accepts a write" ask_retrying 201 -X PUT -d 1 "$lead_url/keys/new"
check "the short lock expires" wait_for ask_retrying 404 "$lead_url/keys/short"

set_clock "$wrong" 0
check "the clocks agree" wait_for sees "$right" "$wrong" clock_agrees
finish
