#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: what root's commands create in a directory of another user belongs to that user, also if
# they are killed. That user cannot redirect them. Root's files of earlier releases still open.
# Tier: tsan_soak
url_a=
url_b=
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../lib/shard_backups.sh"

cd "$work" || exit 1
user=4711:4712
umask 022
if ((EUID != 0)) || ! { mkdir probe && chown $user probe; } 2>/dev/null; then
	echo "skipped: needs root and a second user"
	exit 77
fi

# give DIR...: creates these directories for the user.
give() {
	mkdir -m 700 "$@" && chown $user "$@"
}

# is_users DIR: everything in DIR belongs to the user.
is_users() {
	equals "what others own in $1" "$(find "$1" ! \( -uid ${user%:*} -gid ${user#*:} \))" ''
}

# writes DIR ARGUMENT...: the command succeeds, and leaves only files of the user in DIR.
writes() {
	expect 0 "${@:2}"
	is_users "$1"
}

# The commands, between root's directories and the user's.
expect 0 set --dir roots key 1
expect 0 backup --dir roots roots-backup
give restored imported salvaged backups storea
writes restored restore --dir restored roots-backup
writes restored set --dir restored key 2
expect 0 list --dir restored --json
seq=$(jq .seq out)
writes restored rm --dir restored key
writes restored undo --dir restored --at "$seq"
writes restored compact --dir restored
check "the compaction has kept history" test -n "$(ls restored/history)"
echo '{"cmd":"Set","key":"key","value":"1"}' >lines
writes imported import --dir imported lines
writes salvaged salvage roots salvaged
writes backups backup --dir roots backups
rm backups/.lock
writes backups restore --continue --dir successor backups
check "the folder has a note" test -s backups/continued
expect 0 backup --dir restored roots-own
equals "what root does not own in its backup" "$(find roots-own ! -uid 0)" ''

# A server, and the subfolders of a backup of shards.
start a
start b
put p/1 1
move p/ "$url_a" "$url_b"
give shards
writes shards backup --server "$url_a" shards
is_users storea

# The user's link leads root only to a directory of that user.
shard=shards/shard-$(id_of "$url_b")
mkdir -m 700 private
mv "$shard" elsewhere
ln -s ../private "$shard" && chown -h $user "$shard"
expect 3 backup --server "$url_a" shards
assert_stderr "$shard is a symbolic link"
ln -sfn ../elsewhere "$shard" && chown -h $user "$shard"
writes elsewhere backup --server "$url_a" shards
stop TERM a
stop TERM b

# A directory that root creates itself stays root's, also in one of the user.
give home
expect 0 restore --dir home/store roots-backup
equals "what root does not own in its store" "$(find home/store ! -uid 0)" ''

# Root's own files in the user's directory, as earlier releases have left them.
chown $user home/store
expect 0 set --dir home/store key 3
expect 0 compact --dir home/store
expect 0 get --dir home/store key
assert_stdout 3

# plant NAME COMMAND...: runs `set` on a store of the user, after the command has replaced NAME.
plant() {
	rm -rf planted && cp -a imported planted && rm -rf "planted/$1"
	"${@:2}" "planted/$1"
	expect 3 set --dir planted key 4
	assert_stderr "planted/$1 is"
}

cp -a imported/logs/0.log secret && chown 0:0 secret
for name in LOCK logs/0.log; do
	plant $name ln -s "$work/secret"
	plant $name ln secret
	plant $name mkfifo
done
plant logs ln -s "$work/private"
check "root's file is unchanged" cmp secret imported/logs/0.log
equals "the owner of root's file" "$(stat -c %u:%g secret)" 0:0
equals "what root's directory holds" "$(ls -A private)" ''

# A kill at any write.
if has_command strace; then
	for ((n = 1; ; n++)); do
		give killed$n
		is_killed pwrite64 $n restore --dir killed$n roots-backup || break
		is_users killed$n
	done
	check "some restores were killed" test $n -gt 2
fi
finish
