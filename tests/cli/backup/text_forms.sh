#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a backup can be restored as people have saved it: compressed, as UTF-16 from Windows,
# formatted or joined by jq, and without its newlines. Whatever cannot be read is named.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

cd "$work" || exit 1
printf 'line "1"\n\303\244 \\ \177 }{' >text
printf '\377\000\001' >binary
for name in text binary; do
	"$aryavarth" set --dir store "$name" - <"$name" || fail "set $name"
done
"$aryavarth" set --dir store --ttl 1h --type a/b 'k/{"' v || fail "set k"
"$aryavarth" export --dir store --changes >plain || fail "export --changes failed"
"$aryavarth" export --dir store >wanted || fail "export failed"

gzip -c plain >gzip
cat gzip gzip >gzip-twice
{ printf '\377\376' && sed 's/$/\r/' plain | iconv -f UTF-8 -t UTF-16LE; } >utf16
iconv -f UTF-8 -t UTF-16BE plain >utf16-big
{ printf '\357\273\277' && cat plain && printf '\357\273\277' && cat plain; } >marks
tr -d '\n' <plain >joined
jq -c . plain >compact
jq . plain >pretty
jq -S . plain >sorted
jq -s . plain >array
jq -sc . plain >array-line

# same DIR FORM: the store in DIR has what the backup had.
same() {
	"$aryavarth" export --dir "$1" >got || fail "export of $1"
	cmp -s wanted got || fail "$2 makes another store"
}

for form in plain gzip gzip-twice utf16 utf16-big marks joined compact pretty sorted array \
	array-line; do
	expect 0 import --dir "new-$form" "$form"
	same "new-$form" "$form"
done
expect 0 import --dir all array gzip utf16 pretty
same all "all at once"

# As curl sends them, and import --server.
for form in gzip utf16 pretty joined; do
	serve --dir "sent-$form"
	curl -sf -o answer --data-binary "@$form" "$server_url/changes" || fail "POST of $form"
	stop_server TERM
	same "sent-$form" "$form over HTTP"
done
serve --dir sent-all
curl -sf -o answer -H 'Content-Encoding: gzip' -T gzip -X POST "$server_url/changes" ||
	fail "POST with Content-Encoding"
curl -sf -o answer -d @pretty "$server_url/changes" || fail "POST without newlines"
expect 0 import --server "$server_url" array gzip utf16 pretty

# A server takes an array for a transaction, which cannot have the lines of a backup.
code=$(curl -s -o answer -w '%{http_code}' --data-binary @array "$server_url/changes")
check "an array of lines is refused" [ "$code" = 400 ]
check "the problem suggests jq -c" grep -q 'jq -c' answer
{ printf '\357\273\277' && echo '[{"cmd":"Set","key":"text","value":"x","if_seq":0}]'; } >changes
code=$(curl -s -o answer -w '%{http_code}' --data-binary @changes "$server_url/changes")
check "a batch with a byte order mark is a batch" [ "$code" = 412 ]
gzip -c changes >changes.gz
code=$(curl -s -o answer -w '%{http_code}' --data-binary @changes.gz "$server_url/changes")
check "a compressed batch is not taken for lines" [ "$code" = 400 ]
check "the problem suggests gzip -d" grep -q 'transaction .* gzip -d' answer
# names_utf16 METHOD PATH JSON: JSON in UTF-16 is refused, and the response says why.
names_utf16() {
	for encoding in UTF-16 UTF-16LE UTF-16BE; do
		echo "$3" | iconv -t $encoding >wide
		curl -s -o answer -X "$1" -H 'Content-Type: application/json' --data-binary @wide \
			"$server_url$2"
		check "$1 $2 in $encoding: $(cat answer)" grep -q 'UTF-16; convert it' answer
	done
}
names_utf16 POST /changes "$(printf '\r\n[{"cmd":"Rm","key":"text"}]')"
names_utf16 POST /changes '[{"cmd":"Rm","key":"text"}]'
names_utf16 PATCH /keys/text '{"a":1}'
names_utf16 PUT /places '{"":{"state":"here"}}'
exits 2 "$aryavarth" patch text - --server "$server_url" <wide 2>err
assert_stderr 'the patch .* UTF-16'
stop_server TERM
same sent-all "all over HTTP"

# refused FORM PATTERN: FORM is not imported, and the message has PATTERN.
refused() {
	expect 3 import --dir refused "$1"
	assert_stderr "$2"
}
sed 's/line /lime /' pretty >changed
refused changed 'changed, line 1: the checksum does not match'
head -c 100 gzip >part
refused part 'cut off'
sed '$d' array >part
refused part 'the array lacks its closing bracket'
printf 'id,name\r\na,1\r\n' >table
refused table 'line 1: .*--format csv'
echo '[{"cmd":"Check","key":"k","if_seq":0}]' >checked
refused checked 'line 1: .*only a batch.*POST the changes to /changes as one JSON array'
printf 'PK\003\004' >zip
refused zip 'line 1: .*zip'
jq -c . plain | sed '2s/^{/{"note":"x" /' >edited
refused edited 'edited, line 2: not JSON'
check "refused files create no store" [ ! -e refused ]

finish
