/* SPDX-License-Identifier: MIT */
#include "cluster/membership_timeout.h"

#include <string.h>

#include "base/number.h"
#include "net/resolver.h"

uint64_t ary_membership_timeout_lookup_ms(const char *address)
{
	bool is_name = address[0] != '[' && address[strspn(address, "0123456789.:")] != '\0';

	return is_name ? ARY_RESOLVER_LOOKUP_MS : 0;
}

void ary_membership_timeout_renew(struct ary_membership_timeout *timeout,
				  const uint64_t match_seqs[ARY_PEERS_MAX], uint32_t voters,
				  bool is_connected, uint64_t now_ms)
{
	uint64_t progress = is_connected;

	for (size_t peer = 0; timeout->deadline_ms == 0 && peer < ARY_PEERS_MAX; peer++)
		timeout->seq = ary_max_u64(timeout->seq, match_seqs[peer]);
	for (size_t peer = 0; peer < ARY_PEERS_MAX; peer++) {
		if ((voters >> peer & 1) != 0)
			progress += ary_min_u64(match_seqs[peer], timeout->seq);
	}
	if (timeout->deadline_ms != 0 && progress <= timeout->progress)
		return;
	timeout->progress = progress;
	timeout->deadline_ms = now_ms + timeout->limit_ms;
}
