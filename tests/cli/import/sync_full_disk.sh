#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: on a full disk, an `import --sync` that only deletes works. One that also writes changes
# nothing, and neither does one whose changes do not fit into TMPDIR.
# Tier: tsan_soak
# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

cd "$work" || exit 1
mkdir disk
mount -t tmpfs -o size=16m tmpfs disk
at_exit "umount -l '$work/disk'"
serve --dir disk/store
store=--server=$server_url

printf 'A=1\nB=1\nC=1\n' >app.env
expect 0 import "$store" --sync --prefix app/ app.env
# Leaves less than the server's reserve.
head -c 12M /dev/zero >disk/filler
wait_for ask 507 -X PUT -d 1 "$server_url/keys/probe"

printf 'A=2\nB=1\n' >app.env
expect 3 import "$store" --sync --prefix app/ app.env
assert_stderr 'space.*nothing was applied'
serves app/C 1 "$server_url"
echo A=1 >app.env
expect 0 import "$store" --sync --prefix app/ app.env
assert_stdout 'sets 0\nremoves 2\nunchanged 1\n'

mkdir site
head -c 5M /dev/zero >site/large
TMPDIR=$work/disk expect 3 import "$store" --sync --prefix app/ site
assert_stderr 'TMPDIR.*nothing was applied'
serves app/A 1 "$server_url"
stop_server TERM
finish
