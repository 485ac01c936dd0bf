#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a signal reaches the command of `lock` once, whether it is sent to `lock`, to its process
# group, to every process, or by the terminal. The command keeps the terminal and job control.
# Tier: tsan_soak
# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../lib/python.sh"
need_python unittest
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

serve --dir "$work/data"
check "the signals arrive" env ARYAVARTH_SERVER="$server_url" \
	"$python" "$top/tests/cli/lock_signals.py" "$aryavarth"
finish
