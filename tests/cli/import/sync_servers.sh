#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: `import --sync` is one conditional transaction, or says that it is not. It never
# overwrites a concurrent write, and refuses a prefix that it cannot read whole.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"

cd "$work" || exit 1
url_small=
url_strict=
start a --dir a
start b --dir b

# is_atomic yes|no PREFIX ARGUMENT...: of a sync at $store, after which nothing differs.
is_atomic() {
	expect 0 import "$store" --sync --prefix "${@:2}"
	equals "whether the sync of ${*:2} is atomic" \
		"$(grep -q 'not atomic' err && echo no || echo yes)" "$1"
	"$aryavarth" import "$store" --sync --dry-run --prefix "${@:2}" >differences
	check "nothing differs after the sync of ${*:2}" [ ! -s differences ]
}

# ---- The limits of a transaction ----

seq -f 'V%g=1' 10000 >most.env
seq -f 'V%g=2' 10001 >more.env
printf 'A=1\nB=1\n' >app.env
line='[{"cmd":"Set","key":"size/A","if_seq":0,"value":""}]'
# value_of SIZE: prints a file whose transaction has SIZE bytes.
value_of() {
	printf '{"cmd":"Set","key":"A","value":"%0*d"}\n' $(($1 - ${#line})) 0
}
value_of $((4 << 20)) >largest
value_of $(((4 << 20) + 1)) >larger
for store in "--server=$url_a" --dir=local; do
	is_atomic yes count/ most.env
	is_atomic no count/ more.env
	is_atomic no count/ app.env
	assert_stdout 'sets 2\nremoves 10001\nunchanged 0\n'
	is_atomic yes size/ largest
	expect 0 rm "$store" size/A
	is_atomic no size/ larger
done

# A value that is refused costs no key.
mkdir pages
seq 100000 >pages/old
start strict --dir strict --max-value-bytes 2MiB
store=--server=$url_strict
is_atomic yes pages/ pages
mv pages/old pages/new
seq 1000000 >pages/large
expect 3 import "$store" --sync --prefix pages/ pages
assert_stderr 'nothing was deleted'
expect 0 stat "$store" pages/old
stop TERM strict

"$aryavarth" token admin admin --add tokens >admin.token
"$aryavarth" token whole write app/ --add tokens >whole.token
"$aryavarth" token half write app/far/A --add tokens >half.token
"$aryavarth" token reader read app/ --add tokens >reader.token
start small --dir small --tokens tokens --batch-bytes-max 64KiB --max-target-bytes 256
store=--server=$url_small
is_atomic no app/ --token-file whole.token most.env
value_of 2000000 >large
is_atomic no app/ --token-file whole.token large
mkdir site
seq 200000 | tee site/a site/b >site/c
is_atomic no app/ --token-file whole.token site
echo more >>site/b
is_atomic no app/ --token-file whole.token site
assert_stdout 'sets 1\nremoves 0\nunchanged 2\n'
is_atomic yes app/ --token-file whole.token app.env

# This prefix is too long for a read, and only the notice of an import needs one.
long=app/$(printf '%0300d' 0)/
expect 0 import "$store" --token-file whole.token --prefix "$long" app.env
check "a notice that cannot be read is left out" [ ! -s err ]
expect 3 import "$store" --token-file whole.token --sync --prefix "$long" app.env

# ---- Tokens ----

echo A=2 >a.env
expect 3 import "$store" --token-file half.token --sync --prefix app/ a.env
assert_stderr 'only a part of the prefix.*nothing was applied'
expect 3 import "$store" --token-file whole.token --sync --prefix other/ a.env
expect 0 import "$store" --token-file reader.token --sync --prefix app/ --dry-run a.env
assert_stdout 'would delete app/B\nwould change app/A\n'
expect 3 import "$store" --token-file reader.token --sync --prefix app/ a.env
assert_stderr 'nothing was applied'
expect 0 set "$store" --token-file half.token app/far/A 1
ARYAVARTH_TOKEN=$(<half.token) expect 0 export "$store" --prefix app/ --changes
grep -v '"Reset"' out >partial
expect 3 import "$store" --token-file whole.token --sync --strip-prefix app/ --prefix app/ partial
assert_stderr 'backup is not complete.*nothing was applied'
stop TERM small

# ---- A write between the comparison and the transaction ----

spawn proxy.log python3 "$top/tests/lib/hook_proxy.py" proxy "$url_a"
wait_for test -s proxy.urls
proxy=--server=$(cut -d , -f 1 proxy.urls)
store=--server=$url_a
printf 'A=2\nC=2\n' >next.env
# race KEY: makes somebody write KEY before each write through the proxy.
race() {
	echo "[ \$1 = after ] || curl -s -X PUT -d theirs $url_a/keys/$1 >/dev/null" >proxy.hook
}
for name in A B C; do
	is_atomic yes race/ app.env
	race race/$name
	expect 1 import "$proxy" --sync --prefix race/ next.env
	has err "changed during the sync: race/$name$" 'nothing was applied'
	expect 0 list "$store" --values race/
	check "only the other write is stored" fails grep -v -e '1$' -e "/$name.theirs$" out
done
race race/A
expect 1 import "$proxy" --sync --prefix race/ more.env
assert_stderr 'left alone: 1; the other changes were applied'
serves race/A theirs "$url_a"
serves race/V10001 2 "$url_a"

# ---- Shards ----

move team/far/ "$url_a" "$url_b"
is_atomic yes team/far/ app.env
is_atomic no team/far/ more.env
is_atomic yes team/ app.env
echo '{"A":"1","far/A":"2"}' >team.json
is_atomic no team/ team.json
echo '{"A":"2","far/B":"2"}' >team.json
is_atomic no team/ team.json
assert_stderr 'span shards'
has out '^sets 2$' '^removes 1$'
echo '{"A":"2","far/B":"3"}' >team.json
is_atomic yes team/ team.json

# Without the permission stats, only a transaction finds its shard.
start c --dir c --tokens tokens
start d --dir d --tokens tokens
ARYAVARTH_TOKEN=$(<admin.token) move app/far/ "$url_c" "$url_d"
store=--server=$url_c
expect 3 import "$store" --token-file whole.token --sync --prefix app/ team.json
assert_stderr 'permission stats.*nothing was applied'
is_atomic yes app/far/ --token-file whole.token app.env
expect 3 import "$store" --token-file half.token --sync --prefix app/far/ app.env
assert_stderr 'only a part of the prefix'
stop TERM c
stop TERM d

store=--server=$url_a
stop TERM b
expect 3 import "$store" --sync --prefix team/ app.env team.json
assert_stderr 'nothing was applied'
stop TERM a
for prefix in team/ team/far/; do
	expect 3 import --dir a --sync --prefix $prefix team.json
	assert_stderr 'shard.*nothing was applied'
done
finish
