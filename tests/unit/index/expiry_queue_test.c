/* SPDX-License-Identifier: MIT */
/* Promise: the expiry queue of an index answers like an array that is searched from its beginning,
 * however keys gain and lose a TTL, move, expire, and are taken and put back. A reserved timer
 * needs no more memory. A key with a TTL takes at most 80 bytes beside its name, and the memory of
 * expired keys is reused. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "index/arena.h"
#include "index/expiry_queue.h"
#include "index/index_private.h"
#include "index_support.h"
#include "lib/settings.h"
#include "lib/test.h"

enum { KEYS = 3000, STEPS = 60000, NAME_BYTES = 16, LONG_NAME_BYTES = 201 };

enum state { ABSENT, PERMANENT, QUEUED, TAKEN };

/* What the index should hold, by the number of the key. */
struct known {
	enum state state;
	struct ary_entry entry;
	uint32_t timer; /* if TAKEN */
};

static const struct ary_instant BEGIN = {{0, 0}};
static const struct ary_instant NEVER = {{UINT64_MAX, UINT64_MAX}};

static struct known known[KEYS];
static struct ary_index *keys;
static struct ary_expiry_queue *queue;
static struct random dice;
static size_t name_bytes;
static uint64_t last_seq;

static int setup(void **state)
{
	const struct ary_hash_secret secret = fixed_secret();

	(void)state;
	memset(known, 0, sizeof(known));
	keys = ary_index_create(&secret);
	queue = ary_index_expiry_queue(keys);
	dice.state = 2029;
	name_bytes = NAME_BYTES;
	last_seq = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_alloc_fail_at(0, 0);
	ary_index_destroy(keys);
	return 0;
}

EACH(setup, teardown);

static uint64_t draw(uint64_t below)
{
	return random_below(&dice, below);
}

/* Draws an instant from 1 to LAST by each clock. */
static struct ary_instant draw_instant(uint64_t last)
{
	uint64_t store_ms = 1 + draw(last);

	return (struct ary_instant){{store_ms, 1 + draw(last)}};
}

/* Returns the name of key NUMBER, borrowed until the next call. Names sort in no order of their
 * numbers. */
static struct ary_bytes key_of(uint64_t number)
{
	static uint8_t name[LONG_NAME_BYTES];
	const uint64_t words[] = {number * UINT64_C(0x9e3779b97f4a7c15), number};

	memcpy(name, words, sizeof(words));
	return (struct ary_bytes){name, name_bytes};
}

static uint64_t number_of(struct ary_bytes key)
{
	uint64_t number;

	memcpy(&number, key.data + sizeof(number), sizeof(number));
	return number;
}

static enum ary_status try_put(uint64_t number, const struct ary_entry *entry)
{
	struct ary_entry old;
	bool had;

	return ary_index_put(keys, key_of(number), entry, &had, &old);
}

/* An EXPIRY of all zero stands for no TTL. */
static void put(uint64_t number, struct ary_instant expiry)
{
	const struct ary_entry entry = {
		.seq = ++last_seq,
		.location.size = (uint32_t)random_next(&dice),
		.has_ttl = expiry.ms[ARY_CLOCK_STORE] != 0,
		.expiry = expiry,
	};

	assert_int_equal(try_put(number, &entry), ARY_OK);
	if (number < KEYS)
		known[number] =
			(struct known){.state = entry.has_ttl ? QUEUED : PERMANENT, .entry = entry};
}

static void remove_key(struct ary_bytes key)
{
	struct ary_entry old;

	assert_true(ary_index_remove(keys, key, &old));
}

static enum ary_ttl_state expire(uint64_t number, struct ary_instant now)
{
	return ary_index_expire(keys, key_of(number), known[number].entry.seq, now);
}

/* ---- Against the array ---- */

