#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: with --await-data, a new store serves no key until a restore or a move brings data. A
# store that has had data serves, even if all its keys are deleted and purged.
# Tier: tsan
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../../lib/sharding.sh"
# shellcheck source=tests/lib/shard_backups.sh
. "$(dirname "$0")/../../lib/shard_backups.sh"

# refused ARGUMENT...: curl gets the problem of a store that awaits data.
refused() {
	ask 503 "$@"
	is_problem awaiting-data
}

line='{"cmd":"Set","key":"own","value":"early"}'
start a
expect 0 backup --server "$url_a" empty
put own 1
put p/1 1
start b --await-data
check "the log has awaiting_data" wait_for grep -q event=awaiting_data logb
refused "$url_b/keys/own"
refused -X PUT -d early "$url_b/keys/own"
refused -X PUT -d early "$url_b/keys/aryavarth:places"
refused -X POST "$url_b/keys/own?incr=1"
refused "$url_b/keys"
refused "$url_b/changes"
refused -H 'Content-Type: application/json' -d "[$line]" "$url_b/changes"
refused -H 'Content-Type: application/x-ndjson' -d "$line" "$url_b/changes"
echo "$line" >lines
expect 3 import --server "$url_b" lines
assert_stderr 'awaits data.*nothing was applied'
expect 3 backup --server "$url_b" nothing
assert_stderr 'await-data'
expect 1 places --server "$url_b"
assert_stderr 'await-data'
ask 503 "$url_b/readyz"
check "/readyz names the missing data" grep -q '^\[-\]data failed' body
ask 503 "$url_b/readyz?reads"
ask 200 "$url_b/readyz?exclude=data"
ask 200 "$url_b/metrics"
check "the metrics report not ready" grep -q '^aryavarth_ready 0' body

# A move, and the restore of that shard after a lost disk.
move p/ "$url_a" "$url_b"
ask 200 "$url_b/readyz"
expect 0 backup --server "$url_a" f
destroy_stores b
start b --await-data --listen "${url_b#http://}"
refused "$url_b/keys/own"
expect 0 restore f "$url_b"
for key in own p/1; do
	ask 200 "$url_b/keys/$key"
	is_body 1
done

# A backup without keys is a restore too. A token for one prefix restores nothing.
"$aryavarth" token limited write p/ >tokens 2>secret
start c --await-data --tokens tokens
expect 0 export --changes --server "$url_b"
grep '"p/1"' out >changes
expect 3 import changes --server "$url_c" --token-file secret
assert_stderr 'may write all keys'
stop TERM c
start c --await-data
expect 0 restore --server "$url_c" empty
ask 404 "$url_c/keys/own"
finish
