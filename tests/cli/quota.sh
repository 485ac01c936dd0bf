#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: keys= and value= of the token file hold for every kind of write, and no header lifts
# them. A refused write leaves nothing behind. Replacing and removing work above the quota too.
# The commands say why they were refused.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/quota.sh
. "$(dirname "$0")/../lib/quota.sh"

cd "$work" || exit 1
{
	limited_tokens
	token_line ann write 'p/ann/small/ value=5'
	token_line ann write p/ann/free/
	token_line none write 'p/none/ keys=0 value=0'
} >tokens
serve --dir store --tokens tokens
url=$server_url

check_quotas
check_concurrency
check_large_values
gets 200 root GET stats
check "the parts of refused values are stale" \
	[ "$(sed 's/.*"live_bytes":\([0-9]*\).*/\1/' body)" -lt 2500000 ]

# A known length is refused before the body. The framing of a form is not part of the value.
is_refused_early() {
	gets 413 ann "$@" -H 'Expect: 100-continue' --expect100-timeout 60 -D head
	! grep -q Continue head || fail "the server has asked for the body: $*"
}
is_refused_early PUT keys/p/ann/1 -d "$(bytes 101)"
has body 'the limit of the token is 100'
is_refused_early POST 'keys?prefix=p/ann/' -d "$(bytes 95)" -H 'Aryavarth-Meta-A: b'
bytes 100 >file
gets 204 ann PUT keys/p/ann/1 -F file=@file
is_full ann PUT keys/p/ann/4 -F file=@file
echo >>file
gets 413 ann PUT keys/p/ann/1 -F file=@file
is_refused_early PUT keys/p/ann/1 -F file=@large
gets 413 none PUT keys/p/none/1 -d 12 -H 'Transfer-Encoding: chunked'
is_full none PUT keys/p/none/1 -d ''

# A TTL renewal writes the value again.
gets 204 ann PATCH 'keys/p/ann/1?ttl=1h'
gets 204 root PUT keys/p/ann/1 -T file
gets 413 ann PATCH 'keys/p/ann/1?ttl=1h'

# Parts count as they arrive, also if they are discarded, and until a Set uses them.
large_set='{"cmd":"Set","key":"p/big/1",'
large_set=$large_set'"parts":{"upload":1,"count":1,"part_bytes":800000,"size":800000}}'
part_of 0 "$(bytes 800000)" >part
{ cat part && echo "$large_set" && cat part && echo "$large_set"; } >lines
gets 200 big POST changes -T lines
cat part part >lines
gets 413 big POST changes -T lines
has body '"line":2'
{ cat part && echo "$large_set" | sed s,big/1,big/2,; } >lines
is_full big POST changes -T lines
gets 413 ann POST changes -d "$(set_of p/ann/1 "$(bytes 101)")"

for header in write= write=,limit=0:::; do
	is_full ann PUT keys/p/ann/4 -d 1 -H "Aryavarth-Permissions: $header"
done
for item in '' 1::: 0:x:: 0:1:1 0:::%; do
	gets 400 ann PUT keys/p/ann/4 -d 1 -H "Aryavarth-Permissions: write=,limit=$item"
done
lines=$(seq 1024 | sed 's/.*/,limit=0:::/' | tr -d '\n')
gets 204 big PUT keys/p/big/1 -d 1 -H "Aryavarth-Permissions: write=$lines"
gets 400 big PUT keys/p/big/1 -d 1 -H "Aryavarth-Permissions: write=$lines,limit=0:::"

# Any line that allows the whole write is enough. Its keys count for the other lines too.
is_full ann PUT keys/p/ann/small/1 -d 123456
gets 201 ann PUT keys/p/ann/small/1 -d 12345
gets 201 ann PUT keys/p/ann/free/1 -T file
gets 204 ann PUT keys/p/ann/3 -d 1
gets 200 ann POST 'keys/p/ann/3?incr'
gets 200 ann POST changes -d "[$(set_of p/ann/4),$(rm_of p/ann/3)]"
is_full ann POST changes -d "[$(set_of p/ann/5),$(rm_of p/ann/3)]"

as_ann=http://x:ann@${url#http://}
expect 3 set --server "$as_ann" p/ann/5 1
assert_stderr 'Quota exceeded: .*(keys=3); delete some'
set_of p/ann/5 >lines
expect 3 import --server "$as_ann" lines
assert_stderr 'Quota exceeded: .*(keys=3); delete some'

gets 200 ann DELETE 'keys?prefix=p/ann/'
# A limit from a header counts only the caller's keys, so it tells nothing about others.
gets 201 ann PUT keys/p/ann/1 -d 1 -H 'Aryavarth-Permissions: write=,limit=0:1::p/'
is_full ann PUT keys/p/ann/2 -d 1 -H 'Aryavarth-Permissions: write=,limit=0:1::p/'
gets 200 ann PUT 'keys/p/ann/1?lock' -d me
gets 200 ann PUT 'keys/p/ann/1?lock&renew&ttl=1h' -d me
gets 201 ann PUT 'keys/p/ann/2?ID=me' -d 1
is_full ann PUT 'keys/p/ann/3?ID=me' -d 1
finish
