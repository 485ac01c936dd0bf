/* SPDX-License-Identifier: MIT */
/* The reply cache of one event loop: a direct-mapped cache of replies to GETs.
 *
 * Most of the cost of a GET is to read the value and to compose the head. The cache key is the seq
 * of the value, which a GET first looks up in the store's index. No other value ever has the same
 * seq, so a cached reply is never stale. An evicted reply stays in memory until it is sent to every
 * client that is receiving it.
 *
 * Admission: a reply is cached on its second read. Most values of a large store are read once in a
 * long time, and caching their replies would evict the hot ones and miss the processor's caches.
 * Threads: the loop's. */
#ifndef ARY_HTTP_REPLY_CACHE_H
#define ARY_HTTP_REPLY_CACHE_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The most memory that a cached reply may take, including its head. Larger replies are not
 * cached. */
enum { ARY_REPLY_CACHE_ENTRY_BYTES_MAX = 4096 };

struct ary_reply_cache_entry {
	uint64_t seq;	      /* of the value; 0: the slot is empty */
	uint64_t modified_ms; /* the Last-Modified time of the value, as in struct ary_response */
	bool has_last_modified;
	uint64_t body_bytes;
	struct MHD_Response *made;
	uint64_t candidate_seq; /* private: seq of the last cache miss in this slot */
};

/* Direct-mapped: a reply is stored at its seq modulo `count`, and evicts the entry in that slot. */
struct ary_reply_cache {
	struct ary_reply_cache_entry *entries;
	size_t count; /* number of `entries`: a power of two, or 0 */
};

/* Sizes the cache for BYTES_MAX, rounded down to a power of two. Caches nothing if BYTES_MAX is
 * less than one entry, or if memory runs out. A new size empties the cache. REPLIES starts all
 * zero. */
void ary_reply_cache_resize(struct ary_reply_cache *replies, uint64_t bytes_max);

/* Whether a reply is small enough to cache. BYTES is the memory of its body and header text;
 * FIELD_COUNT is its number of headers. */
bool ary_reply_cache_fits(const struct ary_reply_cache *replies, uint64_t bytes,
			  size_t field_count);

/* Returns the cached reply for the value with SEQ, borrowed until the next put or resize.
 * Returns NULL if there is none.
 * A reply has a Last-Modified header only once that time has passed. So this also returns NULL if
 * the cached reply lacks the header, but needs it at NOW_MS. Likewise if the reply has the header,
 * but the clock was set back to before that time. */
struct MHD_Response *ary_reply_cache_find(const struct ary_reply_cache *replies, uint64_t seq,
					  uint64_t now_ms);

/* Admission policy: notes a cache miss for the value with SEQ, whose reply is small enough. Returns
 * true, to cache the reply, if the previous miss in the same slot was for the same SEQ. */
bool ary_reply_cache_admit(struct ary_reply_cache *replies, uint64_t seq);

/* Copies the entry CACHED into the cache. The cache takes ownership of the entry's libmicrohttpd
 * response. The entry's seq must not be 0, and the reply must fit (ary_reply_cache_fits). */
void ary_reply_cache_put(struct ary_reply_cache *replies,
			 const struct ary_reply_cache_entry *cached);

/* Returns the body size of the cached reply for the value with SEQ. That reply must be in the
 * cache. */
uint64_t ary_reply_cache_body_bytes(const struct ary_reply_cache *replies, uint64_t seq);

/* Releases all replies. */
void ary_reply_cache_release(struct ary_reply_cache *replies);

#endif
