#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: an empty store serves no key until its restore has finished, even if the command and the
# server are killed. `verify` and `backup` refuse it. A repeated restore ends that, and so does the
# removal of the restore flag. Imports and clients set no flag, and no undo by time returns to it.
# Tier: tsan_soak
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

detect_jwts
has_cluster_support && clusters=yes || clusters=no
check "a half-restored store awaits data" \
	"$python" "$top/tests/cli/backup/killed_restore.py" "$aryavarth" $clusters
finish
