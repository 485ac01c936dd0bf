#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `lock` runs its command as a shell would, and two commands under one lock never overlap:
# not if the server pauses or loses a response, and not if the holder is stopped or killed.
# Tier: tsan_soak
# shellcheck disable=SC2016 # the commands expand their own variables
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
serve --dir data
export ARYAVARTH_SERVER="$server_url" aryavarth

is_free() {
	expect 1 get "$1.lock"
}

# hold KEY TTL [SCRIPT]: starts `lock` as $holder. Its command runs SCRIPT, and then a grandchild
# in another session. The grandchild has the file KEY.busy locked, and runs until it gets a signal.
hold() {
	"$aryavarth" lock --ttl "$2" "$1" -- sh -c "${3-}
		echo \$PPID >$1.supervisor
		setsid flock $1.busy sh -c ': >$1.runs; exec sleep 60'; :" 2>"$1.err" &
	holder=$!
	check "$1: the command starts" wait_for test -e "$1.runs"
}

# succeed KEY: the next holder gets the lock, and finds no process of the one before.
succeed() {
	check "$1: no overlap" "$aryavarth" lock --wait 20 "$1" -- flock -n "$1.busy" true
}

# ---- As a shell would ----

expect 7 lock job -- sh -c 'echo "$@"; exit 7' sh --help --ttl -- 'a b'
assert_stdout '--help --ttl -- a b\n'
expect 137 lock job -- sh -c 'kill -9 $$'
expect 141 lock job -- sh -c 'kill -PIPE $$'
expect 127 lock job -- ./missing
assert_stderr "cannot run './missing'"
expect 126 lock job -- "$work"
check "the lock is released" is_free job
expect 0 lock -- '-a b/../?' -- "$aryavarth" get -- '-a b/../?.lock'
expect 2 lock job echo --ttl 5
expect 2 lock '' -- true
expect 3 lock --server "$host:1" job -- touch ran
check "nothing runs without the lock" [ ! -e ran ]
got=$(echo in | "$aryavarth" lock job -- sh -c 'cat; echo more >&7' 7>&1 | xargs)
check "the command has the input and other files" [ "$got" = 'in more' ]
expect 0 lock job -- sh -c 'ls -l /proc/$$/fd/ | tee files'
check "the command has no connection" [ "$(count socket files)" -le \
	"$(find /proc/$$/fd/ -lname 'socket*' | wc -l)" ]
expect 0 lock job -- sh -c 'sleep 60 & echo $! >daemon'
check "a daemon outlives the command" kill "$(cat daemon)"

# On a terminal, the command reads a line, and then gets Ctrl-C.
{ echo typed; wait_for test -s line; printf '\003'; wait_for test -s interrupted; } |
	exits 5 env --default-signal=INT SHELL=/bin/sh script -qec \
		"exec '$aryavarth' lock job -- sh -c '
		trap \"echo yes >interrupted; exit 5\" INT; read -r a; echo \$a >line
		while :; do sleep 0.05; done'" /dev/null >/dev/null
check "the command handles Ctrl-C" [ "$(cat line)" = typed ]

# ---- Fencing, waiting, signals ----

fenced='curl -s -o /dev/null -w %{http_code} -X PUT -d v "$ARYAVARTH_SERVER/keys/job?fence&ID=$id"'
expect 0 lock job -- sh -c "id=\$ARYAVARTH_LOCK_ID; echo \$id \$ARYAVARTH_LOCK_SEQ >first; $fenced"
assert_stdout 201
expect 0 lock job -- sh -c "read id seq <first; [ \$ARYAVARTH_LOCK_SEQ -gt \$seq ] && $fenced"
assert_stdout 409

hold signal 60 'trap ": >usr1" USR1; trap "exit 9" TERM; waits() { "$@" & until wait; do :; done; }
	alias setsid="waits setsid"'
expect 1 lock --wait 0 signal -- touch ran
assert_stderr 'Lock is held: signal'
kill -USR1 $holder
check "a signal reaches the command" wait_for test -e usr1
kill $holder
await_exit 9 $holder
check "the lock is released after a signal" is_free signal
succeed signal

echo 0 >count
for _ in 1 2 3 4 5 6; do
	"$aryavarth" lock count -- flock -n count.busy sh -c 'echo $(($(cat count) + 1)) >count' &
	contenders="${contenders-} $!"
