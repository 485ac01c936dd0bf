#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a client is refused for memory only when memory is short, and that is logged and counted.
# Waiters, watchers and one user leave room for others. Memory comes back from clients that make no
# progress, and from waiters and watchers only for the keys.
# Tier: asan
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

(($(ulimit -Hn) >= 8192)) || { echo "skipped: fewer than 8192 files may be open"; exit 77; }
detect_jwts
for name in waiters reserve watchers unread_watchers reader_among_stalled idle_connections \
	uploads user; do
	[[ $name != user || $HAS_JWTS = yes ]] || continue
	check "the case $name passes" \
		"$python" "$top/tests/durability/memory_clients.py" "$aryavarth" "$name"
done
finish
