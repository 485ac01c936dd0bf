#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a proxied wait or stream ends at both stores when its client leaves. A client that has
# only stopped sending gets the reply that the owner would give it.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1
start a
start b
move p/ "$url_a" "$url_b"
ask 201 -X PUT -d one "$url_a/keys/p/1"
head -c 3000000 /dev/zero | tr '\0' x >long
ask 201 -T long "$url_a/keys/p/long"

# half_closed TARGET HEADER: sends a GET, shuts down that direction, and reads the reply.
half_closed() {
	/usr/bin/python3 - "$host" "${url_a##*:}" "$@" >reply <<-'END' || fail "no reply for $1"
		import socket, sys
		host, port, target, header = sys.argv[1:]
		client = socket.create_connection((host, int(port)), timeout=30)
		client.sendall(f"GET {target} HTTP/1.0\r\n{header}\r\n\r\n".encode())
		client.shutdown(socket.SHUT_WR)
		sys.stdout.buffer.write(client.makefile("rb").read())
	END
}

half_closed /keys/p/none 'Prefer: wait=50'
check "a wait for a key ends" grep -q '^HTTP/1.. 404' reply
half_closed /keys/p/1 'Prefer: wait=50'
check "a value that exists is sent" grep -qx one reply
half_closed /keys/p/long 'Prefer: wait=50'
check "a long value is sent whole" sh -c 'tail -n 1 reply | cmp -s - long'
half_closed '/changes?prefix=p/' 'Accept: */*'
check "a backup is sent whole" sh -c 'tail -n 1 reply | grep -q Mark'

# ---- With one free connection slot, a client that has left must not keep it ----

stop TERM a
start a --connections-max 2 --threads 1 --header-timeout-ms 600000

# An older connection takes the other slot. It must not delay the end of newer ones. It has begun a
# second request, or it would be evicted as idle.
/usr/bin/python3 - "$host" "${url_a##*:}" >idle <<-'END' &
	import socket, sys
	client = socket.create_connection((sys.argv[1], int(sys.argv[2])))
	client.sendall(b"GET /places HTTP/1.1\r\nHost: localhost\r\n\r\nGET / HTTP/1.1\r\n")
	while data := client.recv(4096):
	    print(data, flush=True)
END
check "an idle client has a slot" wait_for grep -q 'HTTP/1.1 200' idle

has_watchers() {
	command curl -qsS "$url_b/metrics" | grep -qx "aryavarth_watchers $1"
}

is_served() {
	command curl -qsSf "$url_a/places"
}

# leaves NAME ARGUMENT...: a client waits until the owner has its request, and is killed. It gets
# 503 until the store has seen the end of the previous connection.
leaves() {
	leaves_name=$1
	shift
	env curl -qsSN --retry 10 "$@" >/dev/null 2>&1 &
	client=$!
	check "$leaves_name begins" wait_for has_watchers 1
	# A heartbeat of the owner would reveal that the client has left.
	kill -STOP "$pid_b"
	end_process TERM $client 143
	check "$leaves_name frees its connection" wait_for is_served
	kill -CONT "$pid_b"
	check "$leaves_name ends at the owner" wait_for has_watchers 0
}

leaves "a stream" "$url_a/changes?prefix=p/&follow"
leaves "a long poll" -H 'Prefer: wait=50' "$url_a/changes?prefix=p/&after=now"
check "clients that leave cause no warning" sh -c '! grep reply_cut_off loga'

# ends_by_close NAME TARGET: an HTTP/1.0 client reads a streamed reply up to the connection's end.
ends_by_close() {
	check "$1 is sent" wait_for command curl -qsSf --http1.0 -o reply "$url_a$2"
	check "$1 frees its connection" wait_for is_served
}

ends_by_close "a proxied backup" '/changes?prefix=p/'
check "a long value is stored" wait_for command curl -qsSf -T long "$url_a/keys/local"
check "the slot is free again" wait_for is_served
ends_by_close "a point-in-time backup" '/changes?prefix=local&at=0s'

# The owner fails in the middle of a reply.
env curl -qsSN --retry 10 "$url_a/changes?prefix=p/&follow" >stream 2>/dev/null &
client=$!
check "a stream begins" wait_for test -s stream
kill -9 "$pid_b"
check "a stream that is cut off fails" await_exit 18 $client
check "a stream that is cut off frees its connection" wait_for is_served
finish
