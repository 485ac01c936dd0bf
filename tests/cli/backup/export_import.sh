#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `import` restores the output of `export` byte for byte, and reads every form of the
# predecessors' logs. A bad line is named, and does no harm.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

cd "$work" || exit 1

# pipe_in STORE STATUS: imports standard input into STORE, which must end with STATUS.
pipe_in() {
	status=0
	"$aryavarth" import --dir "$1" - >out 2>err || status=$?
	[ "$status" -eq "$2" ] || fail "import ends with $status instead of $2: $(cat err)"
}

# The article's log, in order: username was removed and set again.
cat >article.log <<'END'
{"key":"username","value":"john","cmd":"Set"}
{"key":"email","value":"john@example.com","cmd":"Set"}
{"key":"username","cmd":"Rm"}
{"key":"username","value":"jane","cmd":"Set"}
END
expect 0 import article.log
assert_stdout 'files 1\nlines 4\nsets 3\nremoves 1\nskipped 0\n'
check "the only message announces the new store" [ "$(count -v 'created a new store' err)" -eq 0 ]
expect 0 get username
assert_stdout 'jane'
expect 0 get email
assert_stdout 'john@example.com'
expect 0 list
assert_stdout 'email\nusername\n'
expect 0 export
assert_stdout '{"cmd":"Set","key":"email","value":"john@example.com"}
{"cmd":"Set","key":"username","value":"jane"}\n'
expect 0 verify

# All attributes of a value: imported in any order, exported in a fixed one.
sha=4c94485e0c21ae6c41ce1dfe7b6bfaceea5ab68e40a2476f50208e526f506080
pipe_in about 0 <<END
{"meta":{"b":"2","A":"\u0031"},"cmd":"Set","key":"k","sha256":"$sha","value":"v","encoding":"gzip"}
{"cmd":"Set","key":"later","value":"v","expires":9007199254740991}
{"cmd":"Set","key":"over","value":"v","expires":1763796000123}
{"cmd":"Set","key":"ended","value":"v"}
{"cmd":"Expire","key":"ended","prev":4}
END
expect 0 export --dir about
assert_stdout \
	"$(printf '{"cmd":"Set","key":"k","encoding":"gzip","meta":%s,"sha256":"%s","value":"v"}
{"cmd":"Set","key":"later","expires":9007199254740991,"value":"v"}' '{"a":"1","b":"2"}' "$sha")\n"
cp out about.lines
pipe_in about-again 0 <about.lines
expect 0 export --dir about-again
check "attributes survive a round trip" cmp -s out about.lines
expect 1 get --dir about over
pipe_in about 3 <<END
{"cmd":"Set","key":"k","value":"v","meta":{"a b":"c"}}
END
check "the error names the line and the bad metadata" grep -q 'line 1: field "meta".*token' err
# A value that was edited, and its digest was not.
pipe_in about 3 <<END
{"cmd":"Set","key":"k","value":"w","sha256":"$sha"}
END
check "the error names a wrong digest" grep -q 'line 1: field "sha256" is not that of' err
# import_parts STATUS SHA256: a value in two parts, which is johnjo.
import_parts() {
	pipe_in parts "$1" <<END
{"cmd":"Part","upload":1,"part":0,"value":"john"}
{"cmd":"Part","upload":1,"part":1,"value":"jo"}
{"cmd":"Set","key":"p","sha256":"$2","parts":{"upload":1,"count":2,"part_bytes":4,"size":6}}
END
}
import_parts 3 "$sha"
check "the error names a wrong digest of a value in parts" \
	grep -q 'line 3: field "sha256" is not that of' err
expect 1 get --dir parts p
import_parts 0 1ff8d90276df0b978e8a657d1c4b0368a99eb880b9c559eb466177821d520216
expect 0 get --dir parts p
assert_stdout 'johnjo'

# A directory of such logs, in the order of a shell: 10.log before 2.log. A Get is in one of them.
mkdir -p seed/logs
for n in 0 1 2 3 4 5 6 7 8 9 10 11; do
	echo "{\"Set\":{\"key\":\"last\",\"value\":\"$n\"}}"
	echo "{\"cmd\":\"set\",\"key\":\"key$n\",\"value\":\"value$n\"}"
	[ $n -eq 0 ] || echo "{\"Rm\":{\"key\":\"key$((n - 1))\"}}"
	echo "{\"Get\":{\"key\":\"last\"}}"
	echo "{\"cmd\":\"rm\",\"key\":\"never there\"}"
done | awk '/"last","value"/ { n++ } { print > ("seed/logs/" n - 1 ".log") }'
expect 0 import --dir from-seed seed/logs/*.log
assert_stdout 'files 12\nlines 59\nsets 24\nremoves 23\nskipped 12\n'
expect 0 export --dir from-seed
assert_stdout '{"cmd":"Set","key":"key11","value":"value11"}
{"cmd":"Set","key":"last","value":"11"}\n'
# Other files keep their places, and so do the segments of different folders.
mkdir other
echo '{"cmd":"Set","key":"last","value":"between"}' >between
echo '{"cmd":"Set","key":"last","value":"other"}' >other/5.log
expect 0 import --dry-run seed/logs/11.log between ./seed/logs/2.log other/5.log seed/logs/1.log
check "only the segments of one folder change places" [ "$(
	sed -n 's/.*"last","value":"\([^"]*\)".*/\1/p' out | xargs
)" = "2 between 11 other 1" ]

