#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a read replica has the leader's values and ETags, forwards writes, and serves stale reads
# when it is cut off. It is in no quorum, and never becomes the leader. A single server can get one.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

role_is() {
	"$aryavarth" cluster --server "$3" 2>/dev/null | grep -q "^$host:707$1 *$2 "
}
tag_of() {
	ask_retrying 200 "$1"
	sed -n 's/^[Ee][Tt]ag: //p' "$work/head"
}
has_all() {
	[ "$(curl -s "$1/keys/own?consistency=stale")" = 1 ]
}

# The single server first becomes a cluster of one node.
expect 0 set --dir "$work/store1" own 1
peers=$host:7071
start_node 1
check "the sole voter accepts a write" ask_retrying 201 -X PUT -d 1 "$url_1/keys/a"
peers=$host:7071,$host:7072
start_node 2
check "cluster add --copy succeeds" \
	wait_for change_members add "$host:7072" --copy --server "$url_1"
check "the replica has the existing keys" wait_for has_all "$url_2"
check "the leader reports the replica's role" wait_for role_is 2 copy "$url_1"
check "the replica reports its own role" wait_for role_is 2 copy "$url_2"
check "the replica is ready for reads" ask_retrying 200 "$url_2/readyz?reads"
check "the replica forwards a write" ask_retrying 204 -X PUT -d 2 "$url_2/keys/a"
check "the leader has the forwarded write" [ "$(curl -s "$url_1/keys/a")" = 2 ]
check "both nodes have the same ETag" [ "$(tag_of "$url_1/keys/a")" = "$(tag_of "$url_2/keys/a")" ]
wait_for expect 0 run --server "$url_2" '' -- printenv a
assert_stdout '2\n'
expect 3 cluster lead "$host:7072" --server "$url_1" --timeout-ms 20000
assert_stderr 'is a read replica, which cannot be the leader'

# Without the leader, the replica serves only stale reads.
check "a value with a TTL is stored" ask_retrying 201 -X PUT -d 1 "$url_2/keys/session?ttl=2"
check "the replica catches up" ask_retrying 200 "$url_2/keys/a"
stop KILL 1
check "the cut-off replica at once fails /readyz?reads" ask_retrying 503 "$url_2/readyz?reads"
check "a stale read succeeds" ask_retrying 200 "$url_2/keys/a?consistency=stale"
check "the stale read has the last value" has body '^2$'
is_cut_off() {
	curl -s "$url_2/readyz" | grep -q "no leader; missing: $host:7071"
}
check "the cut-off replica is not ready" wait_for is_cut_off
check "the cut-off replica refuses writes" ask_retrying 503 -X PUT -d 3 "$url_2/keys/a"
check "the value expires" wait_for ask_retrying 404 "$url_2/keys/session?consistency=stale"
check "a stale count succeeds" ask_retrying 200 "$url_2/keys?prefix=session&count&consistency=stale"
check "the count omits the expired key" has body '{"count":0}'
check "a stale backup succeeds" ask_retrying 200 "$url_2/changes?prefix=session&consistency=stale"
check "the backup omits the expired key" [ "$(count '"cmd":"Set"' "$work/body")" -eq 0 ]
check "the replica serves /metrics" ask_retrying 200 "$url_2/metrics"
check "the metrics report no leader and not ready" \
	has body '^aryavarth_cluster_has_leader 0$' '^aryavarth_ready 0$'
peers=$host:7071
start_node 1
check "the replica is ready again" wait_for are_ready 2
check "the restarted leader accepts a write" ask_retrying 204 -X PUT -d 3 "$url_1/keys/a"
check "the replica gets the new write" wait_for sh -c "curl -s '$url_2/keys/a' | grep -qx 3"

# The only voter leads as soon as its store is open. The lock delays that until the read replica is
# connected, as it may be if both start together.
is_connected() {
	"$aryavarth" cluster --server "$url_2" 2>/dev/null | grep -q "^$host:7071 .* $1\b"
}
stop TERM 1
check "the voter is gone" wait_for is_connected no
exec 9<"$work/store1/LOCK"
flock 9
start_node 1 --wait-lock 60 9<&-
check "the replica is connected first" wait_for is_connected yes
exec 9<&-
check "the voter starts" wait_for are_ready 1
check "the replica serves a linearizable read" ask_retrying 200 "$url_2/keys/a"
check "the read has the voter's last write" has body '^3$'

# The leader does not depend on the replica.
stop KILL 2
check "a write succeeds while the replica is down" ask_retrying 204 -X PUT -d 4 "$url_1/keys/a"
check "the leader stays ready" ask_retrying 200 "$url_1/readyz"

# A replica keeps its role after a lost disk, and so does a node that replaces it.
rm -r "$work/store2"
peers=$host:7071,$host:7072
start_node 2
check "the wiped replica replaces itself" \
	wait_for change_members replace "$host:7072" "$host:7072" --server "$url_1"
check "the wiped node is a replica again" wait_for role_is 2 copy "$url_1"
check "the wiped replica has all keys again" wait_for has_all "$url_2"
peers=$host:7071,$host:7073
start_node 3
check "node 3 replaces the replica" wait_for change_members replace "$host:7072" "$host:7073" \
	--server "$url_1"
check "node 3 is a replica" wait_for role_is 3 copy "$url_1"
is_gone() {
	run cluster --server "$url_1"
	[ "$status" -eq 0 ] && ! grep -q "^$host:7072 " "$work/out"
}
check "the replaced replica leaves the cluster" wait_for is_gone
stop KILL 2
check "cluster remove succeeds for a replica" \
	wait_for change_members remove "$host:7073" --server "$url_1"
check "a write succeeds after the removal" ask_retrying 204 -X PUT -d 5 "$url_1/keys/a"

expect 2 cluster remove "$host:7073" --copy --server "$url_1"
assert_stderr 'belongs to'
check "the parameter copy is refused with remove" \
	ask_retrying 400 -X POST "$url_1/cluster?remove=a:1&copy"
finish
