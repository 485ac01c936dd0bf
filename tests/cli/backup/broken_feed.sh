#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `backup` repeats an increment once if its response breaks off. So it makes a full backup
# if a compaction purges tombstones during the download, as it does if they were purged before.
# `export --changes --store` fails then, and says why. So does a download of all keys that purges
# restart five times.
# Tier: tsan_soak
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

check "a broken increment is repeated" "$python" "$top/tests/cli/backup/broken_feed.py" "$aryavarth"
finish
