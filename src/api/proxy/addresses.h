/* SPDX-License-Identifier: MIT */
/* Passive health checks: remembers which addresses of other shards have worked or failed. The
 * record is kept by URL and shard ID, so it outlives a change of the placement map.
 *
 * Threads: any. Limits: beyond ARY_ADDRESSES_MAX, the least recently used address is forgotten. */
#ifndef ARY_API_PROXY_ADDRESSES_H
#define ARY_API_PROXY_ADDRESSES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	ARY_ADDRESSES_MAX = 1024,
	ARY_ADDRESSES_REPORT_MS = 60000, /* between two reports about one address */
	ARY_ADDRESSES_SILENCE_MS = 1000, /* an address is silent this long after its last success */
};

struct ary_addresses;

/* Returns owned. */
struct ary_addresses *ary_addresses_create(void);
void ary_addresses_destroy(struct ary_addresses *addresses);

/* Sorts the COUNT URLS of the shard STORE into the order in which to try them: the one that worked
 * last comes first, and the one that failed last comes last. A failure with a reply comes before
 * any without, which may cost a timeout. Unknown URLs keep their order. COUNT is at most
 * ARY_PLACEMENT_URLS_MAX. */
void ary_addresses_sort(struct ary_addresses *addresses, uint64_t store, const char **urls,
			size_t count);

/* Whether URL is unknown, has failed, or has not worked in the last ARY_ADDRESSES_SILENCE_MS. */
bool ary_addresses_is_silent(struct ary_addresses *addresses, uint64_t store, const char *url,
			     uint64_t now_ms);

void ary_addresses_note_success(struct ary_addresses *addresses, uint64_t store, const char *url,
				uint64_t now_ms);

/* Returns whether the failure is to be reported: no other of URL was in ARY_ADDRESSES_REPORT_MS. */
bool ary_addresses_note_failure(struct ary_addresses *addresses, uint64_t store, const char *url,
				bool has_replied, uint64_t now_ms);

#endif
