#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a multi-get on a follower is linearizable. Without a quorum it is refused, unless it asks
# for consistency=stale. `run` is linearizable there too.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

start_all
find_roles
both="$follow_url/keys?key=b&key=a&include=value"
for number in 1 2 3; do
	check "the leader takes a batch" ask_retrying 200 "$lead_url/changes" -d "[
		{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"a$number\"},
		{\"cmd\":\"Set\",\"key\":\"b\",\"value\":\"b$number\"}]"
	check "the follower answers" ask_retrying 200 "$both"
	check "the follower has the batch" has body "\"b$number\".*\"a$number\""
done
wait_for expect 0 run --server "$follow_url" '' -- printenv a b
assert_stdout 'a3\nb3\n'

stop KILL "$leader"
stop KILL "$other"
"$aryavarth" get --server "$follow_url" a b 2>"$work/get.err" &
getter=$!
"$aryavarth" run --server "$follow_url" '' -- true 2>"$work/run.err" &
runner=$!
curl -s -o "$work/posted" -d '["a"]' "$follow_url/multiget" &
poster=$!
check "a multi-get without a quorum gets 503" \
	[ "$(curl -s -o "$work/body" -w '%{http_code}' "$both")" = 503 ]
await_exit 0 $poster
check "a POST is refused as a read" has posted '"status":503.*latest writes'
await_exit 3 $getter
await_exit 3 $runner
check "the command suggests its own option" has get.err 'latest writes; --stale reads'
check "a stale read needs no quorum" ask_retrying 200 "$both&consistency=stale"
check "the stale read has the values" has body '"b3".*"a3"'
finish
