#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the lines of RECOVERY.md replace a damaged store by its salvage, also on a mount point,
# and keep the damaged files. If `salvage` fails, they change nothing and start no server.
# Tier: plain
# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../lib/recipe.sh"

cd "$work" || exit 1
store=lib/aryavarth

mkdir bin lib
ln -s "$aryavarth" bin/aryavarth
printf '#!/bin/sh\necho "$*" >>systemctl.log\n' >bin/systemctl
chmod +x bin/systemctl
PATH=$work/bin:$PATH

recipe operate/RECOVERY.md 'A damaged store' shell |
	sed -e 's|/var/lib/|lib/|g' -e "s/ aryavarth: / $EUID /" >salvage.sh
check "the page has the block" [ -s salvage.sh ]

# Damages the newer of the two values of `color`.
make_damaged_store() {
	expect 0 set --dir $store color blue
	expect 0 set --dir $store color green
	expect 0 set --dir $store shape round
	sed -i s/green/greeX/ $store/logs/0.log
	cp $store/logs/0.log damaged.log
}

# follow STATUS: runs the page's lines.
follow() {
	: >systemctl.log
	exits "$1" sh salvage.sh >out 2>err
}

# is_salvaged COLOR: the lines succeed, and the store then has this value.
is_salvaged() {
	follow 0
	has systemctl.log '^stop aryavarth$' '^start aryavarth$'
	serve --dir $store
	serves color "$1" "$server_url"
	serves shape round "$server_url"
	stop_server TERM
}

replaces_damaged_store() {
	is_salvaged blue
	has lost.txt 'of key color'
	cmp damaged.log lib/aryavarth.old.*/logs/0.log
	rm -r lib/aryavarth.old.*
}

make_damaged_store
check "a folder is salvaged" replaces_damaged_store
check "a store without losses is salvaged" is_salvaged blue
rm -r lib/*

mkdir $store
mount -t tmpfs -o size=256m tmpfs $store || exit 1
at_exit "umount ${work@Q}/$store"
make_damaged_store
mkdir $store/lost+found
check "a mount point is salvaged" replaces_damaged_store

# The stand-in for systemctl stops no server, so `salvage` finds the store locked.
serve --dir $store
ask 201 -X PUT -d late "$server_url/keys/late"
follow 1
assert_stderr 'locked by'
equals "the calls of systemctl" "$(<systemctl.log)" 'stop aryavarth'
stop_server TERM
expect 0 get --dir $store late
finish
