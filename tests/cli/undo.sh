#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: an undo, by curl or the command, restores earlier values and loses no concurrent write.
# Earlier values can be listed and read, and a whole earlier state can be exported. A read-only
# token sees no history.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# Prints the latest revision.
last() {
	curl -qsS "$server_url/changes?after=now" |
		sed -n 's/^{"seq":\([0-9]*\),.*"Mark".*/\1/p'
}

# post FILE OPTION...: applies its lines; what came of them is in `body`.
post() {
	file=$1
	shift
	curl -qsS -o body -X POST -T "$file" "$@" "$server_url/changes"
}

# same WHAT FILE FILE: both are the same.
same() {
	cmp -s "$2" "$3" || { fail "$1:"; diff "$2" "$3" | head -n 5; }
}

# All keys and values. A value in parts gets other parts when it comes back.
keys() {
	"$aryavarth" export --server "$server_url" | without_uploads
}

without_uploads() {
	sed 's/"upload":[0-9]*,//'
}

serve --dir store

# ---- An accident, and its undo with curl ----
# The reply is longer than sockets take at once, so the server makes it in many pieces.
notes=$((20000 / one_in_few))
long=$(printf "%0$((300 * one_in_few))d" 0)
seq 1 $notes |
	sed "s|.*|{'cmd':'Set','key':'notes/&','type':'text/plain','value':'good & $long'}|" |
	tr "'" '"' >lines
post lines
head -c 3000000 /dev/urandom >large
curl -qsS -X PUT -T large "$server_url/keys/notes/large"
curl -qsS -X PUT --data-binary other "$server_url/keys/other"
good=$(last)
keys >before
curl -qsS -X DELETE "$server_url/keys?prefix=notes/" >/dev/null
curl -qsS -X PUT --data-binary bad "$server_url/keys/notes/2"
curl -qsS -X PUT --data-binary new "$server_url/keys/notes/new"
curl -qsS -X PUT --data-binary changed "$server_url/keys/other"

curl -qsSf -X POST "$server_url/compact" >/dev/null
ask 200 "$server_url/changes?undo=$good&prefix=notes/"
mv body back
check "the undo plan ends with a Mark" sh -c 'tail -n 1 back | grep -q "\"cmd\":\"Mark\""'
check "the plan restores a deleted key" \
	grep -q '^{"cmd":"Set","key":"notes/1","if_seq":0,"type":"text/plain","value":"good 1 ' back
check "the plan deletes a new key" grep -q '^{"cmd":"Rm","key":"notes/new","if_seq":[1-9]' back
check "the plan omits other keys" sh -c '! grep -q "\"key\":\"other\"" back'
# A concurrent write comes before the undo.
curl -qsS -X PUT --data-binary mine "$server_url/keys/notes/3"
post back
check "the plan is applied with one conflict: $(cat body)" \
	grep -q '^{"sets":'$((notes + 1))',"removes":1,"conflicts":1,"seq":' body
ask 200 "$server_url/keys/notes/3"
check "the newer value stays" grep -qx mine body
ask 200 "$server_url/keys/notes/large"
same "the large value is back" large body
# Once more does no harm.
post back
check "a repeated plan only conflicts: $(cat body)" grep -q '"conflicts":'$((notes + 2)), body

# In pages, of which one may have no line.
: >paged
next=
while :; do
	ask 200 "$server_url/changes?undo=$good&prefix=notes/&limit=$((notes * 7 / 20))&next=$next"
	sed '/"cmd":"Mark"/d; /^$/d' body >>paged
	next=$(tail -n 1 body | sed -n 's/.*"cmd":"Mark".*"next":"\([^"]*\)".*/\1/p')
	[ -n "$next" ] || break
done
ask 200 "$server_url/changes?undo=$good&prefix=notes/"
sed '/"cmd":"Mark"/d; /^$/d' body >whole
same "the pages add up to the whole plan" whole paged
ask 400 "$server_url/changes?undo=$good&next=other"
ask 400 "$server_url/changes?undo=$good&limit=0"
ask 400 "$server_url/changes?limit=10"

