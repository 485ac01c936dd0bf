#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: machines that are started with options that do not fit their cluster, or each other, say
# which one is wrong and what to do, and serve nobody.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

can_share || { echo "skipped: built without clusters"; exit 77; }

# Every test has loopback addresses of its own, on which every port is free.
net=127.$(($$ % 250 + 1)).$(($$ / 250 % 250))
a=$net.1:7070
b=$net.2:7070
c=$net.3:7070
pids=
trap 'signal_children KILL $pids; stop_all' EXIT

# start NAME PEERS ADDRESS: starts a machine in folder NAME; its messages are in NAME.log.
start() {
	: >"$work/$1.log"
	"$aryavarth" serve --listen 127.0.0.1:0 --threads 1 --dir "$work/$1" --peers "$2" \
		--peer-address "$3" 2>"$work/$1.log" >/dev/null </dev/null &
	pids="$pids $!"
}

# says NAME TEXT: machine NAME says so.
says() {
	wait_for grep -q -e "$2" "$work/$1.log" || {
		fail "machine $1 does not say '$2':"
		cat "$work/$1.log"
	}
}

stop() {
	# shellcheck disable=SC2086 # one word a process
	signal_children TERM $pids
	wait
	pids=
}

expect 2 serve --dir "$work/x" --listen 127.0.0.1:0 --peers "$a,$b" --peer-address "$c"
complained "'$c' is not among them"
expect 2 serve --dir "$work/x" --listen 127.0.0.1:0 --peers "$a,$a" --peer-address "$a"
complained 'twice'
expect 2 serve --dir "$work/x" --listen 127.0.0.1:0 --peers "$a,192.0.2.1:7070" --peer-address "$a"
complained 'add --peer-key'

# Two with data. The first that notices it ends.
expect 0 set --dir "$work/a" key a
expect 0 set --dir "$work/b" key b
start a "$a,$b" "$a"
start b "$a,$b" "$b"
wait_for grep -q "both $a and $b have data" "$work/a.log" "$work/b.log" ||
	fail "no machine says that both have data"
stop

# One that is not there, and one with another list.
rm -r "$work/b"
start a "$a,$b" "$a"
says a "waiting_for_machine address=$b"
start b "$b,$a" "$b"
wait_for grep -q 'was started with another list' "$work/a.log" "$work/b.log" ||
	fail "no machine says that the lists differ"
stop

start a "$a,$b" "$a"
start b "$a,$b" "$b"
says a 'event=leader'
says b 'event=leader'
stop

# After the first start the cluster itself knows its machines. But a machine keeps its address.
start a "$a,$c" "$a"
start b "$a,$b" "$b"
says a 'event=leader'
stop
start a "$a,$b" "$b"
says a "directory of the node $a"
stop

# A directory that is gone.
rm -r "$work/b"
start a "$a,$b" "$a"
start b "$a,$b" "$b"
says b "run 'aryavarth cluster replace $b $b'"
stop

# A node that is not in b's list comes as a member of a cluster, and then without its data.
start a "$a,$b" "$a"
member=$!
start b "$b,$c" "$b"
says b 'event=\(not_a_member\|waiting_for_machine\)'
kill $member
wait $member
rm -r "$work/a"
start a "$a,$b" "$a"
wait_for grep -q 'another list' "$work/a.log" "$work/b.log" || fail "no node sees the other list"
stop
! grep 'another list' "$work/b.log" | grep -v "$a was started" || fail "b does not name the node"
finish
