#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: after one shard is rolled back or salvaged, a backup of all shards appends to none of its
# files, and a restore gives the keys that the shards have. The other shards get increments.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

# back STATUS COUNT: a backup exits so, and the shards then have COUNT files together.
back() {
	expect "$1" backup --server "$url_a" f
	files=$(find f -name 'backup-*.jsonl' | wc -l)
	check "there are $2 backups, not $files" [ "$files" -eq "$2" ]
}

# refused PATTERN COUNT: a backup fails so, and leaves the manifest.
refused() {
	cp f/manifest.jsonl manifest
	back 3 "$2"
	assert_stderr "$1"
	check "the manifest stays" cmp manifest f/manifest.jsonl
}

# replace_b DIRECTORY: b, which is stopped, starts with that directory.
replace_b() {
	rm -r storeb
	mv "$1" storeb
	start b --listen "${url_b#http://}"
}

for shard in a b c; do
	start $shard
done
for key in own p/1 p/in/1; do
	put $key 1
done
distribute_prefixes
cp -R storeb snapshot
put p/lost 1
back 0 3

# ---- A rollback ----
stop TERM b
replace_b snapshot
refused "shard $id_b: .*older copy" 3
assert_stderr 'a shard was not saved; .*restored$'
put p/new 1
back 0 4
assert_stderr "rolled back.* f/shard-$id_b/backup-.*-$id_b.jsonl"
put p/damaged 1
back 0 4
check "the next backup is silent" [ ! -s err ]
record_keys rolled_back
cp -R f rolled_back

# ---- A salvage: the shard is another store, which gets another folder ----
stop TERM b
sed -i 's|"p/damaged"|"p/dAmaged"|' storeb/logs/*.log
run salvage storeb salvaged
replace_b salvaged
refused "owner of 'p/' is missing" 4
expect 0 places --repair --server "$url_a"
back 0 5
check "the new folder has the backup" test -s "f/shard-$id_b"-*/backup-*
record_keys salvaged
check "the salvage has dropped a write" [ "$(count p/damaged salvaged.keys)" -eq 0 ]

replace_stores a b c
restore_all 0 f
has_keys salvaged
replace_stores a b c
restore_all 0 rolled_back
has_keys rolled_back
finish
