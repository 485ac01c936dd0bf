#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a write that changes nothing is a linearizable read. A leader that cannot reach a quorum
# may be deposed, so it does not refuse a write by the values that it has.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

cd "$work" || exit 1
start_steady

# each COMMAND URL: runs COMMAND with the status and the arguments of each such write.
each() {
	$1 412 -X PUT -H 'If-None-Match: *' -d new "$2/keys/text"
	$1 404 -X DELETE "$2/keys/missing"
	$1 200 -d '[{"cmd":"Check","key":"missing","if_seq":0}]' "$2/changes"
	$1 409 -X POST "$2/keys/text?incr"
	$1 404 -X PATCH "$2/keys/missing?ttl=1h"
}

is_answered() {
	check "$*" ask_retrying "$@"
}

asking=
begin_asking() {
	shift
	command curl -qs -m 0.5 -o /dev/null -w "%{http_code} $*\n" "$@" >>unconfirmed &
	asking="$asking $!"
}

check "a value is stored" ask_retrying 201 -X PUT -d old "$lead_url/keys/text"
each is_answered "$lead_url"
each is_answered "$follow_url"

is_stopped() {
	! grep -h '^State' "/proc/$(pid_of "$1")"/task/*/status | grep -qv stopped
}

for node in "$follower" "$other"; do
	signal STOP "$node"
	check "node $node stops" wait_for is_stopped "$node"
done
each begin_asking "$lead_url"
# shellcheck disable=SC2086 # these are words
wait $asking || :
check "no write is answered: $(cat unconfirmed)" [ "$(count '^000 ' unconfirmed)" -eq 5 ]
signal CONT "$follower"
each is_answered "$lead_url"
finish
