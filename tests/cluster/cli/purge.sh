#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: after a DELETE and a successful full compaction on a node, the value is in none of its
# files. A node that cannot learn of the latest deletes refuses a full compaction. A follower that
# lacks a purged delete copies the store.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# lacks N TEXT: no file of node N has TEXT.
lacks() {
	! grep -rls "$2" "$work/store$1"
}

start_steady
# A follower learns that the delete is committed only with the leader's next message.
for node in "$follower" "$other" "$leader"; do
	check "a secret is stored" \
		ask_retrying 201 -X PUT -d "hunter-$node" "$lead_url/keys/password"
	check "the secret is deleted" ask_retrying 204 -X DELETE "$lead_url/keys/password"
	# A follower that lacks records which the leader compacts would copy the store again.
	if [ "$node" = "$leader" ]; then
		check "one follower has the delete" ask_retrying 404 "$follow_url/keys/password"
		check "the other follower has the delete" \
			ask_retrying 404 "$other_url/keys/password"
	fi
	check "node $node compacts" ask_retrying 200 -X POST "$(url_of "$node")/compact?full"
	check "no file of node $node has the secret" lacks "$node" "hunter-$node"
done

# The command does not wait in the request, and a large value is in parts.
head -c 1200000 /dev/urandom >"$work/large"
check "a large secret is stored" ask_retrying 201 -T "$work/large" "$follow_url/keys/large"
check "the large secret is deleted" ask_retrying 204 -X DELETE "$other_url/keys/large"
for node in "$follower" "$other" "$leader"; do
	expect 0 compact --full --server "$(url_of "$node")"
	check "node $node has dropped all secrets" lacks "$node" 'hunter-\|"cmd":"Part"'
done

# The compaction drops the last entry of the log, which a follower lacks. No write follows.
check "a last value is stored" ask_retrying 201 -X PUT -d last "$lead_url/keys/last"
check "the follower has the last value" ask_retrying 200 "$follow_url/keys/last"
stop TERM "$follower"
check "the last value is deleted" ask_retrying 204 -X DELETE "$lead_url/keys/last"
check "the leader compacts" ask_retrying 200 -X POST "$lead_url/compact?full"
start_node "$follower"
check "the follower copies the store" wait_for grep -q event=too_far_behind "$work/log$follower"
has_caught_up() {
	curl -s "$follow_url/keys/last?consistency=stale" | grep -q '"status":404'
}
check "the follower has the delete" wait_for has_caught_up
check "the follower is ready" wait_for are_ready "$follower"

# A request waits some election timeouts for a leader. The follower gets a short one while the
# others still run, so that it loses a leader that it has known.
stop TERM "$follower"
election_ms=200
start_node "$follower"
check "the follower is back" wait_for are_ready "$follower"
stop KILL "$leader"
stop KILL "$other"
check "a full compaction without a quorum is refused" \
	[ "$(curl -s -o "$work/body" -w '%{http_code}' -X POST "$follow_url/compact?full")" = 503 ]
check "the problem suggests consistency=stale" has body no-leader 'consistency=stale compacts'
check "a stale full compaction succeeds" ask_retrying 200 -X POST \
	"$follow_url/compact?full&consistency=stale"
check "a plain compaction needs no leader" ask_retrying 200 -X POST "$follow_url/compact"
check "an invalid consistency gets 400" \
	ask_retrying 400 -X POST "$follow_url/compact?consistency=old"
finish
