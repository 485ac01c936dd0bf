#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the simulation in raft_test finds mistakes in the translation between seqs and libraft's
# indexes. Mutation testing: each mistake is planted alone in a copy of the sources, and raft_test
# runs as in .ci/run. One of its checks must fail; a crash or a hang does not count.
#   tests/unit/cluster/raft/mutants.sh [TEXT]  only the mistakes whose description has TEXT
# A mistake whose line has changed fails, too: adapt it below. The last line is
# "N passed, N failed".

# shellcheck source=script/lib/common.sh
. "$(dirname "$0")/../../../../script/lib/common.sh"
set -uo pipefail

only=${1-}
target=tests/unit/cluster/raft/raft_test
copy=$(mktemp -d) || exit
trap 'rm -rf "$copy"' EXIT
passed=0
failed=0

# Runs a command in the copy, and shows its output only if it fails.
quietly() {
	(cd "$copy" && "$@") >"$copy/quiet.log" 2>&1 || { tail -n 20 "$copy/quiet.log"; return 1; }
}

# Prints the output of the test. The limit on memory stops a mutant that takes a gap for entries.
simulate() {
	(ulimit -v 4000000 && ARYAVARTH_SEED=1 ARYAVARTH_ONE_IN=5 timeout 600 "$copy/$target" 2>&1)
}

passes_unchanged() {
	quietly make -j"$jobs" "$target" && quietly simulate
}

# is_found FILE OLD NEW: whether a check fails if NEW replaces OLD, which FILE must have once.
is_found() {
	local file=$copy/src/cluster/$1 text output=''
	text=$(<"$file")
	if [[ $text != *"$2"* || $text = *"$2"*"$2"* ]]; then
		say "src/cluster/$1 does not have exactly one '$2'"
		return 1
	fi
	printf '%s\n' "${text/"$2"/"$3"}" >"$file"
	quietly make -j"$jobs" "$target" && output=$(simulate)
	printf '%s\n' "$text" >"$file"
	grep -m 1 -o 'seed [0-9]*, .*' <<<"$output"
}

# plant DESCRIPTION FILE OLD NEW
plant() {
	[[ $1 != *"$only"* ]] || check "$1" is_found "${@:2}"
}

cp -R "$root"/{Makefile.am,configure.ac,build-aux,m4,openapi,src,tests} "$copy" || exit
quietly sh -c 'build-aux/update-file-lists && autoreconf -i && ./configure CFLAGS=-O1' ||
	die "cannot configure the copy"
check "without a mistake, the simulation passes" passes_unchanged
((failed == 0)) || die "the mistakes would prove nothing"

plant "a rejection does not repeat the leader's seq" raft/indexes.c \
	'message->rejected = received->seq;' \
	'message->rejected = ary_indexes_seq(indexes, message->rejected);'
plant "a received rejection stays a seq" raft/indexes.c \
	'ary_indexes_index(indexes, message->rejected)' 'message->rejected'
plant "a follower whose log ends in a gap counts as having the Jump" raft/indexes.c \
	'ary_indexes_index(indexes, message->seq + 1) - 1' \
	'ary_indexes_index(indexes, message->seq)'
plant "a seq in a gap counts on from the entry before the gap" raft/indexes.c \
	'ary_min_u64(index, jumps[i].index)' 'index'
plant "a received commit index stays a seq" raft/indexes.c \
	'ary_indexes_index(indexes, message->committed)' 'message->committed'
plant "a sent commit index stays an index" raft/indexes.c \
	'ary_indexes_seq(indexes, message->committed)' 'message->committed'
plant "a sent count is the number of entries" raft/indexes.c \
	'message->count = last - message->seq;' ''
plant "a Jump that is cut stays in the table" raft/raft.c \
	'ary_indexes_truncate(&raft->indexes, seq);' ''
plant "a cut at a Jump begins at its seq, and not at its gap" raft/raft.c \
	'seq_of(raft, update->entries.index - 1) + 1' 'seq_of(raft, update->entries.index)'
plant "the commit index is taken for a seq" raft/raft.c \
	'seq_of(raft, raft_commit_index(&raft->lib))' 'raft_commit_index(&raft->lib)'
plant "a match index is taken for a seq" raft/raft.c \
	'return seq_of(raft, index);' 'return index;'
plant "the lag of a follower leaves out the gaps that it has passed, too" raft/raft.c \
	' - (seq - index_of(raft, seq))' ' + 0 * seq'
plant "a membership change is committed by its seq" raft/raft.c \
	'index_of(raft, raft->change_seq)' 'raft->change_seq'
plant "the log is trimmed by a seq" raft/raft.c \
	'index_of(raft, ary_min_u64(seq, raft->committed))' 'ary_min_u64(seq, raft->committed)'
plant "a trim keeps only one Jump before the trail" raft/indexes.c \
	'size_t before = count_up_to(indexes, index, false);' \
	'size_t before = count_up_to(indexes, index, false) + 1;'
plant "a start ends a term at a seq" raft/trail.c \
	'ary_indexes_index(indexes, last)' 'last'
plant "a start counts the Jumps before its base" raft/raft_start.c \
	' && log->terms[i].first > log->base' ''
plant "a start takes the term of an entry by its index" raft/trail.c \
	'ary_indexes_seq(indexes, offset)' 'offset'
plant "a Jump is coalesced with the next message" transport/inbox.c \
	'ary_raft_message_is_jump(message)' 'false'

echo "$passed passed, $failed failed"
((failed == 0 && passed > 1))
