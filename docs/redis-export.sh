#!/bin/sh
# SPDX-License-Identifier: MIT
# Prints the strings of Redis as lines for `aryavarth import` (docs/IMPORT.md). Its arguments go to
# redis-cli. No key passes through a command line, where some names would mean something else.
set -eu
cursor=0
others=0
while :; do
	page=$(redis-cli "$@" --raw --eval "$(dirname "$0")/redis-export.lua" , --cursor "$cursor")
	first=$(printf '%s\n' "$page" | sed -n 1p)
	# redis-cli prints an error of Redis like a result, and exits with 0.
	case $first in
	'next '*) ;;
	*) echo "the export failed: $page" >&2; exit 1 ;;
	esac
	printf '%s\n' "$page" | sed 1d
	cursor=$(echo "$first" | cut -d ' ' -f 2)
	others=$((others + ${first##* }))
	[ "$cursor" != 0 ] || break
done
[ "$others" -eq 0 ] || echo "left out $others keys that are no strings" >&2
