#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: at --memory-bytes, each way to add a key gets 507 memory-full, and the node stays ready.
# A move and a delete lead out. A backup restores into the same limit. In a cluster the leader
# decides, and a follower with less memory warns. An undo succeeds if its result fits.
# Tier: plain
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

for name in node undo cluster; do
	[[ $name != cluster ]] || has_cluster_support || continue
	check "the case $name passes" \
		"$python" "$top/tests/durability/memory_full.py" "$aryavarth" "$name"
done
finish
