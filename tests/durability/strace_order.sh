#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with `always`, the reply to a write leaves the server after the fdatasync that made it
# durable, with all parts of a large value, in whichever logs they are. After a failed fdatasync
# the write is never acknowledged.
# Watched from outside, at the system calls. Skipped (77) where processes cannot be traced.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

command -v strace >/dev/null 2>&1 || { echo "skipped: no strace here"; exit 77; }
strace -o /dev/null true 2>/dev/null || { echo "skipped: no tracing here"; exit 77; }
# A leak checker traces too, and two tracers are one too many.
export LSAN_OPTIONS=detect_leaks=0

# start_traced ARGUMENT...: a server under strace with these arguments. Its own are in $options.
options=()
start_traced() {
	spawn serve strace -f -o "$work/trace" -s 400 \
		-e trace=pwrite64,fdatasync,sendto,sendmsg,sendfile,writev,write "$@" \
		"$aryavarth" serve --dir "$work/data" --listen "$host:0" --threads 1 "${options[@]}"
	tracer=$!
	await_event serve serving $tracer
	server_url=$(url_in serve)
}

# stop_traced STATUS: the server and strace exit with this status. The trace is then complete.
stop_traced() {
	pkill -P "$tracer"
	await_exit "$1" "$tracer"
}
# A killed strace would leave its server running.
at_exit 'for tracer in $(pgrep -P $$); do pkill -KILL -P "$tracer"; done'

# put STATUS KEY
put() {
	ask "$1" -X PUT --data-binary "value of $2" "$server_url/keys/$2"
}

start_traced
for key in one two three four five; do
	put 201 "$key"
done
stop_traced 0
# For each PUT the order must be: its line written, an fdatasync that returned 0, its 201 sent.
awk '
	/pwrite64\(.*"cmd\\":\\"Set\\"/ { written++; synced = 0 }
	/fdatasync(\(| resumed).*= 0/ { synced = 1 }
	/HTTP\/1.1 201/ { if (!synced) early++; acknowledged++ }
	END {
		printf "%d lines written, %d acknowledged, %d of them before their sync\n",
			written, acknowledged, early
		exit !(written == 5 && acknowledged == 5 && early == 0)
	}' "$work/trace" || fail "an acknowledgement came before its sync, or was not seen"

rm -rf "$work/data"
# Nothing is synced unless it is asked for, but a log that is full.
options=(--durability never --rotate-bytes 1MiB)
start_traced -y
head -c 5000000 /dev/urandom >"$work/large"
ask 201 -T "$work/large" "$server_url/keys/large?durability=always"
stop_traced 0
awk '
	function path_in(line) {
		sub(/^[^<]*</, "", line)
		sub(/>.*/, "", line)
		return line
	}
	/ pwrite64\([0-9]+<[^>]*\.log>/ { dirty[path_in($0)] = 1; logs[path_in($0)] = 1 }
	/ fdatasync\([0-9]+</ { of[$1] = path_in($0) }
	/fdatasync(\(| resumed).*= 0/ { delete dirty[of[$1]] }
	/HTTP\/1.1 201/ { for (path in dirty) early++; acknowledged++ }
	END {
		for (path in logs) count++
		printf "%d logs written, %d acknowledged, %d logs not synced by then\n",
			count, acknowledged, early
		exit !(count > 2 && acknowledged == 1 && early == 0)
	}' "$work/trace" || fail "a large value was acknowledged before all of it was synced"

rm -rf "$work/data"
options=()
# The first group syncs once; then the segment's disk fails, for ever.
start_traced -P "$(cd "$work" && pwd -P)/data/logs/0.log" -e inject=fdatasync:error=EIO:when=2+
put 201 before
put 500 during
put 503 after
serves before 'value of before' "$server_url"
ask 503 "$server_url/readyz"
stop_traced 3
injected=$(count 'fdatasync.*EIO.*INJECTED' "$work/trace")
[ "$injected" = 1 ] || fail "a failed sync was tried again: $injected failures"
finish
