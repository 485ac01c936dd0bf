#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: if a whole record is missing from a segment, the store does not open, and `verify` and
# `salvage` report it. Revisions that are skipped after a crash do not count as lost.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# without STORE SED-ADDRESS: `data` is a copy of STORE whose first log lacks these lines.
without() {
	rm -rf data new
	cp -Rp "$1" data
	sed -i "$2d" data/logs/0.log
}
# is_lost PATTERN: no command takes `data` for whole, and salvage reports one loss.
is_lost() {
	expect 3 get fruit
	expect 3 verify
	expect 1 salvage data new
	check "salvage says '$1': $(cat out)" \
		grep -q "^0.log: lines are missing before byte.*$1" out
	check "salvage reports exactly one loss: $(cat out)" grep -qx 'losses 1' out
}

for value in apple pear; do
	expect 0 set --dir plain fruit $value
done
expect 0 set --dir plain tree oak
expect 0 set --dir plain bird owl
without plain /pear/
is_lost 'seq 4 is lost'
expect 0 get --dir new tree
without plain /pear/
rm data/WATERMARK
is_lost 'seq 4 is lost'
without plain 1,2
is_lost 'seq 1 to 2 are lost'

# Without a clean close, only WATERMARK knows that the last group had more lines.
for key in a b c; do
	echo "{\"cmd\":\"Set\",\"key\":\"$key\",\"value\":\"1\"}"
done >group
serve --dir killed --preallocate-bytes 0
check "a group is stored" curl -sf -X POST -T group -o reply "$server_url/changes"
is_confirmed() {
	grep -q "\"durable\":$(log_bytes killed)," killed/WATERMARK
}
check "the watermark covers the group" wait_for is_confirmed
stop_server KILL
without killed '/"key":"b"/'
is_lost 'seq 3 is lost'

# Only the Seal of a merge knows how many lines it had.
cp -Rp plain merged
expect 0 compact --dir merged --full
without merged /oak/
is_lost 'it is unknown which lines'

# A start cuts off an intact line after a torn one, and does not use its revision again.
cp -Rp plain torn
expect 0 set --dir torn fish cod
rm torn/WATERMARK
sed -i -e '$d' -e '/"cod"/i torn' torn/logs/0.log
expect 0 set --dir torn fish eel
check "a revision was skipped" [ "$(tail -n 1 torn/logs/0.log | cut -d, -f1 | cut -d: -f2)" -gt \
	"$(wc -l <torn/logs/0.log)" ]
expect 0 verify --dir torn
expect 0 salvage torn whole

# In a cluster, the Mark after a write repeats its revision.
if has_cluster_support; then
	# An address of its own for each run, so that no other test has the port.
	peer=$host:7071
	serve --dir shared --peers "$peer" --peer-address "$peer"
	for value in apple pear plum; do
		check "PUT $value succeeds" \
			wait_for command curl -sf -X PUT -d $value "$server_url/keys/fruit"
	done
	stop_server TERM
	without shared /pear/
	rm data/WATERMARK
	is_lost 'seq [0-9]* is lost'
fi

finish
