#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the backup of shards goes on, and can be restored, after `gzip -r` of its folder.
# Tier: asan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

# save VALUE
save() {
	for key in key p/key p/in/key; do
		put $key "$1"
	done
	expect 0 backup --server "$url_a" --keep 1 f
}

start a
start b
start c
save unsharded
distribute_prefixes
save compressed
record_keys compressed
gzip -r f
cp -r f compressed
save mixed
record_keys mixed
for file in compressed/*.gz compressed/*/*.gz; do
	check "backup keeps $file" cmp -s "$file" "f/${file#*/}"
done
gzip f/"shard-$id_b"/*.jsonl
mv f mixed
for folder in compressed mixed; do
	replace_stores a b c
	restore_all 0 $folder
	has_keys $folder
done
finish
