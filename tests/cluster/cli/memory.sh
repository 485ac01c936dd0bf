#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: nodes with little memory forward and replicate the largest transaction, also to a
# follower that catches up. A leader whose memory is in use refuses a forwarded transaction with
# 503, but takes forwarded values, and gets all memory back.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

cd "$work" || exit 1
text=$(printf '%0380d' 7)
seq 10000 | sed "s/.*/{\"cmd\":\"Set\",\"key\":\"t&\",\"value\":\"$text\"}/" | paste -sd, |
	sed 's/.*/[&]/' >transaction
head -c 3000000 /dev/urandom >value
printf '{"a":"%0900000d"}' 1 >document
mkfifo arriving
export ARYAVARTH_MEMORY_BYTES=16M
start_steady

# forwards STATUS METHOD PATH FILE: a follower answers this request with STATUS.
forwards() {
	[ "$(command curl -s -o body -w '%{http_code}' -X "$2" --data-binary "@$4" \
		-H 'Content-Type: application/json' "$follow_url$3")" = "$1" ]
}

# leader_holds CONDITION: about the bytes of the leader's requests.
leader_holds() {
	command curl -s "$(url_of "$leader")/stats" | jq -e ".flight_bytes $1" >/dev/null
}

signal TERM "$other"
await_node_exit "$other" 0

command curl -s -o /dev/null -X POST -T - -H 'Content-Length: 4194304' -H Transfer-Encoding: \
	-H 'Content-Type: application/json' "$(url_of "$leader")/changes" <arriving &
client=$!
exec 3>arriving
head -c 4000000 transaction >&3
check "an unfinished request holds the leader's memory" wait_for leader_holds '> 3500000'
check "the transaction is refused" forwards 503 POST /changes transaction
check "the problem names the leader's memory" grep -q "leader's memory" body
check "a value is stored meanwhile" forwards 201 PUT /keys/value value
kill "$client"
wait "$client" || true
exec 3>&-
check "the request has ended" wait_for leader_holds '== 0'

# A follower waits only 10 s for the result, which a slow build on a busy host may miss.
check "the transaction is stored alone" wait_for forwards 200 POST /changes transaction
check "a document is stored" forwards 201 PUT /keys/document document
check "the document is patched" forwards 200 PATCH /keys/document document
check "the leader has its memory back" wait_for leader_holds '== 0'

start_node "$other"
for node in "$follower" "$other"; do
	check "node $node has the transaction" wait_for has_value "$node" t10000 "$text"
	check "node $node has the value" wait_for has_file "$node" value value
	check "node $node has the document" wait_for has_file "$node" document document
done
finish
