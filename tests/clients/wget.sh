#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# The tour of tests/clients/run with wget:
#   wget.sh URL
set -u
url=$1
# Without UTF-8, wget decodes %25 before it sends a path.
export LC_ALL=C.UTF-8
# shellcheck source=tests/lib/tour.sh
. "$(dirname "$0")/../lib/tour.sh"

# ask STATUS WGET-ARGUMENT...: the reply is in $work/head and $work/body. $CURL_CA_BUNDLE also says
# whom wget trusts.
ask() {
	local status trust=()
	[[ -z ${CURL_CA_BUNDLE-} ]] || trust=("--ca-certificate=$CURL_CA_BUNDLE")
	wget --no-config "${trust[@]}" -q -S --content-on-error -t 1 \
		-O "$work/body" "${@:2}" 2>"$work/head"
	status=$(sed -n 's/^ *HTTP[^ ]* \([0-9]*\).*/\1/p' "$work/head" | tail -n 1)
	[[ $status = "$1" ]] ||
		fail "wget ${*:2}: $status, not $1: $(cat "$work/head" "$work/body")"
}

# field NAME: the value of a header field of the last reply.
field() {
	sed -n "s/^ *$1: //Ip" "$work/head"
}

key=$url/keys/my%20docs/1+1//2%252F3
ask 200 --method=DELETE "$url/keys?prefix=my+docs/"
ask 200 --method=DELETE "$url/keys?prefix=my%2Bdocs/"

ask 201 --method=PUT --body-data=hello "$key"
ask 201 --method=PUT --body-data=other "$url/keys/my+docs/x"
ask 200 "$key"
expect hello 'the value' "$(cat "$work/body")"
expect 'text/plain; charset=utf-8' 'its type' "$(field Content-Type)"
etag=$(field ETag)

# wget itself encodes the blank.
ask 200 "$url/keys?prefix=my docs/"
expect 'my docs/1+1//2%2F3' 'the list' "$(listed)"

ask 412 --method=PUT --header='If-None-Match: *' --body-data=no "$key"
ask 204 --method=PUT --header="If-Match: $etag" --body-data=again "$key"

ask 201 --post-data=added "$url/keys?prefix=my+docs/"
follow "$(field Location)"
expect added 'the value at Location' "$(cat "$work/body")"
ask 200 "$url/keys?prefix=my+docs/&limit=1"
follow "$(field Link | sed 's/^<\([^>]*\)>; rel="next"$/\1/')"
expect 1 'the number of keys on the next page' "$(listed | wc -l)"

head -c 3000000 /dev/urandom >"$work/large"
ask 204 --method=PUT --body-file="$work/large" "$key"
ask 200 "$key"
cmp "$work/large" "$work/body" || fail 'a large value came back changed'

ask 204 --method=DELETE "$key"
ask 404 "$key"
ask 200 --method=DELETE "$url/keys?prefix=my+docs/"
expect '{"deleted":1}' 'the reply to the removal' "$(cat "$work/body")"
ask 200 "$url/keys/my+docs/x"
ask 204 --method=DELETE "$url/keys/my+docs/x"
