#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: build-aux/update-file-lists lists new files in any folder, leaves out those that make
# cannot name, and does not touch a list that is up to date.
set -euo pipefail

top=${abs_top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}
work=$(mktemp -d "${TMPDIR:-/tmp}/file-lists-test.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p build-aux docs src/store/core tests/unit/store/core
cp "$top/build-aux/LAYERS" build-aux
touch docs/NEW.md 'docs/notes copy.md' docs/notes.md~ src/store/core/new.c \
	tests/unit/store/core/new_test.c

"$top/build-aux/update-file-lists" .
grep -F '%D%/store/core/new.c' src/sources.mk
grep -xF 'check_PROGRAMS += %D%/unit/store/core/new_test' tests/sources.mk
grep '^tests_unit_store_core_new_test_LDADD = .*(upto_store)' tests/sources.mk
grep -F docs/NEW.md build-aux/dist.mk
if grep notes build-aux/dist.mk; then
	echo "not ok: a stray file is listed"
	exit 1
fi
[[ -z $("$top/build-aux/update-file-lists" .) ]] || { echo "not ok: it writes again"; exit 1; }
