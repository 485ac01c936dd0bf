/* SPDX-License-Identifier: MIT */
/* What the tests of reclaiming share: an index of long keys, most of which get removed.
 * Threads: one. */
#ifndef ARY_TESTS_UNIT_INDEX_RECLAIM_SUPPORT_H
#define ARY_TESTS_UNIT_INDEX_RECLAIM_SUPPORT_H

#include "index/arena.h"
#include "index_model.h"
#include "lib/test.h"

enum { KEYS = 24000, LENGTHS = 4, GROUP = 100, SURVIVOR_STRIDE = 20 };

static const struct ary_instant NEVER = {{UINT64_MAX - 1, UINT64_MAX - 1}};
static struct model *model;

static inline size_t size_of(size_t length)
{
	return 1000 + 80 * length;
}

static inline struct ary_bytes make_long_key(struct random *random, unsigned number)
{
	char data[2000] = {0};

	(void)snprintf(data, sizeof(data), "%012llx", (unsigned long long)random_next(random));
	return copy_of(data, size_of(number % LENGTHS));
}

static inline int setup(void **state)
{
	(void)state;
	model = model_create(1, KEYS, make_long_key);
	return 0;
}

static inline int teardown(void **state)
{
	(void)state;
	ary_alloc_fail_at(0, 0);
	model_destroy(model);
	return 0;
}

/* The order of the changes is neither that of the keys nor that of their memory. */
static inline size_t scatter(size_t i, size_t prime)
{
	return i * prime % model->size;
}

/* Puts the keys with SIZE. 0: all keys. */
static inline void fill(size_t size)
{
	for (size_t i = 0; i < model->size; i++) {
		struct known *known = &model->keys[scatter(i, 7919)];

		if (size == 0 || known->key.size == size)
			assert_true(model_try_put(model, known));
	}
}

/* Removes all keys but the survivors, in groups as a store does. */
static inline void thin_out(void)
{
	for (size_t i = 0; i < model->size; i++) {
		size_t at = scatter(i, 104729);

		if (at % SURVIVOR_STRIDE != 0)
			model_drop(model, &model->keys[at]);
		if (i % GROUP == GROUP - 1)
			ary_index_reclaim(model->index);
	}
}

/* Three chunks come on top: free blocks, the rest of the current chunk, and a spare one. */
static inline void expect_small(void)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < model->size; i++)
		bytes += model->keys[i].present ? model->keys[i].key.size + 48 : 0;
	assert_in_range(ary_index_memory_bytes(model->index), bytes,
			bytes + bytes / 3 + UINT64_C(3) * ARY_ARENA_CHUNK_BYTES);
}

/* Checks all answers, and that each timer names its entry. Removes the keys with a TTL. */
static inline void check_and_expire(void)
{
	struct ary_expired expired;

	model_check(model, model->index);
	while (ary_index_take_expired(model->index, NEVER, &expired)) {
		const struct known wanted = {.key = expired.key};
		struct known *known =
			bsearch(&wanted, model->keys, model->size, sizeof(wanted), compare_known);

		assert_true(known != NULL && known->present && known->entry.has_ttl);
		model_drop(model, known);
	}
	for (size_t i = 0; i < model->size; i++)
		assert_false(model->keys[i].present && model->keys[i].entry.has_ttl);
}

#endif
