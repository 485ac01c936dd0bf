#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: in whichever order the nodes of a cluster are stopped, the directory of each has every
# write that was acknowledged before the node got its signal. It may lack writes that were
# acknowledged during its shutdown. If a node was killed, commands that read its directory say that
# the last writes are left out.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# Followers mostly learn the commit index from the next heartbeat, which comes late here.
start_slowly() {
	start_all --peer-election-ms 2000 --peer-heartbeat-ms 1000
	find_roles
}

# put VALUE: writes it at the leader.
put() {
	check "the leader stores '$1'" \
		wait_for curl -s -f -X PUT --data-binary "$1" "$lead_url/keys/last"
}

# has_last N VALUE: that is what the directory of node N has, and nothing is left out.
has_last() {
	expect 0 get last --dir "$work/store$1"
	assert_stdout "$2"
	[ ! -s "$work/err" ] ||
		{ fail "reading the directory of node $1 warns:"; sed 's/^/  | /' "$work/err"; }
}

start_slowly
put together
# shellcheck disable=SC2154 # tests/lib/cluster.sh sets them, by their numbers
kill -s TERM "$pid_1" "$pid_2" "$pid_3"
for number in 1 2 3; do
	await_node_exit $number 0
done
for number in 1 2 3; do
	has_last $number together
done

for order in 'leader follower other' 'follower other leader' 'follower leader other'; do
	[ "${order%% *}" = leader ] || is_sampled || continue
	start_slowly
	put "$order"
	for role in $order; do
		eval "number=\$$role"
		signal TERM "$number"
		await_node_exit "$number" 0
		has_last "$number" "$order"
	done
done

# A follower is killed while it syncs the last write, so it cannot record that write's commit.
rm -r "$work"/store?
start_with_slow_follower
put before
# A read makes the follower apply this write. The Mark before the next write records its commit.
ask_retrying 200 "$follow_url/keys/last"
is_body before
hang_follower_syncs
put after
check "the follower appends the last write" \
	wait_for grep -qr '"value":"after"' "$work/store$follower/logs"
stop KILL "$follower"
expect 0 get last --dir "$work/store$follower"
assert_stdout before
assert_stderr 'the last writes in .* are left out (1)'
expect 0 export --dir "$work/store$follower"
assert_stderr 'are left out'
check "the directory has the previous value" has out '"key":"last".*"value":"before"'

# The advice for a node whose cluster is gone.
assert_stderr 'aryavarth salvage'
expect 0 salvage "$work/store$follower" "$work/copy"
expect 0 export --dir "$work/copy"
check "the copy has the last write" has out '"key":"last".*"value":"after"'
check "the copy's export has no warning" [ ! -s "$work/err" ]
finish
