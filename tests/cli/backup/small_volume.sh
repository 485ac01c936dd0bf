#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a restore that does not fit on the disk says how many bytes to add. With that many more,
# the same command restores all keys. The amount does not count overwritten and deleted values, nor
# the keys restored so far.
# Skipped (77) where nothing can be mounted.
# Tier: tsan_soak
# shellcheck disable=SC2154 # set by shell.sh

# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

mkdir disk
mount -t tmpfs -o size=1m tmpfs disk || { fail "cannot mount"; exit 1; }
# shellcheck disable=SC2016 # expanded at the exit
at_exit 'end_children KILL; umount "$work/disk"'

# new_volume MIB: empties the disk, and gives it this size.
new_volume() {
	rm -rf disk/store
	volume_bytes=$(($1 << 20))
	mount -o "remount,size=$volume_bytes" disk
}

# serve_volume MIB: starts the server t on a new volume.
serve_volume() {
	new_volume "$1"
	start t --dir disk/store
}

# sets PREFIX COUNT BYTES: prints change lines.
sets() {
	seq -f "{\"cmd\":\"Set\",\"key\":\"$1%g\",\"value\":\"$(printf "%$3s" x)\"}" "$2"
}

# save FOLDER: applies the lines of standard input to the server a, and backs it up.
save() {
	cat >lines
	expect 0 import --server "$url_a" lines
	expect 0 backup --server "$url_a" "$1"
}

# lacks_at_most MIB ARGUMENT...: the restore fails, and asks for $lacking_bytes.
lacks_at_most() {
	expect 3 restore "${@:2}"
	lacking_bytes=$(sed -n 's/.*enlarge the volume by \([0-9]*\) bytes.* again$/\1/p' err)
	check "restore ${*:2} asks for $lacking_bytes bytes" [ "$lacking_bytes" -le $(($1 << 20)) ]
}

# finishes MIB ARGUMENT...: as lacks_at_most. The restore succeeds once the volume has grown.
finishes() {
	lacks_at_most "$@"
	mount -o "remount,size=$((volume_bytes + lacking_bytes))" disk
	expect 0 restore "${@:2}"
}

# has_count COUNT ARGUMENT...: the store has this many keys.
has_count() {
	expect 0 stats "${@:2}"
	has out "^keys $1\$"
}

# The backup of a full store, with short values, on a volume of the same size.
new_volume 10
sets short/ 30000 1 >lines
expect 3 import --dir disk/store lines
expect 0 backup --dir disk/store full
keys=$(cat full/backup-* | count '"cmd":"Set"')
new_volume 10
finishes 6 --dir disk/store full
has_count "$keys" --dir disk/store

# 8 MB are live, in a compressed backup of 24 MB. A second failure asks for no more than the first.
start a
save increments < <(sets p/ 800 10000)
for round in 1 2 3 4; do
	save increments < <(sets p/ 200 10000 && sets "queue/$round/" 200 10000)
	save increments < <(seq -f "{\"cmd\":\"Rm\",\"key\":\"queue/$round/%g\"}" 200)
done
gzip -1 increments/backup-*
serve_volume 14
lacks_at_most 11 --server "$url_t" increments
finishes 11 --server "$url_t" increments
has_count 800 --server "$url_t"
stop TERM t

# The keys that the target has before a merge do not count as restored.
new_volume 20
sets other/ 1000 10000 >lines
expect 0 import --dir disk/store lines
finishes 15 --merge --dir disk/store increments
has_count 1800 --dir disk/store

# A volume that is smaller than the reserve.
new_volume 2
finishes 24 --dir disk/store increments

# The repeated restore writes a large value again, beside its first copy.
for key in 1 2; do
	head -c 6000000 /dev/urandom >value
	check "a large value is stored" "$aryavarth" set --dir source "large/$key" - <value
done
expect 0 backup --dir source large
new_volume 22
finishes 16 --dir disk/store large
has_count 2 --dir disk/store

# A shard.
start b
move p/ "$url_a" "$url_b"
expect 0 backup --server "$url_a" shards
id_b=$(id_of "$url_b")
destroy_stores b
serve_volume 12
finishes 9 shards "$id_b=$url_t"
expect 0 list --server "$url_a" --prefix p/
check "the shard has all keys" [ "$(count ^p/ out)" -eq 800 ]

finish
