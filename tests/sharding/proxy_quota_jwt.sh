#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: each user with a JWT has a quota of its own, and may undo but not restore. That holds
# directly, and through a shard whose owner has no tokens.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck source=tests/lib/quota.sh
. "$(dirname "$0")/../lib/quota.sh"

signer=$(cd "$(dirname "$0")/../lib" && pwd)/jwt_sign.py
need_jwts
cd "$work" || exit 1
{
	python3 "$signer" issuer
	token_line root admin
	echo 'app write jwt here/{sub}/ keys=1'
	echo 'app write jwt away/{sub}/ keys=1'
} >tokens
python3 "$signer" jwks >app.jwks
ann=$(python3 "$signer" token ann)
bob=$(python3 "$signer" token bob)
start a --tokens tokens
start b
expect 0 move away/ --server "http://x:root@${url_a#http://}" --to "$url_b" --force
url=$url_a
bytes 1048577 >large

for shard in here away; do
	gets 201 "$ann" PUT "keys/$shard/ann/1" -d 1 -D head
	revision=$(sed -n 's/^ETag: "\([0-9]*\)".*/\1/p' head)
	is_full "$ann" PUT "keys/$shard/ann/2" -d 1
	gets 201 "$bob" PUT "keys/$shard/bob/1" -d 1
	gets 413 "$ann" PUT "keys/$shard/ann/1" -T large

	gets 200 "$ann" GET "changes?prefix=$shard/ann/&after=0"
	{ set_of "$shard/ann/1" 2 && grep '"Set"' body; } >lines
	gets 403 "$ann" POST changes -T lines
	has body 'a JWT may not.*"line":2'
	gets 200 "$ann" GET "changes?prefix=$shard/ann/&undo=$revision"
	mv body lines
	gets 200 "$ann" POST changes -T lines
	has body '"sets":1'
done
finish
