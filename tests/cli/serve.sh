#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: serve listens, serves, ends with 0 on SIGTERM and SIGINT, keeps what it acknowledged,
# and says what it cannot do; health tells whether it is ready.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

for address in 0.0.0.0:0 '[::]:0'; do
	expect 2 serve --dir "$work/never" --listen "$address"
	assert_stderr 'insecure'
done
check "a refused start makes no store" [ ! -e "$work/never" ]

serve --dir "$work/store"
check "the server logs its address" [ "$server_url" != http:// ]
expect 0 health --server "$server_url"
assert_stdout ''
check "health says nothing" [ ! -s "$work/err" ]
expect 0 health --server "$server_url/"
status=0
ARYAVARTH_SERVER=$server_url "$aryavarth" health || status=$?
check "health asks \$ARYAVARTH_SERVER" [ $status -eq 0 ]
expect 1 health --server "$server_url/nothing-here"
assert_stderr '404'
check "a PUT succeeds" \
	curl -sSf -o "$work/put" -X PUT --data-binary hello "$server_url/keys/greeting"
port=${server_url##*:}
expect 3 serve --dir "$work/other" --listen "$host:$port"
assert_stderr 'event=listen_failed'
stop_server TERM
for event in starting serving stopping stopped; do
	check "the server logs $event once" [ "$(count "event=$event " "$work/serve")" -eq 1 ]
done
check "each line begins with the time" [ "$(count -Ev \
	'^time=[0-9-]{10}T[0-9:]{8}\.[0-9]{3}Z level=[a-z]+ event=' "$work/serve")" -eq 0 ]
expect 0 get greeting --dir "$work/store"
assert_stdout 'hello'

serve --dir "$work/store" --insecure --listen 0.0.0.0:0
stop_server INT

# While it is told to wait before it ends, /readyz fails and the rest is served; a second signal
# does not wait.
serve --dir "$work/store" --shutdown-delay-ms 60000
kill -s TERM "$server_pid"
not_ready() {
	! "$aryavarth" health --server "$server_url"
}
check "readiness fails at once" wait_for not_ready
check "reads succeed during the shutdown delay" \
	curl -sf "$server_url/keys/greeting" -o "$work/value"
check "/livez passes during the shutdown delay" curl -sf "$server_url/livez" -o "$work/live"
# Signals in quick succession count as one.
sleep 0.5
check "a second signal exits with 1" stop_server TERM 1
expect 0 get greeting --dir "$work/store"
assert_stdout 'hello'

# `timeout` signals a process and its group. That counts as one signal.
serve --dir "$work/store" --shutdown-delay-ms 2000
kill -s TERM "$server_pid" "$server_pid" "$server_pid"
check "a burst of SIGTERMs exits with 0" await_exit 0 "$server_pid"
check "a burst of SIGTERMs closes the store" grep -q 'event=stopped .*closed=true' "$work/serve"

# A closed terminal and its shell each send a SIGHUP. Without a terminal, logrotate does, and the
# server goes on.
: >"$work/serve"
script -qec "exec '$aryavarth' serve --dir '$work/store' --listen 127.0.0.1:0 --log-level info \
	--shutdown-delay-ms 2000 2>'$work/serve'" /dev/null >"$work/out" </dev/null &
server_pid=$!
check "the server starts in a terminal" wait_for grep -q 'event=serving' "$work/serve"
pid=$(cat "$work/store/LOCK")
kill -s HUP "$pid"
sleep 0.5
kill -s HUP "$pid"
check "two SIGHUPs exit with 0" await_exit 0 "$server_pid"
check "two SIGHUPs close the store" grep -q 'event=stopped .*closed=true' "$work/serve"
program=$aryavarth
printf '#!/bin/sh\nexec setsid "%s" "$@"\n' "$program" >"$work/detached"
chmod +x "$work/detached"
aryavarth=$work/detached
serve --dir "$work/store"
aryavarth=$program
kill -s HUP "$server_pid"
check "a server without a terminal survives SIGHUP" \
	curl -sf "$server_url/keys/greeting" -o "$work/value"
stop_server TERM
check "the log names SIGTERM as the cause" grep -q 'event=stopping signal=SIGTERM' "$work/serve"

# Nobody reads its messages, and they fill the pipe. A second signal ends it all the same.
mkfifo "$work/pipe"
exec 9<>"$work/pipe"
"$aryavarth" serve --dir "$work/store" --listen 127.0.0.1:0 --threads 2 --access-log \
	2>"$work/pipe" >/dev/null </dev/null 9<&- &
server_pid=$!
while read -r line <&9; do
	case $line in
	*event=listening*) server_url=$(echo "$line" | sed 's/.* address=\([^ ]*\).*/\1/') ;;
	*event=serving*) break ;;
	esac
done
long=$(printf %0450d 0)
check "the pipe is full" [ "$(command curl -s --fail-early --max-time 2 -o "$work/value" \
	-w '%{http_code}\n' "http://$server_url/keys/${long}[1-2000]" | tail -n 1)" = 000 ]
(
	for _ in $(seq 40); do
		kill -s TERM "$server_pid" || :
		sleep 0.5
	done
	exec kill -9 "$server_pid"
) 2>/dev/null 9<&- &
rescuer=$!
check "a second signal exits with 1 despite a blocked log" await_exit 1 "$server_pid"
# By TERM, a shell that has hardly begun would end the test with its traps.
kill -9 "$rescuer"
exec 9<&-

# Nobody listens; nobody answers.
expect 1 health --server http://127.0.0.1:1 --timeout-ms 2000
assert_stderr 'not ready'
expect 2 health --server ftp://127.0.0.1:1
finish
