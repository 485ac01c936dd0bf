#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a clone on Windows has the bytes of any other, and git keeps the CRs of test inputs.
# Tier: plain
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

has_command git || exit 77
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
mkdir "$work/origin" "$work/clone"
tar -C "$top" -c .gitattributes Dockerfile docs examples/backup openapi script tests/{data,fuzz} |
	tar -C "$work/origin" -x
cd "$work/origin" || exit 1
printf 'a\r\nb\r\n' | tee tests/data/crlf tests/fuzz/regression/crlf >tests/fuzz/corpus/crlf

# Git for Windows has this setting by default.
git init -q --separate-git-dir "$work/git"
git config core.autocrlf true
git add .
git checkout-index --all --prefix="$work/clone/"
check "a checkout has the bytes that were added" diff -rq -x .git . "$work/clone"

check "a diff omits the text of generated files" [ "$(git diff --cached --numstat openapi |
	count '^-.*\(aryavarth\.json\|docs\.html\)$')" -eq 2 ]
finish
