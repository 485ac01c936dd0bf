#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/server builds and serves, also in a folder with a blank in its name and when it is
# started with sh. It says when a store is new, and what to do if it cannot serve.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

# The project without its sources. All that it builds is the program that is tested.
mkdir -p "$work/a project/script/lib"
cd "$work/a project" || exit 1
cp "$top/script/server" script
cp "$top"/script/lib/*.sh script/lib
echo 'exit 0' >script/bootstrap
cat >configure <<'END'
#!/bin/sh
touch config.status
printf 'all:\n\tln -sf "$$PROGRAM" aryavarth\n' >Makefile
END
chmod +x script/* configure
PROGRAM=$aryavarth
export PROGRAM

# Runs script/server until it serves. Its process becomes the server.
start_script() {
	: >"$work/serve"
	sh script/server --listen 127.0.0.1:0 >"$work/serve" 2>&1 </dev/null &
	server_pid=$!
	wait_for grep -q 'To try it' "$work/serve" || fail "the server does not serve"
	server_url=$(sed -n 's/^Aryavarth serves at \([^ ]*\) .*/\1/p' "$work/serve")
}

start_script
check "the script announces a new store" grep -q 'the store in "./data" is new' "$work/serve"
check "the server accepts a write" \
	curl -sSf -o "$work/reply" -X PUT -d hello "$server_url/keys/greeting"

# refused PATTERN VARIABLE=VALUE... ARGUMENT...: script/server ends, and says PATTERN.
refused() {
	refused_pattern=$1
	shift
	status=0
	env "$@" >"$work/out" 2>&1 </dev/null || status=$?
	[ "$status" -ne 0 ] || fail "script/server succeeds with: $*"
	# The messages come through another process.
	wait_for grep -q -e "$refused_pattern" "$work/out" || {
		fail "script/server does not print '$refused_pattern':"
		cat "$work/out"
	}
}
port=${server_url##*:}
refused "PORT=$((port + 1)) script/server --dir data-2" PORT="$port" script/server
refused "PORT=8081 script/server --dir data-2" script/server --listen 127.0.0.1:0
refused 'PORT must be a number from 1' PORT=high script/server

stop_server TERM
start_script
check "the store is not new any more" [ "$(count 'is new' "$work/serve")" -eq 0 ]
stop_server TERM

if obeys_permissions; then
	chmod a-w build/server
	refused 'copy the project to a folder of yours' script/server
fi
finish
