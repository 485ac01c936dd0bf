#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: on a terminal, no command prints the control characters of a key, on standard output or
# standard error. JSON keeps its meaning there. Pipes get keys as they are, and `get` prints values
# as they are. Skipped (77) without `script`, which provides the terminal.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

has_command script || exit 77
cd "$work" || exit 1
# ESC, a newline, DEL, and the C1 character CSI. The pound sign has the same first byte as CSI.
key=$'k/\e[31m\nforged\x7f\xc2\x9b\xc2\xa3'

# on_terminal WORD...: runs the program. The file `terminal` gets what it has printed.
on_terminal() {
	SHELL=$BASH script -qc "$(printf '%q ' "$aryavarth" "$@")" /dev/null </dev/null |
		tr -d '\r' >terminal
}

# shows WORD...: this command names the key, and escapes it.
shows() {
	on_terminal "$@"
	check "$1 names the key" grep -qa forged terminal
	check "$1 escapes the key" \
		fails env LC_ALL=C grep -qa -e $'[\e\x7f\x9b]' -e '^forged' terminal
	check "$1 prints UTF-8" iconv -f UTF-8 -t UTF-8 -o /dev/null terminal
}

serve --durability never
export ARYAVARTH_SERVER=$server_url
expect 0 set k/A 1
before=$("$aryavarth" list --json | jq .seq)
expect 0 set "$key" $'\e[1m'

shows list
shows list --values
shows list --contains forged
shows watch --after "$before" --limit 1
shows rm --prefix k/ --dry-run
shows get "$key/missing"
shows stat "$key/missing"
shows set "$key" 1 --if-absent
shows run k/ -- true
shows run "$key" -- true
shows "$key"
shows list "--$key"
for words in 'list --json' 'list --values --json' export 'export --changes' \
	'export --format json' "watch --json --after $before --limit 1" \
	"undo --prefix k/ --at $before --dry-run"; do
	# shellcheck disable=SC2086 # several words
	shows $words
done
shows get "$key" --json
equals 'the key in JSON' "$(jq -j .key terminal)" "$key"
shows stat "$key" --json

expect 0 list k/$'\e'
equals 'the key in a pipe' "$(<out)" "$key"
expect 0 watch --after "$before" --limit 1
equals 'the change in a pipe' "$(cut -d' ' -f2- out)" "$key"
on_terminal get "$key"
equals 'the value' "$(<terminal)" $'\e[1m'

# One of the three shifts splits a C1 character between two reads of the file.
for shift in '' x xx; do
	{
		printf '{"cmd":"Set","key":"forged","value":"%s' "$shift"
		printf '\xc2\x9b-%.0s' {1..100000}
		printf '"}\n'
	} >lines
	shows import --dry-run lines
	equals 'the value in JSON' "$(head -n 1 terminal | jq .value | cksum)" \
		"$(jq .value lines | cksum)"
done
expect 0 export
cp out lines
shows import --dry-run --prefix copy/ lines

start b --durability never
# shellcheck disable=SC2154 # set by start
shows move "$key" --to "$url_b"
shows places
shows places --json
finish
