#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with --history-except for a busy prefix, a quiet key keeps its versions through ten times
# the volume's size in writes, and the archive does not grow with them.
# Tier: tsan_soak
# shellcheck source=tests/lib/mounts.sh
. "$(dirname "$0")/../lib/mounts.sh"
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1
mkdir volume
mount -t tmpfs -o size=8m tmpfs volume || exit 1
at_exit 'end_children KILL; umount "$work/volume"'
head -c 100k /dev/urandom >small
head -c 1100k /dev/urandom >large

serve --dir volume/data --history-except busy/ --disk-reserve-bytes 1MiB
uploads=(-T large "$server_url/keys/busy/document")
for _ in {1..10}; do
	uploads+=(-T small "$server_url/keys/busy/document")
done
# Each round writes a quarter of the volume.
rounds=$((one_in_few > 1 ? 16 : 40))
for round in $(seq $rounds); do
	check "round $round is stored" command curl -qfsS --fail-early "${uploads[@]}"
	expect 0 set --server "$server_url" quiet "$round"
done
stop_server TERM

serve --dir volume/data
versions=$(for seq in $(curl -qfsS "$server_url/keys/quiet?history" | jq '.versions[].seq'); do
	curl -qfsS -w '\n' "$server_url/keys/quiet?at=$seq"
done)
check "the quiet key has all versions" test "$versions" = "$(seq $rounds -1 1)"
check "the archive has nothing else" fails grep -q 'busy/\|"Part"' volume/data/history/*.log
stop_server TERM

finish
