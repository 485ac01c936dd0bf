#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/cluster starts a cluster of three nodes, and with `places` three shards between
# which a key moves while it changes. With `shards`, each shard is a cluster, and a leader dies
# during a move. The commands that the script prints work. It leaves no server running.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

# The project without its sources. All that it builds is the program that is tested.
mkdir -p "$work/a project/script/lib"
cd "$work/a project" || exit 1
cp "$top/script/cluster" script
cp "$top"/script/lib/*.sh script/lib
echo 'exit 0' >script/bootstrap
cat >configure <<'END'
#!/bin/sh
touch config.status
printf 'all:\n\tln -sf "$$PROGRAM" aryavarth\n' >Makefile
END
chmod +x script/* configure
PROGRAM=$aryavarth
export PROGRAM

# The script must get the chance to stop its servers.
at_exit '[ -z "$server_pid" ] || stop_server TERM'

# start_script ARGUMENT...: runs script/cluster until it serves. It needs fixed ports, so this tries
# others if one is taken. They are below those that the system gives to other tests.
port=$((10000 + $$ % 2000 * 10))
start_script() {
	for _ in 1 2 3 4 5; do
		: >"$work/serve"
		PORT=$port script/cluster "$@" --threads 1 >"$work/serve" 2>&1 </dev/null &
		server_pid=$!
		for _ in 1 2 3; do
			wait_for grep -q 'Paste into\|did not start' "$work/serve" && break
		done
		grep -q 'did not start' "$work/serve" || return 0
		wait "$server_pid" || :
		server_pid=
		rm -rf data-*
		port=$((port + 9))
	done
	fail "script/cluster $* does not start"
	exit 1
}

# stop_script NODES
stop_script() {
	stop_server TERM
	for at in $(seq "$port" $((port + $1 - 1))); do
		! command curl -qs -o reply "http://127.0.0.1:$at/livez" || fail "$at still serves"
	done
}

# paste_line PATTERN: runs the first line with PATTERN that the script has printed to be pasted,
# after the lines that define variables and functions.
paste_line() {
	check "there is a line with $1" wait_for grep -q "^    .*$1" "$work/serve"
	line=$(grep -m 1 "^    .*$1" "$work/serve")
	definitions=$(sed -n '/^    [a-z]*\(=\|()\)/p' "$work/serve")
	bash -c "$definitions${definitions:+; }$line" >"$work/out" 2>"$work/err" ||
		fail "$line: $(cat "$work/err")"
}

# The clock shows another time than when this last succeeded.
time=
has_ticked() {
	now=$(command curl -qsf "http://127.0.0.1:$port/keys/clock/now") || return
	[ "$now" != "$time" ] && time=$now
}

start_script places
check "the clock starts" wait_for has_ticked
for to in $((port + 1)) $((port + 2)) "$port"; do
	paste_line "move .* --to http://127.0.0.1:$to"
	check "the key moves to $to" grep -q "is now owned by .*:$to" "$work/out" "$work/err"
	has_ticked || :
	check "the clock goes on at $to" wait_for has_ticked
	paste_line 'places --server'
done
check "the script prints the console's URL" \
	grep -q "http://127.0.0.1:$port/browse#key=clock/now" "$work/serve"
stop_script 3

# On a busy host, an election may come in between.
write_and_read() {
	paste_line 'write on one'
	paste_line 'read on all'
	[ "$(count -x hello "$work/out")" -eq 3 ]
}

if has_cluster_support; then
	start_script
	check "the nodes are ready" wait_for command curl -qsf --fail-early \
		"http://127.0.0.1:[$port-$((port + 2))]/readyz"
	check "all three have the value" wait_for write_and_read
	stop_script 3

	start_script shards
	check "the clock starts on the clusters" wait_for has_ticked
	for to in "b $((port + 3))" "c $((port + 6))" "a $port"; do
		paste_line "move \$${to% *} "
		has_ticked || :
		check "the clock goes on at $to" wait_for has_ticked
		paste_line 'places --server'
		owner=$(grep -m 1 'clock/$' "$work/out" || grep '(others)$' "$work/out")
		[ "${owner#*":${to#* }"}" != "$owner" ] || fail "$to is not the owner: $owner"
	done
	check "a node has died" grep -q 'node [456] has exited' "$work/serve"
	stop_script 9
fi
finish
