#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with --history-max, a replaced, deleted or expired value leaves the files of a quiet
# server or cluster in time, but not before --history is over. Without the option, it stays.
#
# The test steps the wall clock, and searches all files, with their base64 decoded.
# Tier: tsan
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

expect 2 serve --dir data --listen 127.0.0.1:0 --history-max 8d23h
check "a short --history-max is refused" grep -q "raise it to 9d" "$work/err"
# The parts mostly wait, so they run at once.
declare -A pids
for part in server restarts $(! has_cluster_support || echo cluster); do
	"$python" "$top/tests/together/history_max_test.py" "$aryavarth" "$part" &
	pids[$part]=$!
done
for part in "${!pids[@]}"; do
	check "dead values leave in time: $part" wait "${pids[$part]}"
done
finish
