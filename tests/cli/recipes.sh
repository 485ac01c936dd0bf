#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: the recipes for a rate limit, sessions, a job on one host and an optimistic transaction
# do what docs/RECIPES.md says, also if the server is killed or loses its disk between their lines.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../lib/recipe.sh"

cd "$work" || exit 1
unset http_proxy https_proxy
PATH=$(dirname "$aryavarth"):$PATH
# A server that begins anew has the same address. No other test has its ports.
address=$(own_host):7080
kv=http://$address

start() {
	serve --dir store --listen "$address"
}

restart() {
	stop_server KILL
	start
}

lose_disk() {
	stop_server KILL
	rm -r store
	start
}

# line HEADING N: runs line N of that recipe.
line() {
	eval "$(recipe RECIPES.md "$1" sh | sed -n "$2p")" >said 2>&1
}

fails() {
	! "$@" 2>/dev/null
}

start

# ---- A rate limit ----

line 'A rate limit' 2
clients=
for client in 1 2 3 4 5 6 7 8; do
	allow ann && echo "$client" >>served &
	clients="$clients $!"
done
# shellcheck disable=SC2086 # these are words
wait $clients
check "two of eight clients at once are served" [ "$(wc -l <served)" -eq 2 ]
stop_server KILL
check "nobody is served without the server" fails allow bob
start
check "the count survives a kill" fails allow ann
check "another user has another count" allow bob
expect 0 expire rate/ann 1 --server "$kv"
check "the next window begins" wait_for allow ann

# ---- Sessions ----

is_refused() {
	line Sessions 3
	grep -q 404 said
}

line Sessions 1
check "log in" line Sessions 2
restart
line Sessions 3
check "the session survives a kill" grep -q '"user":"ann"' said
check "log out" line Sessions 4
restart
check "a late request does not bring the session back" is_refused
check "log in again" line Sessions 2
lose_disk
check "nor does one after a lost disk" is_refused

# ---- A job on one host at a time ----

job=$(recipe RECIPES.md 'A job on one host at a time' sh | sed 's/ -- .*//')
# run_job TTL: a job that runs until it is stopped.
run_job() {
	rm -f running
	eval "exec $job --ttl $1 -- sh -c 'touch running; exec sleep 600'" 2>job.log &
	job_pid=$!
	check "the job runs" wait_for test -e running
}

is_turned_away() {
	eval "$job -- touch second" 2>/dev/null
	[ $? -eq 1 ] && [ ! -e second ]
}

run_job 1h
check "another host does not run it" is_turned_away
restart
check "nor after a kill of the server" is_turned_away
kill "$job_pid"
wait "$job_pid"
run_job 3
lose_disk
wait "$job_pid"
check "a job whose lock was on a lost disk is stopped" [ $? -eq 3 ]
check "the next run gets the lock" line 'A job on one host at a time' 1

# ---- An optimistic transaction ----

eval "$(recipe RECIPES.md 'An optimistic transaction' sh | sed '/^}/q')"
balances() {
	curl -fsS "$kv/keys?key=a&key=b&include=value" | command jq -r '[.keys[].value] | join(" ")'
}

# The recipe calls jq between its read and its write, in a subshell. There the test stops it, and
# runs a command.
jq() {
	[ ! -e pause ] || { rm pause; touch paused; wait_for test ! -e paused; }
	command jq "$@"
}

# interrupt COMMAND...: a transfer of 10 from a to b, with COMMAND in its middle. Sets $result.
interrupt() {
	touch pause
	transfer a b 10 2>/dev/null &
	transfer_pid=$!
	wait_for test -e paused
	"$@"
	rm paused
	wait "$transfer_pid"
	result="$? $(balances)"
}

expect 0 set a 100 --server "$kv"
expect 0 set b 0 --server "$kv"
interrupt transfer a b 5
check "a transfer that comes between is not lost: $result" [ "$result" = '0 85 15' ]
interrupt restart
check "a transfer goes on after a kill: $result" [ "$result" = '0 75 25' ]
check "no account is overdrawn" fails transfer a b 76
check "no money goes to a missing account" fails transfer a c 1
interrupt lose_disk
check "a lost disk gets no money from nowhere: $result" [ "$result" = '1 ' ]
finish
