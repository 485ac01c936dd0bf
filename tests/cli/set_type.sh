#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: set keeps a type of JSON or text if the new value fits it, and otherwise says that the
# type is gone. --json and --text check the value. A server and a directory agree.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/both.sh
. "$(dirname "$0")/../lib/both.sh"

json=application/json
text='text/plain; charset=utf-8'

# has_type KEY TYPE: in the server and in the directory. An empty TYPE is none.
has_type() {
	both 0 stat --json "$1"
	equals "the type of $1" "$(sed -n 's/.*"type":"\([^"]*\)".*/\1/p' out)" "$2"
}

# keeps TYPE VALUE: a key of TYPE keeps it, in silence.
keeps() {
	both 0 set --type "$1" k old
	both 0 set k -- "$2"
	check "'$2' as $1 causes no message" [ ! -s err ]
	has_type k "$1"
}

# loses TYPE VALUE CAUSE: VALUE is stored without TYPE, and the message has CAUSE.
loses() {
	both 0 set --type "$1" k old
	both 0 set k -- "$2"
	assert_stderr "type $1 is gone: .*$3"
	has_type k ''
	both 0 get k
	check "'$2' is stored" cmp out <(printf %s "$2")
}

# string BYTES: writes a JSON string of this size to the file value, which is the next input.
string() {
	{ printf '"' && head -c $(($1 - 2)) /dev/zero | tr '\0' a && printf '"'; } >value
	input=value
}

cd "$work" || exit 1
expect 2 set --json k 'not JSON'
check "a refused value creates no store" [ ! -e data ]
serve --dir remote --durability never

keeps $json false
keeps $json ' {"max": 20}'
keeps 'Application/LD+JSON; charset=utf-8' '"ä"'
keeps "$text" ''
keeps text/csv 'ä,ö'
loses $json off 'is not JSON'
loses $json '' 'is empty'
loses "$text" $'\xff' 'not UTF-8'
loses 'text/plain; charset=iso-8859-1' ä 'only a type of JSON or'
loses image/png 1 'only a type of JSON or'
for type in '' application/octet-stream; do
	both 0 set --type "$type" k old
	both 0 set k true
	check "bytes stay bytes, in silence" [ ! -s err ]
	has_type k ''
done

both 0 set --json flag true
has_type flag $json
both 0 set --text flag true
has_type flag "$text"
both 0 set --if-match @flag flag new
has_type flag "$text"
both 2 set --json flag '{"a":}'
assert_stderr 'the value is not JSON: expected a value at offset 5; nothing was stored'
both 2 set --text flag $'\xc3'
for flags in '--json --text' '--json --type=a/b' '--text --type='; do
	# shellcheck disable=SC2086 # these are words
	both 2 set $flags flag 1
	assert_stderr 'exclude each other'
done
both 1 set --if-match 999 flag $'\xff'
equals "the message of a write that did not happen" "$(cat err)" 'Revision does not match: flag'
both 0 get flag
assert_stdout new
both 0 set --type '' flag raw
check "--type '' removes the type in silence" [ ! -s err ]
has_type flag ''

# ---- The limits ----

deep=$(printf '[%.0s' {1..512})$(printf ']%.0s' {1..512})
both 0 set --json deep "$deep"
both 2 set --json deep "[$deep]"
string $((16 << 20))
both 0 set deep -
has_type deep $json
string $((16 << 20 | 1))
both 2 set --json deep -
assert_stderr 'more than 16777216 bytes is not checked; --type stores it'
string $((17 << 20))
both 0 set deep -
assert_stderr 'is gone: .*not checked'
both 0 get deep
check "the unchecked value is whole" cmp out value

# ---- Tokens ----

"$aryavarth" token app write app/ >tokens 2>app
start guarded --tokens tokens
# shellcheck disable=SC2154 # start sets it
at=(--server "$url_guarded" --token-file app)
expect 0 set "${at[@]}" --json app/flag true
expect 0 set "${at[@]}" app/flag false
expect 0 stat "${at[@]}" app/flag
check "a token for one prefix keeps the type" grep -qx "type $json" out
expect 3 set "${at[@]}" other false
finish