done
for pid in $contenders; do
	await_exit 0 "$pid"
done
check "each contender has run alone" [ "$(cat count)" = 6 ]

expect 3 lock job -- "$aryavarth" rm job.lock
assert_stderr 'lock lost'

# The proxy loses the responses to the first acquisition and the first release.
python3 "$top/tests/lib/lossy_proxy.py" "${server_url#http://}" proxy >lost &
proxy=$!
wait_for test -s proxy
expect 0 lock --wait 0 --server "$(cat proxy)" job -- true
kill $proxy
check "two responses were lost" [ "$(xargs <lost)" = 'PUT lock 200 DELETE lock 200' ]

# ---- Failures. The cases run side by side, because each takes a TTL. ----

requests() {
	count "method=[A-Z]* .*$1.lock" serve
}

renewed_and_awaited() {
	serve --dir data2 --access-log
	ARYAVARTH_SERVER=$server_url
	hold renewed 2
	"$aryavarth" lock renewed -- touch ran &
	waiter=$!
	expect 1 lock --wait 3 renewed -- touch ran
	check "nobody polls in a loop" [ "$(requests renewed)" -lt 40 ]
	check "the log shows the requests" [ "$(requests renewed)" -gt 3 ]
	end_process TERM $waiter 143
	check "the lock outlasts its TTL" [ ! -e ran ]
	curl -s -o /dev/null -X DELETE "$server_url/keys/renewed?lock"
	await_exit 3 $holder
	check "the message has the cause" grep -q 'expired, or was released' renewed.err
	succeed renewed
	stop_server KILL
}

paused_server() {
	serve --dir data3
	ARYAVARTH_SERVER=$server_url
	hold paused 2
	kill -STOP "$server_pid"
	await_exit 3 $holder
	check "the message has the cause" grep -q 'no renewal was confirmed' paused.err
	check "the command ends although requests hang" flock -n paused.busy true
	kill -CONT "$server_pid"
	succeed paused
	stop_server KILL
}

killed_holder() {
	hold killed 2
	kill -9 $holder
	succeed killed
}

stopped_holder() {
	hold stopped 3
	kill -STOP $holder
	succeed stopped
	kill -CONT $holder
	await_exit 3 $holder
}

killed_supervisor() {
	hold orphan 2
	kill -9 "$(cat orphan.supervisor)"
	await_exit 3 $holder
	succeed orphan
}

ignored_sigterm() {
	hold deaf 2 'trap "" TERM'
	"$aryavarth" rm deaf.lock
	await_exit 3 $holder
	succeed deaf
}

# SIGTERM comes at once, and SIGKILL before the lock expires.
killed_holder_of_slow_command() {
	"$aryavarth" lock --ttl 3 slow -- sh -c 'trap ": >terminated" TERM; : >runs
		while echo first >>steps; do sleep 0.05; done' 2>slow.err &
	check "slow: the command starts" wait_for test -e runs
	kill -9 $!
	expect 0 lock slow -- sh -c 'for _ in 1 2 3 4 5; do echo second >>steps; sleep 0.05; done'
	check "slow: SIGTERM comes first" test -e terminated
	check "slow: no overlap" sort -c steps
}

# As under sudo. The message comes while the command runs, and `lock` still waits for its end.
denied_signals() {
	link_preload denied_kill
	LD_PRELOAD=$work/denied_kill.so "$aryavarth" lock --ttl 2 denied -- sh -c '
		: >denied.$$; echo $$ >pid
		while [ -s pid ]; do sleep 0.05; done; : >ended' 2>denied.err &
	holder=$!
	check "denied: the command starts" wait_for test -s pid
	"$aryavarth" rm denied.lock
	check "the message names the process" wait_for \
		grep -q "may still run (no permission to signal process $(cat pid))" denied.err
	: >pid
	await_exit 3 $holder
	check "the command has ended by itself" test -e ended
	check "no message claims a termination" [ "$(count terminated denied.err)" = 0 ]
}

for case in renewed_and_awaited paused_server killed_holder stopped_holder killed_supervisor \
	ignored_sigterm killed_holder_of_slow_command denied_signals; do
	(
		work=$work/$case
		mkdir "$work"
		cd "$work" || exit 1
		$case
	) &
	cases="${cases-} $!"
done
for pid in $cases; do
	await_exit 0 "$pid"
done
finish
