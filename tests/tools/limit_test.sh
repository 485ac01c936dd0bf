#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a test that takes longer than it may is ended, and its log says so.
# Tier: plain
set -euo pipefail
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

unset MAKEFLAGS MAKELEVEL MFLAGS
cd "${abs_top_builddir:?}"
# shellcheck disable=SC2016 # variables of make
make -s --eval='said: ; @: $(info $(LOG_COMPILER)|$(SH_LOG_COMPILER))' \
	said TEST_SECONDS_MAX=0.1 >"$work/said"
IFS='|' read -r program script <"$work/said"
echo 'exec sleep 600' >"$work/script"
for command in "$program sleep 600" "$script $work/script"; do
	status=0
	bash -c "$command" 2>"$work/log" || status=$?
	[[ $status = 124 ]] || fail "exit status $status: $command"
	grep -q 'sending signal TERM' "$work/log" ||
		fail "the log does not name the timeout: $command"
	grep -q '^seconds: [0-9]' "$work/log" || fail "the log lacks the seconds: $command"
done
finish
