#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# Promise: the quotas of a proxying shard hold over two hops, although the other shards have no
# tokens, or tokens without limits. The owner's quotas hold as well, and no header lifts either.
# Tier: tsan_soak
# shellcheck source=tests/lib/shell.sh
. "$(dirname "$0")/../lib/shell.sh"
# shellcheck source=tests/lib/sharding.sh
. "$(dirname "$0")/../lib/sharding.sh"
# shellcheck source=tests/lib/quota.sh
. "$(dirname "$0")/../lib/quota.sh"

cd "$work" || exit 1
{
	limited_tokens
	token_line both write 'p/both/ keys=2 value=10'
	token_line all write '- keys=1'
} >tokens
{
	token_line root admin
	for name in ann big many all; do token_line $name write; done
	token_line both write 'p/both/ keys=1 value=20'
} >wide
start a --tokens tokens
start b
start c --tokens wide
# Shard a knows nothing of the second move, so its requests go through b.
expect 0 move p/ --server "http://x:root@${url_a#http://}" --to "$url_b" --force
expect 0 move p/ --server "$url_b" --to "http://x:root@${url_c#http://}" --force
url=$url_a

check_quotas
check_large_values
is_full ann PUT keys/p/ann/4 -d 1 -H 'Aryavarth-Permissions: write=,limit=0:::' \
	-H 'Aryavarth-Passes: 1' -H 'Connection: Aryavarth-Permissions'
gets 413 ann POST changes -d "$(set_of p/ann/1 && part_of 0 "$(bytes 101)")"
gets 204 ann DELETE keys/p/ann/1
gets 400 ann PUT keys/p/ann/1?colour=red -d 1
has body /problems/unknown-parameter

# Limits without a line for the key allow nothing, through the proxies as at the owner.
for url in "$url_c" "$url_a"; do
	for token in root ann; do
		gets 413 $token POST 'keys/p/ann/1?incr' \
			-H 'Aryavarth-Permissions: write=,limit=0:::p/ann/other'
	done
done

gets 413 both PUT keys/p/both/1 -d "$(bytes 11)"
gets 201 both PUT keys/p/both/1 -d "$(bytes 10)"
is_full both PUT keys/p/both/2 -d 1

# Each shard counts its own keys, and its placement map is none of them.
gets 201 all PUT keys/here -d 1
is_full all PUT keys/there -d 1
finish
