#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a leader or follower that gets SIGTERM finishes the uploads in progress, and its peers
# have the values. A slow commit does not count as a stalled client.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

size=3000000
head -c $size /dev/urandom >"$work/value"
mkfifo "$work/arriving"
export ARYAVARTH_SHUTDOWN_TIMEOUT_MS=60000
# An election would abort the upload.
start_steady

# upload KEY N [SLOW]: node N gets SIGTERM between the two halves of a large value. Node SLOW then
# pauses for longer than a client may stall.
upload() {
	: >"$work/upload"
	command curl -s -v -o "$work/body" -w '%{http_code}' -T - -H "Content-Length: $size" \
		-H Transfer-Encoding: "$(url_of "$2")/keys/$1" \
		2>"$work/upload" >"$work/status" <"$work/arriving" &
	client=$!
	exec 3>"$work/arriving"
	head -c $((size / 2)) "$work/value" >&3
	check "the upload of $1 begins" wait_for grep -q '100 Continue' "$work/upload"
	signal TERM "$2"
	check "node $2 stops" wait_for grep -q event=stopping "$work/log$2"
	[ -z "${3-}" ] || signal STOP "$3"
	tail -c $((size / 2)) "$work/value" >&3 &
	sender=$!
	if [ -n "${3-}" ]; then
		sleep 2.5
		signal CONT "$3"
	fi
	wait "$sender"
	exec 3>&-
	wait "$client"
	check "$1 is stored" [ "$(cat "$work/status")" = 201 ]
	await_node_exit "$2" 0
	check "another node has $1" wait_for has_file "$other" "$1" value
}

upload from-follower "$follower" "$leader"
start_node "$follower"
await_health
upload from-leader "$leader"
finish
