#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `restore` sends a shard again after a write with an unknown outcome. It pauses between
# the attempts, so that a cluster can elect a leader, and gives up after the fifth.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

has_command python3 || { echo "skipped: there is no python3"; exit 77; }

start a
start b
put p/key value
move p/ "$url_a" "$url_b"
id_b=$(id_of "$url_b")
expect 0 backup --server "$url_a" f
replace_stores b
spawn logp python3 -B "$top/tests/lib/hook_proxy.py" b "$url_b"
check "the proxy listens" wait_for test -s b.urls
node=$(cut -d , -f 1 b.urls)

# lose_responses COUNT: the next writes are stored, but this many get no response.
lose_responses() {
	rm -f writes b1.dead
	cat >b.hook <<-END
		[ \$1 = after ] || exec rm -f b1.dead
		echo >>writes
		[ \$(wc -l <writes) -gt $1 ] || touch b1.dead
	END
}

lose_responses 5
SECONDS=0
expect 3 restore f "$id_b=$node"
# A lower bound, which a slow host cannot break.
check "the attempts outlast an election" [ $SECONDS -ge 7 ]
assert_stderr 'is incomplete.*run the same command again'
equals "the number of attempts" "$(wc -l <writes)" 5
ask 503 "$url_b/keys/p/key"

# The death of one leader can end an attempt at each of three nodes.
lose_responses 3
expect 0 restore f "$id_b=$node"
equals "the number of repeats" "$(count "sending shard $id_b again" err)" 3
serves p/key value "$url_a" "$url_b"
finish