# ---- Commands, on a server and in a directory ----
now=$(last)
expect 0 undo --server "$server_url" --at "$good" --dry-run
check "two lines are printed" [ "$(count . out)" = 2 ]
has out '"notes/3"' '"other"'
[ "$(last)" = "$now" ] || fail "a dry run has changed something"
expect 0 undo --server "$server_url" --at "$good"
assert_stdout 'sets 2\nremoves 0\nconflicts 0\n'
keys >after
same "the undo restores all keys" before after
expect 0 undo --server "$server_url" --at "$good"
assert_stdout 'sets 0\nremoves 0\nconflicts 0\n'
expect 0 get --server "$server_url" --at "$now" notes/3
assert_stdout mine
expect 0 get --server "$server_url" --versions notes/3
sed 's/.*"cmd":\("[A-Z][a-z]*"\),\("size":[0-9]*\)\{0,1\}.*/\1 \2/' out | head -n 3 >earlier
printf '"Set" "size":%d\n"Set" "size":4\n"Rm" \n' $((${#long} + 7)) >wanted
same "the versions are listed newest first" wanted earlier
expect 0 export --server "$server_url" --at "$good"
without_uploads <out >earlier
same "an export has the earlier state" before earlier
expect 1 get --server "$server_url" --at 1 notes/2
expect 2 undo --server "$server_url" --at tomorrow
assert_stderr 'must be a time ago'
expect 2 undo --server "$server_url"
assert_stderr 'needs --at'

# ---- Requests ----
ask 200 "$server_url/keys/notes/3?history&limit=2"
next=$(sed -n 's/.*"next":"\([0-9]*\)"}$/\1/p' body)
check "a page has a next one: $(cat body)" \
	grep -q '^{"key":"notes/3","since":null,"versions":\[{.*},{.*}\],"next":"' body
ask 200 "$server_url/keys/notes/3?history&next=$next"
check "the second page is the last: $(cat body)" \
	grep -q '"cmd":"Rm".*"cmd":"Set".*"next":null}$' body
ask 200 "$server_url/keys/never?history"
check "a key that never was has an empty list" grep -q '"versions":\[\],"next":null}$' body
ask 200 "$server_url/keys/notes/3?at=0s"
ask 404 "$server_url/keys/notes/3?at=2020-01-01"
ask 404 "$server_url/keys/notes/3?at=2020-01-01T10:00:00+02:00"
ask 200 "$server_url/keys/notes/3?at=%22$good%22"
expect 1 get --server "$server_url" --at '2020-01-01 10:00:00.123456+02:00' notes/3
expect 0 undo --server "$server_url" --at 1h30m --dry-run
expect 0 undo --server "$server_url" --at "\"$good\"" --dry-run
ask 404 "$server_url/keys/notes/new?at=$good"
ask 206 "$server_url/keys/notes/large?at=$good" -r 5-9
ask 400 "$server_url/keys/notes/3?at=soon"
ask 400 "$server_url/keys/notes/3?at=2999-01-01"
ask 400 "$server_url/keys/notes/3?at=9007199254740991"
ask 400 "$server_url/keys/notes/3?limit=5"
ask 400 "$server_url/changes?undo=1h&after=3"
check "HEAD of an undo succeeds" curl -qsSfI -o /dev/null "$server_url/changes?undo=$good"
stop_server TERM

expect 0 get --dir store --at "$now" notes/3
assert_stdout mine
expect 0 undo --dir store --at "$now" --prefix notes/
assert_stdout 'sets 1\nremoves 0\nconflicts 0\n'
expect 0 get --dir store notes/3
assert_stdout mine
expect 0 get --dir store --versions notes/3
check "a directory has the versions, too" [ "$(count . out)" = 5 ]
expect 0 export --dir store --at "$good"
without_uploads <out >earlier
same "a directory's export has the earlier state" before earlier

# ---- Permissions ----
digest() {
	printf %s "$1" | sha256sum | cut -d ' ' -f 1
}
printf 'w write %s notes/\nr read %s\n' "$(digest writer)" "$(digest reader)" >tokens
serve --dir store --tokens tokens
for target in '/keys/notes/3?history' '/keys/notes/3?at=1h' '/keys-b64/bm90ZXMvMw?history' \
	'/keys-b64/bm90ZXMvMw?at=1' '/changes?undo=1h' '/changes?at=1h' \
	'/changes?undo=1h&prefix=notes/'; do
	ask 403 "$server_url$target" -u x:reader
	ask 401 "$server_url$target"
done
ask 200 "$server_url/keys/notes/3?history" -u x:writer
ask 403 "$server_url/keys/other?history" -u x:writer
ask 200 "$server_url/changes?undo=$good" -u x:writer
check "the writer gets only its keys" sh -c \
	'! grep -q other body && tail -n 1 body | grep -q "\"partial\":true"'
curl -qsSf -u x:writer -X DELETE "$server_url/keys/notes/3"
ask 200 "$server_url/keys/notes/3?history&limit=1" -u x:writer
check "each version names its writer: $(cat body)" grep -q '"cmd":"Rm",.*"by":"w"}\]' body
stop_server TERM
finish
