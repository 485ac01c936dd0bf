#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: HISTORY.md's recipe that brings back only deleted keys keeps later writes, large values
# and released locks as they should be. It changes nothing if its plan fails, and can be repeated.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/recipe.sh
. "$(dirname "$0")/../lib/recipe.sh"

cd "$work" || exit 1
url=http://$host:7080
recipe use/HISTORY.md 'Bring back only deleted keys' sh 2 | grep -v '^curl' >recipe.sh

# undelete WHEN: runs the recipe.
undelete() {
	PATH=$(dirname "$aryavarth"):$PATH ARYAVARTH_SERVER=$url before=$1 sh recipe.sh >said 2>&1
}

serve --dir store --listen "$host:7080"
head -c 600000 /dev/urandom >large
for key in deleted rewritten; do
	ask 201 -T large "$url/keys/note/$key"
done
ask 200 -X PUT -d ann "$url/keys/note/job?lock"
good=$(curl -fsS "$url/changes?after=now" | jq .seq)
ask 200 -X DELETE -d ann "$url/keys/note/job?lock"
ask 200 -X DELETE "$url/keys?prefix=note/"
for key in rewritten created; do
	ask 201 -X PUT -d new "$url/keys/note/$key"
done

stop_server KILL
check "the recipe fails while the server is down" fails undelete "$good"
serve --dir store --listen "$host:7080"

check "the recipe succeeds after a kill" undelete "$good"
ask 200 "$url/keys/note/deleted"
check "the large value is back" cmp large body
serves note/rewritten new "$url"
serves note/created new "$url"
ask 404 "$url/keys/note/job.lock"

ask 204 -X PUT -d newer "$url/keys/note/deleted"
check "the recipe can be repeated" undelete "$good"
serves note/deleted newer "$url"
stop_server TERM
finish