static void expect_key(uint64_t number)
{
	const struct known *should = &known[number];
	struct ary_instant before = should->entry.expiry;
	struct ary_entry entry;

	assert_int_equal(ary_index_get(keys, key_of(number), &entry), should->state != ABSENT);
	if (should->state == ABSENT) {
		assert_int_equal(expire(number, NEVER), ARY_TTL_SUPERSEDED);
		return;
	}
	assert_int_equal(entry.has_ttl, should->entry.has_ttl);
	assert_int_equal(entry.location.size, should->entry.location.size);
	assert_memory_equal(&entry.expiry, &should->entry.expiry, sizeof(entry.expiry));
	assert_int_equal(ary_index_expire(keys, key_of(number), entry.seq - 1, NEVER),
			 ARY_TTL_SUPERSEDED);
	if (should->state == PERMANENT) {
		assert_int_equal(expire(number, NEVER), ARY_TTL_LIVE);
	} else if (before.ms[ARY_CLOCK_STORE] == 0) {
		assert_int_equal(expire(number, BEGIN), ARY_TTL_EXPIRED);
	} else {
		before.ms[ARY_CLOCK_STORE]--;
		before.ms[ARY_CLOCK_STEADY]--;
		assert_int_equal(expire(number, before), ARY_TTL_LIVE);
	}
}

static void expect_stats(void)
{
	struct ary_instant next = NEVER;
	struct ary_instant now = draw_instant(500);
	uint64_t count = 0;
	uint64_t expired = 0;

	for (uint64_t number = 0; number < KEYS; number++) {
		enum state state = known[number].state;
		struct ary_instant expiry = known[number].entry.expiry;

		expect_key(number);
		count += state == QUEUED || state == TAKEN;
		expired += state == TAKEN ||
			   (state == QUEUED && ary_instant_is_reached(expiry, now));
		for (int clock = 0; state == QUEUED && clock < ARY_CLOCKS; clock++)
			next.ms[clock] = ary_min_u64(next.ms[clock], expiry.ms[clock]);
	}
	assert_int_equal(ary_expiry_queue_count(queue), count);
	assert_int_equal(ary_expiry_queue_count_expired(queue, now), expired);
	assert_int_equal(ary_expiry_queue_count_expired(queue, NEVER), count);
	assert_int_equal(ary_expiry_queue_has_expired(queue, now), expired > 0);
	struct ary_instant found = ary_expiry_queue_next(queue);
	assert_memory_equal(&found, &next, sizeof(next));
}

/* A reader finds key NUMBER expired, by one of the clocks. */
static void find_expired(uint64_t number)
{
	struct ary_instant now = known[number].entry.expiry;

	now.ms[draw(ARY_CLOCKS)] = 0;
	assert_int_equal(expire(number, now), ARY_TTL_EXPIRED);
	known[number].entry.expiry.ms[ARY_CLOCK_STORE] = 0;
}

/* Takes a key that has expired at NOW, if there is any. It must be the first by one clock. */
static void take(struct ary_instant now)
{
	struct ary_instant next = ary_expiry_queue_next(queue);
	struct ary_expired expired;
	bool found = ary_index_take_expired(keys, now, &expired);

	assert_int_equal(found, ary_instant_is_reached(next, now));
	if (!found)
		return;
	struct known *should = &known[number_of(expired.key)];

	assert_int_equal(should->state, QUEUED);
	assert_int_equal(expired.seq, should->entry.seq);
	assert_true(ary_instant_is_reached(should->entry.expiry, next));
	assert_true(ary_instant_is_reached(should->entry.expiry, now));
	should->state = TAKEN;
	should->timer = expired.timer;
}

static void step(void)
{
	uint64_t number = draw(KEYS);
	struct known *key = &known[number];

	if (key->state != TAKEN && draw(2) == 0) {
		put(number, draw(4) > 0 ? draw_instant(500) : BEGIN);
	} else if (key->state >= QUEUED && draw(8) == 0) {
		find_expired(number);
	} else if (key->state != ABSENT && draw(8) == 0) {
		key->entry.location.size++;
		assert_true(ary_index_relocate(keys, key_of(number), key->entry.seq,
					       &key->entry.location));
	} else if (key->state == TAKEN && draw(2) == 0) {
		ary_expiry_queue_put_back(queue, key->timer);
		key->state = QUEUED;
	} else if (key->state != ABSENT && draw(2) == 0) {
		remove_key(key_of(number));
		key->state = ABSENT;
	} else {
		take(draw_instant(100));
	}
	expect_key(number);
}

