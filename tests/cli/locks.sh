#!/bin/sh
# SPDX-License-Identifier: MIT
# Promise: an undo neither brings back a released lock nor removes a held one, but it does restore
# a file whose name ends with .lock.
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/places.sh
. "$(dirname "$0")/../lib/places.sh"
# shellcheck disable=SC2154 # the helpers set the URLs

cd "$work" || exit 1
unset http_proxy https_proxy

start a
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
finish
