#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: a repair corrects the routes of a released server one by one, and completes them after
# that server's upgrade.
#
#     repair_released.sh PROGRAM      (a release that has sharding, but no shard IDs)
[ $# = 1 ] || exit 77
released=$(realpath "$1")
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/placement.sh
. "$(dirname "$0")/../lib/placement.sh"
# shellcheck source=tests/lib/repair.sh
. "$(dirname "$0")/../lib/repair.sh"

current=$aryavarth
up a "$a"
up c "$c"
up d "$d"
aryavarth=$released
up b "$b"
aryavarth=$current
for key in other p/1 q/1; do
	ask 201 -X PUT -d "$key" "$a/keys/$key"
done
move q/ "$a" "$b"
move p/ "$a" "$c"
has_routes "$b" ">$a,p/>$c,q/>here"
move p/ "$a" "$d"
misroute "$b" "" "$c"
misroute "$d" q/ "$a"
expect 0 places --repair --server "$b"
said "^$c can be switched off"
has_routes "$b" ">$a,p/>$d,q/>here"
map_has "$d" "\"at\":\"$b\",\"store\":[0-9]"
expect 0 places --repair --server "$a"
said 'need no repair'
move p/ "$b" "$a"
has_routes "$b" ">$a,p/>$a,q/>here"

stop b
up b "$b"
expect 0 places --repair --server "$a"
has_routes "$b" ">$a,q/>here"
map_has "$b" "\"store\":$(id_of "$a").*\"self\":$(id_of "$b")"
for key in other p/1 q/1; do
	serves "$key" "$key" "$a" "$b"
done
finish
