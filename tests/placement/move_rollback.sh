#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: if the source's disk is rolled back during a move, the target ends with the keys that the
# source has then, although the revision has caught up. A mere restart costs nothing.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/placement.sh
. "$(dirname "$0")/../lib/placement.sh"

has_command python3 || exit 77
cd "$work" || exit 1
unset http_proxy https_proxy

start a
start b
python3 -B "$top/tests/lib/hook_proxy.py" a "$url_a" 2>logp &
pids="$pids $!"
check "the proxy listens" wait_for test -s a.urls
mkfifo resumed
cat >a.hook <<'EOF'
[ -e pattern ] && echo "$1 $(cat)" | grep -q -f pattern && mv pattern paused && cat resumed
EOF

# put KEY...: at the source.
put() {
	for key; do
		ask 201 -X PUT -d x "$url_a/keys/$key"
	done
}

await_pause() {
	wait_for test -e paused || { fail "the move does not pause: $(cat moved)"; exit 1; }
	rm paused
}

# begin PREFIX: begins a move. After its first step, takes a snapshot and writes the key `late`.
# Returns just before the handover.
begin() {
	echo 'after.*"to"' >pattern
	"$aryavarth" move "$1" --server "$(cat a.urls)" --to "$url_b" --pause-max 1h >moved 2>&1 &
	move_pid=$!
	pids="$pids $!"
	await_pause
	rm -rf snapshot
	cp -R storea snapshot
	put "$1late"
	run_until 'before.*"away"'
}

# run_until PATTERN: lets the move run until a request to the source matches.
run_until() {
	echo "$1" >pattern
	: >resumed
	await_pause
}

# ends STATUS: lets the move end, with this exit status.
ends() {
	: >resumed
	status=0
	wait "$move_pid" || status=$?
	check "the move exits with $1, not $status: $(cat moved)" [ "$status" = "$1" ]
}

roll_back() {
	stop a
	rm -r storea
	mv snapshot storea
	start a --listen "${url_a#http://}"
}

# has_moved PREFIX KEYS
has_moved() {
	expect 0 list --server "$url_b" --prefix "$1"
	check "b has $2, not $(xargs <out)" [ "$(xargs <out)" = "$2" ]
	map_has "$url_b" "\"$1\":{\"state\":\"here\""
	map_lacks "$url_a" timeline
}

# ---- Before the handover, which the source refuses ----
begin p/
roll_back
put p/new
ends 3
check "the move says why" grep -q 'changes that this store has lost' moved
move p/ "$(cat a.urls)" "$url_b"
has_moved p/ p/new

# ---- Between two rounds, so that the copy starts over ----
begin q/
put q/backlog
run_until 'after.*"away"'
roll_back
put q/new1 q/new2
ends 0
has_moved q/ 'q/new1 q/new2'

# ---- A restart ----
begin r/
stop a
start a --listen "${url_a#http://}"
put r/new
ends 0
check "each value is copied once: $(cat moved)" grep -q 'copied 2 values' moved
has_moved r/ 'r/late r/new'
finish
