/* SPDX-License-Identifier: MIT */
#include "api/auth/user_cache.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/memory/memory.h"
#include "base/number.h"

enum {
	WAYS = 8,
	SETS_MAX = ARY_USER_CACHE_SLOTS / WAYS,
	GRANT_BYTES_MIN = 512, /* sizes the table */
	GRANT_BYTES_MAX = ARY_USER_CACHE_BYTES / 64,
	TAIL_BYTES = 43,    /* the shortest signature, that of HS256 */
	JWT_BYTES_MIN = 65, /* a header and that signature take as much */
};

struct slot {
	struct ary_grant *grant; /* a reference; NULL: the slot is free */
	uint32_t tag;		 /* a part of the key, so that a search reads only one grant */
	uint32_t bytes;
};

struct ary_user_cache {
	/* In each set, the most recently used grant is the first, and the free slots are last. */
	struct slot (*sets)[WAYS];
	size_t set_count; /* a power of two */
	size_t bytes;
	size_t bytes_max;
	size_t hand; /* the set that gives up a grant when the memory is used up */
};

struct ary_user_cache *ary_user_cache_create(void)
{
	struct ary_user_cache *cache = ARY_NEW(struct ary_user_cache);

	ary_user_cache_fit_memory(cache);
	return cache;
}

static void free_sets(struct ary_user_cache *cache)
{
	for (size_t i = 0; i < cache->set_count * WAYS; i++)
		ary_grant_unref(cache->sets[i / WAYS][i % WAYS].grant);
	free(cache->sets);
}

void ary_user_cache_destroy(struct ary_user_cache *cache)
{
	if (cache != NULL)
		free_sets(cache);
	free(cache);
}

bool ary_user_cache_key(const struct ary_hash_secret *secret, struct ary_bytes token,
			uint8_t out[ARY_SHA256_BYTES])
{
	uint8_t block[sizeof(uint64_t) + TAIL_BYTES];
	uint64_t hash;

	if (token.size < JWT_BYTES_MIN)
		return false;
	hash = ary_hash_long(secret, token);
	memcpy(block, &hash, sizeof(hash));
	memcpy(block + sizeof(hash), token.data + token.size - TAIL_BYTES, TAIL_BYTES);
	ary_sha256((struct ary_bytes){block, sizeof(block)}, out);
	return true;
}

static uint32_t word_of(const uint8_t *key, size_t index)
{
	uint32_t word;

	memcpy(&word, key + index * sizeof(word), sizeof(word));
	return word;
}

static struct slot *set_of(struct ary_user_cache *cache, const uint8_t *key)
{
	return cache->sets[word_of(key, 0) & (cache->set_count - 1)];
}

/* The way of SET that has the grant with DIGEST, or WAYS. */
static size_t find_way(const struct slot *set, const uint8_t *key)
{
	uint32_t tag = word_of(key, 1);

	for (size_t way = 0; way < WAYS && set[way].grant != NULL; way++) {
		if (set[way].tag == tag && ary_digests_equal(set[way].grant->cache_key, key))
			return way;
	}
	return WAYS;
}

static void evict(struct ary_user_cache *cache, struct slot *set, size_t way)
{
	cache->bytes -= set[way].bytes;
	ary_grant_unref(set[way].grant);
	memmove(&set[way], &set[way + 1], (WAYS - 1 - way) * sizeof(*set));
	set[WAYS - 1] = (struct slot){.grant = NULL};
}

/* Makes SLOT the first of SET, and overwrites the slot at WAY. */
static void move_to_front(struct slot *set, size_t way, struct slot slot)
{
	memmove(&set[1], &set[0], way * sizeof(*set));
	set[0] = slot;
}

struct ary_grant *ary_user_cache_find(struct ary_user_cache *cache,
				      const uint8_t key[ARY_SHA256_BYTES])
{
	struct slot *set = set_of(cache, key);
	size_t way = find_way(set, key);

	if (way == WAYS)
		return NULL;
	if (ary_grant_is_revoked(set[way].grant)) {
		evict(cache, set, way);
		return NULL;
	}
	if (way > 0)
		move_to_front(set, way, set[way]);
	return set[0].grant;
}

/* Evicts the least recently used grant of one set after another, until BYTES more fit. */
static void make_room(struct ary_user_cache *cache, size_t bytes)
{
	while (cache->bytes + bytes > cache->bytes_max) {
		struct slot *set = cache->sets[cache->hand];
		size_t way = WAYS - 1;

		while (way > 0 && set[way].grant == NULL)
			way--;
		evict(cache, set, way);
		cache->hand = (cache->hand + 1) % cache->set_count;
	}
}

void ary_user_cache_fit_memory(struct ary_user_cache *cache)
{
	uint64_t bytes = ary_memory_fit(ARY_MEMORY_JWTS, ARY_USER_CACHE_BYTES);
	size_t count = SETS_MAX;

	while (count > 1 && count * WAYS * GRANT_BYTES_MIN > bytes)
		count /= 2;
	if (count != cache->set_count) {
		free_sets(cache);
		*cache = (struct ary_user_cache){.set_count = count};
		cache->sets = ary_alloc(count * sizeof(cache->sets[0]));
	}
	cache->bytes_max = (size_t)bytes;
	make_room(cache, 0);
}

void ary_user_cache_add(struct ary_user_cache *cache, struct ary_grant *grant)
{
	struct slot *set = set_of(cache, grant->cache_key);
	size_t way = find_way(set, grant->cache_key);
	size_t bytes = ary_grant_bytes(grant);

	if (bytes > GRANT_BYTES_MAX || bytes > cache->bytes_max / 2)
		return;
	/* Two threads may have verified the same token. */
	evict(cache, set, way < WAYS ? way : WAYS - 1);
	make_room(cache, bytes);
	move_to_front(set, WAYS - 1,
		      (struct slot){ary_grant_ref(grant), word_of(grant->cache_key, 1),
				    (uint32_t)bytes});
	cache->bytes += bytes;
}
