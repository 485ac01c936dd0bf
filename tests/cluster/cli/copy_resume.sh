#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a snapshot install omits the stale values that were spared for a lost node. It resumes
# inside a file after a kill, and outlasts a compaction. `cluster` shows its progress, and does not
# yet call the node a follower. If a purge outdates the snapshot, the node votes only after the next
# install, and `cluster` says why. A slow write does not make `cluster add` fail.
# Tier: tsan_soak
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$top/tests/lib/cluster.sh"

cd "$work" || exit 1
export STUCK_WRITE_FILE=$work/stuck
make_preload_wrapper stuck_write

# start_stuck N: starts node N, whose copy halts after 1 MiB until the file `stuck` is removed.
start_stuck() {
	touch stuck
	start_through stuck_write "$1"
}

has_first_mib() {
	[ -n "$(find "store$1/logs" -size 1048576c)" ]
}

# shows_copy N URL [TEXT]: the node at URL says that node N is copying, with TEXT.
shows_copy() {
	"$aryavarth" cluster --server "$2" >table 2>&1 && grep -q ":707$1  joining" table &&
		grep -q ":707$1 is still joining: ${3-}" table
}

# copied N FIELD: prints a field of the last store_copied of node N.
copied() {
	sed -n "s/.*event=store_copied.* $2=\([0-9]*\).*/\1/p" "log$1" | tail -n 1
}

is_healthy() {
	"$aryavarth" cluster --check --server "$url_1"
}

# purge: drops a new entry from the logs of nodes 1 and 2.
purge() {
	check "a secret is stored" ask_retrying 201 -X PUT -d secret "$url_1/keys/secret"
	check "the secret is deleted" ask_retrying 204 -X DELETE "$url_1/keys/secret"
	check "a write follows the delete" ask_retrying 204 -X PUT -d later "$url_1/keys/small"
	expect 0 compact --full --server "$url_2"
	expect 0 compact --full --server "$url_1"
}

start_steady
stop KILL 3
head -c 1000000 /dev/urandom >large
check "a small value is stored" ask_retrying 201 -X PUT -d first "$url_1/keys/small"
check "a large value is stored" ask_retrying 201 -T large "$url_1/keys/large"
for _ in 1 2 3 4 5 6; do
	check "the large value is overwritten" ask_retrying 204 -T large "$url_1/keys/large"
done
check "node 2 has the large value" wait_for has_file 2 large large

peers=$peers,$host:7074
start_stuck 4
expect 0 cluster replace "$host:7073" "$host:7074" --server "$url_1"
check "the copy begins" wait_for has_first_mib 4
for url in "$url_1" "$url_4"; do
	check "$url shows the progress" wait_for shows_copy 4 "$url" 'it has copied [0-9]* of'
done
has table "ask another node"
check "a follower shows the copy" wait_for shows_copy 4 "$url_2"
check "/cluster?progress gets 200" ask_retrying 200 "$url_1/cluster?progress"
has body '"copying":{"bytes":' '"copying":null'
check "/cluster gets 200" ask_retrying 200 "$url_1/cluster"
check "/cluster omits the progress by default" [ "$(count copying body)" -eq 0 ]

stop KILL 4
check "a write succeeds while node 4 is down" ask_retrying 204 -X PUT -d second "$url_1/keys/small"
start_node 4
check "node 4 takes over" wait_for is_healthy
check "the resumed install keeps its first MiB" [ "$(copied 4 kept_bytes)" -ge 1048576 ]
check "the install omits stale values" [ "$(copied 4 bytes)" -lt 1000000 ]
check "node 4 has the large value" wait_for has_file 4 large large

# A voter copies the store, while the leader compacts.
stop KILL 4
purge
start_stuck 4
check "the voter's copy begins" wait_for has_first_mib 4
check "the voter is shown as copying" wait_for shows_copy 4 "$url_1"
check "a value is stored during the install" ask_retrying 201 -T large "$url_1/keys/draft"
check "the value is deleted during the install" ask_retrying 204 -X DELETE "$url_1/keys/draft"
expect 0 compact --server "$url_1"
rm stuck
check "the voter is back" wait_for has_value 4 small later
check "the voter has needed only one install" [ "$(count event=store_copied log4)" -eq 1 ]
expect 0 cluster remove "$host:7074" --server "$url_1"
stop KILL 4

# A request to add a node waits behind a write, for longer than any of its timeouts.
rm -r store3
start_stuck 3
signal STOP 2
command curl -s -X PUT -d unhurried "$url_1/keys/small" &
check "the write waits for node 2" wait_for grep -rq unhurried store1/logs
(sleep 4 && signal CONT 2) &
expect 0 cluster add "$host:7073" --server "$url_1"

# The copy of that node is outdated when it ends.
check "the new node's copy begins" wait_for has_first_mib 3
purge
head -c 5000000 /dev/urandom >larger
check "a larger value is stored" ask_retrying 201 -T larger "$url_1/keys/larger"
purge
# Only the second copy gets this far.
truncate -s 4M stuck
says_why() {
	"$aryavarth" cluster --server "$1" 2>&1 | grep -q "outdated the copy of $host:7073 1 time:"
}
for url in "$url_1" "$url_3"; do
	check "$url says why the node copies again" wait_for says_why "$url"
done
check "/cluster?progress gets 200 again" ask_retrying 200 "$url_1/cluster?progress"
check "the count needs the parameter room" [ "$(count outdated body)" -eq 0 ]
rm stuck
has_voted() {
	[ "$(count "event=member_votes address=$host:7073" log1)" -eq 2 ]
}
check "the new node votes" wait_for has_voted
check "the new node has needed two installs" [ "$(count event=store_copied log3)" -eq 2 ]
finish
