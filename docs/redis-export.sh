#!/bin/sh
# SPDX-License-Identifier: MIT
# Exports the strings of Redis as JSON lines for `aryavarth import` (docs/IMPORT.md). Arguments go
# to redis-cli. No key passes through a command line, where redis-cli would misread some names.
set -eu
cursor=0
others=0
while :; do
	page=$(redis-cli "$@" --raw --eval "$(dirname "$0")/redis-export.lua" , --cursor "$cursor")
	first=$(printf '%s\n' "$page" | sed -n 1p)
	# redis-cli prints a Redis error like a result, and exits with 0.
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