TEST(random_operations_match_an_array)
{
	expect_stats();
	for (int i = 0; i < STEPS; i++) {
		step();
		if (i % 1000 == 0)
			expect_stats();
	}
	expect_stats();
}

TEST(keys_are_taken_in_the_order_of_their_expiry)
{
	struct ary_expired expired;

	for (int clock = 0; clock < ARY_CLOCKS; clock++) {
		struct ary_instant now = BEGIN;
		uint64_t last_ms = 0;

		for (uint64_t number = 0; number < KEYS; number++)
			put(number, draw_instant(1000));
		assert_false(ary_index_take_expired(keys, now, &expired));
		now.ms[clock] = UINT64_MAX;
		for (uint64_t i = 0; i < KEYS; i++) {
			assert_true(ary_index_take_expired(keys, now, &expired));
			uint64_t expiry_ms = known[number_of(expired.key)].entry.expiry.ms[clock];

			assert_true(expiry_ms >= last_ms);
			last_ms = expiry_ms;
			remove_key(expired.key);
		}
		assert_false(ary_index_take_expired(keys, NEVER, &expired));
		assert_int_equal(ary_expiry_queue_count(queue), 0);
	}
}

/* The tree has a shape of its own for each number of blocks, which have 32 timers. */
TEST(earliest_timer_and_expired_count_are_right_at_every_queue_size)
{
	enum { TIMERS = 70 * 32, PRIME = 2251 };
	uint64_t earliest = UINT64_MAX, expired = 0;
	struct ary_expiry_queue own;
	uint32_t number;

	ary_expiry_queue_init(&own);
	assert_true(ary_expiry_queue_ensure(&own, TIMERS));
	for (uint32_t i = 1; i <= TIMERS; i++) {
		uint64_t ms = PRIME - i * 1021 % PRIME;
		const struct ary_expiry_timer timer = {.expiry = {{ms, ms}}};

		ary_expiry_queue_add(&own, i, &timer);
		earliest = ms < earliest ? ms : earliest;
		expired += ms <= 50;
		assert_int_equal(ary_expiry_queue_count_expired(&own,
								(struct ary_instant){{50, 0}}),
				 expired);
		assert_true(ary_expiry_queue_take(&own, NEVER, &number));
		assert_int_equal(ary_expiry_queue_read(&own, number).expiry.ms[0], earliest);
		assert_true(ary_expiry_queue_next(&own).ms[0] > earliest);
		ary_expiry_queue_put_back(&own, number);
	}
	ary_expiry_queue_release(&own);
}

TEST(monotonic_expiry_deadlines_are_recomputed_from_a_new_clock_only_up_to_a_revision)
{
	const struct ary_instant now = {{250, 100}};

	for (uint64_t number = 0; number < KEYS; number++)
		put(number, draw_instant(500));
	for (uint64_t number = 0; number < KEYS; number += 7) {
		remove_key(key_of(number));
		known[number].state = ABSENT;
	}
	ary_index_rebase(keys, KEYS / 2, now);
	for (uint64_t number = 0; number < KEYS / 2; number++) {
		uint64_t *ms = known[number].entry.expiry.ms;

		ms[ARY_CLOCK_STEADY] = 100 + ary_max_u64(ms[ARY_CLOCK_STORE], 250) - 250;
	}
	expect_stats();
}

TEST(entry_with_the_maximum_expiry_or_record_size_reads_back_intact)
{
	const struct ary_instant latest = {{(UINT64_C(1) << 53) - 1, (UINT64_C(1) << 43) - 1}};
	const struct ary_entry entries[] = {
		{.seq = 1, .has_ttl = true, .expiry = latest},
		{.seq = 1, .has_ttl = true, .expiry = {{1, 1}}, .location.size = UINT32_MAX},
		{.seq = 1, .has_ttl = true, .expiry = {{UINT64_C(1) << 53, UINT64_C(1) << 43}}},
	};

	for (size_t i = 0; i < 3; i++) {
		assert_int_equal(try_put(i, &entries[i]), ARY_OK);
		known[i] = (struct known){.state = QUEUED, .entry = entries[i]};
	}
	known[2].entry.expiry = latest;
	expect_stats();
}

