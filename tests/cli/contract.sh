#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: set, get and rm do what their names say, with the exit statuses that scripts rely on.
# The cases are those of the talent plan's test suite, and those that it forgot.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

expect 2
assert_stdout ''
assert_stderr '^Usage: aryavarth'
expect 0 -V
assert_stdout "aryavarth $("$aryavarth" version | cut -d' ' -f2)\\n"
expect 0 --version
expect 0 version
check "the version is a number" grep -Eq '^aryavarth [0-9]+\.[0-9]+\.[0-9]+$' "$work/out"

# Without a store there is nothing to miss.
for words in 'get k' 'rm k' list stats compact verify export; do
	# shellcheck disable=SC2086
	expect 3 $words
	assert_stderr 'no store at ./data'
	check "$words makes no directory" [ ! -e data ]
done
mkdir empty
expect 3 get k --dir empty
assert_stderr 'no store at empty'

# A store is made, the folders around it are not.
expect 3 set k v --dir no/store
assert_stderr 'cannot create directory no/store: No such file or directory'

# Set, get, overwrite, remove; each in a process of its own, so that everything went by the disk.
expect 0 set key1 value1
assert_stdout ''
assert_stderr 'created a new store in ./data'
check "the log is where the documentation says" [ -s data/logs/0.log ]
expect 0 set key2 value2
check "set says nothing" [ ! -s "$work/err" ]
expect 0 get key1
assert_stdout 'value1'
expect 0 get key2
assert_stdout 'value2'
expect 0 set key1 value3
expect 0 get key1
assert_stdout 'value3'
expect 0 rm key1
assert_stdout ''
check "rm says nothing" [ ! -s "$work/err" ]
expect 1 get key1
assert_stdout ''
assert_stderr '^Key not found: key1$'
expect 1 rm key1
assert_stdout ''
assert_stderr '^Key not found: key1$'
expect 1 get never-there
expect 1 rm never-there
expect 0 get key2
assert_stdout 'value2'
expect 0 set key1 again
expect 0 get key1
assert_stdout 'again'

# A value is not mistaken for a message.
expect 0 set key3 'Key not found'
expect 0 get key3
assert_stdout 'Key not found'

# Wrong numbers of arguments, and unknown words.
for words in get 'stat a b' set 'set a' 'set a b c' rm 'list a b' 'compact a' \
	'stats a' 'verify a' 'export a' import 'health a' 'version a' 'serve a' \
	'help a b' nonsense 'help nonsense' '--nonsense' '-x' 'get -x' \
	'get --nonsense k' 'get k --dir' 'get k --listen 1' 'set k -x'; do
	# shellcheck disable=SC2086
	expect 2 $words
	assert_stdout ''
	check "$words is explained" [ -s "$work/err" ]
done
expect 0 set k -- -1
expect 0 get k
assert_stdout '-1'

# Every option refuses what it does not take, names itself, and nothing is done.
for word in --durability=soon --rotate-bytes=511 --rotate-bytes=1025GiB --rotate-bytes=x \
	--rotate-bytes= --rotate-bytes=-1 --compact-stale-bytes=x --disk-reserve-bytes=1x \
	--max-key-bytes=0 --max-key-bytes=4097 --max-value-bytes=0 --max-value-bytes=1073741825; do
	expect 2 set fresh value --dir new "$word"
	assert_stderr "${word%%=*}"
done
check "nothing is made by a wrong command line" [ ! -e new ]
for word in --listen=nowhere:99999 --listen=127.0.0.1:x --threads=65 --connections-max=0 \
	--max-target-bytes=1 --max-header-bytes=1 --queue-bytes-max=1 --batch-bytes-max=1 \
	--header-timeout-ms=0 --body-timeout-ms=0 --reply-timeout-ms=0 --idle-timeout-ms=0 \
	--shutdown-timeout-ms=0 --shutdown-delay-ms=600001 --sync-interval-ms=0 --insecure=x \
	--log-level=loud; do
	expect 2 serve --dir new "$word"
	assert_stderr "${word%%=*}"
done
for word in --timeout-ms=0 --timeout-ms=x; do
	expect 2 health "$word"
	assert_stderr "${word%%=*}"
done
expect 2 list --limit=x
assert_stderr --limit
expect 2 list --json=x
assert_stderr --json

# Limits are named.
expect 2 set '' value
expect 2 set --max-key-bytes 3 four value
assert_stderr --max-key-bytes
expect 2 set --max-value-bytes 3 key four
assert_stderr --max-value-bytes
expect 1 get four
finish
