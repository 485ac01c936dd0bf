#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: script/reach names the tests that run most of a file in the least time, as many as fit
# into a minute, and the file's own test first.
# Tier: plain
set -euo pipefail

top=${abs_top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}
BUILD_DIR=$(mktemp -d "${TMPDIR:-/tmp}/reach-test.XXXXXX")
export BUILD_DIR
trap 'rm -rf "$BUILD_DIR"' EXIT
file=src/base/hash.c
# shellcheck disable=SC2016 # for that shell
jobs=$(bash -c '. "$0/script/lib/common.sh"; echo "$jobs"' "$top")
cd "$BUILD_DIR"
mkdir -p src/base tests reached

# expect TEST...: these are named, in this order.
expect() {
	local named
	named=$("$top/script/reach" $file | tr '\n' ' ')
	[[ $named = "$* " ]] || { echo "it names $named, not $*"; exit 1; }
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
expect short other
note end 200 1 4
note again 40000 2 3 4
note last 30000 2 3 4
expect short end other last
note tests/unit/base/hash_test 1000 3
expect tests/unit/base/hash_test end short other last

# What is noted of a real program: the lines that ran, also in another process.
printf '%s\n' '#include <unistd.h>' 'int main(void)' '{' 'if (fork() == 0)' 'return 0;' \
	'return 3;' '}' >$file
gcc --coverage -c -o src/base/hash.o $file
gcc --coverage -o tests/forks src/base/hash.o
mkdir reached.new
status=0
"$top/script/reach" --measure env ./tests/forks || status=$?
[[ $status = 3 ]] || { echo "exit status $status"; exit 1; }
grep -qx "$file 2 4 5 6" reached.new/tests-forks || { cat reached.new/*; exit 1; }
echo "ok"
