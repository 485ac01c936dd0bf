#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a node whose options conflict with its cluster or its peers names the wrong option and
# the remedy, and serves no client.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

has_cluster_support || { echo "skipped: built without clusters"; exit 77; }

a=$host:7071
b=$host:7072
c=$host:7073

# launch_node NAME PEERS ADDRESS: starts a node in folder NAME; its messages are in NAME.log.
launch_node() {
	launch "$1.log" --threads 1 --dir "$work/$1" --peers "$2" --peer-address "$3"
}

# says NAME TEXT: node NAME logs TEXT.
says() {
	wait_for grep -q -e "$2" "$work/$1.log" || {
		fail "node $1 does not say '$2':"
		cat "$work/$1.log"
	}
}

expect 2 serve --dir "$work/x" --listen 127.0.0.1:0 --peers "$a,$b" --peer-address "$c"
assert_stderr "'$c' is not among them"
expect 2 serve --dir "$work/x" --listen 127.0.0.1:0 --peers "$a,$a" --peer-address "$a"
assert_stderr 'twice'
expect 2 serve --dir "$work/x" --listen 127.0.0.1:0 --peers "$a,192.0.2.1:7070" --peer-address "$a"
assert_stderr 'add --peer-key'

# Two nodes have data. The first to notice exits.
expect 0 set --dir "$work/a" key a
expect 0 set --dir "$work/b" key b
launch_node a "$a,$b" "$a"
launch_node b "$a,$b" "$b"
wait_for grep -q "both $a and $b have data" "$work/a.log" "$work/b.log" ||
	fail "no node says that both have data"
end_children TERM

# A missing peer, and a peer with different --peers.
rm -r "$work/b"
launch_node a "$a,$b" "$a"
says a "waiting_for_machine address=$b"
launch_node b "$b,$a" "$b"
wait_for grep -q 'was started with another list' "$work/a.log" "$work/b.log" ||
	fail "no node says that the lists differ"
end_children TERM

launch_node a "$a,$b" "$a"
launch_node b "$a,$b" "$b"
says a 'event=leader'
says b 'event=leader'
end_children TERM

# After the first start the cluster itself knows its nodes. But a node keeps its address.
launch_node a "$a,$c" "$a"
launch_node b "$a,$b" "$b"
says a 'event=leader'
end_children TERM
launch_node a "$a,$b" "$b"
says a "directory of the node $a"
end_children TERM

# A directory that is gone.
rm -r "$work/b"
launch_node a "$a,$b" "$a"
launch_node b "$a,$b" "$b"
says b "run 'aryavarth cluster replace $b $b'"
end_children TERM

# A node that is not in b's list comes as a member of a cluster, and then without its data.
launch_node a "$a,$b" "$a"
member=$!
launch_node b "$b,$c" "$b"
says b 'event=\(not_a_member\|waiting_for_machine\)'
end_process TERM $member
rm -r "$work/a"
launch_node a "$a,$b" "$a"
wait_for grep -q 'another list' "$work/a.log" "$work/b.log" || fail "no node sees the other list"
end_children TERM
! grep 'another list' "$work/b.log" | grep -v "$a was started" || fail "b does not name the node"
finish
