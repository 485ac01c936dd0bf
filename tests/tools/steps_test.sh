#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: .ci/run and script/soak add up their steps, and fail if any step fails, dies or does not
# run, in whichever row it is and whatever an earlier run has left. The summary names failed tests.
# A quick check that fails ends the run. Another step that fails is repeated alone, which changes no
# verdict. --list describes every step in one line.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
mkdir script
cp -R "$top/script/lib" script
cat >run <<'END'
. script/lib/steps.sh
set -uo pipefail
step_good() { echo '2 passed, 0 failed'; }
step_later() { touch later; }
step_bad() {
	case $HOW in
	counts) say 'FAILED: a_test; its log is a.log' && echo '0 passed, 1 failed' ;;
	prints) echo 'seed 1 FAILED: a_test; its files are in a' && false ;;
	judges) python3 -Bc 'import failures; failures.print_verdict("a", ["why"]); exit(1)' ;;
	fails) false ;;
	once) [[ -e failed ]] || { touch failed && echo 'the first try' && false; } ;;
	repeats) echo >>tries && say 'REPEATED: a_test failed again; see a.log' && false ;;
	slowly) echo >>tries && TIMEFORMAT='601 0 0' && false ;;
	dies) die "no root" ;;
	esac
}
run_steps logs "$@"
END

# ends STATUS LAST-LINE STEP...
ends() {
	status=0
	bash run "${@:3}" >out 2>&1 || status=$?
	[[ $status = "$1" && $(tail -n 1 out) = "$2" ]] || fail "$HOW, ${*:3}: $(cat out)"
}
for row in '' + -; do
	HOW=passes ends 0 '2 passed, 0 failed' "${row}bad" "${row}good"
	for how in counts fails dies; do
		HOW=$how ends 1 '2 passed, 1 failed' "${row}bad" "${row}good"
	done
	HOW=counts ends 1 '0 passed, 1 failed' "${row}bad"
	has out '^    FAILED: a_test$' '^REPEATED: the step bad failed again alone$'
	rm -f failed
	HOW=once ends 1 '2 passed, 1 failed' "${row}bad" "${row}good"
	has out '^REPEATED: the step bad passed alone'
	has build/logs/bad.log 'the first try'
done
HOW=repeats ends 1 '0 passed, 1 failed' bad
has out '^    REPEATED: a_test failed again$'
HOW=slowly ends 1 '0 passed, 1 failed' bad
has out 'bad was not repeated'
equals "the tries of a step that repeats its tests, and of a slow one" "$(wc -l <tries)" 2
HOW=prints ends 1 '0 passed, 1 failed' bad
has out '^    seed 1 FAILED: a_test$'
HOW=judges PYTHONPATH=$top/tests/lib ends 1 '0 passed, 1 failed' bad
has out '^    FAILED: a: why$'

for row in '' + -; do
	HOW=fails ends 1 '2 passed, 1 failed' "${row}later" ^good ^bad ^later
	check "no step starts after a failed quick check" [ ! -e later ]
	has out '^A quick check has failed'
done
HOW=passes ends 0 '2 passed, 0 failed' ^good ^bad later
check "the steps follow quick checks that pass" [ -e later ]
equals "the quick checks of .ci/run" "$(grep -o '\^[a-z]\+' "$top/.ci/run" | sort | xargs)" \
	'^analyze ^description ^format ^scripts ^tidy'

cat >list <<'END'
. script/lib/steps.sh
# The summary.
# A remark.
step_described() { echo ran; }
step_bare() { echo ran; }
list_steps -bare +described
END
equals "the list of steps" "$(bash list | tr -s ' ')" $'bare \ndescribed The summary.'
for runner in .ci/run script/soak; do
	bash "$top/$runner" --list >steps
	check "$runner lists its steps" [ "$(wc -l <steps)" -ge 20 ]
	grep -vxE '[a-z0-9_ ]{14}[A-Z].{,84}\.' steps && fail "$runner: a step lacks a summary"
done
finish
