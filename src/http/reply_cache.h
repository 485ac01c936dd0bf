/* SPDX-License-Identifier: MIT */
/* The reply cache of one event loop.
 *
 * A loop keeps replies to GETs, to send them again, because most of the cost of a GET is to read
 * the value and to compose the head. A reply is found by the seq of its value. No other value ever
 * has the same seq, so a kept reply is never out of date. The index knows whether a key still has
 * that seq. A replaced reply stays in memory until every client that gets it has taken it.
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

/* The most memory that a cached reply may take, including its head and the record that holds its
 * body. Larger replies are not kept. */
enum { ARY_REPLY_CACHE_ENTRY_BYTES_MAX = 4096 };

struct ary_reply_cache_entry {
	uint64_t seq;	      /* 0: none */
	uint64_t modified_ms; /* as in struct ary_response */
	bool has_last_modified;
	uint64_t body_bytes;
	struct MHD_Response *made;
	uint64_t candidate_seq; /* private: of the last reply that asked for this slot */
};

/* A reply is stored at its seq modulo `count`, and replaces the one that was there. */
struct ary_reply_cache {
	struct ary_reply_cache_entry *entries;
	size_t count; /* a power of two, or 0 */
};

/* Keeps replies of at most BYTES_MAX in all, rounded down to a power of two. Keeps none if
 * BYTES_MAX is less than one reply may take. Aborts if memory is out (this runs at the start). */
void ary_reply_cache_init(struct ary_reply_cache *replies, uint64_t bytes_max);

/* Whether a reply can be kept whose body and FIELD_COUNT header values take BYTES. */
bool ary_reply_cache_fits(const struct ary_reply_cache *replies, uint64_t bytes,
			  size_t field_count);

/* The cached reply for the value with SEQ. NULL: there is none, or at NOW_MS the value has a
 * Last-Modified and the reply has none, or the other way round, after the clock was set back.
 * Returns borrowed until the next ary_reply_cache_put. */
struct MHD_Response *ary_reply_cache_find(const struct ary_reply_cache *replies, uint64_t seq,
					  uint64_t now_ms);

/* Notes a read of the value with SEQ, whose reply fits. Returns whether to cache that reply: the
 * last miss of its slot was the same value. */
bool ary_reply_cache_admit(struct ary_reply_cache *replies, uint64_t seq);

/* Copies KEPT, whose seq is not 0, and takes the reply in it. That must fit, see
 * ary_reply_cache_fits. */
void ary_reply_cache_put(struct ary_reply_cache *replies,
			 const struct ary_reply_cache_entry *cached);

/* The size of the body of the cached reply for the value with SEQ, which must be there. */
uint64_t ary_reply_cache_body_bytes(const struct ary_reply_cache *replies, uint64_t seq);

/* Releases all replies. */
void ary_reply_cache_release(struct ary_reply_cache *replies);

#endif
