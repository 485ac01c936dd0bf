#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: if a step of .ci/run or script/soak hangs, in whichever row, the run fails at its
# deadline. It names the step, shows its output and its processes, and ends them.
# Tier: plain
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

cd "$work" || exit 1
mkdir script
cp -R "$top/script/lib" script
mkfifo never
cat >run <<'END'
. script/lib/steps.sh
set -uo pipefail
hang() {
	say "the last words"
	until grep -q 'last words' "$logs/${FUNCNAME[1]#step_}.log"; do command sleep 0.05; done
	bash -c 'echo $$ >pid; '"$1" culprit
}
step_good() { echo '2 passed, 0 failed'; }
step_later() { touch later; }
step_blocks() { hang 'read -r <never'; }
step_stops() { hang 'kill -s STOP $$; read -r <never'; }
# The step ends, but an orphan keeps its output open.
step_leaks() { (hang 'read -r <never' &); }
# The watchdog's clock stands still, until the hanging process exists. So no load can fail the test.
unset SECONDS
SECONDS=0
sleep() {
	command sleep 0.05
	[[ ! -s pid ]] || SECONDS=1000
}
run_steps logs "$@"
END

# run STATUS STEP...: without --foreground, the kernel itself would end a stopped process, because
# its process group is orphaned.
run() {
	rm -f pid later
	RUN_SECONDS_MAX=${limit-1000} exits "$1" \
		timeout --foreground 300 bash run "${@:2}" >out 2>&1
}

has_ended() {
	! grep -qs '^State:.[^Z]' "/proc/$(<pid)/status"
}

for step in blocks stops +blocks +stops -blocks -stops; do
	name=${step#[+-]} row=${step%"${step#[+-]}"}
	run 1 "${row}good" "$step" "${row}later"
	has out 'limit of 1000 seconds' "unfinished steps: $name later\$" 'the last words' \
		"^ *$(<pid) .* culprit\$" '^good  *ok' "^$name  *FAILED" '^later  *FAILED'
	equals "$step: the last line" "$(tail -n 1 out)" '2 passed, 3 failed'
	check "$step: no step starts after the deadline" [ ! -e later ]
	check "$step: the hanging process ends" wait_for has_ended
done

run 1 ^blocks later
has out 'unfinished steps: blocks later$' '^blocks  *FAILED'

run 1 leaks
has out 'limit of 1000 seconds'
kill "$(<pid)" 2>/dev/null || :

run 0 good +good
equals "the last line of a run that ends in time" "$(tail -n 1 out)" '4 passed, 0 failed'

limit=90m run 1 later
has out 'RUN_SECONDS_MAX must be a number of seconds, not 90m'
check "no step runs with a bad limit" [ ! -e later ]
finish
