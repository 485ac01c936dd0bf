#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: as text, curl gets all keys in one reply, in order and in flat memory, however many there
# are and whatever changes meanwhile; if the reply cannot be completed, curl notices.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
many=60000

# text QUERY OPTION...: that list as text.
text() {
	query=$1
	shift
	curl -qsS -H 'Accept: text/plain' "$@" "$server_url/keys$query"
}

# gives WHAT FILE: standard input is FILE.
gives() {
	cmp -s - "$2" || fail "$1 gives other keys"
}

# allow PERMISSION: writes the token file, in which the first user has that permission.
allow() {
	some=$(printf some | sha256sum | cut -d ' ' -f 1)
	printf 'all %s %s\nsome read %s k/02\nsome read %s k/05\n' "$1" \
		"$(printf all | sha256sum | cut -d ' ' -f 1)" "$some" "$some" >tokens.new
	mv tokens.new tokens
}

allow admin
serve --dir store --tokens tokens
# Sockets take some MiB at once, so the list must be longer.
seq -f "k/%06.0f$(printf '%0200d' 0)" 1 $many >keys
sed 's/.*/{"cmd":"Set","key":"&","value":"v"}/' keys >lines
curl -qsS -u x:all -X POST -T lines "$server_url/changes" >/dev/null ||
	fail "no keys were stored"

text '' -u x:all | gives "a list" keys
text '' -u x:all -0 | gives "HTTP/1.0" keys
text '' -u x:all --compressed | gives "gzip" keys
sort -r keys >wanted
text '?reverse' -u x:all | gives "reverse" wanted
grep '^k/0[1-3]' keys >wanted
text '?start=k/01&end=k/04' -u x:all | gives "start and end" wanted
grep '^k/0[25]' keys >wanted
text '' -u x:some | gives "a token for some keys" wanted
head -n 5 keys >wanted
text '?limit=5' -u x:all | gives "limit" wanted
echo k/ >wanted
text '?delimiter=/' -u x:all | gives "delimiter" wanted
text '' -u x:all -I >headers || fail "HEAD fails"
grep -q '^HTTP/1.1 200' headers || fail "HEAD: $(cat headers)"

# pause FILE: copies the first line, and the rest once FILE exists.
pause() {
	head -c 1000
	: >begun
	wait_for test -e "$1"
	cat
}

# Keys that are removed meanwhile are missing or not; all others come.
{ text '' -u x:all || fail "the list failed during a delete"; } | pause removed >got &
wait_for test -e begun || fail "the list does not begin"
curl -qsS -u x:all -X DELETE "$server_url/keys?prefix=k/05" >/dev/null || fail "the DELETE failed"
: >removed
wait $!
grep -v '^k/05' keys >wanted
grep -v '^k/05' got | gives "a list during a removal" wanted

# The client's permissions change, so its list breaks off.
rm begun
check "curl says that the list is incomplete" exits 18 text '' -u x:all 2>said |
	pause changed >got &
wait_for test -e begun || fail "the list does not begin"
allow read
may_not_write() {
	[ "$(curl -qs -o /dev/null -w '%{http_code}' -u x:all -X DELETE \
		"$server_url/keys/x")" = 403 ]
}
wait_for may_not_write || fail "the tokens are not read again"
: >changed
wait $!

peak=$(sed -n 's/^VmHWM:[^0-9]*\([0-9]*\) kB/\1/p' "/proc/$server_pid/status")
echo "$peak KiB of memory"
stop_server TERM
finish
