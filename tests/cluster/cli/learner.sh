#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a machine that keeps a copy for reading has the same values and entity tags, passes
# writes on, and answers stale reads when it is alone. Nobody waits for it, and it never leads. A
# store that was on one machine can have one.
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
	ask_retrying 200 "$1" && sed -n 's/^[Ee][Tt]ag: //p' "$work/head"
}
has_all() {
	[ "$(curl -s "$1/keys/own?consistency=stale")" = 1 ]
}

# A store on one machine shares it with itself first.
expect 0 set --dir "$work/store1" own 1
peers=$host:7071
start_node 1
check "it leads alone" ask_retrying 201 -X PUT -d 1 "$url_1/keys/a"
peers=$host:7071,$host:7072
start_node 2
check "the copy comes" wait_for change_members add "$host:7072" --copy --server "$url_1"
check "with all that was there" wait_for has_all "$url_2"
check "it says what it is" wait_for role_is 2 copy "$url_1"
check "itself, too" wait_for role_is 2 copy "$url_2"
check "it is ready for reads" ask_retrying 200 "$url_2/readyz?reads"
check "it takes writes" ask_retrying 204 -X PUT -d 2 "$url_2/keys/a"
check "which the other has" [ "$(curl -s "$url_1/keys/a")" = 2 ]
check "with the same tag" [ "$(tag_of "$url_1/keys/a")" = "$(tag_of "$url_2/keys/a")" ]
wait_for expect 0 run --server "$url_2" '' -- printenv a
assert_stdout '2\n'
expect 3 cluster lead "$host:7072" --server "$url_1" --timeout-ms 20000
assert_stderr 'is a read replica, which cannot be the leader'

# Alone, it answers what it has, and nothing else.
check "a value with a TTL" ask_retrying 201 -X PUT -d 1 "$url_2/keys/session?ttl=2"
check "the replica catches up" ask_retrying 200 "$url_2/keys/a"
stop KILL 1
check "it is at once not ready for reads" ask_retrying 503 "$url_2/readyz?reads"
check "a stale read" ask_retrying 200 "$url_2/keys/a?consistency=stale"
check "has the value" has body '^2$'
is_cut_off() {
	curl -s "$url_2/readyz" | grep -q "no leader; missing: $host:7071"
}
check "it is not ready" wait_for is_cut_off
check "it takes no writes" ask_retrying 503 -X PUT -d 3 "$url_2/keys/a"
check "the value expires" wait_for ask_retrying 404 "$url_2/keys/session?consistency=stale"
check "a count" ask_retrying 200 "$url_2/keys?prefix=session&count&consistency=stale"
check "leaves it out" has body '{"count":0}'
check "a backup" ask_retrying 200 "$url_2/changes?prefix=session&consistency=stale"
check "too" [ "$(count '"cmd":"Set"' "$work/body")" -eq 0 ]
check "the metrics know no leader" ask_retrying 200 "$url_2/metrics"
check "for alerts" has body '^aryavarth_cluster_has_leader 0$' '^aryavarth_ready 0$'
peers=$host:7071
start_node 1
check "it is ready again" wait_for are_ready 2
check "the store goes on" ask_retrying 204 -X PUT -d 3 "$url_1/keys/a"
check "and so does the copy" wait_for sh -c "curl -s '$url_2/keys/a' | grep -qx 3"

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
check "with its last write" ask_retrying 200 "$url_2/keys/a"
check "which the replica reads" has body '^3$'

# The other one does without the copy, and removes it at once.
stop KILL 2
check "writes need no copy" ask_retrying 204 -X PUT -d 4 "$url_1/keys/a"
check "the other is ready" ask_retrying 200 "$url_1/readyz"

# A copy that has lost its disk comes back as one, and another one can take its place.
rm -r "$work/store2"
peers=$host:7071,$host:7072
start_node 2
check "it is named twice" wait_for change_members replace "$host:7072" "$host:7072" \
	--server "$url_1"
check "and is a copy again" wait_for role_is 2 copy "$url_1"
check "with the values" wait_for has_all "$url_2"
peers=$host:7071,$host:7073
start_node 3
check "the next one comes" wait_for change_members replace "$host:7072" "$host:7073" \
	--server "$url_1"
check "as a copy" wait_for role_is 3 copy "$url_1"
is_gone() {
	run cluster --server "$url_1"
	[ "$status" -eq 0 ] && ! grep -q "^$host:7072 " "$work/out"
}
check "in its place" wait_for is_gone
stop KILL 2
check "it can be removed" wait_for change_members remove "$host:7073" --server "$url_1"
check "the store goes on" ask_retrying 204 -X PUT -d 5 "$url_1/keys/a"

expect 2 cluster remove "$host:7073" --copy --server "$url_1"
assert_stderr 'belongs to'
check "a copy is added only" ask_retrying 400 -X POST "$url_1/cluster?remove=a:1&copy"
finish