/* ---- Memory ---- */

TEST(puts_with_reserved_ttl_timers_need_no_allocation)
{
	for (uint64_t number = 0; number < KEYS; number++) {
		assert_int_equal(reserve(keys, key_of(number)), ARY_OK);
		assert_int_equal(ary_index_reserve_timer(keys), ARY_OK);
	}
	ary_alloc_fail_at(1, 1);
	for (uint64_t number = 0; number < KEYS; number++)
		put(number, draw_instant(500));
	ary_index_unreserve(keys);
	expect_stats();
}

/* The keys exist, so only their timers need memory. Each allocation fails once. */
TEST(put_without_memory_for_a_timer_changes_nothing)
{
	unsigned refused = 0;

	for (uint64_t number = 0; number < KEYS; number++) {
		const struct ary_entry entry = {.seq = 1,
						.has_ttl = true,
						.expiry = draw_instant(500)};

		put(number, BEGIN);
		ary_alloc_fail_at(1, 0);
		for (int tries = 0; try_put(number, &entry) == ARY_NO_MEMORY; tries++) {
			expect_stats();
			refused++;
			/* The allocation that failed succeeds, and the next one fails. */
			ary_alloc_fail_at(2, 0);
			assert_in_range(tries, 0, 2);
		}
		ary_alloc_fail_at(0, 0);
		known[number] = (struct known){.state = QUEUED, .entry = entry};
	}
	/* The table of the chunks, and the first chunk. */
	assert_int_equal(refused, 2);
	expect_stats();
}

static uint64_t memory_bytes(void)
{
	return ary_index_memory_bytes(keys) + ary_expiry_queue_memory_bytes(queue);
}

/* 69 bytes a key, and three chunks that are begun or spare. A name that is padded to a multiple of
 * 8 bytes takes up to 7 more. */
static void expect_small(uint64_t count)
{
	assert_in_range(memory_bytes(), count * name_bytes,
			count * (name_bytes + 69) + UINT64_C(3) * ARY_ARENA_CHUNK_BYTES);
}

/* At every load of the hash table. */
TEST(key_with_a_ttl_has_at_most_80_bytes_of_overhead)
{
	const uint64_t all = (UINT64_C(1) << 20) / one_in() + 1;

	for (uint64_t number = 0; number < all; number++) {
		put(number, draw_instant(1000000));
		if (number % 1024 == 0)
			expect_small(number + 1);
	}
	assert_true(all > 0);
	print_message("%u bytes a key beside its name\n",
		      (unsigned)(memory_bytes() / all - name_bytes));
}

/* Sessions with long names: each is renewed, expires, and is followed by one with another name. */
TEST(memory_stays_bounded_over_rounds_of_ttl_overwrites_and_expiry)
{
	const uint64_t all = 50000 / one_in();
	struct ary_expired expired;
	uint64_t first_bytes = 0;

	name_bytes = LONG_NAME_BYTES;
	for (uint64_t round = 0; round < 3; round++) {
		for (uint64_t i = 0; i < 3 * all; i++)
			put(round * all + i % all,
			    i / all == 1 && i % 2 == 0 ? BEGIN : draw_instant(1000));
		expect_small(all);
		if (round == 0)
			first_bytes = memory_bytes();
		/* Other names fill other stripes of the hash table, which may grow, or get their
		 * first 16 slots. */
		assert_in_range(memory_bytes(), first_bytes,
				first_bytes + 4 * all +
					UINT64_C(16) * ARY_STRIPE_SLOT_BYTES * ARY_INDEX_STRIPES);
		while (ary_index_take_expired(keys, NEVER, &expired))
			remove_key(expired.key);
		assert_int_equal(ary_index_count(keys), 0);
	}
}
