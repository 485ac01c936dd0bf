#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with default options, a server follows the memory limit of its container when that
# changes. It survives another program, an export, slow downloads and proxied watchers in that
# container, also after an idle time without samples. Without /proc/meminfo it still knows a limit.
# Needs root and cgroups.
# Tier: plain
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python yaml jsonschema
# shellcheck source=tests/lib/job.sh
. "$(dirname "$0")/../lib/job.sh"

PYTHONPATH+=:$top/tests/small
"$python" -c 'import cgroups; exit(not cgroups.prepare_host())' || exit 77
for name in changed_limit idle neighbor export downloads proxied_watchers hidden_meminfo; do
	check "the case $name passes" "$python" "$top/tests/jobs/shared_box.py" "$aryavarth" "$name"
done
finish
