#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/test starts the slowest tests first, records their seconds, and shows progress. It
# ends with the reasons for skips, the logs of failures, what the build lacks, and the count.
# A failed test is repeated alone with its seed, which changes neither the verdict nor its log.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/project.sh
. "$top/tests/lib/project.sh"

# A project with tests of every outcome.
cd "$work" || exit 1
make_project tests/{quick,absent,wrong,slow}.sh
# shellcheck disable=SC2016 # for that shell
echo 'echo "one in $ARYAVARTH_ONE_IN"; echo "skipped: no zsh"' >tests/quick.sh
echo 'echo "skipped: no mounts"; exit 77' >tests/absent.sh
echo 'echo "FAILED: the cause"; seq 1001 1100; exit 1' >tests/wrong.sh
echo 'sleep 0.1' >tests/slow.sh
printf '9 tests/slow.sh\n3 tests/wrong.sh\n' >tests/seconds

# shellcheck disable=SC2016 # for that shell
in_order() {
	printf 'tests/%s.sh\n' quick absent wrong slow |
		bash -c '. script/lib/common.sh; slowest_first build/test' | xargs
}
check "a new folder goes by tests/seconds" \
	[ "$(in_order)" = 'tests/slow.sh tests/wrong.sh tests/quick.sh tests/absent.sh' ]

bash script/test >err 2>&1 && fail "a failed test does not fail the script"
assert_stderr '^\[[1-4]/4\] FAILED: tests/wrong.sh$'
assert_stderr '^\[4/4\] '
assert_stderr '^skipped tests/absent: no mounts$'
assert_stderr '^skipped a part of tests/quick: no zsh$'
assert_stderr '^FAILED: the cause$'
assert_stderr '^1100$'
check "only the end of a log is shown" [ "$(count '^1001$' err)" -eq 0 ]
check "make's own summary is hidden" [ "$(count 'make\|TOTAL' err)" -eq 0 ]
assert_stderr '^==> REPEATED: tests/wrong.sh failed again alone, in try 1 of 3'
tail -n 4 err >out
check "what the build lacks comes last" grep -q 'built without clusters' out
check "the last line has the counts" [ "$(tail -n 1 err)" = '2 passed, 1 failed' ]
check "the default is a sample" grep -qx 'one in 45' build/test/tests/quick.log
check "each test's seconds are recorded" [ "$(count '^[0-9.]* tests/' build/test/seconds)" -eq 4 ]
check "the slow test's seconds are above zero" \
	grep -q '^[0-9.]*[1-9][0-9.]* tests/slow.sh$' build/test/seconds

printf '50 tests/absent.sh\n40 tests/quick.sh\n1 tests/slow.sh\n' >build/test/seconds
check "the last run counts more than tests/seconds" \
	[ "$(in_order)" = 'tests/absent.sh tests/quick.sh tests/wrong.sh tests/slow.sh' ]
TESTS=tests/quick.sh bash script/test --all >err 2>&1 || fail "one test fails: $(cat err)"
check "--all tries every case" grep -qx 'one in 1' build/test/tests/quick.log
check "tests that did not run keep their seconds" grep -qx '50 tests/absent.sh' build/test/seconds

cat >tests/rare.sh <<END
echo "ARYAVARTH_SEED=\${ARYAVARTH_SEED:-7}"
echo "\${ARYAVARTH_SEED-none}" >>"$work/seeds"
[[ -n \${ARYAVARTH_SEED-} ]] || { echo 'FAILED: by chance'; exit 1; }
END
TESTS=tests/rare.sh exits 1 bash script/test >err 2>&1
assert_stderr '^==> REPEATED: tests/rare.sh did not fail in 3 tries alone'
equals "the count after a rare failure" "$(tail -n 1 err)" '0 passed, 1 failed'
equals "the seeds of the tries" "$(xargs <seeds)" 'none 7 7 7'
has build/test/tests/rare.log '^FAILED: by chance$'
ARYAVARTH_SEED=7 TESTS=tests/rare.sh bash script/test >err 2>&1
check "the next run removes the log of the repetition" [ ! -e build/test/tests/rare.again.log ]

for number in 1 2 3 4 5 6 7; do
	echo 'exit 1' >tests/wrong$number.sh
done
TESTS=$(echo tests/wrong?.sh) exits 1 bash script/test >err 2>&1
equals "the repetitions after many failures" "$(count '^==> REPEATED: ' err)" 5
assert_stderr '^==> 2 more failed tests were not repeated$'
finish
