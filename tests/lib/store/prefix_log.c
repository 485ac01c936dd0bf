/* SPDX-License-Identifier: MIT */
#include "lib/store/prefix_log.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "lib/test.h"
#include "store/history/history_private.h"
#include "store/history/prefix_log.h"

struct check {
	const struct store_history *known;
	struct sim_random *choices;
	struct ary_history_keys keys;
	struct ary_prefix_log_range range;
	size_t next; /* the lines of `known` from here on were seen, or are not wanted */
	size_t page_count;
	bool *is_visited; /* for each line of `known` */
	bool has_gap;	  /* of retention, on the last page */
};

static const struct ary_record *draw_line(const struct check *check)
{
	return &check->known->lines[sim_draw(check->choices, check->known->count)]->record;
}

static struct ary_bytes draw_prefix(const struct check *check)
{
	struct ary_bytes key = draw_line(check)->key;

	key.size = (size_t)sim_draw(check->choices, key.size + 1);
	return key;
}

static bool is_wanted(const struct check *check, const struct ary_record *record, bool by_time)
{
	const struct ary_prefix_log_range *range = &check->range;
	const struct ary_prefixes *only = check->keys.only;

	return record->op != ARY_OP_PART && ary_bytes_start_with(record->key, check->keys.prefix) &&
	       (only == NULL || ary_prefixes_contain(only, record->key)) &&
	       record->seq > range->after_seq && record->seq <= range->last_seq &&
	       (!by_time ||
		(record->time_ms > range->after_ms && record->time_ms <= range->last_ms));
}

/* Returns the seq of the next change that the log must have, or 0. */
static uint64_t next_seq(struct check *check)
{
	while (check->next > 0) {
		const struct ary_record *record = &check->known->lines[--check->next]->record;

		if (is_wanted(check, record, true))
			return record->seq;
	}
	return 0;
}

static bool add_change(void *context, const struct ary_record *record, bool *is_full_out)
{
	struct check *check = context;

	assert_int_equal(record->seq, next_seq(check));
	check->page_count++;
	*is_full_out = sim_draw(check->choices, 50) == 0;
	return true;
}

static bool add_gap(void *context, const struct ary_log_gap *gap)
{
	struct check *check = context;

	check->has_gap = check->has_gap || gap->reason == ARY_LOG_GAP_RETENTION;
	return true;
}

static void check_pages(struct ary_history *history, struct check *check)
{
	struct ary_prefix_log_page page = {
		.keys = check->keys,
		.limit = (size_t)1 << (2 + sim_draw(check->choices, 7)),
		.range = check->range,
		.add_change = add_change,
		.add_gap = add_gap,
		.context = check,
	};
	struct ary_error err;

	do {
		uint64_t last_seq = page.range.last_seq;

		check->page_count = 0;
		check->has_gap = false;
		if (ary_prefix_log_read(history, &page, &err) != ARY_OK)
			fail_msg("%s", err.text);
		assert_true(check->page_count <= page.limit);
		assert_true(!page.has_more || page.range.last_seq < last_seq);
	} while (page.has_more);
	assert_int_equal(next_seq(check), 0);
	assert_int_equal(check->has_gap, check->known->since > check->range.after_seq &&
						 check->known->since_ms >= check->range.after_ms);
}

static enum ary_status visit(void *context, const struct ary_history_line *line,
			     struct ary_error *err)
{
	struct check *check = context;
	size_t i = 0;

	(void)err;
	assert_true(is_wanted(check, line->record, false));
	while (check->known->lines[i]->record.seq != line->record->seq)
		assert_true(++i < check->known->count);
	check->is_visited[i] = true;
	return ARY_OK;
}

static void check_lookup(struct ary_history *history, struct check *check)
{
	const struct store_history *known = check->known;
	struct ary_error err;

	check->is_visited = ary_alloc(known->count * sizeof(bool));
	if (ary_lookup_prefix(history->files, &check->keys, check->range.after_seq + 1,
			      check->range.last_seq, visit, check, &err) != ARY_OK)
		fail_msg("%s", err.text);
	for (size_t i = 0; i < known->count; i++)
		assert_int_equal(check->is_visited[i],
				 is_wanted(check, &known->lines[i]->record, false));
	free(check->is_visited);
}

void prefix_log_check(struct ary_history *history, const struct store_history *known,
		      struct sim_random *choices)
{
	struct check check = {.known = known, .choices = choices, .next = known->count};
	struct ary_prefixes only = {.count = 0};

	check.keys.prefix = draw_prefix(&check);
	for (int i = sim_draw(choices, 3) == 0 ? 3 : 0; i > 0; i--) {
		assert_true(ary_prefixes_add(&only, draw_prefix(&check)));
		check.keys.only = &only;
	}
	check.range.after_seq = sim_draw(choices, 3) == 0 ? draw_line(&check)->seq : 0;
	check.range.last_seq = sim_draw(choices, 3) == 0 ? draw_line(&check)->seq : UINT64_MAX;
	check.range.after_ms = sim_draw(choices, 3) == 0 ? draw_line(&check)->time_ms : 0;
	check.range.last_ms = sim_draw(choices, 3) == 0 ? draw_line(&check)->time_ms : UINT64_MAX;
	check_pages(history, &check);
	check_lookup(history, &check);
	ary_prefixes_release(&only);
}
