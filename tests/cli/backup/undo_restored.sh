#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the history does not show the time before a restore as an empty store, and refuses a
# revision inside a jump. That holds after compactions, restarts, and in a cluster. A crash hides no
# history. On a terminal, `undo` prints how to revert it.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

cd "$work" || exit 1

last() {
	curl -qsS "$server_url/changes?after=now" | sed 's/^{"seq":\([0-9]*\),.*/\1/'
}

put() {
	curl -qsSf -X PUT --data-binary "$2" "$server_url/keys/$1"
}

compact() {
	curl -qsSf -o /dev/null -X POST "$server_url/compact"
}

# is_guarded STAGE: the server was restored a moment ago, and had no keys before.
is_guarded() {
	stage=$1
	for target in /changes?undo /changes?at /keys/a?at; do
		ask 410 "$server_url$target=1h"
		for number in 5 20261225 1797345000 4000000000; do
			ask 400 "$server_url$target=$number"
		done
		ask 200 "$server_url$target=0s"
		ask 200 "$server_url$target=$(last)"
	done
	ask 200 "$server_url/changes?undo=0"
	check "$stage: 0 is the empty store" grep -q '"cmd":"Rm","key":"a"' body
	ask 200 "$server_url/changes?after=5"
	ask 200 "$server_url/keys/a?history"
	check "$stage: the versions begin with the restore" grep -q '"since":"' body
}

stage="a store that began empty"
serve --dir source --durability interval
put a one
put b two
ask 200 "$server_url/changes"
mv body backup
ask 200 "$server_url/changes?at=0s"
mv body state
before_crash=$(last)
stop_server KILL
serve --dir source --durability interval
stage="after a crash"
after_crash=$(last)
check "the revisions have jumped" test "$after_crash" -gt 4000000000
ask 400 "$server_url/changes?undo=1797345000"
put a three
compact
ask 200 "$server_url/changes?undo=1h"
ask 200 "$server_url/keys/a?at=$before_crash"
ask 200 "$server_url/keys/a?at=$after_crash"
check "the revision after a crash has the old value" grep -qx one body
ask 400 "$server_url/changes?undo=1797345000"
stop_server TERM

serve --dir posted
curl -qsSf -o /dev/null -X POST -T backup "$server_url/changes"
is_guarded "POST /changes"
put a four
compact
stop_server TERM
serve --dir posted
is_guarded "after a compaction and a restart"
expect 3 undo --server "$server_url" --at 1h
assert_stderr 'a backup was restored'
expect 2 undo --server "$server_url" --at 1797345000
assert_stderr 'no revision 1797345000'
stop_server TERM

expect 0 import --dir imported backup
expect 3 undo --dir imported --at 1h
expect 3 get --dir imported --at 1h a
expect 2 undo --dir imported --at 20261225
serve --dir imported
is_guarded "import --dir"
address=${server_url#http://}
stop_server TERM
if has_cluster_support; then
	serve --dir imported --peers "$address" --peer-address "$address"
	wait_for curl -qsSf "$server_url/readyz" || fail "the cluster is not ready"
	put b five
	is_guarded "a cluster"
	stop_server TERM
fi

stage="a point-in-time read"
serve --dir of_state
curl -qsSf -o body -X POST -T state "$server_url/changes"
check "only the lines count: $(cat body)" grep -q '"sets":2,"removes":0,"seq"' body
ask 410 "$server_url/changes?undo=1h"
ask 410 "$server_url/keys/a?at=1h"
ask 200 "$server_url/changes?undo=0s"
restored=$(last)
put a five
compact
stop_server TERM
serve --dir of_state
ask 410 "$server_url/changes?undo=1h"
ask 200 "$server_url/keys/a?at=$restored"
check "the restored value is in the history" grep -qx one body
ask 200 "$server_url/changes"
mv body backup_of_state
stop_server TERM
expect 0 import --dir of_backup backup_of_state
expect 0 list --dir of_backup
assert_stdout 'a\nb\n'

stage="lines that restore nothing"
serve --dir ordinary
put a mine
ask 200 "$server_url/changes?at=0s"
mv body own_state
sed 's/"cmd":"Set",/&"if_seq":0,/' state >foreign_undo
grep -v '"cmd":"Mark"' state >exported
for lines in own_state foreign_undo exported; do
	curl -qsSf -o /dev/null -X POST -T "$lines" "$server_url/changes"
	ask 200 "$server_url/changes?undo=1h"
done
stop_server TERM

stage="the export of a shard"
placement_map='{"p/":{"state":"away","at":"http://127.0.0.1:1"}}'
printf '{"cmd":"Set","key":"aryavarth:places","value":"%s"}\n' \
	"$(printf %s "$placement_map" | sed 's/"/\\"/g')" | cat exported - >shard
serve --dir of_shard
expect 0 import --server "$server_url" shard
curl -qsSf -X PUT -d "$placement_map" "$server_url/places"
ask 410 "$server_url/changes?undo=1h&prefix=a"
ask 410 "$server_url/keys/a?at=1h"
ask 200 "$server_url/keys/a?at=0s"
stop_server TERM

stage="a restore over other keys"
serve --dir mixed
put a mine
good=$(last)
curl -qsSf -o /dev/null -X POST -T backup "$server_url/changes"
ask 410 "$server_url/changes?undo=1h"
restored=$(last)
expect 0 undo --server "$server_url" --at "$good"
assert_stdout 'sets 1\nremoves 1\nconflicts 0\n'
check "scripts get no advice" test ! -s err
undone=$(last)
script -qc "'$aryavarth' undo --server $server_url --at $restored" /dev/null </dev/null >terminal
check "a terminal shows how to revert the undo: $(cat terminal)" grep -q -e "--at $undone" terminal
expect 0 undo --server "$server_url" --at "$undone"
ask 200 "$server_url/keys/a"
check "the undo is reverted" grep -qx mine body
stop_server TERM
finish
