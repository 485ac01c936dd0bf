#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/repeat finds the tests and steps of a diff, and runs each of them again and again
# beside two busy loops, until its rounds or its time are over. One failure fails the run.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/project.sh
. "$top/tests/lib/project.sh"

has_command git || exit 77
unset "${!GIT_@}" REPEAT_SECONDS
export GIT_CONFIG_GLOBAL=/dev/null REPEAT_ROUNDS=3
mkdir "$work/project"
cd "$work/project" || exit 1
make_project
mkdir -p .ci docker tests/{a,b,lib}
touch docker/check tests/lib/shared.sh

# write_test FILE LINE...
write_test() {
	printf '%s\n' '# Tier: plain' "${@:2}" >"tests/$1"
}
note_try='echo "$ARYAVARTH_SEED" >>'"$work/tries"
write_test a/old.sh '. tests/lib/shared.sh'
write_test a/moved.sh '# A test that only moves.'
write_test a/python.sh 'python3 "$here/cases.py"'
echo 'import parts' | tee tests/a/cases.py >tests/b/cases.py
echo '# Empty.' | tee tests/{a,b}/parts.py tests/b/found_by_pattern.py >tests/a/long
echo '/* Tier: asan */' >tests/a/unit_test.c
printf '%s\n' "$note_try" 'echo "1 passed, 0 failed" tests/b/cases.py' >tests/b/run
printf '%s\n' '. script/lib/steps.sh' 'step_b() {' 'bash tests/b/run' '}' 'run_steps ci "$@"' \
	>.ci/run
printf '%s\n' 'step_long() {' tests/a/long tests/b/run '}' >script/soak
git init -q
git add .
git -c user.name=test -c user.email=test@example.com commit -qm first

# chooses WHAT RUNNERS: the changes of the work tree choose these. Then they are taken back.
chooses() {
	equals "what $1 chooses" "$(bash script/repeat --list | xargs)" "$2"
	git reset -q --hard && git clean -qf tests
}
chooses 'no change' ''
write_test a/new.sh
echo '/* more */' >>tests/a/unit_test.c
chooses 'a new and a changed test' 'test tests/a/new.sh test tests/a/unit_test'
git mv tests/a/moved.sh tests/b
git rm -q tests/a/python.sh
sed -i 's/Tier: plain/Tier: asan/' tests/a/old.sh
sed -i 's/Tier: asan/Tier: tsan/' tests/a/unit_test.c
echo : >>tests/lib/shared.sh
chooses 'a move, a removal, a new tier or a library' ''
echo pass >tests/a/parts.py
chooses "a test's module" 'test tests/a/python.sh'
echo pass >tests/b/parts.py
chooses "a step's module" 'ci b'
echo pass >tests/b/found_by_pattern.py
chooses 'a module that nothing names' 'ci b'
echo pass >tests/a/parts.py
echo tests/a/parts.py >>tests/b/run
equals "what a module of a test and of a step chooses" \
	"$(bash script/repeat --list tests/a/parts.py | xargs)" 'ci b test tests/a/python.sh'
git checkout -q .
echo : >tests/a/long
chooses 'a test of the soak' 'soak long'
exits 1 bash script/repeat tests/a/absent.sh 2>"$work/err"
assert_stderr 'not tests/a/absent.sh$'
REPEAT_SECONDS=5m exits 1 bash script/repeat 2>"$work/err"
assert_stderr 'must be numbers'
mkdir tests/c
echo 'exit 1' >tests/c/no_tier.sh
exits 1 bash script/repeat 2>"$work/err"
assert_stderr 'no test or step runs tests/c/no_tier.sh'
rm -r tests/c

# repeats STATUS LAST-LINE SEEDS ARGUMENT...: the tests have run with these seeds.
repeats() {
	: >"$work/tries"
	exits "$1" bash script/repeat "${@:4}" >"$work/out" 2>&1
	equals "the last line" "$(tail -n 1 "$work/out")" "$2"
	equals "the seeds" "$(xargs <"$work/tries")" "$3"
}
write_test a/new.sh "$note_try" 'sleep 0.2'
write_test a/skips.sh 'echo "skipped: no mounts"; exit 77'
repeats 0 '1 passed, 0 failed' '1 2 3' HEAD
has out 'new.sh passed 3 times' '^skipped tests/a/skips: no mounts$'
repeats 0 '0 passed, 0 failed' '' ./tests/a/skips.sh
REPEAT_SECONDS=0 repeats 0 '1 passed, 0 failed' 1 tests/a/new.sh
repeats 0 '1 passed, 0 failed' '1 2 3' tests/b/run
write_test a/new.sh "$note_try" '[[ $ARYAVARTH_SEED != 2 ]]'
repeats 1 '0 passed, 1 failed' '1 2 2' tests/a/new.sh
has out 'REPEATED: tests/a/new.sh failed again' 'FAILED in round 2, with ARYAVARTH_SEED=2'

# The loops are the only background jobs of this shell.
cat >loops <<'END'
. script/lib/common.sh
count_loops() { jobs -rp | wc -l && return 3; }
beside_busy_loops count_loops
echo "status $?"
count_loops
END
equals "the loops during and after a command" "$(BUSY_LOOPS=2 bash loops | xargs)" '2 status 3 0'
finish
