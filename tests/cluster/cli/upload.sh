#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: a machine of a cluster that gets SIGTERM finishes the uploads that are arriving, whether
# it leads or follows. The others have the values.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

head -c 3000000 /dev/urandom >"$work/value"
start_all
know_roles

# upload KEY MACHINE: stops MACHINE while it receives a large value.
upload() {
	: >"$work/upload"
	curl -s -v -o "$work/body" -w '%{http_code}' --limit-rate 1500k -T "$work/value" \
		"$(url_of "$2")/keys/$1" 2>"$work/upload" >"$work/status" &
	client=$!
	check "the upload of $1 begins" wait_for grep -q '100 Continue' "$work/upload"
	stop TERM "$2"
	check "the machine ends in order" [ "$status" -eq 0 ]
	wait "$client"
	check "$1 is stored" [ "$(cat "$work/status")" = 201 ]
}

has_value() {
	curl -s -f "$(url_of "$other")/keys/$1" | cmp -s - "$work/value"
}

upload from-leader "$leader"
check "another machine has it" wait_for has_value from-leader
start "$leader"
know_roles
upload from-follower "$follower"
check "another machine has it" wait_for has_value from-follower
finish
