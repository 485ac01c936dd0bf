#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the lines of CLUSTER.md that turn a cluster into a single server keep every
# acknowledged write, or fail. That holds at a node that lags, if a process or a disk is lost
# between the lines, and for the lines of SHARDING.md. Without a quorum, they keep all that the
# survivor has.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../../lib/recipe.sh"

cd "$work" || exit 1
"$aryavarth" token admin admin >tokens 2>admin.token
export ARYAVARTH_TOKEN_FILE="$work/admin.token"
single=$host:7180
single_pid=

# The page's lines run this wrapper, and must name the token themselves. $BEFORE_RESTORE injects a
# fault between two commands.
mkdir bin
cat >bin/aryavarth <<END
#!/bin/sh
unset ARYAVARTH_TOKEN_FILE
[ "\$1" != restore ] || eval "\$BEFORE_RESTORE"
exec "$aryavarth" "\$@"
END
chmod +x bin/aryavarth
PATH=$work/bin:$PATH

# save_blocks PAGE HEADING SCRIPT...: saves the blocks as scripts, with node 3 as a.example.
save_blocks() {
	local page=$1 heading=$2 block=0 script
	for script in "${@:3}"; do
		block=$((block + 1))
		recipe "$page" "$heading" shell $block |
			sed -e "s/a\.example:8080/$host:7173/" -e "s/s\.example:8080/$single/" \
				-e "s/0\.0\.0\.0:8080/$single/" \
				-e 's/^aryavarth serve/exec &/' >"$script.sh"
		check "$page has the block $script" [ -s "$script.sh" ]
	done
}
save_blocks operate/CLUSTER.md 'Turn a cluster into a single server' convert serve
save_blocks operate/SHARDING.md 'Turn a shard into a single server' back_up_shards restore_shard
recipe operate/RECOVERY.md 'A lost quorum' shell >salvage.sh
check "RECOVERY.md has the block salvage" [ -s salvage.sh ]

# run_block STATUS SCRIPT [FAULT]: runs a block, with the shell command FAULT before its `restore`.
run_block() {
	exits "$1" env BEFORE_RESTORE="${3-}" sh "./$2.sh" >out 2>err </dev/null
}

start_nodes() {
	for node; do
		start_node "$node" --tokens tokens
	done
}

kill_nodes() {
	for node; do
		stop KILL "$node"
	done
}

# lag_behind KEY: kills node 3, and lets the other two acknowledge a write of KEY. Exports the
# cluster to the file `acknowledged`.
lag_behind() {
	kill_nodes 3
	check "nodes 1 and 2 acknowledge $1" \
		wait_for "$aryavarth" set --server "$url_1,$url_2" "$1" acknowledged
	expect 0 export --server "$url_1,$url_2"
	check "the export has $1" grep -q "\"key\":\"$1\"" out
	mv out acknowledged
}

serve_single() {
	spawn log9 sh ./serve.sh
	single_pid=$!
	await_event log9 serving $!
}

stop_single() {
	end_process TERM "$single_pid"
}

# Serves the directory `single`, compares it with the file `acknowledged`, and removes it.
assert_single_is_complete() {
	serve_single
	expect 0 export --server "$single"
	check "the single server has every acknowledged write" cmp acknowledged out
	expect 0 set --server "$single" new value
	stop_single
	rm -r single
}

seq 2000 | sed 's/.*/{"cmd":"Set","key":"&","value":"v"}/' >lines
expect 0 import --dir store1 lines
start_nodes 1 2 3
check "all nodes are ready" wait_for are_ready 1 2 3

# ---- The backup's disk is lost between the commands ----

run_block 3 convert 'rm -r last-backup'
check "no store is made without a backup" [ ! -e single ]

# ---- The restore is interrupted ----

run_block 3 convert 'trap "" XFSZ; ulimit -f 100'
check "the interrupted restore has left a directory" [ -d single ]
rm -r single

# ---- A node that lags has no quorum, and the folder has an older backup ----

lag_behind late
kill_nodes 1 2
start_nodes 3
run_block 3 convert
check "the message names the cause" grep -q 'No leader' err
check "the older backup is not restored" [ ! -e single ]

# ---- The same node gets its quorum, and the cluster dies between the commands ----

start_nodes 1 2
# shellcheck disable=SC2154 # start has set them
check "the lines succeed once there is a leader" \
	wait_for env BEFORE_RESTORE="kill -s KILL $pid_1 $pid_2 $pid_3" sh convert.sh
# Without this, a failure would leave the next lines waiting for nodes that still run.
! has_failed || finish
for node in 1 2 3; do
	await_node_exit $node 137
done
assert_single_is_complete

# ---- The new directory is lost before the server starts ----

serve_single
expect 3 get --server "$single" late
check "the server awaits data" grep -qi 'await' err
stop_single
rm -r single

# ---- Only one node survives, which may not know that the last write was committed ----

start_nodes 1 2 3
lag_behind last
kill_nodes 1 2
cp -r store2 data
run_block 0 salvage
assert_single_is_complete

# ---- The cluster is a shard ----

start_nodes 1 2 3
check "all nodes are ready again" wait_for are_ready 1 2 3
serve --dir other --tokens tokens
expect 0 move moved/ --server "$url_1,$url_2,$url_3" --to "$server_url"
expect 0 set --server "$server_url" moved/key acknowledged
lag_behind sharded
start_nodes 3
check "node 3 is back" wait_for are_ready 3
run_block 0 back_up_shards
serve_single
run_block 3 restore_shard
check "a cluster that still serves is not replaced" grep -q 'still serves' err
kill_nodes 1 2 3
rm -r store1 store2 store3
run_block 0 restore_shard
run_block 0 restore_shard
for address in "$single" "$server_url"; do
	for key in late last sharded moved/key; do
		expect 0 get --server "$address" $key
		assert_stdout acknowledged
	done
done
expect 0 places --server "$server_url"
stop_single
finish
