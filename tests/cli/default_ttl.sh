#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: --default-ttl is the TTL of each PUT and POST /keys that names none, ttl=none overrides
# it, and locks and /changes never get it. Behind another shard, the owner's default counts.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$top/tests/lib/sharding.sh"

# lives DAYS URL: the value expires in about so many days; "ever": it has no expiry.
lives() {
	ask 200 "$2"
	end=$(sed -n 's/^Aryavarth-Expires: \(.*Z\).*/\1/p' "$work/head")
	days=ever
	[ -z "$end" ] || days=$((($(date -d "$end" +%s) - $(date +%s) + 43200) / 86400))
	[ "$days" = "$1" ] || fail "$2 lives for $days days, not $1"
}

start a --default-ttl 30d
start b --default-ttl 5d
k=$url_a/keys

ask 201 -X PUT -d v "$k/plain"
lives 30 "$k/plain"
ask 201 -X PUT -d v "$k/own?ttl=2d"
lives 2 "$k/own"
ask 204 -X PUT -d v "$k/own?ttl=none"
lives ever "$k/own"
ask 201 -X PUT -d v -H 'Aryavarth-TTL: none' "$k/header"
lives ever "$k/header"
ask 204 -X PUT -d v -H 'Aryavarth-TTL: none' "$k/header?ttl=none"
ask 400 -X PUT -d v -H 'Aryavarth-TTL: 5' "$k/header?ttl=none"
ask 400 -X PUT -d v -H 'Aryavarth-TTL: none' "$k/header?ttl=5"
ask 400 -X PUT -d v "$k/header?ttl=0"
head -c 1500000 /dev/zero >"$work/large"
ask 201 -T "$work/large" "$k/large"
lives 30 "$k/large"
ask 201 -d v "$k"
has head '^Aryavarth-Expires'
ask 201 -d v "$k?ttl=none"
check "POST with ttl=none has no expiry" test "$(count Expires "$work/head")" = 0

ask 200 -X PUT -d me "$k/job?lock"
lives ever "$k/job.lock"
ask 204 -X PUT -d me "$k/job.lock"
lives ever "$k/job.lock"
# With a TTL, these values would count as locks.
ask 201 -X PUT -d precious "$k/Gemfile.lock"
ask 409 -X DELETE "$k/Gemfile?lock"
ask 200 -X POST "$k/count.lock?incr"
ask 409 -X DELETE "$k/count?lock"
ask 200 -X PUT -d me "$k/other?lock&ttl=none"
lives ever "$k/other.lock"
ask 200 -X PUT -d me "$k/job?lock&renew&ttl=1d"
ask 400 -X PUT -d me "$k/job?lock&renew"
ask 400 -X PUT -d me "$k/job?lock&renew&ttl=none"
lives 1 "$k/job.lock"
ask 200 -H 'Content-Type: application/json' -d '[{"cmd":"Set","key":"batch","value":"v"}]' \
	"$url_a/changes"
lives ever "$k/batch"

ask 201 -X PUT -d v "$k/far/moved?ttl=none"
move far/ "$url_a" "$url_b"
lives ever "$k/far/moved"
ask 201 -X PUT -d v "$k/far/plain"
lives 5 "$k/far/plain"
ask 201 -X PUT -d v -H 'Aryavarth-TTL: none' "$k/far/header"
lives ever "$k/far/header"
ask 201 -d v "$k?prefix=far/"
lives 5 "$url_a$(sed -n 's/^Location: .*\(\/keys\/[-a-z0-9/%A-F]*\).*/\1/p' "$work/head")"

ask 200 "$url_a/changes?after=0"
id=$(sed -n 's/.*"store":\([0-9]*\).*/\1/p' "$work/body" | tail -n 1)
ask 200 "$url_a/stats"
check "/stats has the store ID of the Marks" grep -q "\"store\": *${id:-none}," "$work/body"
finish
