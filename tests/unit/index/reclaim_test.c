/* SPDX-License-Identifier: MIT */
/* Promise: the memory of an index follows the keys that exist, whichever keys it had before. Moving
 * entries, nodes and timers to that end changes no answer, also for readers beside the writer. */
/* Tier: tsan */
#include <stdatomic.h>

#include "env/thread.h"
#include "index/arena.h"
#include "index/expiry_queue.h"
#include "index_model.h"
#include "lib/test.h"

enum { KEYS = 24000, LENGTHS = 4, GROUP = 100, SURVIVOR_STRIDE = 20 };

static const struct ary_instant NEVER = {{UINT64_MAX - 1, UINT64_MAX - 1}};
static struct model *model;

static size_t size_of(size_t length)
{
	return 1000 + 80 * length;
}

static struct ary_bytes make_long_key(struct random *random, unsigned number)
{
	char data[2000] = {0};

	(void)snprintf(data, sizeof(data), "%012llx", (unsigned long long)random_next(random));
	return copy_of(data, size_of(number % LENGTHS));
}

static int setup(void **state)
{
	(void)state;
	model = model_create(1, KEYS, make_long_key);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_alloc_fail_at(0, 0);
	model_destroy(model);
	return 0;
}

EACH(setup, teardown);

/* The order of the changes is neither that of the keys nor that of their memory. */
static size_t scatter(size_t i, size_t prime)
{
	return i * prime % model->size;
}

/* Puts the keys with SIZE. 0: all keys. */
static void fill(size_t size)
{
	for (size_t i = 0; i < model->size; i++) {
		struct known *known = &model->keys[scatter(i, 7919)];

		if (size == 0 || known->key.size == size)
			assert_true(model_try_put(model, known));
	}
}

/* Removes all keys but the survivors, in groups as a store does. */
static void thin_out(void)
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
static void expect_small(void)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < model->size; i++)
		bytes += model->keys[i].present ? model->keys[i].key.size + 48 : 0;
	assert_in_range(ary_index_memory_bytes(model->index), bytes,
			bytes + bytes / 3 + UINT64_C(3) * ARY_ARENA_CHUNK_BYTES);
}

/* Checks all answers, and that each timer names its entry. Removes the keys with a TTL. */
static void check_and_expire(void)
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

static void change_lengths(void)
{
	for (size_t length = 0; length < LENGTHS; length++) {
		fill(size_of(length));
		expect_small();
		thin_out();
		expect_small();
	}
}

TEST(longer_keys_get_the_memory_of_removed_ones)
{
	change_lengths();
	check_and_expire();
}

TEST(bulk_load_reclaims_too)
{
	ary_index_bulk_begin(model->index, 0);
	change_lengths();
	assert_int_equal(ary_index_bulk_end(model->index), ARY_OK);
	check_and_expire();
}

TEST(reclaiming_waits_for_memory)
{
	fill(0);
	ary_alloc_fail_at(1, 1);
	thin_out();
	ary_alloc_fail_at(0, 0);
	check_and_expire();
	ary_index_reclaim(model->index);
	expect_small();
	model_check(model, model->index);
}

TEST(nothing_moves_under_a_reservation_or_a_taken_key)
{
	struct ary_expired expired;

	fill(0);
	assert_int_equal(reserve(model->index, model->keys[0].key), ARY_OK);
	uint64_t bytes = ary_index_memory_bytes(model->index);

	thin_out();
	assert_int_equal(ary_index_memory_bytes(model->index), bytes);
	ary_index_unreserve(model->index);
	bytes = ary_index_memory_bytes(model->index);
	assert_true(ary_index_take_expired(model->index, NEVER, &expired));
	ary_index_reclaim(model->index);
	assert_int_equal(ary_index_memory_bytes(model->index), bytes);
	ary_expiry_queue_put_back(ary_index_expiry_queue(model->index), expired.timer);
	ary_index_reclaim(model->index);
	expect_small();
}

struct reader {
	struct ary_thread thread;
	atomic_bool stop;
	unsigned faults;
	size_t next; /* the survivor that the scan must visit next */
};

static bool is_same(const struct ary_entry *a, const struct ary_entry *b)
{
	return a->seq == b->seq && a->location.size == b->location.size &&
	       a->expiry.ms[ARY_CLOCK_STORE] == b->expiry.ms[ARY_CLOCK_STORE];
}

static bool visit_until_survivor(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	struct reader *reader = context;
	const struct known *known = &model->keys[reader->next];
	int order = ary_bytes_compare(key, known->key);

	reader->faults += order > 0 || (order == 0 && !is_same(entry, &known->entry));
	return order < 0;
}

static void read_survivors(void *context)
{
	struct reader *reader = context;

	for (size_t at = 0; !atomic_load(&reader->stop); at = reader->next) {
		const struct known *known = &model->keys[at];
		const struct ary_key_range range = {.from = known->key};
		struct ary_entry entry;

		reader->faults += !ary_index_get(model->index, known->key, &entry) ||
				  !is_same(&entry, &known->entry);
		(void)ary_index_swap_referenced(model->index, known->key, true);
		reader->next = at + SURVIVOR_STRIDE < model->size ? at + SURVIVOR_STRIDE : 0;
		if (reader->next > 0)
			ary_index_scan(model->index, &range, visit_until_survivor, reader);
	}
}

TEST(readers_find_the_keys_that_move)
{
	struct reader reader = {.faults = 0};

	fill(0);
	assert_int_equal(ary_thread_start(&reader.thread, "reader", read_survivors, &reader, NULL),
			 ARY_OK);
	thin_out();
	atomic_store(&reader.stop, true);
	ary_thread_join(&reader.thread);
	assert_int_equal(reader.faults, 0);
	expect_small();
	check_and_expire();
}

TEST(table_and_timers_shrink_with_many_short_keys)
{
	enum { MANY = 250000, STRIDE = 100, SLACK_BYTES = 256 * 1024 };
	struct ary_expiry_queue *queue = ary_index_expiry_queue(model->index);
	struct ary_expired expired;
	struct ary_entry old;
	bool had;

	for (uint64_t i = 1; i <= MANY; i++) {
		const struct ary_entry entry = {.seq = i, .has_ttl = true, .expiry = {{i, i}}};
		const struct ary_bytes key = {(const uint8_t *)&i, sizeof(i)};

		assert_int_equal(ary_index_put(model->index, key, &entry, &had, &old), ARY_OK);
	}
	for (uint64_t i = 1; i <= MANY; i++) {
		const struct ary_bytes key = {(const uint8_t *)&i, sizeof(i)};

		if (i % STRIDE != 0)
			assert_true(ary_index_remove(model->index, key, &old));
		else
			ary_index_reclaim(model->index);
	}
	/* Whatever is not a whole chunk is the hash table, or has a fixed size. */
	assert_in_range(ary_index_memory_bytes(model->index) % ARY_ARENA_CHUNK_BYTES, 0,
			SLACK_BYTES);
	assert_in_range(ary_expiry_queue_memory_bytes(queue), 0,
			ARY_ARENA_CHUNK_BYTES + SLACK_BYTES);
	expect_small();
	for (uint64_t i = STRIDE; i <= MANY; i += STRIDE) {
		assert_true(ary_index_take_expired(model->index, NEVER, &expired));
		assert_int_equal(expired.seq, i);
		assert_true(ary_index_remove(model->index, expired.key, &old));
	}
	assert_int_equal(ary_index_count(model->index), 0);
}
