#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: if the source's disk is rolled back during a move, the target ends with the keys that the
# source has then, although the revision has caught up. A mere restart of the source costs nothing.
# If the target's disk is rolled back before the takeover, no key is lost.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

has_command python3 || exit 77
cd "$work" || exit 1

start a
start b
mkfifo resumed

# hook NAME URL: puts a proxy before a shard, which pauses at the request in the file `pattern`.
hook() {
	python3 -B "$top/tests/lib/hook_proxy.py" "$1" "$2" 2>"logp$1" &
	check "the proxy listens" wait_for test -s "$1.urls"
	cat >"$1.hook" <<'EOF'
[ -e pattern ] && echo "$1 $(cat)" | grep -q -f pattern && mv pattern paused && cat resumed
EOF
}
hook a "$url_a"
hook b "$url_b"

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

# snapshot NAME PATTERN PREFIX: begins a move, and takes a snapshot of a shard when a request
# matches. Then writes the key `late`.
snapshot() {
	echo "$2" >pattern
	"$aryavarth" move "$3" --server "$(cat a.urls)" --to "$(cat b.urls)" --pause-max 1h \
		>moved 2>&1 &
	move_pid=$!
	await_pause
	rm -rf snapshot
	cp -R "store$1" snapshot
	put "$3late"
}

# begin PREFIX: with a snapshot of the source after the first step. Returns before the handover.
begin() {
	snapshot a 'after.*"to"' "$1"
	run_until 'before.*"away"'
}

# run_until PATTERN: lets the move run until a request matches.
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

# roll_back NAME URL
roll_back() {
	stop TERM "$1"
	rm -r "store$1"
	mv snapshot "store$1"
	start "$1" --listen "${2#http://}"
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
roll_back a "$url_a"
put p/new
ends 3
check "move reports the source's lost changes" grep -q 'changes that this store has lost' moved
move p/ "$(cat a.urls)" "$url_b"
has_moved p/ p/new

# ---- Between two rounds, so that the copy starts over ----
begin q/
put q/backlog
run_until 'after.*"away"'
roll_back a "$url_a"
put q/new1 q/new2
ends 0
has_moved q/ 'q/new1 q/new2'

# ---- A restart ----
begin r/
stop TERM a
start a --listen "${url_a#http://}"
put r/new
ends 0
check "each value is copied once: $(cat moved)" grep -q 'copied 2 values' moved
has_moved r/ 'r/late r/new'

# ---- The target, between a copy and the step that records it ----
snapshot b 'after.*"copying"' s/
run_until 'before.*"copying".*"copied"'
roll_back b "$url_b"
ends 0
check "the move says why it starts over" grep -q 'rolled back; trying again' moved
has_moved s/ s/late

# ---- The target, between two rounds ----
snapshot b 'after.*"copying"' t/
run_until 'before.*"away"'
put t/backlog
roll_back b "$url_b"
ends 0
has_moved t/ 't/backlog t/late'

# ---- The target, after the last round, so that it refuses the takeover ----
snapshot b 'after.*"copying"' u/
run_until 'before.*"away"'
roll_back b "$url_b"
ends 3
expect 3 move u/ --server "$url_a" --to "$url_b"
assert_stderr take-back
expect 0 move u/ --take-back --server "$url_a"
move u/ "$url_a" "$url_b"
has_moved u/ u/late
finish
