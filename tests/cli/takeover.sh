#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a server with --wait-lock takes over the port and directory when the old server exits,
# with every acknowledged write. A signal ends the wait at once.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# begin_next ARGUMENT...: starts the server that waits; its messages are in `next`.
begin_next() {
	launch next --dir store "$@"
	next_pid=$!
	check "the new server logs that it waits" wait_for grep -q event=waiting next
}

# The old server ends, and the waiting one takes its place.
take_over() {
	stop_server TERM
	server_pid=$next_pid
	check "the new server takes over" wait_for grep -q event=serving next
}

# The same port: the old server answers until it ends, then the new one does.
serve --dir store --listen "$host:7080"
check "the old server stores" curl -sSf -o put -X PUT --data-binary old "$server_url/keys/k"
begin_next --listen "${server_url#http://}" --wait-lock 60s
check "the new server waits for the port" grep -q 'event=waiting.*already in use' next
expect 0 health --server "$server_url"
take_over
check "the value is there" [ "$(curl -s "$server_url/keys/k")" = old ]

# Another port, as in another container: it is alive, but not ready.
begin_next --wait-lock 60s
next_url=$(url_in next)
check "the new server waits for the directory" grep -q 'event=waiting.*locked by process' next
check "the waiting server is live" curl -sSf -o live "$next_url/livez"
expect 1 health --server "$next_url"
assert_stderr 'another process has the directory open'
check "the old server is ready" "$aryavarth" health --server "$server_url"
take_over
check "the value is still there" [ "$(curl -s "$next_url/keys/k")" = old ]

# A signal ends the waiting, for the directory and for the port.
for address in 127.0.0.1:0 "${next_url#http://}"; do
	begin_next --listen "$address" --wait-lock 1h
	check "SIGTERM ends the waiting" end_process TERM "$next_pid"
done

# When the time is over it gives up, and without the option at once.
for words in '--wait-lock 1' ''; do
	# shellcheck disable=SC2086
	expect 3 serve --dir store --listen 127.0.0.1:0 $words
	assert_stderr "event=open_failed.*locked by process $server_pid"
	# shellcheck disable=SC2086
	expect 3 serve --dir other --listen "${next_url#http://}" $words
	assert_stderr 'event=listen_failed.*choose another port with --listen'
done
stop_server TERM
finish
