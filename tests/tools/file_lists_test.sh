#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: build-aux/update-file-lists lists new files in any folder, leaves out those that make
# cannot name, and does not touch a list that is up to date.
# Tier: plain
set -euo pipefail
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

cd "$work"
mkdir -p build-aux docs src/store/core tests/unit/store/core tests/new tests/jobs
cp "$top/build-aux/LAYERS" build-aux
touch docs/NEW.md 'docs/notes copy.md' docs/notes.md~ src/store/core/new.c \
	tests/unit/store/core/new_test.c
echo '/* Tier: asan */' >tests/new/other_test.c
echo '# Tier: tsan' >tests/new/threads.sh
echo '# Tier: tsan_soak' >tests/new/slow.sh
echo '# Tier: plain' >tests/new/text.sh
echo '# Tier: asan' >tests/jobs/job.sh
touch tests/new/helper.sh

"$top/build-aux/update-file-lists" .
# has_list VARIABLE WORDS
has_list() {
	local words
	words=$(env -i PATH="$PATH" make -s -f tests/sources.mk --eval="list: ; @echo \$($1)" list)
	[[ ${words//%D%\//} = "$2" ]] || fail "$1 is $words"
}
has_list check_PROGRAMS 'unit/store/core/new_test new/other_test'
has_list shell_tests 'new/slow.sh new/text.sh new/threads.sh'
has_list job_tests jobs/job.sh
has_list asan_tests 'jobs/job.sh new/other_test new/slow.sh new/threads.sh'
has_list tsan_soak_tests 'new/slow.sh new/threads.sh'
has_list tsan_tests new/threads.sh
grep -F '%D%/store/core/new.c' src/sources.mk
grep -xF 'check_PROGRAMS += %D%/unit/store/core/new_test' tests/sources.mk
grep '^tests_unit_store_core_new_test_LDADD = .*(upto_store)' tests/sources.mk
grep -F docs/NEW.md build-aux/dist.mk
! grep notes build-aux/dist.mk || fail "a stray file is listed"
[[ -z $("$top/build-aux/update-file-lists" .) ]] || fail "a second run rewrites the lists"
finish
