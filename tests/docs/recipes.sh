#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the recipes for a rate limit, sessions, a job on one host and an optimistic transaction
# do what RECIPES.md and LOCKS.md say, also if the server is killed or loses its disk between their
# lines. These and the recipe for a lock need no line of another recipe.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../lib/recipe.sh"

cd "$work" || exit 1
PATH=$(dirname "$aryavarth"):$PATH
# A server that begins anew has the same address. No other test has its ports.
address=$host:7080
kv=http://$address

serve_at_address() {
	serve --dir store --listen "$address"
}

restart() {
	stop_server KILL
	serve_at_address
}

lose_disk() {
	stop_server KILL
	rm -r store
	serve_at_address
}

# block HEADING [N]: prints the first or Nth block of that recipe, for this server.
block() {
	local page=use/RECIPES.md
	grep -qxF "## $1" "$top/docs/$page" || page=use/LOCKS.md
	recipe "$page" "$1" sh "${2:-1}" | sed "s|127.0.0.1:8080|$address|"
}

# line HEADING N: runs line N of that recipe.
line() {
	eval "$(block "$1" | sed -n "$2p")" >said 2>&1
}

# define HEADING: runs that recipe up to the end of its function.
define() {
	eval "$(block "$1" | sed '/^}/q')"
}

serve_at_address

# ---- Each recipe is complete ----

for heading in Sessions 'A rate limit' 'Acquire, renew and release' 'A job on one host at a time' \
	'An optimistic transaction'; do
	block "$heading" >alone
	check "$heading: the recipe has a block" [ -s alone ]
	check "$heading: the lines run in a new shell" sh -eu alone >said
done
lose_disk

# ---- A rate limit ----

# crowd USER: eight clients ask at once. Prints how many are served.
crowd() {
	for client in 1 2 3 4 5 6 7 8; do
		allow "$1" && echo "$client" &
	done | wc -l
}

# try_limit USER OTHER
try_limit() {
	check "two of eight clients at once are served" [ "$(crowd "$1")" -eq 2 ]
	stop_server KILL
	check "nobody is served without the server" fails allow "$2"
	serve_at_address
	check "the count survives a kill" fails allow "$1"
	check "another user has another count" allow "$2"
	expect 0 expire "rate/$1" 1 --server "$kv"
	check "the next window begins" wait_for allow "$1"
}

# header USER NAME: prints that header of the user's counter.
header() {
	command curl -sIo /dev/null -w "%header{$2}" "$kv/keys/rate/$1"
}

# The increment alone.
eval "$(block 'A rate limit' 2)"
try_limit 'amy #1' 'amy #2'
expect 0 set rate/cat 2 --server "$kv"
check "a full counter without a TTL refuses" fails allow cat
check "the increment alone gives the counter no TTL" [ -z "$(header cat aryavarth-expires)" ]

define 'A rate limit'
try_limit 'ann?incr=0#' bob
check "the repair serves nobody" [ "$(crowd cat)" -eq 0 ]
check "the counter gets a TTL" [ -n "$(header cat aryavarth-expires)" ]
etag=$(header cat etag)
check "the count stays" fails allow cat
check "a refusal does not extend the window" [ "$(header cat etag)" = "$etag" ]

expect 0 set rate/dan 1 --server "$kv"
check "a counter without a TTL serves what it has left" [ "$(crowd dan)" -eq 1 ]
check "a full counter gets a TTL" [ -n "$(header dan aryavarth-expires)" ]

# With a window of a second, a user who keeps asking is served again, whatever the PUT has stored.
eval "$(block 'A rate limit' | sed -e 's/ttl=1m/ttl=1/' -e '/^}/q')"
for value in 2 99 text ''; do
	curl -fsS -X PUT -d "$value" "$kv/keys/rate/eve"
	check "the value '$value' refuses" fails allow eve
	check "the limit recovers from '$value'" wait_for allow eve
done

# A slow client: the counter is replaced between its HEAD and its PATCH.
define 'A rate limit'
expect 0 set rate/fay 2 --server "$kv"
(
	# shellcheck disable=SC2317 # the recipe calls it
	curl() {
		case $* in *PATCH*) expect 0 set rate/fay 2 --ttl 1h --server "$kv" ;; esac
		header fay etag >newer
		command curl "$@"
	}
	fails allow fay
)
check "the slow client tries to repair" [ -n "$(header fay aryavarth-expires)" ]
check "a late repair leaves a newer counter alone" [ "$(header fay etag)" = "$(cat newer)" ]

# ---- Sessions ----

is_refused() {
	line Sessions 4 || :
	grep -q 404 said
}

line Sessions 2
check "the login succeeds" line Sessions 3
restart
line Sessions 4
check "the session survives a kill" grep -q '"user":"ann"' said
check "the logout succeeds" line Sessions 5
restart
check "a late request does not bring the session back" is_refused
check "a second login succeeds" line Sessions 3
lose_disk
check "a request after a lost disk does not revive the session" is_refused

# ---- A job on one host at a time ----

job=$(block 'A job on one host at a time' | sed -n 's/ -- .*//p')
# run_job TTL: a job that runs until it is stopped.
run_job() {
	rm -f running
	eval "exec $job --ttl $1 -- sh -c 'touch running; exec sleep 600'" 2>job.log &
	job_pid=$!
	check "the job runs" wait_for test -e running
}

is_turned_away() {
	exits 1 eval "$job -- touch second" 2>/dev/null
	[ ! -e second ]
}

run_job 1h
check "another host does not run the job" is_turned_away
restart
check "the job's lock survives a kill of the server" is_turned_away
end_process TERM "$job_pid" 143
run_job 3
lose_disk
check "a job whose lock was on a lost disk is stopped" await_exit 3 "$job_pid"
check "the next run gets the lock" line 'A job on one host at a time' 2

# ---- An optimistic transaction ----

define 'An optimistic transaction'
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
	{ transfer a b 10 2>/dev/null || exit; } &
	transfer_pid=$!
	wait_for test -e paused
	"$@"
	rm paused
	result=0
	wait "$transfer_pid" || result=$?
	result="$result $(balances)"
}

expect 0 set a 100 --server "$kv"
expect 0 set b 0 --server "$kv"
interrupt transfer a b 5
check "a transfer that comes between is not lost: $result" [ "$result" = '0 85 15' ]
interrupt restart
check "a transfer goes on after a kill: $result" [ "$result" = '0 75 25' ]
check "no account is overdrawn" fails transfer a b 76
check "no money goes to a missing account" fails transfer a c 1
expect 0 set 'c# &+' 0 --server "$kv"
check "an account may have any name" transfer a 'c# &+' 1
interrupt lose_disk
check "a lost disk gets no money from nowhere: $result" [ "$result" = '1 ' ]
finish
