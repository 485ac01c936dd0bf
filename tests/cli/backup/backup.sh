#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a backup that is taken under load has the store as it was at one moment. Restored
# elsewhere, it equals that state byte for byte, with types, metadata, expiry times and large
# values. So does a backup with the changes since then appended to it.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

cd "$work" || exit 1
mib=${LARGE_TEST_MIB:-5}

# requests SEED: curl's configuration for 1500 writes and removals of few keys.
requests() {
	awk -v seed="$1" -v url="$source_url/keys/" 'BEGIN {
		srand(seed)
		for (n = 0; n < 1500; n++) {
			key = "k/" int(rand() * 200)
			if (n > 0)
				print "next"
			print "silent\noutput = /dev/null"
			if (rand() < 0.2) {
				print "request = DELETE\nurl = \"" url key "\""
				continue
			}
			query = rand() < 0.2 ? "?ttl=" (rand() < 0.3 ? 1 : 5000) : ""
			print "request = PUT\nurl = \"" url key query "\""
			print "header = \"Content-Type: a/" n % 3 "\""
			print "header = \"Aryavarth-Meta-N: " n "\""
			print "data-binary = \"" seed "-" n "\""
		}
	}' >"requests.$1"
}

# load SEED...: writes from one client for each SEED. $loaders are their processes.
load() {
	loaders=
	for seed in "$@"; do
		requests "$seed"
		curl -K "requests.$seed" 2>/dev/null &
		loaders="$loaders $!"
	done
}

# last_seq FILE: the seq of its last line, which must be a Mark.
last_seq() {
	tail -n 1 "$1" | sed -n 's/^{"seq":\([0-9]*\),.*"cmd":"Mark".*/\1/p'
}

# contents DIR: its export. The numbers of uploads differ from store to store.
contents() {
	"$aryavarth" export --dir "$1" | sed 's/"upload":[0-9]*/"upload":N/'
}

# state_at SEQ: makes `wanted`, which has what the source had at SEQ, from the lines of its logs.
state_at() {
	rm -rf state
	# shellcheck disable=SC2046 # names without spaces
	cat $(ls -v source/logs/*.log) | awk -F '[:,]' -v seq="$1" '$2 <= seq' >lines
	"$aryavarth" import --dir state --max-value-bytes 1GiB lines >out ||
		fail "the import of the log up to revision $1 failed"
	contents state >wanted
}

# serve_as NAME: starts a server for the directory NAME.
serve_as() {
	serve --dir "$1" --max-value-bytes 1GiB --compact-stale-bytes 0 --rotate-bytes 64MiB \
		--durability never
}

serve_as source
source_url=$server_url
head -c $((mib * 1048576 + 5)) /dev/urandom >large
curl -sf -T large -H 'Content-Type: x/y' "$source_url/keys/large" ||
	fail "the PUT of a large value failed"

# The backup begins and ends while three clients write. So does the one of the changes since then.
load 1 2 3
wait_for curl -sf -o /dev/null "$source_url/keys/k/1"
curl -sf -o full "$source_url/changes" || fail "the full backup failed"
seq=$(last_seq full)
check "the backup ends with a Mark" [ -n "$seq" ]
# shellcheck disable=SC2086 # several processes
wait $loaders
load 4 5
curl -sf -T large "$source_url/keys/again" || fail "the PUT of a second large value failed"
curl -sf -o part "$source_url/changes?after=$seq" || fail "the incremental backup after $seq failed"
later_seq=$(last_seq part)
check "the increment has a later revision" [ "$later_seq" -gt "$seq" ]
# shellcheck disable=SC2086
wait $loaders
stop_server TERM
# Values that live for a second must not end between two exports that are compared.
sleep 1

serve_as copy
check "the backup is imported" curl -sf -o answer -X POST -T full "$server_url/changes"
check "the response counts the imported changes" \
	grep -q '^{"sets":[1-9][0-9]*,"removes":[0-9]*,"seq":[0-9]*}' answer
stop_server TERM
state_at "$seq"
contents copy >got
check "the backup is the state at its seq" cmp wanted got
check "the restored state has over 50 lines" [ "$(wc -l <got)" -gt 50 ]

# The later changes, for the copy and for a new store.
serve_as copy
check "the increment is imported" \
	curl -sf -o answer -X POST -T part "$server_url/changes"
stop_server TERM
state_at "$later_seq"
contents copy >got
check "the increment gives the later state" cmp wanted got
cat full part >both
expect 0 import --dir whole --max-value-bytes 1GiB both
contents whole >got
check "both backups in one file are the later state" cmp wanted got
expect 0 get again --dir whole
check "a large value is the same" cmp -s out large
finish
