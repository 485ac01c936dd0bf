#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: each node compacts on its own, and keeps every change with its writer's name, in its log
# or its archive. After a snapshot install, a node's history begins anew, and commands ask
# their other addresses.
#
# It prints its seed; ARYAVARTH_SEED repeats a run.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
seed=${ARYAVARTH_SEED:-$(date +%s)}
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
echo "ARYAVARTH_SEED=$seed"

options="--rotate-bytes 16k --compact-stale-bytes 0 --tombstone-seconds 0"
# shellcheck disable=SC2086 # these are words
start_steady $options
check "the first value is stored" ask_retrying 201 -X PUT -d 0 "$url_1/keys/first"

# Which node is asked for what: PUT, DELETE or a compaction.
awk -v seed="$seed" 'BEGIN {
	srand(seed)
	for (n = 1; n <= 300; n++) {
		what = n % 60 == 0 ? "POST" : rand() < 0.8 ? "PUT" : "DELETE"
		print what, 1 + int(3 * rand()), "k" int(20 * rand())
	}
}' >"$work/plan"

# The revisions and values of all writes. One curl sends the requests between two compactions.
n=0
requests=()
: >"$work/written"
while read -r what node key; do
	n=$((n + 1))
	url=url_$node
	request=(--next -s -o /dev/null -X "$what" "${!url}/keys/$key")
	case $what in
	PUT)
		printf -v value "%0$((n % 90 + 10))d" $n
		requests+=("${request[@]}" -d "$value" -w "%header{etag} $value\n")
		;;
	DELETE) requests+=("${request[@]}") ;;
	POST)
		command curl --fail-early "${requests[@]:1}" >"$work/etags"
		sed -n 's/^"\([0-9]*\)"/\1/p' "$work/etags" >>"$work/written"
		requests=()
		catch_up
		for node in 1 2 3; do
			check "compaction $n succeeds" ask_retrying 200 -X POST \
				"$(url_of "$node")/compact"
		done
		;;
	esac
done <"$work/plan"
check "most writes have succeeded" [ "$(wc -l <"$work/written")" -gt 150 ]

# known N: the values that node N knows, as in $work/written.
known() {
	cat "$work/store$1"/logs/*.log "$work/store$1"/history/*.log |
		grep '"cmd":"Set".*"key":"k' |
		sed 's/^{"seq":\([0-9]*\),.*"value":"\([0-9]*\)".*/\1 \2/' | sort -nu
}
sort -n "$work/written" >"$work/wanted"
for node in 1 2 3; do
	has_all() {
		known $node >"$work/known" && cmp -s "$work/known" "$work/wanted"
	}
	check "node $node has all values" wait_for has_all
	check "node $node has an archive" ls "$work/store$node/history/"*.log >"$work/files"
done

# The others forget what node 3 lacks, so it copies the store.
stop TERM 3
: >"$work/store3/history/1-00000000.log"
for node in 1 2; do
	for value in 1 2 3; do
		check "the key is overwritten" \
			ask_retrying 204 -X PUT -d $value "$(url_of $node)/keys/first"
	done
	check "node $node compacts fully" \
		ask_retrying 200 -X POST "$(url_of $node)/compact?full"
done
check "a write follows the compactions" ask_retrying 204 -X PUT -d 4 "$url_1/keys/first"
seq=$(sed -n 's/^etag: "\([0-9]*\)".*/\1/ip' "$work/head")
check "that value is replaced" ask_retrying 204 -X PUT -d 5 "$url_1/keys/first"
for node in 1 2; do
	check "node $node has the new value" has_value $node first 5
	check "node $node archives the old one" ask_retrying 200 -X POST "$(url_of $node)/compact"
done
# shellcheck disable=SC2086 # these are words
start_node 3 $options
check "node 3 copies the store" wait_for grep -q event=store_copied "$work/log3"
check "the install removes the old archive" [ -z "$(ls "$work/store3/history")" ]
says_since() {
	ask_retrying 200 "$url_3/stats"
	grep -q '"history_since":"20' "$work/body"
}
check "node 3 reports its history's horizon" wait_for says_since

# Commands ask the other nodes for what node 3 lacks.
expect 3 get first --at "$seq" --server "$url_3"
assert_stderr 'History not retained: .*; another node may have that history$'
expect 0 get first --at "$seq" --server "$url_3,$url_1"
assert_stdout 4
expect 0 export --at "$seq" --server "$url_3,$url_1"
check "the export has the value of that time" has out '"first".*"value":"4"'
expect 0 undo --prefix first --at "$seq" --server "$url_3,$url_1"
assert_stdout 'sets 1\nremoves 0\nconflicts 0\n'
check "node 3 has the old value again" has_value 3 first 4

# If no named node has the history, the first 410 is the error.
expect 3 undo --at 3 --server "$url_3,$url_1,$url_2"
assert_stderr "$url_3: History not retained: .*history$"
stop TERM 2
expect 3 undo --at "$seq" --server "$url_3,$url_2"
assert_stderr "$url_3: History not retained: .*; also failed: $url_2$"
expect 3 undo --at "$seq" --server "$url_2,$url_3"
assert_stderr "$url_3: History not retained: .*; also failed: $url_2$"

finish
