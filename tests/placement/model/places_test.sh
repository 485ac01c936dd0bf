#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: whatever happens while a prefix moves between stores, it has one owner at most, with the
# last acknowledged value, and repairs leave no loop of routes. The models that show this find each
# planted bug. ARYAVARTH_MODEL=all explores all cases.
# Tier: plain
set -euo pipefail

# shellcheck source=tests/lib/python.sh
. "$(dirname "$0")/../../lib/python.sh"
need_python collections
size=--small
[[ ${ARYAVARTH_MODEL-} != all ]] || size=
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

for model in places.py routes.py; do
	model=$top/tests/placement/model/$model
	# shellcheck disable=SC2086 # it may be no word at all
	"$python" "$model" $size -
	while read -r bug _; do
		is_sampled || continue
		status=0
		# shellcheck disable=SC2086
		"$python" "$model" $size "$bug" >/dev/null || status=$?
		[[ $status = 1 ]] ||
			{ echo "FAILED: the model does not find '$bug' ($status)"; exit 1; }
	done < <("$python" "$model" --list)
done
echo "ok"
