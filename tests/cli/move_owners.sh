#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: `move` makes no second owner, and takes no emptied store for an owner. It hands a prefix
# only to a store that the source can reach, and that has the same tokens.
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/places.sh
. "$(dirname "$0")/../lib/places.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1
unset http_proxy https_proxy

# An address of its own for each run, so that a store can start again on the same port.
host=127.$(($$ / 62500 % 250 + 1)).$(($$ / 250 % 250 + 1)).$(($$ % 250 + 1))

# has URL VALUE: the key p/1 has this value.
has() {
	ask 200 "$1/keys/p/1"
	is_body "$2"
}

# renew NAME OPTION...: replaces store NAME by an empty one.
renew() {
	stop "$1"
	rm -r "store$1"
	start "$@"
}

start a
start b --listen "$host:7082"
start c
ask 201 -X PUT -d first "$url_a/keys/p/1"

# ---- The owner starts without its disk ----
move p/ "$url_a" "$url_b"
cp -r storea/logs logs_before
stop b
mv storeb disk
start b --listen "$host:7082"
expect 3 move p/ --server "$url_a" --to "$url_c"
complained 'was its disk lost'
expect 3 move p/ --server "$url_a" --to "$url_c" --force
expect 3 move p/ --server "$url_a" --to "$url_a"
expect 3 move p/ --server "$url_b" --to "$url_a"
complained 'has no places.*--force'
check "the source is as it was" diff -r storea/logs logs_before
for url in "$url_b" "$url_c"; do
	ask 200 "$url/places"
	is_body '{}'
done
stop b
rm -r storeb
mv disk storeb
start b --listen "$host:7082"
has "$url_a" first

# ---- The disk is lost for good ----
renew b --listen "$host:7082"
expect 0 move p/ --server "$url_b" --to "$url_a" --force
ask 201 -X PUT -d second "$url_a/keys/p/1"
finish
