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

# Replaces the function of assert.sh, so that `ask` takes the arguments of wget. $CURL_CA_BUNDLE
# also says whom wget trusts.
request() {
	local trust=()
	[[ -z ${CURL_CA_BUNDLE-} ]] || trust=("--ca-certificate=$CURL_CA_BUNDLE")
	# wget exits with 8 if the status is that of an error.
	wget --no-config "${trust[@]}" -q -S --content-on-error -t 1 \
		-O "$work/body" "$@" 2>"$work/head" || (($? == 8))
	code=$(sed -n 's/^ *HTTP[^ ]* \([0-9]*\).*/\1/p' "$work/head" | tail -n 1)
}

key=$url/keys/my%20docs/1+1//2%252F3
ask 200 --method=DELETE "$url/keys?prefix=my+docs/"
ask 200 --method=DELETE "$url/keys?prefix=my%2Bdocs/"

ask 201 --method=PUT --body-data=hello "$key"
ask 201 --method=PUT --body-data=other "$url/keys/my+docs/x"
ask 200 "$key"
equals 'the value' "$(cat "$work/body")" hello
equals "the value's type" "$(field Content-Type)" 'text/plain; charset=utf-8'
etag=$(field ETag)

# wget itself encodes the blank.
ask 200 "$url/keys?prefix=my docs/"
equals 'the list' "$(listed)" 'my docs/1+1//2%2F3'

ask 412 --method=PUT --header='If-None-Match: *' --body-data=no "$key"
ask 204 --method=PUT --header="If-Match: $etag" --body-data=again "$key"

ask 201 --post-data=added "$url/keys?prefix=my+docs/"
follow "$(field Location)"
equals 'the value at Location' "$(cat "$work/body")" added
ask 200 "$url/keys?prefix=my+docs/&limit=1"
follow "$(field Link | sed 's/^<\([^>]*\)>; rel="next"$/\1/')"
equals 'the number of keys on the next page' "$(listed | wc -l)" 1

head -c 3000000 /dev/urandom >"$work/large"
ask 204 --method=PUT --body-file="$work/large" "$key"
ask 200 "$key"
cmp "$work/large" "$work/body" || fail 'a large value came back changed'

ask 204 --method=DELETE "$key"
ask 404 "$key"
ask 200 --method=DELETE "$url/keys?prefix=my+docs/"
equals 'the reply to the removal' "$(cat "$work/body")" '{"deleted":1}'
ask 200 "$url/keys/my+docs/x"
ask 204 --method=DELETE "$url/keys/my+docs/x"
finish
