#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: build-aux/image-tests chooses the tests of durability and of libraries with every seed,
# and each other test with one of ten seeds. Each of its patterns names a test.
# Tier: plain
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"

cd "$work" || exit 1
choose=$top/build-aux/image-tests
always=(tests/durability/kill_test tests/rest/connection/line_test tests/cli/tls.sh)
printf '%s\n' "${always[@]}" tests/other/{1..50}.sh >tests
for seed in {1..10}; do
	"$choose" "$seed" <tests >"seed$seed"
	has "seed$seed" "${always[@]}"
done
equals "the other tests of ten seeds" "$(grep -h other seed* | sort)" "$(grep other tests | sort)"
equals "the choice after a new test" "$({ echo new && cat tests; } | "$choose" 1 | grep -vx new)" \
	"$(<seed1)"
exits 2 "$choose" x <tests

eval "$(sed -n '/^always=(/,/^)/p' "$choose")"
check "there are patterns" [ ${#always[@]} -gt 20 ]
for pattern in "${always[@]}"; do
	(cd "$top" && find tests -path "tests/$pattern" -o -path "tests/$pattern.c") >found
	check "$pattern names a test" [ -s found ]
done
finish
