#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a list at any shard has the keys of all shards, once and in order, forwards and in
# reverse. An operation that would have to span shards at once is refused, and names the owners. A
# token is valid for its prefixes at every shard.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1

digest() {
	printf %s "$1" | sha256sum | cut -d ' ' -f 1
}
printf 'all admin %s\nsome read %s m/\nsome read %s z\n' "$(digest all)" "$(digest some)" \
	"$(digest some)" >tokens
for store in a b c; do
	start $store --tokens tokens
done
with_token() {
	echo "http://x:all@${1#http://}"
}
move m/ "$(with_token "$url_a")" "$(with_token "$url_b")"
move m/5/ "$(with_token "$url_b")" "$(with_token "$url_c")"
move t "$(with_token "$url_a")" "$(with_token "$url_c")"

# Keys before, between, inside and after the moved prefixes.
for folder in a m m/1 m/5 m/9 n t z; do
	seq -f "$folder/%03.0f" 1 7
done | sort >keys
while read -r key; do
	ask 201 -u x:all -X PUT -d "$key" "$url_b/keys/$key"
done <keys
sort -r keys >reversed

# pages URL QUERY: all keys, page by page; each page is from the next store.
pages() {
	next=
	: >got
	while :; do
		ask 200 -u x:all -H 'Accept: application/x-ndjson' "$1/keys?$2$next"
		sed -n 's/^{"key":"\([^"]*\)".*/\1/p; s/^{"prefix":"\([^"]*\)".*/\1/p' body >>got
		next=$(sed -n 's/^{"next":"\(.*\)"}$/\&next=\1/p' body)
		[ -n "$next" ] || break
		case $1 in
		"$url_a") set -- "$url_b" "$2" ;;
		"$url_b") set -- "$url_c" "$2" ;;
		*) set -- "$url_a" "$2" ;;
		esac
	done
}

# gives FILE WHAT: the list has the keys in FILE, and perhaps the placement map's key.
gives() {
	sed -i '/^aryavarth/d' got
	cmp -s got "$1" || fail "$2: $(diff got "$1" | head -n 5)"
}

printf 'a/\nm/\nn/\nt/\nz/\n' >folders
sed -n '/^m\/1\/003$/,/^m\/9\/002$/p' keys >middle
grep ^m/ keys >below
for url in "$url_a" "$url_b" "$url_c"; do
	[ "$url" = "$url_b" ] || is_sampled || continue
	for limit in 1 5 1000; do
		# A page for each key takes hundreds of requests.
		[ $limit != 1 ] || is_sampled || continue
		pages "$url" "limit=$limit"
		gives keys "$limit keys a page from $url"
		pages "$url" "limit=$limit&reverse"
		gives reversed "$limit keys a page in reverse from $url"
	done
	pages "$url" 'limit=2&start=m/1/003&end=m/9/003'
	gives middle "a range"
	pages "$url" 'limit=2&prefix=m/'
	gives below "a prefix"
	pages "$url" 'limit=2&delimiter=/'
	gives folders "folders"
	sort -r folders >wanted
	pages "$url" 'limit=2&delimiter=/&reverse'
	gives wanted "folders in reverse"

	# A text without a limit goes on by itself.
	curl -qsSf -u x:all -H 'Accept: text/plain' "$url/keys" >got ||
		fail "a text list breaks off"
	gives keys "a text from $url"
	curl -qsSf --compressed -u x:all -H 'Accept: text/plain' "$url/keys?reverse" >got ||
		fail "a reverse text list breaks off"
	gives reversed "a text in reverse from $url"
	curl -qsSf -u x:all -H 'Accept: text/plain' "$url/keys?delimiter=/" >got
	gives folders "a text of folders"
	curl -qsSf -u x:some -H 'Accept: text/plain' "$url/keys" >got
	grep -e ^m/ -e ^z keys >wanted
	gives wanted "a token for some keys"

	grep /003 keys >wanted
	pages "$url" 'contains=/003'
	gives wanted "a search"
	curl -qsSf -u x:all -H 'Accept: text/plain' "$url/keys?contains=/003" >got
	gives wanted "a search as text"

	ask 200 -u x:all "$url/keys?count&prefix=m/5/"
	is_body '{"count":7}'
	ask 403 -u x:some "$url/keys/t/001"
	ask 200 -u x:some "$url/keys/m/5/001"
	ask 401 "$url/keys/m/5/001"
done

# ---- What several stores would have to do ----

refused() {
	is_problem lives-elsewhere
	grep -q "$url_c" body || fail "the problem does not name the store: $(cat body)"
}
ask 409 -u x:all "$url_b/keys?count&prefix=m/"
refused
ask 409 -u x:all -X DELETE "$url_b/keys?prefix=m/"
refused
ask 409 -u x:all -X POST -d '[{"cmd":"Set","key":"m/new","value":"1"},
	{"cmd":"Set","key":"m/5/new","value":"1"}]' "$url_b/changes"
refused
ask 404 -u x:all "$url_b/keys/m/new"
printf '{"cmd":"Set","key":"m/%s","value":"1"}\n' new 5/new >lines
ask 409 -u x:all -T lines -X POST "$url_b/changes"
refused
ask 200 -u x:all "$url_b/keys/m/new"
# The empty prefix has a name, too.
ask 409 -u x:all "$url_b/keys?count"
check "a count names the first store" grep -q "\"every other key is owned by $url_a" body
check "the problem suggests shards=all" grep -q 'add shards=all' body
ask 409 -u x:all -X POST -d '[{"cmd":"Rm","key":"a/001"},{"cmd":"Rm","key":"m/001"}]' \
	"$url_b/changes"
check "a batch names the first store" grep -q "every other key is owned by $url_a" body
ask 200 -u x:all -X DELETE "$url_a/keys?prefix=m/5/"
is_body '{"deleted":7}'

# If the next store is gone, a text breaks off, and curl notices.
kill -9 "$pid_c"
status=0
curl -qsS -u x:all -H 'Accept: text/plain' "$url_a/keys" >got 2>said || status=$?
[ $status -eq 18 ] || fail "curl ends with $status, not with 18: $(cat said)"
finish
