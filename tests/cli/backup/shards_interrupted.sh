#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: after an interrupted restore or import of one shard, the store serves no key, although
# the placement map comes last. Running the command again finishes the restore.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

start a
start b
put own 1
put p/first 1
ask 200 -X PUT -d holder "$url_a/keys/p/job?lock"
put p/Gemfile.lock 1
head -c 3000000 /dev/zero | tr '\0' x >large
ask 201 -T large "$url_a/keys/p/large"
move p/ "$url_a" "$url_b"
id_b=$(id_of "$url_b")
expect 0 backup --server "$url_a" f
expect 0 export --server "$url_b"
grep -v aryavarth:places out >b.export
grep aryavarth:places out >>b.export

# finishes ARGUMENT...: store b has a part of the shard, and must not take the keys of a for its
# own. The command with these arguments gives it the rest.
finishes() {
	ask 503 "$url_b/readyz"
	ask 503 "$url_b/readyz?reads"
	ask 503 "$url_b/keys/own"
	ask 503 -X PUT -d 2 "$url_b/keys/own"
	is_problem place-unknown
	expect 0 "$@" --server "$url_b"
	expect 0 places --server "$url_a" --set "$id_b" "$url_b"
	ask 423 -X PUT -d other "$url_b/keys/p/job?lock"
	for key in own p/first p/Gemfile.lock; do
		ask 200 "$url_b/keys/$key"
		is_body 1
	done
	ask 200 "$url_a/keys/p/large"
	check "the large value is whole" cmp body large
}

# is_refused ARGUMENT...: the command fails at a new store b, which refuses the large value.
is_refused() {
	destroy_stores b
	start b --max-value-bytes 1MiB
	expect 3 "$@" --server "$url_b"
	stop TERM b
	start b
}

is_refused restore "f/shard-$id_b"
assert_stderr 'the restore is incomplete'
finishes restore --merge "f/shard-$id_b"

is_refused import b.export
finishes import b.export

destroy_stores b
"$aryavarth" token limited write p/ >tokens 2>secret
start b --tokens tokens
expect 3 import b.export --server "$url_b" --token-file secret
assert_stderr 'placement map.*Not allowed.*nothing was applied'

# No file can have the large value, as on a small disk.
destroy_stores b
(
	ulimit -f 2000
	expect 3 restore --dir storeb "f/shard-$id_b"
)
assert_stderr 'the restore is incomplete'
start b
finishes restore --merge "f/shard-$id_b"
finish
