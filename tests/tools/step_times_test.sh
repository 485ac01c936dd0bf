#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a run names each step that needs half as much processor time again as is recorded, and
# still passes. Only a whole run that has passed renews the table. TESTING.md has each step.
# Tier: plain
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

cd "$work" || exit 1
mkdir script
cp -R "$top/script/lib" script
cat >run <<'END'
. script/lib/steps.sh
set -uo pipefail
times_page=page.md
# The shell's `time` reports the user and system seconds that the test has set.

# Is long.
step_long() {
	TIMEFORMAT="1 $LONG 20"
}
# Is short.
step_short() {
	TIMEFORMAT="1 $SHORT 0" && return "${STATUS-0}"
}
if [[ $1 = --record ]]; then
	record_times build/logs ^long +short
else
	run_steps logs "$@"
fi
END
head=('| step | what it does | processor time |' '|---|---|--:|')
other=('' '| `long` | another table | 0:01 |')
printf '%s\n' Before. "${head[@]}" '| `gone` | Was. | 9:00 |' "${other[@]}" >page.md
exits 1 bash run --record 2>err
has err 'long has not passed'

LONG=80 SHORT=2 bash run ^long +short >out
bash run --record
printf '%s\n' Before. "${head[@]}" '| `long` | Is long. | 1:40 |' '| `short` | Is short. | 0:02 |' \
	'| all | | 1:42 |' "${other[@]}" >wanted
check "the table is renewed, and the rest of the page stays" diff wanted page.md

LONG=129 SHORT=11 bash run ^long +short >out
equals "the steps that are named below the bounds" "$(count SLOWER out)" 0
LONG=130 SHORT=12 bash run ^long +short >out
has out '^SLOWER: the step long needed 2:30 .* has 1:40$' '^SLOWER: the step short '
equals "the last line" "$(tail -n 1 out)" '0 passed, 0 failed'

LONG=1 SHORT=1 STATUS=1 exits 1 bash run ^long +short >out
exits 1 bash run --record 2>err
check "a failed run leaves the table" diff wanted page.md

sed -n 's/^| `\(.*\)` | .* | [0-9]*:[0-9][0-9] |$/\1/p' "$top/docs/internals/TESTING.md" >rows
equals "the steps that have a row in TESTING.md" "$(sort rows | xargs)" \
	"$(bash "$top/.ci/run" --list | cut -d ' ' -f 1 | sort | xargs)"
finish
