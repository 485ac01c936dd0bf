#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: an undo neither brings back a released lock nor removes a held one, but it does restore
# a file whose name ends with .lock. A client that has lost its lock cannot write, also through a
# proxying store and with a token for one prefix.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1

"$aryavarth" token runner write infra/ >tokens 2>runner.token
"$aryavarth" token anyone admin >>tokens
start a --tokens tokens
start b --tokens tokens
app=$url_a/keys/app

# ---- Undo ----

ask 200 -X PUT -d first "$app/released?lock"
ask 200 -X PUT -d first "$app/passed?lock"
ask 201 -X PUT -d pinned "$app/Gemfile.lock"
ask 201 -X PUT -d 'a file' "$app/reused.lock"
ask 200 "$url_a/changes?after=now"
good=$(jq .seq body)

ask 200 -X DELETE -d first "$app/released?lock"
ask 200 -X DELETE -d first "$app/passed?lock"
ask 204 -X DELETE "$app/Gemfile.lock"
ask 204 -X DELETE "$app/reused.lock"
for name in passed held renewed reused; do
	ask 200 -X PUT -d second "$app/$name?lock"
done
ask 204 -X PUT -d second "$app/renewed.lock"
ask 201 -X PUT -d stray "$app/yarn.lock"

expect 0 undo --prefix app/ --at "$good" --server "$url_a"
ask 404 "$app/released.lock"
for name in passed held renewed reused; do
	ask 423 -X PUT -d third "$app/$name?lock"
	is_body second
done
ask 200 "$app/Gemfile.lock"
is_body pinned
ask 404 "$app/yarn.lock"
ask 409 -X DELETE "$app/Gemfile?lock"
is_problem not-a-lock

# ---- Fencing, through a proxying store ----

as_runner="Authorization: Bearer $(cat runner.token)"
state=$url_a/keys/infra/state
head -c 2500000 /dev/zero >large
ask 200 -H "$as_runner" -X PUT -d '{"ID":"one"}' "$state?lock"
move infra/ "$url_a" "$url_b"
ask 200 -H "$as_runner" -X PUT -d '{"ID":"one"}' "$state?lock"
ask 200 -H "$as_runner" -X PUT -d '{"ID":"one"}' "$state?lock&renew&ttl=1h"
ask 201 -H "$as_runner" -T large "$state?ID=one&fence"
ask 204 -H "$as_runner" -X PUT -d last "$state?ID=one&fence"
ask 409 -H "$as_runner" -T large "$state?ID=two"
is_problem lock-lost
ask 200 -H "$as_runner" -X DELETE "$state?lock"
ask 409 -H "$as_runner" -X PUT -d late "$state?ID=one&fence"
ask 409 -H "$as_runner" -X PUT -d '{"ID":"one"}' "$state?lock&renew&ttl=1h"
ask 200 -H "$as_runner" "$state?fence"
is_body last
ask 200 "$state?fence&history"
ask 200 "$state?fence&at=$(jq '.versions[0].seq' body)"
is_body last

# No write is atomic with a check in another shard.
move split. "$url_a" "$url_b"
ask 200 -X PUT -d '{"ID":"two"}' "$url_a/keys/split?lock"
ask 409 -X PUT -d state "$url_a/keys/split?ID=one"
is_problem lives-elsewhere
ask 409 -X POST "$url_a/keys/split?incr&ID=one"
is_problem lives-elsewhere
finish
