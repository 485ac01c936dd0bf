#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: no file calls a function of a higher folder of its layer (build-aux/LAYERS), except those
# of the header `hooks`, and no cycle of calls in api/, cluster/ or store/ has more than 5 files.
# tidy sees only includes, and a public header declares functions of all folders. So this test reads
# the symbols of the objects. Both checks can fail.
# Tier: plain
set -euo pipefail
# shellcheck source=tests/lib/assert.sh
. "$(dirname "$0")/../lib/assert.sh"
export LC_ALL=C

built=${abs_top_builddir:-$PWD}
command -v nm >/dev/null || { echo "skipped: no nm here"; exit 77; }

# Prints FILE SYMBOL TYPE for each of our symbols that a source file defines or uses (type U).
symbols() {
	cd "$built/src"
	(cd "$top/src" && find . -name '*.c' | sed 's|^\./||; s/\.c$/.o/' | sort) |
		xargs nm -A -g -P | awk '$2 ~ /^ary_/ { sub(/\.o:$/, ".c", $1); print $1, $2, $3 }'
}

# Prints what is wrong with the symbols on standard input.
findings() {
	awk -f "$top/tests/tools/calls.awk" "$top/build-aux/LAYERS" \
		"$top/src/$(sed -n 's/^hooks //p' "$top/build-aux/LAYERS")" - | sort
}

real=$(symbols)
(($(count '^store/.* U$' <<<"$real") > 100)) || fail "no calls are seen"
found=$(findings <<<"$real")
[[ -z $found ]] || fail "$found"

printf '%s\n' 'store/core/a.c ary_up U' 'store/feed/b.c ary_up T' | findings |
	grep -x 'store/core/a.c calls ary_up of store/feed/b.c, in a higher folder'
for i in 0 1 2 3 4 5; do
	printf '%s\n' "api/keys/$i.c ary_$i T" "api/keys/$i.c ary_$(((i + 1) % 6)) U"
done | findings | grep '^a cycle of 6 files: '
finish
