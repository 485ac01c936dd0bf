#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with default options, values fill nearly all of a volume or a quota, and deletes lead out
# again, also after a kill. Overwrites go on beside a stuck download, and with oversized segments.
# FILLED_VOLUMES has other volumes, each as TYPE:MIB (tests/lib/volumes.py). Those need root.
# FILLED_CASES selects cases.
# Tier: plain
# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../lib/mounts.sh"
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

for volume in ${FILLED_VOLUMES:-tmpfs:80}; do
	for case in ${FILLED_CASES:-brim stuck_download oversized}; do
		check "the case $case passes on $volume" \
			"$python" "$top/tests/durability/filled.py" "$aryavarth" "$volume" "$case"
	done
done
finish
