#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a test that takes longer than it may is ended, and its log says so.
# Tier: plain
set -euo pipefail

work=$(mktemp -d "${TMPDIR:-/tmp}/limit-test.XXXXXX")
trap 'rm -rf "$work"' EXIT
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
	[[ $status = 124 ]] || { echo "exit status $status: $command"; exit 1; }
	grep -q 'sending signal TERM' "$work/log" || { echo "it says nothing: $command"; exit 1; }
	grep -q '^seconds: [0-9]' "$work/log" || { echo "it has no seconds: $command"; exit 1; }
done
echo "ok"
