#!/bin/sh
# SPDX-License-Identifier: MIT
# Exports the strings of Redis as JSON lines for `aryavarth import` (IMPORT.md). Arguments go
# to redis-cli. No key passes through a command line, where redis-cli would misread some names.
set -eu
script=$(dirname "$0")/redis-export.lua

# Reads a page's line of sizes, and its data in base64. Prints JSON lines.
split_entries() {
	awk '
	function take(count, prints,    part) {
		for (; count > 0; count -= length(part)) {
			if (rest == "" && (getline rest) <= 0) exit 1
			part = substr(rest, 1, count)
			rest = substr(rest, length(part) + 1)
			if (prints) printf "%s", part
		}
	}
	function member(name, size,    padding) {
		padding = (3 - size % 3) % 3
		printf ",\"%s\":\"", name
		take((size + padding) / 3 * 4 - padding, 1)
		take(padding, 0)
		printf "%s\"", substr("==", 1, padding)
	}
	NR == 1 {
		for (i = 1; i < NF; i += 3) {
			printf "{\"cmd\":\"Set\""
			member("key_b64", $i)
			if ($(i + 1) != 0) printf ",\"expires\":%s", $(i + 1)
			member("value_b64", $(i + 2))
			print "}"
		}
		# The final newline of redis-cli shows that the page is whole.
		take(4, 0)
	}'
}

# Reads a page. Prints its first line, and writes its JSON lines to descriptor 3. The encoding is
# done here, because Redis serves nobody while a Lua script runs.
convert_page() {
	read -r first || first='redis-cli gave no reply'
	printf '%s\n' "$first"
	# redis-cli prints a Redis error like a result, and exits with 0.
	[ "${first%% *}" = next ] && read -r sizes || return 1
	{ echo "$sizes" && base64 | fold -w 76; } | split_entries >&3
}

exec 3>&1
cursor=0
others=0
while :; do
	if ! first=$(redis-cli "$@" --raw --eval "$script" , --page "$cursor" | convert_page); then
		[ "${first%% *}" != next ] || first='a page is incomplete'
		echo "the export failed: $first" >&2
		exit 1
	fi
	first=${first#next }
	cursor=${first% *}
	others=$((others + ${first#* }))
	[ "$cursor" != 0 ] || break
done
[ "$others" -eq 0 ] || echo "left out $others keys that are not strings" >&2
omitted=$(redis-cli "$@" --raw --eval "$script" , --omitted) || :
case $omitted in
omitted*) echo "$omitted" | sed 1d ;;
*) echo "could not look for other databases or nodes: $omitted" ;;
esac >&2
