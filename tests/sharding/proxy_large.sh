#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: a shard proxies a large value in both directions in the memory of a few chunks, even if
# the client reads slowly. ARYAVARTH_PASSED_MIB is its size (48).
# Tier: tsan_soak
mib=${ARYAVARTH_PASSED_MIB:-48}
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1
start a --max-value-bytes "${mib}MiB"
start b --max-value-bytes "${mib}MiB"
move photos/ "$url_a" "$url_b"
key=$url_a/keys/photos/large

# bytes: as many as the value has, always the same.
bytes() {
	openssl enc -aes-128-ctr -K 00 -iv 00 -in /dev/zero 2>/dev/null | head -c $((mib * 1048576))
}
sum=$(bytes | sha256sum)

bytes | command curl -qsSf -T - "$key" || fail "the value is not stored"
command curl -qsSf "$key" >got || fail "the value does not come back"
[ "$(sha256sum <got)" = "$sum" ] || fail "the value has changed"
command curl -qsSf "$key" | {
	head -c 100000
	sleep 1
	cat
} | sha256sum >got
[ "$(cat got)" = "$sum" ] || fail "the value has changed for a slow client"

peak=$(sed -n 's/^VmHWM:[^0-9]*\([0-9]*\) kB/\1/p' "/proc/$pid_a/status")
echo "$peak KiB of memory for $mib MiB"
# A sanitizer needs memory of its own.
grep -q -e __asan_init -e __tsan_init "$aryavarth" || [ "$peak" -lt 40960 ] ||
	fail "the proxy has used $peak KiB of memory"
finish
