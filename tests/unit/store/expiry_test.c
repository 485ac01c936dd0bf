/* SPDX-License-Identifier: MIT */
/* Promise: an array of all ends that is searched from its beginning would answer the same, however
 * they come, go, are taken and put back; and memory that runs out changes nothing. */
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "lib/test.h"
#include "store/expiry.h"

enum { ENTRIES = 3000, STEPS = 60000 };

enum state { ABSENT, WAITS, TAKEN };

/* What the heaps and the table should hold, by seq. */
struct known {
	enum state state;
	struct ary_moment end;
	struct ary_ending *ending;
};

static const struct ary_moment BEGIN = {{0, 0}};
static const struct ary_moment END = {{UINT64_MAX, UINT64_MAX}};

static struct known known[ENTRIES];
static struct ary_expiry expiry;
static uint64_t random_state = 2029;

static uint64_t draw(uint64_t below)
{
	random_state = random_state * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (random_state >> 33) % below;
}

/* A moment up to BELOW by each clock. */
static struct ary_moment draw_moment(uint64_t below)
{
	uint64_t store_ms = draw(below);

	return (struct ary_moment){{store_ms, draw(below)}};
}

static bool has_come(struct ary_moment end, struct ary_moment now)
{
	return end.ms[ARY_CLOCK_STORE] <= now.ms[ARY_CLOCK_STORE] ||
	       end.ms[ARY_CLOCK_STEADY] <= now.ms[ARY_CLOCK_STEADY];
}

static struct ary_bytes key_of(uint64_t seq, char out[24])
{
	int size = snprintf(out, 24, "key %llu", (unsigned long long)seq);

	return (struct ary_bytes){(const uint8_t *)out, (size_t)size};
}

static void add(uint64_t seq, struct ary_moment end)
{
	char key[24];
	struct ary_ending *ending = ary_expiry_make(&expiry, key_of(seq, key), end);

	assert_non_null(ending);
	ary_expiry_add(&expiry, ending, seq);
	known[seq] = (struct known){.state = WAITS, .end = end};
}

static void expect_entry(uint64_t seq)
{
	struct ary_moment before = known[seq].end;
	bool is_settled = before.ms[ARY_CLOCK_STORE] == 0 || before.ms[ARY_CLOCK_STEADY] == 0;

	before.ms[ARY_CLOCK_STORE] -= !is_settled;
	before.ms[ARY_CLOCK_STEADY] -= !is_settled;
	if (known[seq].state == ABSENT)
		assert_int_equal(ary_expiry_judge(&expiry, seq, END), ARY_END_GONE);
	else if (!is_settled)
		assert_int_equal(ary_expiry_judge(&expiry, seq, before), ARY_END_AHEAD);
	else
		assert_int_equal(ary_expiry_judge(&expiry, seq, BEGIN), ARY_END_EXPIRED);
}

/* Somebody finds out that the value of SEQ has expired, by one of the clocks: from then on it has
 * at any time. */
static void judge(uint64_t seq)
{
	struct ary_moment now = known[seq].end;

	now.ms[draw(ARY_CLOCKS)] = 0;
	assert_int_equal(ary_expiry_judge(&expiry, seq, now), ARY_END_EXPIRED);
	known[seq].end.ms[ARY_CLOCK_STORE] = 0;
}

static void expect_figures(void)
{
	struct ary_moment next = END;
	struct ary_moment now = draw_moment(500);
	uint64_t count = 0;
	uint64_t expired = 0;

	for (uint64_t seq = 0; seq < ENTRIES; seq++) {
		expect_entry(seq);
		count += known[seq].state != ABSENT;
		expired += known[seq].state == TAKEN ||
			   (known[seq].state == WAITS && has_come(known[seq].end, now));
		for (int clock = 0; known[seq].state == WAITS && clock < ARY_CLOCKS; clock++)
			next.ms[clock] = ary_min_u64(next.ms[clock], known[seq].end.ms[clock]);
	}
	assert_int_equal(ary_expiry_count(&expiry), count);
	assert_int_equal(ary_expiry_count_expired(&expiry, now), expired);
	assert_int_equal(ary_expiry_has_expired(&expiry, now), expired > 0);
	struct ary_moment found = ary_expiry_next(&expiry);
	assert_memory_equal(&found, &next, sizeof(next));
}

/* Takes one that is over at NOW, if there is any; it must be of those that end first. */
static void take(struct ary_moment now)
{
	char key[24];
	struct ary_moment next = ary_expiry_next(&expiry);
	struct ary_ending *ending = ary_expiry_take(&expiry, now);

	assert_int_equal(ending != NULL, has_come(next, now));
	if (ending == NULL)
		return;
	struct known *entry = &known[ending->seq];
	assert_int_equal(entry->state, WAITS);
	assert_true(ending->end.ms[ARY_CLOCK_STORE] == next.ms[ARY_CLOCK_STORE] ||
		    ending->end.ms[ARY_CLOCK_STEADY] == next.ms[ARY_CLOCK_STEADY]);
	assert_true(has_come(ending->end, now));
	assert_true(ary_bytes_equal(ary_ending_key(ending), key_of(ending->seq, key)));
	entry->state = TAKEN;
	entry->ending = ending;
}

