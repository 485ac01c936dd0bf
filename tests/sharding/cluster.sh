#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a prefix moves out of a cluster through any node, and every node proxies requests. The
# cluster stores its first placement only if all nodes support sharding. It takes a prefix from a
# single server or another cluster, and gives the keys higher revisions. No node archives the values
# that have moved. A membership change prints how to correct the routes.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck disable=SC2154 # set by shell.sh and cluster.sh

# refuses PATTERN ARGUMENT...: the command move fails, and says so.
refuses() {
	refusal=$1
	shift
	expect 3 move "$@"
	assert_stderr "$refusal"
}

# gets STATUS ARGUMENT...: as ask, which must succeed.
gets() {
	check "status $*" ask_retrying "$@"
}

# knows_versions URL: that node has heard the versions of all three.
knows_versions() {
	[ "$(curl -s "$1/cluster" | grep -o '"version":"[^"]' | wc -l)" -eq 3 ]
}

await_versions() {
	for url in "$url_1" "$url_2" "$url_3"; do
		check "$url has heard all nodes" wait_for knows_versions "$url"
	done
}

start_steady
check "an unsharded cluster says nothing of routes" [ ! -s "$work/err" ]
await_versions
serve --dir "$work/single" --listen "$host:7080"
single=$server_url
gets 201 -X PUT -d one "$lead_url/keys/p/1"
gets 201 -X PUT -d two "$single/keys/q/1"

# ---- What is refused leaves everything as it was ----
refuses 'empty' q/ --server "$single" --to "$follow_url"
gets 200 "$single/places"
check "the placement map is empty" has body '^{}$'
gets 204 -X DELETE "$single/keys/q/1"
# After their start, two nodes have not heard of the third one. They restart in turn, as
# followers, so that no election is needed.
stop TERM 3
stop TERM 2
start_node 2
check "node 2 is back" wait_for are_ready 2
gets 404 "$url_2/keys/aryavarth:places"
expect 0 cluster lead "$host:7072" --server "$url_1" --timeout-ms 20000
stop TERM 1
start_node 1
check "two nodes are ready" wait_for are_ready 1 2
refuses "$host:7073 is missing" p/ --server "$url_1" --to "$single"
start_node 3
check "all nodes are ready again" wait_for are_ready 1 2 3
await_versions
for url in "$url_1" "$url_2" "$url_3"; do
	gets 404 "$url/keys/aryavarth:places"
done

# ---- Through a follower ----
find_roles
expect 0 move p/ --server "$follow_url" --to "$single"
for url in "$url_1" "$url_2" "$url_3" "$single"; do
	gets 204 -X PUT -d "$url" "$url/keys/p/1"
	gets 200 "$single/keys/p/1"
	check "$url has proxied the write" has body "^$url\$"
	check "places sees one cluster at $url" wait_for "$aryavarth" places --server "$url"
done
gets 201 -X PUT -d three "$single/keys/other"
gets 200 "$other_url/keys/other"
gets 200 -d '[{"cmd":"Set","key":"p/2","value":"x"}]' "$other_url/changes"
gets 204 -X DELETE "$single/keys/p/2"
for url in "$url_1" "$url_2" "$url_3"; do
	gets 404 "$url/keys/absent"
done
for number in 1 2 3; do
	expect 0 compact --server "$(url_of "$number")"
	check "node $number has the deletes" grep -q -r '"key":"p/1"' "$work/store$number"
	grep -r '"value":"one"' "$work/store$number" && fail "node $number keeps a moved value"
done

# moves_up FROM TO: moves p/. Afterwards no node accepts the ETag that p/1 had.
moves_up() {
	gets 200 "$1/keys/p/1"
	old=$(sed -n 's/^etag: "\(.*\)".*/\1/ip' "$work/head")
	expect 0 move p/ --server "$1" --to "$2"
	for url in "$url_1" "$url_2" "$url_3" "$single"; do
		gets 412 -X PUT -d stale -H "If-Match: \"$old\"" "$url/keys/p/1"
		gets 200 "$url/keys/p/1"
		check "$url has the value" has body "^$single\$"
		new=$(sed -n 's/^etag: "\(.*\)".*/\1/ip' "$work/head")
		check "revision $new is far above $old" [ "$new" -gt $((old + (1 << 31))) ]
	done
}

# ---- A move back into the cluster ----
moves_up "$single" "$follow_url"
moves_up "$other_url" "$single"

# ---- A full shard takes no values, and gives a prefix away ----
# restart_single ARGUMENT...
restart_single() {
	stop_server TERM
	serve --dir "$work/single" --listen "${single#http://}" "$@"
}
gets 201 -X PUT -d four "$lead_url/keys/r/1"
restart_single --disk-reserve-bytes 1PiB
gets 507 -X PUT -d full "$single/keys/p/2"
refuses 'disk is full' r/ --server "$lead_url" --to "$single"
gets 204 -X PUT -d five "$single/keys/r/1"
moves_up "$single" "$follow_url"
restart_single
moves_up "$lead_url" "$single"

# ---- From one cluster to another, a reply has the owner's revision only ----
restart_single --peers "$host:7074" --peer-address "$host:7074"
check "the first cluster reaches the second" \
	wait_for curl -sf -D "$work/head" "$lead_url/keys/p/1"
[ "$(count -i '^aryavarth-seq:' "$work/head")" = 1 ] || fail "revisions: $(cat "$work/head")"

# ---- Between two clusters ----
moves_up "$single" "$follow_url"
moves_up "$lead_url" "$single"

# ---- A change of members prints the line that corrects the routes ----
# set_line URLS FLAGS: the last command has printed the line for these addresses, which ends with
# FLAGS. Sets $line.
set_line() {
	line=$(sed -n 's/^ *aryavarth \(places --set\)/\1/p' "$work/err")
	case $line in
	"places --set "[0-9]*" $1 --server $url_1$2") ;;
	*) fail "no line for $1: $(cat "$work/err")" ;;
	esac
}
transfer_leadership 1 "$url_1"
peers=$peers,$host:7076
start_node 6
url_6=$(url_of 6)
expect 0 cluster replace "$host:7073" "$host:7076" --server "$url_1" --timeout-ms 20000
set_line "$url_1,$url_2,$url_6" ''
has_replaced() {
	are_ready 6 && curl -sf "$url_1/cluster" >"$work/body" && ! grep -q :7073 "$work/body"
}
check "node 6 has replaced node 3" wait_for has_replaced
stop KILL 3
# `places` finds the members too, if the only route names the node that has left.
id=$(echo "$line" | cut -d ' ' -f 3)
gets 204 -X PUT -d "{\"\":{\"state\":\"away\",\"at\":\"$url_3\",\"store\":$id}}" "$single/places"
expect 1 places --server "$url_1" --timeout-ms 60000
set_line "$url_1,$url_2,$url_6" ' --timeout-ms 60000'
# shellcheck disable=SC2086 # these are words
expect 0 $line
expect 0 places --server "$single"
# Another service at the guessed address of a node gets no token.
stop KILL 6
python3 -c '
import http.server, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        print("asked", self.headers["Authorization"], flush=True)
        self.send_error(401)
