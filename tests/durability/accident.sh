#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with default options, the delete of half of all data can be undone after a compaction and
# a restart, on a volume that is 70 % full, as one node and as three.
# ACCIDENT_VOLUMES has other volumes, each as TYPE:MIB:PERCENT. Any but tmpfs needs root.
# Tier: plain
# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../lib/mounts.sh"
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

for volume in ${ACCIDENT_VOLUMES:-tmpfs:48:70}; do
	for nodes in 1 3; do
		((nodes == 1)) || has_cluster_support || continue
		check "the undo succeeds with $nodes node(s) on $volume" \
			"$python" "$top/tests/durability/accident.py" "$aryavarth" \
			"$volume" "$nodes"
	done
done
finish
