#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `import --sync` makes a prefix equal to files of any format, on a server and in a
# directory alike. It writes only what differs, and leaves alone what the files cannot speak of.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/both.sh
. "$(dirname "$0")/../../lib/both.sh"

cd "$work" || exit 1
serve --default-ttl 1h

# syncs SETS REMOVES UNCHANGED PREFIX ARGUMENT...: and a second sync writes nothing.
syncs() {
	local before
	both 0 import --sync --prefix "${@:4}"
	assert_stdout "sets $1\nremoves $2\nunchanged $3\n"
	check "the sync is atomic" fails grep 'not atomic' err
	before=$(cat {data,local}/logs/*.log | count '"key":')
	both 0 import --sync --prefix "${@:4}"
	assert_stdout "sets 0\nremoves 0\nunchanged $(($1 + $3))\n"
	equals "the records after a second sync" "$(cat {data,local}/logs/*.log | count '"key":')" \
		"$before"
}

# has_keys PREFIX KEY...: these are the keys below PREFIX.
has_keys() {
	both 0 list "$1"
	equals "the list of $1" "$(sed "s,^$1,," out | paste -s -d ' ')" "${*:2}"
}

# put LINE...: imports these change lines.
put() {
	printf '%s\n' "$@" >lines
	both 0 import lines
}

# plant KEY...: stores these keys.
plant() {
	printf '{"cmd":"Set","key":"%s","value":"old"}\n' "$@" >lines
	both 0 import lines
}

# ---- What is refused ----

printf 'PORT=80\nDEBUG=true\nPASSWORD=hunter2\nSAME=1\n' >app.env
for options in --sync '--sync --prefix=' '--sync --prefix=app' '--sync --prefix=a/ --if-absent' \
	'--values --dry-run' '--values --sync --prefix=a/'; do
	# shellcheck disable=SC2086 # several words
	expect 2 import --dir refused $options app.env
done
: >empty.env
echo '# PORT=80' >comment.env
echo '{}' >empty.json
echo key,value >empty.csv
mkdir -p empty/.git
for file in empty.env comment.env empty.json empty.csv empty; do
	expect 3 import --dir refused --sync --prefix app/ $file
	assert_stderr 'nothing was applied'
done
expect 3 import --dir refused --sync --prefix app/ app.env comment.env
assert_stderr '^aryavarth: comment.env has no keys'
expect 3 import --dir refused --sync --prefix app/ --dry-run app.env
TMPDIR=missing expect 3 import --dir refused --sync --prefix app/ app.env
check "a refused sync and a dry run create no store" [ ! -e refused ]

# ---- A .env file ----

syncs 4 0 0 app/ app.env
plant app/prod/DEBUG app/user:1 app/ app/a.b-c apple
printf 'PORT=1\nPASSWORD="hunter3\\n\033[2J"\nSAME=1\nNEW=\nPORT=8080\n' >app.env
both 0 import --sync --prefix app/ --dry-run app.env
assert_stdout 'would delete app/DEBUG\nwould delete app/a.b-c\nwould change app/PASSWORD
would add app/NEW\nwould change app/PORT\n'
check "a dry run prints no value" fails grep hunter out err
both 0 import --sync --prefix app/ --dry-run --values app.env
assert_stdout 'would delete app/DEBUG\n  - true\nwould delete app/a.b-c\n  - old
would change app/PASSWORD\n  - hunter2\n  + hunter3\\x0a\\x1b[2J\nwould add app/NEW\n  + \n'\
'would change app/PORT\n  - 80\n  + 8080\n'
for store in "--server=$server_url" --dir=local; do
	"$aryavarth" export "$store" --prefix app/ >"before${store::3}"
	seq_at "$store" apple >"seq${store::3}"
done
syncs 3 2 1 app/ app.env
has_keys app/ '' NEW PASSWORD PORT SAME prod/DEBUG user:1
both 0 import --sync --prefix app/ --dry-run --values app.env
assert_stdout ''
for store in "--server=$server_url" --dir=local; do
	expect 0 undo "$store" --prefix app/ --at "$(<"seq${store::3}")"
	assert_stdout 'sets 4\nremoves 1\nconflicts 0\n'
	expect 0 export "$store" --prefix app/
	check "undo takes the deploy back" cmp out "before${store::3}"
done

# A later file wins, and a pipe is a file.
echo PORT=9 >local.env
syncs 3 2 1 app/ app.env local.env
input=local.env both 0 import --sync --prefix app/ --format env -
assert_stdout 'sets 0\nremoves 3\nunchanged 1\n'

# A file of Compose is a .env file too. A name without a value keeps its key.
plant shop/prod/DEBUG shop/user:1 'shop/hosts[0]' shop/PASSED
printf '%s\n' A=1 "B=\${A}" PASSED >compose.env
both 0 import --format compose --prefix shop/ compose.env
assert_stderr ': shop/hosts.0.$'
syncs 0 1 2 shop/ --format compose compose.env
has_keys shop/ A B PASSED prod/DEBUG user:1

# ---- Attributes ----

text='"type":"text/plain; charset=utf-8"'
for other in '"type":"text/x-port"' "$text,\"ttl\":900" "$text,\"meta\":{\"a\":\"b\"}" \
	"$text,\"encoding\":\"br\""; do
	put "{\"cmd\":\"Set\",\"key\":\"app/PORT\",\"value\":\"9\",$other}"
	both 0 import --sync --prefix app/ --dry-run local.env
	has out '^would change app/PORT.(only its type'
	syncs 1 0 0 app/ local.env
done
# An export has only text, but its sync keeps the types of JSON, also after an edit.
echo '{"OFF":false,"PORT":80,"LIST":[1],"ZIP":"7","UNSET":null}' >typed.json
syncs 5 0 0 typed/ typed.json
for format in json env; do
	both 0 export --prefix typed/ --format $format
	cp out exported
	syncs 0 0 5 typed/ --format $format exported
	[ $format = env ] || assert_stderr '^aryavarth: stays JSON.*: typed/OFF$'
done
sed -i 's/false/true/; s/null/123/; s/80/http/' exported
syncs 3 0 2 typed/ --format env exported
both 0 list typed/ --values --json
equals "the keys that are JSON" "$(grep application/json out | cut -d '"' -f 4 | xargs)" \
	'typed/LIST typed/OFF'
echo "{\"cmd\":\"Set\",\"key\":\"OFF\",\"value\":\"true\",$text}" >stated
syncs 1 4 0 typed/ stated

cat >attributes <<'END'
{"cmd":"Set","key":"ttl","value":"1","ttl":900}
{"cmd":"Set","key":"expires","value":",\"meta\":{}","expires":4102444800123}
{"cmd":"Set","key":"meta","value":"","meta":{"Z":"\"}","a":"","meta":"1"},"encoding":"identity"}
{"cmd":"Set","key":"form","value":"a=b","type":"application/x-www-form-urlencoded"}
{"cmd":"Set","key":"bytes","value":"a","type":"application/octet-stream"}
{"cmd":"Set","key_b64":"/wAb","value_b64":"AP8="}
{"cmd":"Set","key":"expired","value":"1","expires":1700000000000}
END
both 0 import --sync --prefix c/ --dry-run --values attributes
has out '^would add c/\\xff\\x00\\x1b$' '^  + (binary, 2 bytes)$'
assert_stderr '(expired keys): c/expired$'
syncs 6 0 0 c/ attributes
sed -i 's/900/901/; s/123}/124}/; /key_b64/d' attributes
syncs 2 1 3 c/ attributes
"$aryavarth" export --dir local --prefix c/ >exported
syncs 5 0 0 copy/ --strip-prefix c/ exported

# ---- Locks, and entries that the import skips ----

put '{"cmd":"Set","key":"l/a.lock","value":"me","meta":{"aryavarth-lock":"1"}}' \
	'{"cmd":"Set","key":"l/b.lock","value":"me","ttl":900}' \
	'{"cmd":"Set","key":"l/c.lock","value":"{\"ID\":\"1\"}"}' \
	'{"cmd":"Set","key":"l/Gemfile.lock","value":"gems"}'
printf '%s\n' '{"cmd":"Set","key":"yarn.lock","value":"1"}' \
	'{"cmd":"Set","key":"a.lock","value":"you"}' \
	'{"cmd":"Set","key":"d.lock","value":"me","meta":{"aryavarth-lock":"1"}}' >locks
syncs 1 1 0 l/ locks
assert_stderr '(locks): l/a.lock$'
has_keys l/ a.lock b.lock c.lock yarn.lock
serves l/a.lock me "$server_url"

echo '{"header":{"cluster_id":1,"member_id":2,"revision":3,"raft_term":4},"kvs":[
	{"key":"QQ==","value":"MQ=="},{"key":"Qg==","value":"MQ==","lease":7}],"count":2}' >etcd
echo '[{"key":"A","flags":3,"value":"MQ=="},{"key":"B/","flags":0,"value":""}]' >consul
echo '[{"key":"A","value":"1","expiration_ttl":900},{"key":"B","value":"1","expiration":9},
	{"key":"B/","value":null}]' >cloudflare
printf 'key,value,B\nA,1,2\n' >csv
echo '{"A":[1]}' >json
for kept in etcd:B consul:B/ 'cloudflare:B B/' csv: json:; do
	format=${kept%:*}
	read -r -a kept <<<"${kept#*:}"
	plant "$format"/{B,B/,B/C}
	syncs 1 $((3 - ${#kept[@]})) 0 "$format/" --format "$format" "$format"
	has_keys "$format/" A "${kept[@]}"
done

# ---- A folder, with large values ----

mkdir -p site/{.git,css}
echo 'p {}' >site/css/main.css
ln -s missing site/link
head -c 1200000 /dev/urandom >site/binary
yes é | head -c 1100001 >site/text
plant site/{.git/HEAD,.gitignore,link,link/a,linked,css/old.css}
syncs 3 3 0 site/ site
has_keys site/ .git/HEAD binary css/main.css link link/a text
printf x | dd of=site/text bs=1 seek=1099998 conv=notrunc status=none
both 0 import --sync --prefix site/ --dry-run --values site
assert_stdout 'would change site/text\n  - (large, 1100001 bytes)\n  + (large, 1100001 bytes)\n'
syncs 1 0 2 site/ site
for name in binary text; do
	expect 0 get --dir local site/$name
	check "site/$name is whole" cmp out site/$name
done

# The comparison takes a large value as it is stored, not decoded.
gzip <site/binary | base64 -w 0 |
	jq -R -c '{cmd: "Set", key: "z", encoding: "gzip", value_b64: .}' >packed
syncs 1 0 0 z/ packed
# Only the last value of a key counts.
echo '{"cmd":"Set","key":"z","value":"1"}' >small
syncs 1 0 0 z/ packed small
syncs 1 0 0 z/ small packed

part='{"cmd":"Part","upload":%s,"part":0,"value":"a"}\n'
set='{"cmd":"Set","key":"%s","parts":{"upload":%s,"count":1,"part_bytes":1,"size":1}}\n'
# shellcheck disable=SC2059
{ printf "$part" 1 2 && printf "$set" a 1 b 2; } >mixed
both 3 import --sync --prefix z/ mixed
assert_stderr 'mixed, line 3, key a: --sync needs the Part lines.*nothing was applied'

# ---- The notice of an import without --sync ----

plant n/{OLD0{0..9},a.lock,prod/DEBUG,user:1}
both 0 import --prefix n/ local.env
has out '^sets 1$'
equals "the named variables" "$(count 'OLD0[0-9]$' err)" 10
check "only variables are named" fails grep -e lock -e prod -e user -e PORT -e more err
plant n/OLD10
both 0 import --prefix n/ local.env
equals "the named variables" "$(count 'OLD[0-9]*$' err)" 10
assert_stderr 'and more.*--sync'
for options in '--prefix=n/ json' local.env '--prefix=n/ --dry-run local.env'; do
	# shellcheck disable=SC2086 # several words
	both 0 import $options
	check "$options has no notice" [ ! -s err ]
done
# It reads 10,000 keys and folders. The keys in a folder do not count.
plant m/A{/{1..20},:{1..9997}} m/{Y,Z}
both 0 import --prefix m/ local.env
assert_stderr ': m/Y$'
check "the 10,001st key is not read" fails grep m/Z err
stop_server TERM
finish