http.server.HTTPServer.server_bind = http.server.socketserver.TCPServer.server_bind
server = http.server.HTTPServer((sys.argv[1], 7176), Handler)
print("listening", flush=True)
server.serve_forever()' "$host" >"$work/service" 2>/dev/null &
check "the other service listens" wait_for grep -q listening "$work/service"
gets 204 -X PUT -d "{\"\":{\"state\":\"away\",\"at\":\"$url_3\",\"store\":$id}}" "$single/places"
expect 1 places --server "http://admin:secret@${url_1#http://}"
check "the other service gets no token" [ "$(grep asked "$work/service" | sort -u)" = "asked None" ]

# ---- A full cluster gives a prefix away, also its first one ----
stop_server TERM
expect 0 set --dir "$work/store5" s/1 six
expect 0 set --dir "$work/store5" t/1 seven
peers=$host:7075
start_node 5 --disk-reserve-bytes 1PiB
check "the full cluster has a leader" wait_for grep -q 'event=leader' "$work/log5"
gets 507 -X PUT -d full "$(url_of 5)/keys/s/2"
serve --dir "$work/empty"
expect 0 move s/ --server "$(url_of 5)" --to "$server_url"
gets 200 "$(url_of 5)/keys/s/1"
gets 507 -X PUT -d full "$(url_of 5)/keys/t/2"
finish
