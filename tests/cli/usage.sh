#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a wrong command line changes nothing, and the error says what to type instead.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# Options may come before the command, and -h, --help and -v anywhere that a command may.
expect 0 --dir store set k v
expect 0 --dir=store get k
assert_stdout 'v'
expect 0 --json list --dir store
check "--json before the command counts" grep -q '^{"key":"k",' out
expect 0 -v
expect 0 get k --dir store --help
check "--help behind the arguments explains the command" grep -q '^Usage: aryavarth get' out

# Names of other programs, and typing errors.
while read -r typed meant; do
	expect 2 "$typed" k
	assert_stderr "^aryavarth: unknown command '$typed'; did you mean '$meant'?\$"
	expect 2 help "$typed"
	assert_stderr "did you mean '$meant'?"
done <<END
ls list
keys list
delete rm
del rm
put set
gte get
lsit list
sevre serve
imoprt import
comp compact
dump export
decr incr KEY -1
ttl stat
touch expire
mget get
cas set --if-match
bakcup backup
restroe restore
END
expect 2 quux
assert_stderr "^aryavarth: unknown command 'quux'\$"

# The same for options, for each command its own.
while read -r command typed meant; do
	expect 2 "$command" "$typed" 8080
	assert_stderr "unknown option '$typed'; did you mean $meant?"
done <<END
serve --port --listen
serve -p --listen
serve --lsiten --listen
serve --data --dir
get -d --dir
get --url --server
set --expire --ttl
set --max-value --max-value-bytes
list -n --limit
set --cas --if-match
rm -r --prefix
END
expect 2 --port 8080 serve
assert_stderr "unknown option '--port'; did you mean --listen?"
expect 2 --dir
assert_stderr '--dir needs a value'
expect 2 --dir store
assert_stderr 'a command is missing'
expect 2 set k -x
assert_stderr 'type -- before it'

# Too few and too many words.
echo x | "$aryavarth" set k 2>err && fail "set without a value succeeds"
assert_stderr 'an argument is missing. .*: aryavarth set KEY -$'
expect 2 stat a b
assert_stderr "too many arguments. .*: aryavarth stat 'two words'\$"
expect 2 stat
assert_stderr 'an argument is missing. .*: aryavarth stats$'
expect 2 set a b c
assert_stderr "too many arguments. .*quotes"
expect 2 serve store
assert_stderr 'too many arguments. .* aryavarth serve --dir DIR$'
expect 2 list two words
assert_stderr "aryavarth list 'two words'"
expect 2 list a --prefix b
assert_stderr 'not both'
expect 2 watch --prefix a --prefix b
assert_stderr 'give one --prefix'
expect 2 import
assert_stderr 'aryavarth import -$'
check "usage errors create no store" [ ! -e data ]
check "the store is still there" [ -d store ]

# Durations.
expect 0 set --dir store --ttl 1h hour v
expect 0 export --dir store --prefix hour
ends=$(sed -n 's/.*"expires":\([0-9]*\),.*/\1/p' out)
check "1h is an hour" [ $((ends / 1000 - $(date +%s))) -gt 3500 ]
expect 2 set --dir store --ttl 1M k v
assert_stderr '--ttl takes seconds from 0 to .* or with a unit: 30s, 15m, 12h, 7d'

# --if-absent, also from standard input.
expect 0 set --dir store --if-absent lock me
expect 1 set --dir store --if-absent lock you
assert_stderr '^Key exists: lock$'
head -c 2000000 /dev/zero | "$aryavarth" set --dir store --if-absent lock - 2>err &&
	fail "--if-absent overwrites a key with a large value"
assert_stderr '^Key exists: lock$'
expect 0 get --dir store lock
assert_stdout 'me'

# Keys are shown without harm to the terminal.
escape=$(printf 'a\033[2J\302\233b\303\244')
expect 1 get --dir store "$escape"
check "no byte controls the terminal" [ "$(tr -d '\n -~\302\303\244' <err | wc -c)" -eq 0 ]
assert_stderr '^Key not found: a\\x1b\[2J'

# The statistics of a directory have the names that a server uses.
expect 0 stats --dir store --json
check "stats --json is one line" [ "$(wc -l <out)" -eq 1 ]
check "stats --json counts the keys" grep -q '^{"version":"[0-9.]*",.*"keys":3,.*}$' out
finish
