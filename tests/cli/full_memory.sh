#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: commands with --dir give the same output in any memory limit. A store that exceeds the
# limit says so once, with a limit that would do, and still opens. Jobs miss no key when long keys
# cut their pages short.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"

cd "$work" || exit 1

# 4000 keys of 4000 bytes, not in key order.
name=$(printf '%04000d' 0)
for ((n = 0; n < 4000; n++)); do
	printf '{"cmd":"Set","key":"k/%d/%s","value":"%d"}\n' $((n * 7 % 4000)) "$name" "$n"
done >lines
expect 0 import lines --max-key-bytes 4K
expect 0 export
mv out exported
equals "the number of exported keys" "$(count Set exported)" 4000

expect 0 list --memory-bytes 32M
equals "the number of listed keys" "$(count ^k/ out)" 4000
check "a store that is only full opens without a warning" fails grep -q store_exceeds_memory err

expect 0 export --memory-bytes 16M
check "a store that exceeds the limit opens" cmp out exported
equals "the number of warnings" "$(count store_exceeds_memory err)" 1
has err 'limit_bytes=16777216 .*percent_read=[1-8][0-9] estimated_need_bytes=[35][0-9]\{7\} '

expect 0 export --at 0s --memory-bytes 16M
check "a sorted export merges its runs" cmp out exported

expect 0 compact --full --memory-bytes 16M
head -c 4000000 /dev/zero >zeros
exits 0 "$aryavarth" set large - --memory-bytes 64M --checkpoint-bytes-min 1K <zeros
check "there is a hint file" [ -e data/logs/SNAPSHOT ]
expect 0 export --prefix k/ --memory-bytes 16M
check "the hint file has all keys" cmp out exported

before=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ)
expect 0 rm --prefix k/ --max-key-bytes 4K --memory-bytes 16M
assert_stdout 'deleted 4000\n'
expect 0 export --prefix k/ --at "$before" --memory-bytes 16M
check "the changed keys are collected in several passes" cmp out exported
finish
