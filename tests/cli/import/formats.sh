#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `import` finds the format of a file as people save it, or says what to type. A file that
# is malformed or not Unicode changes nothing, and what is left out is named.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

cd "$work" || exit 1
wanted='{"cmd":"Set","key":"A","type":"text/plain; charset=utf-8","value":"é"}\n'

# refused PATTERN ARGUMENT...: the import fails with this message, and creates no store.
refused() {
	expect 3 import --dir refused "${@:2}"
	assert_stderr "$1"
	check "${*:2} creates no store" [ ! -e refused ]
}

printf '# a, b\nexport A=é\n' >variables
printf 'Key;Value\nA;é\n' >table
printf '{\n"A": "é"}\n' >object
echo '{"header":{"cluster_id":1,"member_id":2,"revision":3,"raft_term":4},
	"kvs":[{"key":"QQ==","value":"w6k="}],"count":1}' >etcd
printf '[{"key":"A","flags":0,"value":"w6k="}]\n' >consul
printf '[{"key":"A","value":"w6k=","base64":true}]\n' >cloudflare
for name in variables table object etcd consul cloudflare; do
	{ printf '\357\273\277' && sed 's/$/\r/' $name; } >notepad
	iconv -f UTF-8 -t UTF-16LE notepad | gzip >packed
	for form in notepad packed; do
		expect 0 import --dry-run $form
		assert_stdout "$wanted"
	done
done
mkdir site
printf é >site/A
expect 0 import --dry-run site/
assert_stdout "$wanted"
check "a dry run creates no store" [ ! -e data ]

# Change lines stay change lines, whatever their name, and wherever `cmd` stands.
printf '{"value":"%0100000d","key":"k","cmd":"Set"}\n' 0 >lines.csv
expect 0 import --dry-run lines.csv
check "a long change is not taken for an object of keys" cmp out lines.csv

for name in variables table object; do
	iconv -f UTF-8 -t WINDOWS-1252 $name >latin
	refused 'latin, line 2: the text is not UTF-8.*iconv' latin
done
{ seq -f 'K%g=é' 20000 && printf 'B=\303'; } >cut.env
refused 'cut.env, line 20001: the text is not UTF-8' cut.env
printf 'PK\003\004\024\000' >sheet.csv
refused 'save a spreadsheet as' sheet.csv
printf 'key,value\na,1\nb,"2\n2"\na,3\n' >twice.csv
refused 'twice.csv, line 5, key a: the key is repeated: line 2' variables twice.csv
refused 'line 5, key a: the key is repeated' --format csv <(cat twice.csv)
refused 'table, line 2, key A: .*--max-key-bytes' --prefix ab --max-key-bytes 2 table
echo 'some words' >notes
refused 'type --format with env, csv' notes
cp variables app.properties
refused 'type --format with env, csv' app.properties
refused 'type --format with env, csv' --dry-run <(cat variables)
echo '{"id":1}' >one.jsonl
refused 'one record; add --key' one.jsonl
cp notes notes.jsonl
refused 'line 1: not JSON' --key id notes.jsonl
refused 'cannot open missing.env' missing.env
refused 'import it alone' variables site
touch site/backup-1.jsonl
refused "aryavarth restore" site
expect 2 import --format yaml notes
expect 2 import --format etcd --key id etcd
expect 3 import <(cat variables)
assert_stderr 'type --format with env, csv'

# An ordinary file gets no error about change lines, and an error names the detected format.
# unknown NAME TEXT PATTERN
unknown() {
	printf %b "$2" >"$1"
	refused "$1, line 1: not a known format$3" "$1"
	check "$1 is not taken for change lines" fails grep -q 'not JSON\|change lines' err
}
unknown config.yaml 'hosts: [a, b]\n' ', but YAML'
unknown .envrc 'export A=1\n' '.*--format env'
unknown app.ini '[db]\nport=1\n' '.*--format env'
unknown numbers '[1, 2]\n' ';'
unknown paths '/usr/bin\n' ';'
echo '# A=1' >.env_agent
expect 0 import --dry-run .env_agent
assert_stdout ''
printf 'A=1\nB\n' >broken
refused 'broken was read as env; .*--format' broken
refused 'twice.csv was read as csv' twice.csv
refused 'line 1: not JSON' notes.jsonl
assert_stderr 'read as change lines'
expect 3 import --dir piped <(jq . consul)
assert_stderr 'read as change lines; .*--format with .*consul'

# Only --format compose expands, and never from the environment. The format env names the variable.
printf '%s\n' 'A=secret' "B=\${A}s" >app.env
expect 0 import --dir expanded app.env
equals "the named variables" "$(sed -n 's/.*reads this variable differently: //p' err)" B
assert_stderr 'app.env was read as .*--format compose'
check "no message has a value" fails grep -q secret err
expect 0 import --dir expanded --format compose app.env
check "compose is silent" [ ! -s err ]
expect 0 get --dir expanded B
assert_stdout secrets
refused 'app.env, line 2, key B: .*--max-value-bytes' --format compose --max-value-bytes 6 app.env
echo "C=\${A}" >other.env
A=1 refused 'other.env, line 1: in C: .{A} is not set' --format compose app.env other.env

# At most 100 names of a kind, unless the run is dry.
seq -f '{"key":"%g/","flags":0,"value":""}' 101 | jq -s . >folders.json
expect 0 import folders.json
equals "the number of named entries" "$(count '(folder entries): ' err)" 100
assert_stderr 'in all: 101 (folder entries); --dry-run names each'
expect 0 import --dry-run folders.json
equals "the number of named entries in a dry run" "$(count '(folder entries): ' err)" 101

# The output blocks until the file has changed.
{ echo key,value && seq -f 'key%g,some value' 20000; } >edited.csv
{ exits 3 "$aryavarth" import --dry-run edited.csv 2>err; } | {
	read -r _
	printf X |
		dd of=edited.csv bs=1 seek=$(($(wc -c <edited.csv) - 15)) conv=notrunc status=none
	cat >/dev/null
}
assert_stderr 'edited.csv has changed during the import'
finish
