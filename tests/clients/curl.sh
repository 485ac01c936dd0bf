#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# The tour of tests/clients/run with curl. Options of curl may follow the URL:
#   curl.sh URL [CURL-OPTION...]
#
# It also works with your own server, but DELETES the keys below `my docs/` and `my+docs/`.
set -u
url=$1
# shellcheck source=tests/lib/tour.sh
. "$(dirname "$0")/../lib/tour.sh"

ask_options=("${@:2}")

remove_below() {
	ask 200 -G -X DELETE --data-urlencode "prefix=$1" "$url/keys"
}

key=$url/keys/my%20docs/1+1//2%252F3
remove_below 'my docs/'
remove_below 'my+docs/'

ask 201 -X PUT --data-binary hello "$key"
ask 201 -X PUT --data-binary other "$url/keys/my+docs/x"
ask 200 "$key"
equals 'the value' "$(cat "$work/body")" hello
equals "the value's type" "$(field Content-Type)" 'text/plain; charset=utf-8'
etag=$(field ETag)
ask 200 "$url/keys/my%20docs%2F1%2B1%2F%2F2%252F3"
equals 'the value by its other spelling' "$(cat "$work/body")" hello
ask 200 "$url/keys-b64/$(printf 'my docs/1+1//2%%2F3' | basenc --base64url)"
equals 'the value by the key in base64url' "$(cat "$work/body")" hello
# Where a proxy resolves the dots, this would change the key my docs/x.
ask 400 -X PUT --data-binary no "$url/keys/my%20docs/1%2F..%2Fx"

ask 200 -G --data-urlencode 'prefix=my docs/' "$url/keys"
equals 'the list' "$(listed)" 'my docs/1+1//2%2F3'

ask 412 -X PUT -H 'If-None-Match: *' --data-binary no "$key"
ask 204 -X PUT -H "If-Match: $etag" --data-binary again "$key"
ask 412 -X PUT -H "If-Match: $etag" --data-binary no "$key"

ask 201 --data-binary added "$url/keys?prefix=my+docs/"
follow "$(field Location)"
equals 'the value at Location' "$(cat "$work/body")" added
ask 200 -G --data-urlencode 'prefix=my docs/' -d limit=1 "$url/keys"
follow "$(field Link | sed 's/^<\([^>]*\)>; rel="next"$/\1/')"
equals 'the number of keys on the next page' "$(listed | wc -l)" 1

# With its length announced, and in chunks.
head -c 3000000 /dev/urandom >"$work/large"
ask 204 -T "$work/large" "$key"
ask 200 "$key"
cmp "$work/large" "$work/body" || fail 'a large value came back changed'
ask 201 -T - "$url/keys/my%20docs/chunked" <"$work/large"
ask 200 "$url/keys/my%20docs/chunked"
cmp "$work/large" "$work/body" || fail 'a large value sent in chunks came back changed'

# curl 7.88 (Debian 12) cannot use a connection again that began with HTTP/2.
if [[ ${ask_options[*]} != *http2* ]]; then
	connects=$(curl -qsS "${ask_options[@]}" -w '%{stderr}%{num_connects} ' "$url/livez" \
		"$url/livez" "$url/livez" 2>&1 >/dev/null)
	equals 'the number of new connections for each of three requests' "$connects" '1 0 0 '
fi

ask 204 -X DELETE "$key"
ask 404 "$key"
remove_below 'my docs/'
equals 'the reply to the removal' "$(cat "$work/body")" '{"deleted":2}'
ask 200 "$url/keys/my+docs/x"
remove_below 'my+docs/'
finish
