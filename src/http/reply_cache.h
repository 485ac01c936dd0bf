/* SPDX-License-Identifier: MIT */
/* The reply cache of one event loop: decoded copies of hot values, and ready replies for them.
 *
 * The cache key is the seq of the value. A GET first authorizes its caller, and looks the seq and
 * the expiry up in the store's index. No other value has the same seq while a loop lives, so
 * nothing is ever invalidated. A node that replaces its store starts new loops.
 *
 * A cached value serves every GET and HEAD of its key. A plain GET also reuses a *head*: a response
 * of libmicrohttpd that borrows the cached value. A value has one head for each variant of its
 * headers (`head_variant` in struct ary_response).
 *
 * Admission by frequency, as in TinyLFU: a value is cached on its second read, and evicts only
 * values with fewer reads. So a scan evicts no hot value. The counts are halved every ten seconds,
 * and a value whose count reaches 0 is freed. That also frees overwritten and removed values.
 *
 * Memory: the table, the values and their heads count against the size. An evicted value counts
 * until its last request has ended. All caches are emptied before a claim for memory is refused
 * (base/memory/pressure.h).
 *
 * Threads: the loop's. A lock lets any thread empty the cache, also while the loop sleeps. */
#ifndef ARY_HTTP_REPLY_CACHE_H
#define ARY_HTTP_REPLY_CACHE_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/store.h"

enum {
	ARY_REPLY_CACHE_HEAD_BYTES_MAX = 4096, /* a larger head is not cached */
	ARY_REPLY_CACHE_HALF_LIFE_MS = 10000,
};

struct ary_reply_cache;
struct ary_reply_cache_entry;

/* The look-up of one request. All zero: there was none. The fields are private. */
struct ary_reply_cache_lookup {
	struct ary_reply_cache_entry *entry; /* a reference; NULL: a miss */
	uint64_t seq;
	unsigned reads; /* of the value, lately */
};

/* A response of libmicrohttpd, with all headers for `variant`. */
struct ary_reply_cache_head {
	struct MHD_Response *made;
	uint32_t variant; /* not 0 */
	uint32_t bytes;	  /* the memory of `made`, without the body */
};

/* Creates a cache of size 0. Returns owned. */
struct ary_reply_cache *ary_reply_cache_create(void);

/* Takes REPLIES. No look-up may still hold a value. */
void ary_reply_cache_destroy(struct ary_reply_cache *replies);

/* Sets the size to BYTES_MAX, and ages the counts up to NOW_MS. Call this every few seconds. A
 * cache that was emptied for a claim stays empty until this call. */
void ary_reply_cache_fit(struct ary_reply_cache *replies, uint64_t bytes_max, uint64_t now_ms);

/* The memory that counts against the size. */
uint64_t ary_reply_cache_bytes(const struct ary_reply_cache *replies);

/* Looks up the value with SEQ, and counts a read of it. Returns NULL, or the cached value, borrowed
 * until LOOKUP is used again or unreferenced. The value owns no buffer. */
const struct ary_value *ary_reply_cache_find(struct ary_reply_cache *replies, uint64_t seq,
					     struct ary_reply_cache_lookup *lookup);

/* Copies VALUE into the cache, if LOOKUP has missed it and it is read often enough. Takes no large
 * value, and none above an eighth of the size. */
void ary_reply_cache_offer(struct ary_reply_cache *replies,
			   const struct ary_reply_cache_lookup *lookup,
			   const struct ary_value *value);

/* Returns the value that LOOKUP has found if it has SEQ, or else NULL. */
const struct ary_value *ary_reply_cache_value(const struct ary_reply_cache_lookup *lookup,
					      uint64_t seq);

/* Returns the head for VARIANT of the value that LOOKUP has found, or NULL. Returns borrowed until
 * the next ary_reply_cache_put_head, and no longer than the value. */
struct MHD_Response *ary_reply_cache_find_head(const struct ary_reply_cache_lookup *lookup,
					       uint32_t variant);

/* Adds HEAD to the value that LOOKUP has found. Takes its response, and destroys it if there is no
 * room. */
void ary_reply_cache_put_head(const struct ary_reply_cache_lookup *lookup,
			      struct ary_reply_cache_head head);

/* Drops the value that LOOKUP has found, if any. A miss is remembered, for an offer after a cold
 * read. */
void ary_reply_cache_unref(struct ary_reply_cache_lookup *lookup);

#endif