static void step(void)
{
	uint64_t seq = draw(ENTRIES);
	struct known *entry = &known[seq];

	if (entry->state == ABSENT && draw(3) > 0) {
		add(seq, draw_moment(500));
	} else if (entry->state != ABSENT && draw(8) == 0) {
		judge(seq);
	} else if (entry->state == TAKEN && draw(2) == 0) {
		ary_expiry_put_back(&expiry, entry->ending);
		entry->state = WAITS;
	} else if (entry->state != ABSENT && draw(2) == 0) {
		ary_expiry_remove(&expiry, seq);
		entry->state = ABSENT;
	} else {
		take(draw_moment(300));
	}
	expect_entry(seq);
}

static int setup(void **state)
{
	(void)state;
	memset(known, 0, sizeof(known));
	ary_expiry_init(&expiry);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_expiry_release(&expiry);
	return 0;
}

EACH(setup, teardown);

TEST(any_order_is_as_an_array_would_have_it)
{
	expect_figures();
	for (int i = 0; i < STEPS; i++) {
		step();
		if (i % 1000 == 0)
			expect_figures();
	}
	expect_figures();
}

TEST(ends_come_in_their_order)
{
	for (int clock = 0; clock < ARY_CLOCKS; clock++) {
		struct ary_moment now = BEGIN;
		uint64_t last_ms = 0;

		for (uint64_t seq = 0; seq < ENTRIES; seq++)
			add(seq, (struct ary_moment){{1 + draw(1000), 1 + draw(1000)}});
		assert_null(ary_expiry_take(&expiry, now));
		now.ms[clock] = UINT64_MAX;
		for (uint64_t i = 0; i < ENTRIES; i++) {
			struct ary_ending *ending = ary_expiry_take(&expiry, now);
			assert_non_null(ending);
			assert_true(ending->end.ms[clock] >= last_ms);
			last_ms = ending->end.ms[clock];
			ary_expiry_remove(&expiry, ending->seq);
		}
		assert_null(ary_expiry_take(&expiry, END));
		assert_int_equal(ary_expiry_count(&expiry), 0);
	}
}

/* What was made can be added whatever memory does afterwards. */
TEST(room_is_made_before)
{
	struct ary_ending *made[100];

	for (uint64_t i = 0; i < 100; i++) {
		made[i] =
			ary_expiry_make(&expiry, ary_bytes_of("key"), (struct ary_moment){{i, i}});
		assert_non_null(made[i]);
	}
	ary_alloc_fail_at(1, 1);
	for (uint64_t i = 0; i < 100; i += 2)
		ary_expiry_forget(&expiry, made[i]);
	ary_expiry_forget(&expiry, NULL);
	for (uint64_t i = 1; i < 100; i += 2)
		ary_expiry_add(&expiry, made[i], i);
	ary_alloc_fail_at(0, 0);
	assert_int_equal(ary_expiry_count(&expiry), 50);
	assert_int_equal(ary_expiry_next(&expiry).ms[ARY_CLOCK_STORE], 1);
}

TEST(memory_that_is_out_is_told)
{
	size_t made = 0;

	for (unsigned long nth = 1; nth < 200; nth++) {
		ary_alloc_fail_at(nth % 3 + 1, 0);
		struct ary_ending *ending = ary_expiry_make(&expiry, ary_bytes_of("k"), END);
		assert_true(ending == NULL || !ary_alloc_failed());
		ary_alloc_fail_at(0, 0);
		if (ending == NULL)
			continue;
		ary_expiry_add(&expiry, ending, nth);
		made++;
	}
	assert_in_range(made, 1, 198);
	assert_int_equal(ary_expiry_count(&expiry), made);
}

/* Memory follows what there is, but for the room of heaps and table. */
TEST(memory_is_given_back)
{
	for (uint64_t seq = 0; seq < ENTRIES; seq++)
		add(seq, (struct ary_moment){{seq, seq}});
	uint64_t full = ary_expiry_memory_bytes(&expiry);
	assert_true(full >= ENTRIES * sizeof(struct ary_ending));
	assert_true(full <= ENTRIES * (sizeof(struct ary_ending) + 80));
	for (uint64_t seq = 0; seq < ENTRIES; seq++)
		ary_expiry_remove(&expiry, seq);
	assert_true(ary_expiry_memory_bytes(&expiry) <= ENTRIES * 48);
}
