/* SPDX-License-Identifier: MIT */
/* Promise: a reader gets the same answers while the writer of an index moves entries and nodes to
 * reclaim memory. */
/* Tier: tsan */
#include <stdatomic.h>

#include "env/thread.h"
#include "lib/test.h"
#include "reclaim_support.h"

EACH(setup, teardown);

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

TEST(readers_find_keys_while_reclaim_relocates_entries)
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
