#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: commands on a directory keep what its server would keep, and accept what its server would
# accept, unless their own options say otherwise.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# serve_once OPTION...: a server runs on the directory, and ends.
serve_once() {
	serve --dir data "$@"
	stop_server TERM
}
# replace VALUE OPTION...: stores VALUE, overwrites it, and compacts with the options.
replace() {
	expect 0 set key "$1"
	expect 0 set key other
	shift
	expect 0 compact "$@"
}
is_on_disk() {
	grep -rqF "$1" data
}
lacks() {
	fails is_on_disk "$1"
}

serve_once --history 0 --tombstone-seconds 0
expect 0 set removed-key value
expect 0 rm removed-key
replace first
check "compact inherits --history" lacks first
check "compact inherits --tombstone-seconds" lacks removed-key
replace second --history 1d
check "a flag overrides the inherited option" is_on_disk second
export ARYAVARTH_HISTORY=1d
replace third
check "a variable overrides the inherited option" is_on_disk third
unset ARYAVARTH_HISTORY
replace fourth
check "an override does not persist" lacks fourth

# A server that does not get the store records nothing.
serve --dir data --history-bytes-max 100
expect 3 serve --dir data --listen 127.0.0.1:0 --history-bytes-max 1G
stop_server KILL
replace fifth
assert_stderr 'history_dropped_early reason=size_limit'

serve_once
replace sixth
check "the last server counts, also with its defaults" is_on_disk sixth

# Limits only rise.
long=$(printf '%02000d' 0)
expect 2 set "$long" value
export ARYAVARTH_MAX_KEY_BYTES=4k
serve_once --max-value-bytes 2 --compact-stale-bytes 1
unset ARYAVARTH_MAX_KEY_BYTES
expect 0 set "$long" value
expect 0 get "$long"
assert_stdout value
expect 0 rm "$long"
check "a write compacts as early as the server" grep -rqF "$long" data/history

# Without the server's retention nothing is dropped.
sed -i 's/4096/4095/' data/OPTIONS
expect 3 compact
assert_stderr 'OPTIONS is damaged'
expect 0 get key
serve_once --history 30d
expect 0 compact

finish