# Odd keys and values, by way of the server: a command line cannot hold a NUL.
head -c 65537 /dev/urandom >big
head -c 65537 /dev/zero | tr '\0' 'x' >big.txt
printf 'a\0b\n\377"\\\001' >odd
printf 'line\nline\n' >lines
: >empty
serve --dir odd-store
put() {
	curl -sf -o /dev/null -T "$2" -H "Content-Type: $3" "$server_url/keys/$1" ||
		fail "PUT $1"
}
put big big application/octet-stream
put big.txt big.txt 'text/plain; charset="utf-8"'
put odd odd ''
put %00%ff%0a odd 'a/b'
put %0a lines text/plain
put %22%5C%01%7F empty ''
put %c3%a4%e2%80%a8 lines ''
put a%2Fb%20c empty text/plain
stop_server TERM
expect 0 export --dir odd-store
cp out exported
check "there is one line a key" [ "$(wc -l <exported)" -eq 8 ]
# true_of FILTER: so jq answers of the array of exported lines.
true_of() {
	[ "$(jq -s "$1" exported)" = true ]
}
check "jq parses the export" true_of 'length == 8 and all(.cmd == "Set")'
check "text stays text" true_of 'any(.key == "big.txt" and (.value | length) == 65537)'
check "binary values are base64" true_of 'any(.key == "odd" and has("value_b64"))'
expect 0 import --dir odd-copy exported
expect 0 export --dir odd-copy
check "a round trip changes nothing" cmp exported out
expect 0 get --dir odd-copy big
check "bytes come back" cmp big out
expect 0 get --dir odd-copy odd
check "odd bytes come back" cmp odd out
"$aryavarth" export --dir odd-store | pipe_in odd-piped 0
expect 0 export --dir odd-piped
check "a round trip through a pipe changes nothing" cmp exported out

# Our own logs, compacted or not, with their checksums.
expect 0 set --dir odd-store big gone
expect 0 rm --dir odd-store big
expect 0 export --dir odd-store
cp out exported
expect 0 import --dir own odd-store/logs/0.log
grep -q '^skipped [1-9]' out || fail "control lines are not counted as skipped"
expect 0 export --dir own
check "a segment can be imported" cmp exported out
expect 0 import odd-store/logs/0.log --dir odd-store
expect 0 export --dir odd-store
check "a segment can be imported into its own store" cmp exported out
sed 's/"key":"big"/"key":"pig"/' odd-store/logs/0.log >changed
expect 3 import --dir changed-store changed
assert_stderr '^aryavarth: changed, line [0-9]*: the checksum'
check "a wrong checksum creates no store" [ ! -e changed-store ]

# A prefix.
expect 0 export --dir odd-store --prefix a/
assert_stdout '{"cmd":"Set","key":"a/b c","type":"text/plain","value":""}\n'

# A bad line, in whichever file: nothing is applied, the store not even made.
cat >good <<'END'
{"cmd":"Set","key":"good","value":"1"}

{"cmd":"Rm","key":"username"}
END
cat >bad <<'END'
{"cmd":"Set","key":"good","value":"2"}
{"cmd":"Set","key":"half
END
cksum data/logs/* >before
expect 3 import good bad
assert_stdout ''
assert_stderr '^aryavarth: bad, line 2: not JSON: .*; nothing was applied$'
expect 3 import bad good
expect 3 import good missing
assert_stderr 'missing'
expect 3 import good "$work"
assert_stderr 'directory'
cksum data/logs/* >after
check "a bad line changes no segment" cmp before after
expect 3 import --dir fresh good bad
check "a bad line creates no store" [ ! -e fresh ]
printf '{"cmd":"Set","key":"%0100d","value":"12345"}\n' 0 >long
expect 3 import --max-key-bytes 99 long
assert_stderr 'long, line 1: .*--max-key-bytes'
expect 3 import --max-value-bytes 4 long
assert_stderr 'long, line 1: .*--max-value-bytes'
expect 0 import --max-key-bytes 100 --max-value-bytes 5 long

# Standard input is applied as it comes, up to the bad line, and says so.
pipe_in data 3 <bad
check "the line is named" grep -q '^aryavarth: -, line 2: .*; 1 lines were applied$' err
expect 0 get good
assert_stdout '2'

# A last line may lack its newline.
printf '{"cmd":"Set","key":"last","value":"line"}' >short
expect 0 import short
expect 0 get last
assert_stdout 'line'
# Its lines may end as on Windows, and the first begin with a byte order mark.
printf '\357\273\277%s\r\n' '{"cmd":"Set","key":"last","value":"marked"}' >marked
expect 0 import marked
expect 0 get last
assert_stdout 'marked'
printf '\357\273\277' >marked
expect 0 import marked
expect 0 import empty
assert_stdout 'files 1\nlines 0\nsets 0\nremoves 0\nskipped 0\n'

# Many lines, so that the pipeline fills and logs rotate; the last one of each key counts.
awk 'BEGIN { for (n = 0; n < 20000; n++)
	printf "{\"cmd\":\"Set\",\"key\":\"k%04d\",\"value\":\"%d\"}\n", n % 5000, n }' >many
expect 0 import --dir many-store --rotate-bytes 64KiB many
expect 0 export --dir many-store
tail -n 5000 many >wanted
check "the last 5000 writes win" cmp wanted out
expect 0 verify --dir many-store

# What the store refuses is told with its line; with no room at all that is the first one.
expect 3 import --dir full --disk-reserve-bytes 1048576GiB many
assert_stdout ''
assert_stderr '^aryavarth: many, line 1: .*; 0 lines were applied$'
finish
