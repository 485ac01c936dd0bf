#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `cluster --check` exits with 0 only if there is a leader and every node is healthy.
# Whichever node is asked, it names one that is paused, is down, or has lost its data. It does not
# say "no leader" if another of its addresses knows one.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

is_healthy() {
	run cluster --check --server "$1"
	[ "$status" -eq 0 ] && [ ! -s "$work/err" ]
}

# reports URL PATTERN: the check of that node fails, and says so.
reports() {
	run cluster --check --server "$1"
	[ "$status" -eq 1 ] && grep -q -e "$2" "$work/err"
}

start_all
find_roles
for url in "$url_1" "$url_2" "$url_3"; do
	check "$url finds all healthy" wait_for is_healthy "$url"
done
expect 2 cluster --check lead "$host:7071" --server "$url_1"
assert_stderr 'takes no change'
failing=$host:707$other

# Its connections stay open, and nothing is written that it could lack.
signal STOP "$other"
for url in "$lead_url" "$follow_url"; do
	check "$url names the paused node" wait_for reports "$url" "$failing does not keep up"
done
signal CONT "$other"
check "the resumed node catches up" wait_for is_healthy "$follow_url"

stop KILL "$other"
check "the leader names the killed node" wait_for reports "$lead_url" "$failing is not connected"
expect 1 cluster --check --server "$other_url"

rm -r "$work/store$other"
start_node "$other"
for url in "$lead_url" "$follow_url" "$(url_of "$other")"; do
	check "$url names the wiped node" \
		wait_for reports "$url" "$failing has lost its data.*replace $failing $failing"
done
for urls in "$other_url" "$other_url,http://$host:1,$follow_url"; do
	check "$urls names the wiped node" reports "$urls" "$failing has lost its data"
	check "$urls does not deny the leader" [ "$(count 'no leader' <"$work/err")" -eq 0 ]
done
check "the table is that of a member" has out "^$host:707$follower  *follower .* self"
expect 0 cluster --json --server "$other_url,$lead_url"
check "the JSON is that of a member" has out "\"leader\":\"$host:707$leader\""
expect 0 cluster --server "$lead_url"
assert_stderr "$failing has lost its data"
check "the table has no revision for the wiped node" has out "^$failing  *follower  *-  *- "
expect 1 cluster --check --json --server "$lead_url"
check "the JSON reports the data loss" has out '"data_lost":true'
check "the leader serves /metrics" ask_retrying 200 "$lead_url/metrics"
check "the metrics count the failing node" has body '^aryavarth_cluster_members_failing [12]$'
check "cluster replace succeeds" \
	wait_for change_members replace "$failing" "$failing" --server "$lead_url"
check "all nodes are healthy again" wait_for is_healthy "$lead_url"

# The first node must be ready itself, even if another one finds all healthy.
stop KILL "$other"
check "cluster remove succeeds" wait_for change_members remove "$failing" --server "$lead_url"
check "the other nodes are healthy" wait_for is_healthy "$lead_url"
rm -r "$work/store$other"
start_node "$other"
check "the outsider is named" wait_for reports "$other_url,$lead_url" "$other_url is not ready"
check "the table has the leader" has out ' leader '

stop KILL "$follower"
check "there is no quorum" wait_for reports "$lead_url" 'no leader'
check "the outsider does not hide that" reports "$other_url,$lead_url" 'no leader'
stop KILL "$other"

# A cluster that was restored from a shard serves no key.
stop KILL "$leader"
rm -r "$work/store1"
printf '%s\n' '{"cmd":"Set","key":"aryavarth:places","value":"{\"\":{\"state\":\"unknown\"}}"}' \
	>"$work/shard"
expect 0 import --dir "$work/store1" "$work/shard"
peers=$host:7071
start_node 1
check "the shard is not ready" wait_for reports "$url_1" 'is not ready: .*PUT /places'
check "the shard accepts a placement map" \
	ask_retrying 204 -X PUT -d '{"":{"state":"here"}}' "$url_1/places"
check "the shard is healthy with its map" wait_for is_healthy "$url_1"
finish
