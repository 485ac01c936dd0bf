#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: lines that an import or a restore refuses change nothing, whichever way they come in.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../../lib/shell.sh"

cd "$work" || exit 1

# post FILE STATUS: sends FILE to the server. The reply, in `answer`, must have STATUS.
post() {
	got=$(curl -s -o answer -w '%{http_code}' -X POST -T "$1" "$server_url/changes")
	[ "$got" = "$2" ] || fail "POST $1: $got instead of $2: $(cat answer)"
}

# pipe_in WHERE...: imports standard input, which must be refused.
pipe_in() {
	status=0
	"$aryavarth" import "$@" - >out 2>err || status=$?
	check "standard input is refused" [ $status -eq 3 ]
}

# The Set of a large value without the lines of its parts.
serve --dir data
head -c 2000000 /dev/zero >film
curl -sf -o /dev/null -T film "$server_url/keys/film" || fail "PUT film"
curl -sf -o all "$server_url/changes" || fail "the backup failed"
grep '"key":"film"' all >lacking
check "the input has only the Set line" [ "$(wc -l <lacking)" -eq 1 ]
post lacking 400
check "the reply names the line" grep -q '"line":1' answer
expect 3 import --server "$server_url" lacking
assert_stderr 'lacking, line 1: the Set precedes some of its Part'
pipe_in --server "$server_url" <lacking
curl -sf -o got "$server_url/keys/film"
check "the server keeps the value" cmp -s film got
stop_server TERM
expect 3 import lacking
pipe_in --dir data <lacking
expect 0 get film
check "the directory keeps the value" cmp -s film out
finish
