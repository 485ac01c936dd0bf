#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a token gets no more through a proxying store than that store's own tokens allow, if the
# owner of the keys has no tokens or wider ones, and no more than the owner's allow. That also holds
# over two hops, and for a token that is withdrawn while its request is under way.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1

# line NAME PERMISSION PREFIX: a line of a token file. The token is its name.
line() {
	echo "$1 $2 $(printf %s "$1" | sha256sum | cut -d ' ' -f 1) ${3-}"
}
# restart NAME ARGUMENT...: starts the store again at its address.
restart() {
	restart_url=$(eval "echo \$url_$1")
	stop TERM "$1"
	start "$@" --listen "${restart_url#http://}"
}

start a
start b
start c
move p/ "$url_a" "$url_b"
# a knows nothing of this move, so its requests go through b.
move p/far/ "$url_b" "$url_c"
{
	line root admin
	line ann write p/ann/
	line ann write p/far/ann%2C%20/
	line ann read p/shared/
	line viewer read
} >tokens
for name in root ann viewer; do line $name admin; done >wide
restart a --tokens tokens
ann="http://x:ann@${url_a#http://}"
root="http://x:root@${url_a#http://}"

fill() {
	for key in ann/1 bob/1 shared/1 far/ann,%20/1 far/bob/1; do
		curl -qsSf -X PUT -d "of ${key%/1}" "$root/keys/p/$key" ||
			fail "p/$key is not stored"
	done
}

# sees TARGET COUNT ARGUMENT...: the reply to ann has COUNT keys, and nothing of bob.
sees() {
	sees_target=$1
	sees_count=$2
	shift 2
	ask 200 "$@" "$ann/$sees_target"
	! grep -q bob body || fail "$owner: $sees_target shows bob: $(cat body)"
	[ "$(grep -o 'p/[a-z/, %20C]*/1' body | sort -u | wc -l)" -eq "$sees_count" ] ||
		fail "$owner: $sees_target has not $sees_count keys: $(cat body)"
}

is_partial() {
	tail -n 1 body | grep -q '"partial":true' || fail "$owner: not partial: $(cat body)"
}

check_all_routes() {
	fill
	ask 200 "http://x:viewer@${url_a#http://}/keys?prefix=p/ann/&include=by"
	! grep -q '"by"' body || fail "$owner: a reader sees the writer: $(cat body)"
	sees 'keys?prefix=p/&include=value' 1
	sees 'keys?prefix=p/far/&include=value' 1
	sees 'keys?prefix=p/&delimiter=/' 0
	sees 'keys?start=p/b&reverse' 0 -I
	sees 'keys?prefix=p/ann/&start=p/b' 0
	sees keys 3 -H 'Accept: text/plain'
	sees 'keys?prefix=p/&contains=/1' 3 -H 'Accept: text/plain'
	sees 'keys?prefix=p/&reverse' 3 -H 'Accept: text/plain'
	sees 'keys?prefix=p/&limit=1' 1
	link=$(sed -n 's/^[Ll]ink: <\(.*\)>.*/\1/p' head)
	sees "${link#/}" 0 -I
	! grep -q limited head || fail "$owner: a link has the parameter of the proxy: $(cat head)"
	ask 200 "$ann/keys?count&prefix=p/far/"
	is_body '{"count":1}'
	sees 'changes?prefix=p/' 2
	is_partial
	sees 'changes?prefix=p/far/' 1
	sees 'changes?prefix=p/&at=0s' 1
	is_partial
	# A client cannot ask for more, and cannot have the header removed.
	sees 'changes?prefix=p/' 2 -H 'Aryavarth-Permissions: admin=' \
		-H 'Connection: Aryavarth-Permissions'
	ask 200 "http://x:viewer@${url_a#http://}/changes?prefix=p/"
	! grep -q '"by"' body || fail "$owner: a reader learns who wrote: $(cat body)"

	ask 200 "$root/changes?prefix=p/&after=now"
	seq=$(sed -n 's/.*"seq":\([0-9]*\).*/\1/p' body | tail -n 1)
	ask 204 -X PUT -d changed "$root/keys/p/bob/1"
	ask 204 -X PUT -d changed "$ann/keys/p/ann/1"
	sees "changes?prefix=p/&undo=$seq" 1

	for target in keys/p/bob/1 'keys/p/shared/1?history' 'keys/p/shared/1?at=0s' \
		'keys?prefix=p/bob/' 'changes?prefix=p/shared/&undo=1'; do
		ask 403 "$ann/$target"
	done
	ask 403 -X PUT -d me "$ann/keys/p/bob/1?lock"
	ask 403 -X POST -d new "$ann/keys?prefix=p/"
	ask 403 -X DELETE "$ann/keys/p/shared/1"
	ask 200 -X DELETE "$ann/keys?prefix=p/far/"
	is_body '{"deleted":1,"partial":true}'
	ask 200 -X DELETE "$ann/keys?prefix=p/a"
	is_body '{"deleted":1,"partial":true}'
	for key in bob/1 shared/1 far/bob/1; do
		ask 200 "$root/keys/p/$key"
	done
}

owner="no tokens"
check_all_routes
owner="wider tokens"
restart b --tokens wide
check_all_routes

# ---- The owner's own tokens hold, too ----

owner="narrower tokens"
{
	line root admin
	line ann read p/shared/
	line ann write p/bob/
} >narrow
restart b --tokens narrow
fill
sees 'changes?prefix=p/' 1
ask 403 "$ann/keys/p/ann/1"
ask 403 -X DELETE "$ann/keys?prefix=p/a"

# ---- A token is withdrawn ----

# watch NAME FILE: follows p/ into FILE, and notes the end in FILE.end.
watch() {
	{
		command curl -qsSN -u "x:$1" "$url_a/changes?prefix=p/&follow" >"$2" 2>&1 || :
		touch "$2.end"
	} &
	check "the stream of $1 begins" wait_for grep -q Mark "$2"
}

# sets NAME COUNT: lines of 50 KB. The proxy forwards them in chunks of some hundred KB.
sets() {
	value=$(printf %050000d 0)
	seq "$2" | sed "s|.*|{\"cmd\":\"Set\",\"key\":\"p/$1&\",\"value\":\"$value\"}|"
}
# shellcheck disable=SC2317 # wait_for calls it
may_write() {
	curl -qsS -u x:late "$url_a/whoami" | grep -q "\"write\":\[\"$1"
}
# set_late PREFIX: gives the token `late` that prefix at the proxy.
set_late() {
	{ grep -v ^late tokens && line late write "$1"; } >new && mv new tokens
	check "the proxy has read its tokens" wait_for may_write "$1"
}

# An upload loses its permission halfway. One more line is in the last chunk; 60 fill others.
restart b
for count in 1 60; do
	set_late "p/$count/"
	{
		sets "$count/early" 60
		wait_for env curl -qsf -o early "$url_b/keys/p/$count/early1"
		set_late p/other/
		# The proxy may close the connection before it has all lines.
		sets "$count/late" "$count" || :
	} | command curl -qs -o said -u x:late -X POST -T - "$url_a/changes" || :
	ask 200 -I "$url_b/keys/p/$count/early1"
	ask 404 -I "$url_b/keys/p/$count/late1"
done

restart b --tokens wide
watch ann at_proxy
watch viewer at_owner
grep -v ^ann tokens >new && mv new tokens
grep -v ^viewer wide >new && mv new wide
check "the proxy ends the stream" wait_for test -e at_proxy.end
check "the owner ends the stream" wait_for test -e at_owner.end
finish
