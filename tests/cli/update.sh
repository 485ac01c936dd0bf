#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: incr, expire and patch change a value in place, and a refusal changes nothing. A server
# and a directory give the same output and exit statuses. --ttl none overrides --default-ttl.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/both.sh
. "$(dirname "$0")/../lib/both.sh"

# expires KEY SECONDS: KEY expires in about SECONDS, or never if that is none.
expires() {
	both 0 stat "$1"
	end=$(sed -n 's/^expires //p' out)
	[ "$end" = none ] || end=$((($(date -d "$end" +%s) - $(date +%s) + 1800) / 3600))h
	check "$1 expires in $2, not in $end" [ "$end" = "$2" ]
}

cd "$work" || exit 1
expect 3 expire k 1h
expect 3 patch k '{}'
check "only incr creates a store" [ ! -e data ]
serve --dir remote

both 0 incr n --ttl 1h
assert_stdout '1\n'
both 0 incr n -5 --ttl 5h
assert_stdout '-4\n'
expires n 1h
both 1 incr n -1 --min -4
assert_stderr '^Out of range (.*-5 would be below -4): n$'
both 1 incr n 10 --max 5
both 1 incr n --if-match 999
both 1 incr n --if-match 0
both 0 incr n +9 --min 5 --max 5 --if-match @n
assert_stdout '5\n'
both 0 incr low -9223372036854775808 --if-match 0
assert_stdout '-9223372036854775808\n'
both 1 incr low -1
both 0 set text hello
both 1 incr text
assert_stderr '^Not a number (.*): text$'
for words in 1.5 9223372036854775808 --min=x '--min=2 --max=1'; do
	# shellcheck disable=SC2086 # these are words
	both 2 incr n $words
done

both 0 expire text 2h --if-match @text
assert_stdout ''
both 1 expire text none --if-match 999
expires text 2h
both 0 expire text none
expires text none
both 0 get text
assert_stdout hello
both 1 expire missing 1h
assert_stderr '^Key not found: missing$'
for time in 0 soon 3155760001; do
	both 2 expire text $time
done

both 0 set user '{"id":0.10,"trial":true}' --ttl 1h
both 0 patch user '{"plan":"pro","trial":null}' --if-match @user
assert_stdout '{"id":0.10,"plan":"pro"}'
expires user 1h
both 0 patch user '{}' --ttl none
expires user none
both 1 patch user '{"id":1}' --if-match 999
both 1 patch missing '{}'
both 1 patch text '{}'
assert_stderr '^Not JSON (.*): text$'
both 2 patch user '[]'
both 2 patch user -

# A patch of exactly 1 MiB, and one byte more.
printf '{"a":"%01048568d"}' 0 >large
both 0 set doc '{}'
input=large
both 0 patch doc - --ttl 3h
check "the whole result is printed" cmp -s large out
expires doc 3h
echo >>large
input=large
both 2 patch doc -
input=large
both 0 set doc -
both 2 expire doc 1h
assert_stderr "in place; store it again with 'aryavarth set'$"
check "the server's hint is replaced too" grep -q "in place; store it again" remote.err
both 0 set array '[1]'
both 0 patch array '{"a":1}'
assert_stdout '{"a":1}'
expect 0 help patch
check "the help says that an array is replaced" sh -c "tr '\n' ' ' <out | grep -q 'no  *object'"
stop_server TERM

serve --dir remote --default-ttl 1h
while read -r wanted words; do
	# shellcheck disable=SC2086 # these are words
	expect 0 $words --server "$server_url"
	expect 0 stat new --server "$server_url"
	check "after $words, the expiry is $wanted" grep -q "^expires $wanted" out
	expect 0 rm new --server "$server_url"
done <<END
2 set new v
none set new v --ttl none
none set new v --ttl 0
2 incr new
none incr new --ttl none
END
stop_server TERM
finish
