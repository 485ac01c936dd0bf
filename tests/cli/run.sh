#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `run` and `export --format` give all variables of a prefix, from a directory as from a
# server, or start and print nothing. The program of `run` gets the caller's process as it was.
# Tier: tsan_soak
# shellcheck disable=SC2016 # the programs expand these
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/both.sh
. "$(dirname "$0")/../lib/both.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"

cd "$work" || exit 1

# sets KEY VALUE...: prints a Set line for each pair.
sets() {
	printf '{"cmd":"Set","key":"%s","value":"%s"}\n' "$@"
}
# refused PREFIX PATTERN OPTION...: neither command uses this prefix.
refused() {
	expect 3 run "$1" "${@:3}" -- echo started
	assert_stdout ''
	assert_stderr "$2"
	expect 3 export --format env --prefix "$1" "${@:3}"
	assert_stdout ''
}

{
	sets app/B 'two\nlines' app/A 1 app/EMPTY '' app/a/b 3 prod/A 2 path/PATH /nowhere \
		quote/A 1 quote/B "it's \$secret" nul/A 'a\u0000' \
		fits/A "$(printf %131069s '')" long/A "$(printf %131070s '')"
	sets tree/db/host a tree/db.pool/max-size b tree/port c tree/1/a 1 tree/a=b 1 \
		dots/db.host d twins/DB_HOST 1 twins/X 2 twins/db/host 3
	echo '{"cmd":"Set","key":"gzip/A","value":"x","encoding":"gzip"}'
	echo '{"cmd":"Set","key":"latin/A","value_b64":"6Q=="}'
} >keys
serve --durability never
expect 0 import --dir local keys
expect 0 import --server "$server_url" keys

# ---- Variables ----

export A=0 KEPT=kept
both 0 run app/ prod/ -- printenv A B EMPTY KEPT
assert_stdout '2\ntwo\nlines\n\nkept\n'
assert_stderr 'skipped.*: app/a/b$'
both 1 run app/ none/ -- echo started
assert_stdout ''
both 0 export --prefix app/ --format env
assert_stdout "A=1\nB='two\nlines'\nEMPTY=\n"
both 0 export --prefix app/ --format json
equals 'the object' "$(jq -c . out)" '{"A":"1","B":"two\nlines","EMPTY":"","a/b":"3"}'

both 0 run --optional none/ app/ --optional prod/ --optional=other/ -- printenv A
assert_stdout '2\n'
both 0 run --optional prod/ app/ -- printenv A
assert_stdout '1\n'
both 0 run --optional none/ -- printenv A
assert_stdout '0\n'
both 1 run --optional other/ none/ -- true

both 0 run --flatten tree/ -- printenv DB_HOST DB_POOL_MAX_SIZE PORT
assert_stdout 'a\nb\nc\n'
assert_stderr 'skipped.*: tree/1/a$'
assert_stderr 'skipped.*: tree/a=b$'
both 0 run --flatten tree/ dots/ -- printenv DB_HOST
assert_stdout 'd\n'
both 3 run --flatten twins/ -- echo started
assert_stdout ''
assert_stderr 'twins/DB_HOST and twins/db/host both become DB_HOST'
both 0 rm twins/DB_HOST
both 0 run --flatten twins/ -- printenv DB_HOST
assert_stdout '3\n'
both 3 run --flatten nul/ -- true
assert_stderr 'NUL byte: nul/A'

export ARYAVARTH_SERVER=$server_url
expect 1 run app -- true
assert_stderr 'final /'
expect 1 run --flatten app -- true
assert_stderr 'final /'
expect 2 run --optional app/ printenv A
expect 2 run app/ true
expect 2 run app/ prod/ --
expect 2 export --format yaml
expect 2 export --format env --changes
before=$(seq_at "--server=$server_url" prod/A)
expect 0 set prod/A 3
expect 0 export --prefix prod/ --format env --at "$before"
assert_stdout 'A=2\n'

