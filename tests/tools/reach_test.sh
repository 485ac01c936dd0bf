#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/reach names the tests that run most of a file in the least time, as many as fit
# into a minute, and the file's own test first.
# Tier: plain
set -euo pipefail
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

export BUILD_DIR=$work
file=src/base/hash.c
# shellcheck disable=SC2016 # for that shell
jobs=$(bash -c '. "$0/script/lib/common.sh"; echo "$jobs"' "$top")
cd "$BUILD_DIR"
mkdir -p src/base tests reached

# names TEST...: these are named, in this order.
names() {
	local named
	named=$("$top/script/reach" $file | tr '\n' ' ')
	[[ $named = "$* " ]] || fail "script/reach names $named, not $*"
}

# note TEST MS LINE...: what the test ran of the file. MS is on one processor, and all are used.
note() {
	printf '%s %d\nsrc/base/alloc.c 1 2\n%s %s\n' "$1" $(($2 * jobs)) "$file" "${*:3}" \
		>"reached/${1//\//-}"
}

note long 90000 1 2 3 4
note short 100 2 3
note other 100 9
note none 5
names short other
note end 200 1 4
note again 40000 2 3 4
note last 30000 2 3 4
names short end other last
note tests/unit/base/hash_test 1000 3
names tests/unit/base/hash_test end short other last

# What is noted of a real program: the lines that ran, also in another process.
printf '%s\n' '#include <unistd.h>' 'int main(void)' '{' 'if (fork() == 0)' 'return 0;' \
	'return 3;' '}' >$file
gcc --coverage -c -o src/base/hash.o $file
gcc --coverage -o tests/forks src/base/hash.o
mkdir reached.new
status=0
"$top/script/reach" --measure env ./tests/forks || status=$?
[[ $status = 3 ]] || fail "exit status $status"
grep -qx "$file 2 4 5 6" reached.new/tests-forks ||
	fail "script/reach records wrong lines: $(cat reached.new/*)"
finish
