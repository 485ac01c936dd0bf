/* SPDX-License-Identifier: MIT */
/* A set-associative LRU cache of the grants of verified JWTs, by a digest of the token.
 *
 * The SHA-256 of a whole JWT would add a third to the cost of a GET on a processor without SHA
 * instructions. So the key is one block of SHA-256, over the end of the signature and a keyed XXH3
 * of the whole token. Security rests on the signature: nobody can produce the key of a token
 * without having seen that token. The XXH3 makes a token miss the cache if it was changed.
 *
 * Only verified tokens are added, so forged ones evict nothing. An evicted grant stays valid for
 * the requests that hold it.
 * Limits: ARY_USER_CACHE_SLOTS grants, of ARY_USER_CACHE_BYTES together. While memory is short,
 * the cache has the cap ARY_MEMORY_JWTS.
 * Threads: one at a time. */
#ifndef ARY_API_AUTH_USER_CACHE_H
#define ARY_API_AUTH_USER_CACHE_H

#include "api/auth/grant.h"

enum { ARY_USER_CACHE_SLOTS = 32768, ARY_USER_CACHE_BYTES = 64 * 1024 * 1024 };

struct ary_user_cache;

/* Returns owned. */
struct ary_user_cache *ary_user_cache_create(void);

/* Takes CACHE (NULL is fine). */
void ary_user_cache_destroy(struct ary_user_cache *cache);

/* Adapts CACHE to the memory cap. A new number of slots empties it. */
void ary_user_cache_fit_memory(struct ary_user_cache *cache);

/* Writes the key of TOKEN to OUT. SECRET must be the same in all calls. False: TOKEN is too short
 * for a JWT. Threads: any. */
bool ary_user_cache_key(const struct ary_hash_secret *secret, struct ary_bytes token,
			uint8_t out[ARY_SHA256_BYTES]);

/* The grant whose `cache_key` is KEY. NULL if it is not cached, has expired or was revoked. Returns
 * borrowed until the next call. */
struct ary_grant *ary_user_cache_find(struct ary_user_cache *cache,
				      const uint8_t key[ARY_SHA256_BYTES]);

/* Takes a reference to GRANT, and evicts others to make room. Skips a grant that would take more
 * than 1/64 of ARY_USER_CACHE_BYTES, or half of what the cache may have now. */
void ary_user_cache_add(struct ary_user_cache *cache, struct ary_grant *grant);

#endif
