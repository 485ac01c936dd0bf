#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node that stays without a leader ends its watches, except stale ones. `watch` resumes
# when the quorum is back.
# shellcheck disable=SC2119 # start_all needs no arguments
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$top/tests/lib/cluster.sh"

cd "$work" || exit 1
start_all
export ARYAVARTH_SERVER=$url_1

# The watch that must end begins last, so that the others have had their heartbeats by then.
curl -qfsN "$url_1/changes?follow&consistency=stale" >stale &
stale_watcher=$!
check "the stale watch has begun" wait_for grep -q Mark stale
"$aryavarth" watch --json --limit 1 >watched 2>watch.err &
command_watcher=$!
check "the command has begun" wait_for grep -q Mark watched
curl -qfsN --retry 5 --retry-max-time 30 -m 90 "$url_1/changes?follow" >feed &
watcher=$!
check "the watch has begun" wait_for grep -q Mark feed

stop KILL 2
stop KILL 3
check "the watch ends with a complete response" wait $watcher

start_node 2
check "the quorum is back" wait_for "$aryavarth" set news 1
check "the command resumes" wait_for grep -q news watched
check "the command succeeds" wait $command_watcher
check "the stale watch is still open" wait_for grep -q news stale
kill $stale_watcher
finish
