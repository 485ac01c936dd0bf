#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: if the export in a recipe of IMPORT.md fails or is incomplete, the recipe fails and
# imports nothing.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../../lib/recipe.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"

cd "$work" || exit 1
mkdir bin
ln -s "$aryavarth" bin/aryavarth
cp "$top/examples/redis/redis-export.sh" .
serve --dir store

# imports HEADING: runs that recipe without the look at its result.
imports() {
	recipe use/IMPORT.md "$1" sh | grep -v '^aryavarth get' >recipe.sh
	grep -q 'aryavarth import' recipe.sh || fail "there is no recipe for $1"
	PATH=$work/bin:$PATH ARYAVARTH_SERVER=$server_url sh recipe.sh >said 2>&1
}

# refuses HEADING WHY
refuses() {
	! imports "$1" || fail "$1 succeeds although $2"
	[ "$(curl -qsS "$server_url/keys?count" | jq .count)" = 0 ] ||
		fail "$1 imports keys although $2"
}

printf '#!/bin/sh\necho "connection refused" >&2\nexit 1\n' >bin/etcdctl
chmod +x bin/etcdctl
cp bin/etcdctl bin/consul
cp bin/etcdctl bin/redis-cli
for store in etcd Consul Redis; do
	refuses "$store" "its server is down"
done

cat >bin/redis-cli <<'END'
#!/bin/sh
case $* in
*' 0') printf '%s\n' 'next 7 0' '3 0 3' keyone ;;
*) echo 'LOADING Redis is loading the dataset in memory' ;;
esac
END
refuses Redis "the second page is an error"
printf '#!/bin/sh\nprintf "next 0 0\\n3 0 3\\nkeyon"\n' >bin/redis-cli
refuses Redis "a page is cut off"

stop_server TERM

copy='Copy keys to another prefix'
check "a copy fails while the server is down" fails imports "$copy"
start a --dir a
start b --dir b
server_url=$url_a
ask 201 -X PUT -d 1 "$url_a/keys/db/near"
ask 201 -X PUT -d 2 "$url_a/keys/db/far/key"
move db/far/ "$url_a" "$url_b"
check "a copy of a prefix that spans shards fails" fails imports "$copy"
has errors 'the output is incomplete'
ask 404 "$url_a/keys/test/db/near"
stop TERM a
stop TERM b
finish