# ---- Values that do not fit ----

refused nul/ 'NUL byte: nul/A'
refused gzip/ 'Content-Encoding: gzip/A'
expect 0 run nul/ latin/ -- printenv A
assert_stdout '\351\n'
expect 3 export --prefix latin/ --format json
expect 3 export --prefix quote/ --format env
assert_stdout ''
assert_stderr ': quote/B$'
check "no message has the value" fails grep -q secret err
sets docker/A " it's \\\"\$1\\\" #\\r " docker/B '' line/fits/A "$(printf %65533s '')" \
	line/long/A "$(printf %65534s '')" return/A 'a\r' >docker-keys
expect 0 import docker-keys
expect 0 export --prefix docker/ --format docker
assert_stdout "A= it's \"\$1\" #\r \nB=\n"
expect 0 export --prefix line/fits/ --format docker
for key in app/B line/long/A return/A; do
	expect 3 export --prefix "${key%?}" --format docker
	assert_stdout ''
	assert_stderr "Docker.*: $key\$"
done
expect 0 run fits/ -- true
expect 3 run long/ -- true
assert_stderr '128 KiB.*: long/A'
seq 300000 >large
ask 201 -T large "$server_url/keys/large/A"
ask 201 -T large "$server_url/keys/large/B"
expect 0 export --prefix large/ --format json
jq -j .B out | cmp - large
cat large large large >larger
ask 204 -T larger "$server_url/keys/large/A"
refused large/ 'more than 4 MiB: large/A'

# ---- The process ----

expect 7 run prod/ -- sh -c 'exit 7'
expect 126 run prod/ -- ./keys
expect 127 run path/ -- true
describe='echo $PPID; ls /proc/self/fd; cat; exec env --list-signal-handling true 2>&1'
env --default-signal=PIPE,XFSZ sh -c "$describe" <<<input >direct 7<keys
for store_option in --dir=local "--server=$server_url"; do
	"$aryavarth" run "$store_option" prod/ -- sh -c "$describe" <<<input >through 7<keys
	check "$store_option: parent, files and signals are the caller's" diff direct through
done

# ---- A feed with a Reset, a delete and a late Expire; a feed that is cut ----

expect 0 export --changes --after reset --prefix prod/
{
	"$aryavarth" export --changes --prefix prod/
	sets prod/BEFORE_RESET 1
	head -n -1 out
	sets prod/A 4 prod/B 1
	echo '{"cmd":"Rm","key":"prod/B"}'
	echo '{"cmd":"Set","key":"prod/EMPTY","value":"1","expires":1700000000000}'
	tail -n 1 out
} >changes
spawn mock python3 -u -c '
import http.server, socketserver, sys
handler = http.server.SimpleHTTPRequestHandler
handler.extensions_map[""] = "application/x-ndjson"
server = socketserver.TCPServer((sys.argv[1], 0), handler)
print("event=listening address=%s:%d" % server.server_address)
server.serve_forever()' "$host"
await_event mock listening $!
expect 0 export --server "$(url_in mock)" --prefix prod/ --format env
assert_stdout 'A=4\n'
sed -i '$d' changes
refused prod/ 'aryavarth: ' --server "$(url_in mock)"

# ---- Shards and tokens ----

start b --durability never
move app/a/ "$server_url" "$url_b"
refused app/ 'other shards'
expect 0 run app/a/ -- printenv b
assert_stdout '3\n'
stop TERM b
stop_server TERM
refused prod/ "$host"
refused app/ 'other shards' --dir data

"$aryavarth" token app read prod/ >tokens 2>app.token
serve --dir local --tokens tokens
ARYAVARTH_SERVER=$server_url
expect 0 run --token-file app.token prod/ -- sh -c 'echo "$A ${ARYAVARTH_TOKEN-none}"'
assert_stdout '2 none\n'
refused p 'token may not read' --token-file app.token
expect 3 run --token-file app.token prod/ --optional none/ -- true
stop_server TERM
finish
