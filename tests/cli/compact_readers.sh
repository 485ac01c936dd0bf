#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a compaction frees large segments by truncating them, but never one that somebody can
# still read. A slow download, a slow export and a copy of hard links all stay whole. The space
# comes back when the last client is done. A full compaction cuts off a slow read of the history,
# which is not an error of the server.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# read_slowly NAME TARGET: downloads TARGET into NAME, but pauses after one byte until `resume` is
# there, or the test has ended. Sets $reader. Leaves NAME.failed if curl fails.
read_slowly() {
	{ command curl -sSf "$server_url$2" || : >"$1.failed"; } | {
		dd bs=1 count=1 2>/dev/null
		while [ -d "$work" ] && [ ! -e resume ]; do
			sleep 0.1
		done
		cat
	} >"$1" &
	reader=$!
	check "$1 begins" wait_for test -s "$1"
}

# find fails if the server closes any descriptor meanwhile, but still lists the others.
holds_removed_segment() {
	[ -n "$(find "/proc/$server_pid/fd" -lname '*/logs/*(deleted)' 2>/dev/null || :)" ]
}

has_freed_segments() {
	! holds_removed_segment
}

# The stale record makes the compaction copy the segment of the large value.
compact() {
	expect 0 set stale 1 --server "$server_url"
	expect 0 set stale 2 --server "$server_url"
	check "the compaction succeeds" curl -sSf -o out -X POST "$server_url/compact?full"
}

# More than the buffers of two sockets can take.
head -c 16M /dev/urandom >value
# On a disk, a small store has small segments by default, and only a large one is truncated.
serve --history 0 --rotate-bytes 1GiB
check "the value is stored" curl -sSf -o out -T value "$server_url/keys/large"
read_slowly download /keys/large
downloader=$reader
read_slowly export /changes
compact
check "the readers hold the replaced segment" holds_removed_segment
: >resume
wait $downloader $reader
check "the download is whole" cmp -s download value
check "the segment is freed" wait_for has_freed_segments
expect 0 import export --dir imported
expect 0 get large --dir imported
check "the export is whole" cmp -s out value

cp -al data/logs linked
compact
check "the linked segment is closed" wait_for has_freed_segments
check "the hard link keeps its size" [ -n "$(find linked -size +16M -links 1)" ]
stop_server TERM

rm resume
serve --dir imported
revision=$(curl -s "$server_url/changes?after=now" | jq .seq)
expect 0 rm large --server "$server_url"
expect 0 compact --server "$server_url"
read_slowly past "/changes?at=$revision"
compact
: >resume
wait $reader
check "the client learns that the history is incomplete" [ -e past.failed ]
check "the server warns" grep -q 'level=warn event=past_cut_off.*dropped meanwhile' "$work/serve"
stop_server TERM
finish
