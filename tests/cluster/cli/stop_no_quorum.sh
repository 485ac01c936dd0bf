#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node without a quorum stops at SIGTERM, although requests wait for other nodes. With
# the election timeout of this test, those requests would wait for minutes.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

options=(--shutdown-timeout-ms 500)

# send NAME CURL-ARGUMENT...: sends a request in the background. Its trace goes to $work/NAME.
send() {
	spawn "$1" command curl -qsv "${@:2}"
	check "the $1 is sent" wait_for has "$1" '^> .* HTTP/1.1'
}

# stops N: node N closes its store at SIGTERM, and exits with 0.
stops() {
	signal TERM "$1"
	await_event "log$1" stopped "$(pid_of "$1")"
	has "log$1" 'event=stopped .* closed=true'
	await_node_exit "$1" 0
}

start_steady "${options[@]}"
ask 201 -X PUT -d acknowledged "$url_1/keys/kept"
catch_up

# ---- The leader's followers are frozen ----

signal STOP 2
signal STOP 3
send write -X PUT -d uncommitted "$url_1/keys/lost"
check "the leader appends the write" wait_for grep -qr uncommitted "$work/store1/logs"
send queued -X PUT -d queued "$url_1/keys/queued"
send read "$url_1/keys/kept"
stops 1
check "the write's outcome is unknown" wait_for has write /problems/outcome-unknown

# ---- A follower has lost the other nodes, and has only a read ----

stop KILL 3
signal CONT 2
send read "$url_2/keys/kept"
stops 2

# ---- A node has never had a leader, and has a write ----

start_node 2 "${options[@]}"
await_event log2 serving "$(pid_of 2)"
send write -X PUT -d refused "$url_2/keys/refused"
stops 2
check "the write is refused" wait_for has write '^< HTTP/1.1 503'

expect 0 get kept --dir "$work/store1"
assert_stdout acknowledged
finish
