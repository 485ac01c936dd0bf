/* SPDX-License-Identifier: MIT */
/* Promise: the cache of users finds a grant only by its whole key, never finds a revoked one,
 * keeps those in use, and has a bounded size whatever is added. */
/* Tier: asan */
#include "api/auth/user_cache.h"
#include "base/memory/memory.h"
#include "lib/test.h"

static void key_of(size_t number, uint8_t out[ARY_SHA256_BYTES])
{
	ary_sha256((struct ary_bytes){(const uint8_t *)&number, sizeof(number)}, out);
}

/* Adds the grant NUMBER, whose name takes NAME_BYTES. Returns a reference. */
static struct ary_grant *add(struct ary_user_cache *cache, size_t number, size_t name_bytes)
{
	struct ary_grant *grant = ary_grant_create();

	key_of(number, grant->cache_key);
	assert_true(ary_buf_reserve(&grant->name, name_bytes));
	ary_user_cache_add(cache, grant);
	return grant;
}

static struct ary_grant *find(struct ary_user_cache *cache, size_t number)
{
	uint8_t key[ARY_SHA256_BYTES];

	key_of(number, key);
	return ary_user_cache_find(cache, key);
}

static size_t count_found(struct ary_user_cache *cache, size_t end)
{
	size_t count = 0;

	for (size_t i = 0; i < end; i++)
		count += find(cache, i) != NULL;
	return count;
}

TEST(jwt_cache_lookup_misses_on_any_differing_key_byte_and_on_a_revoked_entry)
{
	struct ary_user_cache *cache = ary_user_cache_create();
	struct ary_grant *first = add(cache, 1, 0), *again = add(cache, 1, 0);

	assert_ptr_equal(find(cache, 1), again);
	assert_int_equal(first->refs, 1);
	for (size_t i = 0; i < ARY_SHA256_BYTES; i++) {
		first->cache_key[i] ^= 1;
		assert_null(ary_user_cache_find(cache, first->cache_key));
		first->cache_key[i] ^= 1;
	}
	again->is_revoked = true;
	assert_null(find(cache, 1));
	assert_int_equal(again->refs, 1);
	ary_grant_unref(first);
	ary_grant_unref(again);
	ary_user_cache_destroy(cache);
}

TEST(cache_holds_about_10000_users_and_never_evicts_a_busy_one)
{
	struct ary_user_cache *cache = ary_user_cache_create();
	struct ary_grant *idle = add(cache, 0, 0);
	size_t count = 10000;

	for (size_t i = 1; i < count; i++)
		ary_grant_unref(add(cache, i, 4000));
	assert_in_range(count_found(cache, count), 9980, 10000);
	for (; count < 4 * (size_t)ARY_USER_CACHE_SLOTS; count++) {
		assert_non_null(find(cache, 9999));
		ary_grant_unref(add(cache, count, 0));
	}
	assert_in_range(count_found(cache, count), ARY_USER_CACHE_SLOTS - 100,
			ARY_USER_CACHE_SLOTS);
	assert_null(find(cache, 0));
	assert_false(ary_grant_is_revoked(idle));
	ary_grant_unref(idle);
	ary_user_cache_destroy(cache);
}

TEST(jwt_cache_evicts_to_its_byte_limit_and_skips_an_oversized_entry)
{
	enum { GRANT_BYTES = ARY_USER_CACHE_BYTES / 100 };
	struct ary_user_cache *cache = ary_user_cache_create();

	for (size_t i = 0; i < 300; i++) {
		ary_grant_unref(add(cache, i, GRANT_BYTES));
		assert_non_null(find(cache, i));
	}
	assert_int_equal(count_found(cache, 300), 99);
	ary_grant_unref(add(cache, 300, ARY_USER_CACHE_BYTES / 64));
	assert_null(find(cache, 300));
	assert_int_equal(count_found(cache, 300), 99);
	ary_user_cache_destroy(cache);
}

TEST(cache_shrinks_and_grows_with_the_memory_limit)
{
	enum { USERS = 1000, BYTES = 2048 };
	struct ary_user_cache *cache = ary_user_cache_create();

	for (int round = 0; round < 2; round++) {
		for (size_t i = 0; i < USERS; i++)
			ary_grant_unref(add(cache, i, BYTES));
		assert_int_equal(count_found(cache, USERS), USERS);
		ary_memory_set_limit(64 << 20, 0);
		(void)ary_memory_set_index_bytes(33 << 20);
		size_t cap = (size_t)ary_memory_cap(ARY_MEMORY_JWTS);
		ary_user_cache_fit_memory(cache);
		assert_true(count_found(cache, USERS) < cap / BYTES);
		for (size_t i = 0; i < USERS; i++)
			ary_grant_unref(add(cache, i, BYTES));
		ary_grant_unref(add(cache, USERS, cap));
		assert_null(find(cache, USERS));
		assert_in_range(count_found(cache, USERS), cap / BYTES / 4, cap / BYTES);
		ary_memory_set_limit(0, 0);
		ary_user_cache_fit_memory(cache);
	}
	ary_user_cache_destroy(cache);
}
