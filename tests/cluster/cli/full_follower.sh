#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a follower with a full disk cannot confirm the result of a write that changes nothing.
# It answers 503, and never repeats the write. The node still votes, starts, and catches up when it
# has space, all without reopening its store.
# Skipped (77) where nothing can be mounted.
# Tier: tsan_soak

# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

mount_stores 16m
# An election ends forwarded writes, so none may happen by chance.
start_all --peer-election-ms 3000
find_roles

# Prints how many writes the follower has forwarded.
forwarded() {
	curl -s "$follow_url/metrics" | sed -n 's/^aryavarth_cluster_forwarded_writes_total //p'
}
has_forwarded() {
	[ "$(forwarded)" -ge "$1" ]
}
is_full() {
	curl -s "$follow_url/readyz" | grep -q "this node's disk is full"
}
# begin METHOD KEY: sends a request to the follower in the background. The response goes to
# $work/KEY.
begin() {
	curl -s -m 60 -X "$1" "$follow_url/keys/$2" >"$work/$2" &
}

fill_disk "$work/store$follower/filler"
check "the follower finds its disk full" wait_for is_full
check "the follower is ready for reads until it lags" ask_retrying 200 "$follow_url/readyz?reads"
check "the other nodes accept a write" ask_retrying 201 -X PUT -d 1 "$lead_url/keys/missed"

count=$(forwarded)
curl -s -m 60 "$follow_url/readyz?reads" >"$work/probe" &
prober=$!
"$aryavarth" rm --prefix missed --server "$follow_url" 2>"$work/rm" &
remover=$!
"$aryavarth" backup "$work/backups" --server "$follow_url" 2>"$work/backup" &
saver=$!
begin GET missed
reader=$!
begin DELETE absent
deleter=$!
check "the delete is forwarded" wait_for has_forwarded $((count + 1))
# The leader handles a node's writes in order, so the delete precedes these. Their replies must not
# extend its timeout.
check "the key is written" ask_retrying 201 -X PUT -d kept "$follow_url/keys/absent"
is_answered() {
	curl -s -X PUT -d 1 "$follow_url/keys/busy"
	[ -s "$work/absent" ]
}
check "the delete is answered" wait_for is_answered
wait "$reader" "$deleter" "$prober"
check "the delete's 503 names the full disk" \
	has absent '"status":503' 'disk is full.*nothing was stored'
check "the read's 503 names the full disk" has missed '"status":503' 'disk is full'
wait "$remover" "$saver" || true
for command in rm backup; do
	check "$command names the full disk" has "$command" 'Node is full: .*disk is full'
	check "$command does not deny the leader" fails grep -qi 'no leader' "$work/$command"
done
check "the lagging follower is not ready for reads" has probe 'read failed' '^not ready'
check "the later value stays" ask_retrying 200 "$lead_url/keys/absent"

count=$(forwarded)
begin DELETE pending
deleter=$!
check "another delete is forwarded" wait_for has_forwarded $((count + 1))
check "the leader has handled the delete" ask_retrying 204 -X PUT -d 1 "$follow_url/keys/busy"
fill_disk "$work/store$follower/filler"
transfer_leadership "$other" "$lead_url"
check "the full follower knows the new leader" \
	wait_for grep -q "event=leader address=$host:707$other" "$work/log$follower"
term=$(sed -n 's/.*event=leader .* term=\([0-9]*\).*/\1/p' "$work/log$follower" | tail -n 1)
check "the full follower has stored the term" has "store$follower/TERM" "\"term\":$term,"
wait "$deleter"
check "the pending delete is refused" has pending '"status":503'
# stays_up: the follower has opened its store once since its start.
stays_up() {
	[ "$(count -e event=starting -e event=cluster_failed "$work/log$follower")" -eq 1 ]
}
check "the follower has stayed in the cluster" stays_up

# Without its spare file, the node cannot store a term.
stop KILL "$follower"
rm "$work/store$follower/TERM.tmp"
fill_disk "$work/store$follower/filler"
start_node "$follower" --peer-election-ms 3000
check "the follower starts on a full disk" wait_for is_full
# The start may have freed preallocated space, and made the file again.
rm -f "$work/store$follower/TERM.tmp"
fill_disk "$work/store$follower/filler"
transfer_leadership "$leader" "$other_url"
check "the follower becomes passive" wait_for grep -q event=node_passive "$work/log$follower"
check "the passive follower knows the new leader" \
	wait_for grep -q "event=leader address=$host:707$leader" "$work/log$follower"
rm "$work/store$follower/filler"
check "the follower catches up" wait_for has_value "$follower" absent kept
check "the passive follower has stayed in the cluster" stays_up

unmount_stores
finish
