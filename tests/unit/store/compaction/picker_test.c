/* SPDX-License-Identifier: MIT */
/* Promise: a compaction merges the segments that are worth it, and leaves the others alone.
 * Tombstones count as freed only if they can go. Small segments become fewer. Segments that do not
 * fit on the disk wait. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "lib/test.h"
#include "store/compaction/picker.h"

enum { LOGS_MAX = 8, TEXT_BYTES = 128 };

/* A test case: segments with their live, dead and tombstone bytes, the picker's limits, and the
 * merges that it must pick. */
struct row {
	const char *name;
	struct ary_picker_limits rules;
	struct ary_picker_segment logs[LOGS_MAX];
	const char *steps; /* "first+count", and "too large: n" where segments do not fit */
};

#define PERCENT(n) {.percent = (n), .bytes_max = 1000, .free_bytes = UINT64_MAX}
#define LOG(l, d) {.bytes = (l) + (d), .live = (l), .dead = (d)}
#define UNREADABLE(l, d) {.bytes = (l) + (d), .live = (l), .dead = (d), .unreadable = true}
#define TOMBSTONES(l, d, t) \
	{.bytes = (l) + (d) + (t), .live = (l), .dead = (d), .tombstones = (t)}

/* clang-format off */
static const struct row rows[] = {
	{"no logs", PERCENT(25), {{0}}, ""},
	{"nothing stale", PERCENT(0), {LOG(500, 0), LOG(600, 0)}, ""},
	{"one of many pays", PERCENT(25),
	 {LOG(900, 100), LOG(900, 100), LOG(700, 300), LOG(900, 100)}, "2+1"},
	{"anything pays", PERCENT(0), {LOG(900, 100), LOG(900, 0), LOG(700, 1)}, "0+1 2+1"},
	{"a little too little", PERCENT(25), {LOG(751, 249), LOG(749, 251)}, "1+1"},
	{"neighbours that pay become one", PERCENT(25),
	 {LOG(900, 0), LOG(300, 700), LOG(300, 700), LOG(300, 700), LOG(900, 0)}, "1+3"},
	{"but not a larger one than may be", PERCENT(25),
	 {LOG(400, 600), LOG(400, 600), LOG(400, 600)}, "0+2 2+1"},
	{"one may be as large as it is", PERCENT(25), {LOG(5000, 5000), LOG(5000, 5000)},
	 "0+1 1+1"},
	{"small neighbours go along", PERCENT(25),
	 {LOG(900, 0), LOG(40, 0), LOG(40, 0), LOG(100, 900), LOG(40, 0), LOG(900, 0)}, "1+4"},
	{"as far as a quarter of what is won", PERCENT(25),
	 {LOG(40, 0), LOG(90, 0), LOG(120, 0), LOG(100, 800)}, "2+2"},
	{"all is merged when all is small", {.percent = 90, .bytes_max = 1000000,
					     .free_bytes = UINT64_MAX},
	 {LOG(1000, 1), LOG(1000, 0), LOG(1000, 0)}, "0+3"},
	{"and only when there is something to win", {.percent = 0, .bytes_max = 1000000,
						     .free_bytes = UINT64_MAX},
	 {LOG(1000, 0), LOG(1000, 0), LOG(1000, 0)}, ""},
	{"tombstones of the lowest log can go", PERCENT(25), {TOMBSTONES(100, 0, 900)}, "0+1"},
	{"those above clean logs, too", PERCENT(25),
	 {LOG(900, 0), TOMBSTONES(100, 0, 900)}, "1+1"},
	{"and above logs that will be", PERCENT(25),
	 {LOG(500, 500), LOG(900, 0), TOMBSTONES(300, 0, 900)}, "0+1 2+1"},
	{"others stay", PERCENT(25), {LOG(900, 100), TOMBSTONES(100, 0, 900)}, ""},
	{"but not for ever: what they wait for is merged for them", PERCENT(25),
	 {LOG(900, 100), LOG(900, 0), TOMBSTONES(50, 0, 500), TOMBSTONES(50, 0, 501)}, "0+1 2+2"},
	{"unless they would stay all the same", PERCENT(25),
	 {LOG(900, 100), TOMBSTONES(9000, 0, 1100)}, ""},
	{"or it cannot be cleaned", {.percent = 25, .bytes_max = 1000, .free_bytes = 800},
	 {LOG(900, 100), TOMBSTONES(100, 0, 1100)}, ""},
	{"tombstones for followers stay, and are no reason for a merge", PERCENT(25),
	 {{.bytes = 1000, .live = 100, .retained = 900}, LOG(900, 100)}, ""},
	{"not even of all logs while they are small",
	 {.percent = 0, .bytes_max = 1000000, .free_bytes = UINT64_MAX},
	 {{.bytes = 900, .retained = 900}, {.bytes = 900, .retained = 900}}, ""},
	{"nor do they make lower logs pay", PERCENT(25),
	 {LOG(900, 100), {.bytes = 1100, .live = 100, .retained = 1000}}, ""},
	{"and they need room", {.percent = 25, .bytes_max = 1000, .free_bytes = 299},
	 {{.bytes = 1000, .live = 100, .dead = 700, .retained = 200}}, " too large: 1"},
	{"a log with more to win than tombstones pays anyway", PERCENT(25),
	 {LOG(900, 100), TOMBSTONES(100, 500, 400)}, "1+1"},
	{"marks can go", PERCENT(25), {{.bytes = 100, .live = 50, .marks = 50}}, "0+1"},
	{"the active log pays for itself", PERCENT(25),
	 {LOG(900, 0), {.bytes = 1000, .live = 100, .dead = 900, .active = true}}, "1+1"},
	{"but does not go along", PERCENT(25),
	 {LOG(100, 900), {.bytes = 101, .live = 100, .dead = 1, .active = true}}, "0+1"},
	{"no room for one", {.percent = 25, .bytes_max = 1000, .free_bytes = 299},
	 {LOG(900, 0), LOG(300, 700), LOG(900, 0), LOG(299, 700)}, "3+1 too large: 1"},
	{"no room for any", {.percent = 25, .bytes_max = 1000, .free_bytes = 10},
	 {LOG(300, 700), LOG(900, 0), LOG(299, 700)}, " too large: 2"},
	{"tombstones above a log that cannot be cleaned stay",
	 {.percent = 25, .bytes_max = 1000, .free_bytes = 200},
	 {LOG(300, 700), TOMBSTONES(100, 0, 900)}, " too large: 1"},
	{"one that cannot be read stays, and so do tombstones above it", PERCENT(25),
	 {LOG(100, 900), UNREADABLE(100, 900), LOG(100, 900), TOMBSTONES(900, 0, 900)},
	 "0+1 2+1"},
	{"also where all is small", {.percent = 25, .bytes_max = 1000000,
				     .free_bytes = UINT64_MAX},
	 {LOG(100, 900), UNREADABLE(100, 900), LOG(100, 900), LOG(100, 0)}, "0+1 2+2"},
	{"room for each, not for both", {.percent = 25, .bytes_max = 1000, .free_bytes = 350},
	 {LOG(300, 700), LOG(300, 700)}, "0+1 1+1"},
};
/* clang-format on */

static void write_steps(const struct ary_pick *pick, char out[TEXT_BYTES])
{
	size_t size = 0;

	out[0] = '\0';
	for (size_t i = 0; i < pick->count; i++)
		size += (size_t)snprintf(out + size, TEXT_BYTES - size, "%s%zu+%zu",
					 i > 0 ? " " : "", pick->steps[i].first,
					 pick->steps[i].count);
	if (pick->too_large > 0)
		snprintf(out + size, TEXT_BYTES - size, " too large: %zu", pick->too_large);
}

TEST(picker_chooses_the_segments_worth_merging)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_pick pick;
		char steps[TEXT_BYTES];
		size_t count = 0;

		while (count < LOGS_MAX && rows[i].logs[count].bytes > 0)
			count++;
		ary_picker_pick(rows[i].logs, count, &rows[i].rules, &pick);
		write_steps(&pick, steps);
		if (strcmp(steps, rows[i].steps) != 0)
			fail_msg("%s: \"%s\", not \"%s\"", rows[i].name, steps, rows[i].steps);
		ary_pick_release(&pick);
	}
}

TEST(estimated_size_of_a_merge_includes_live_values_and_retained_tombstones)
{
	static const struct ary_picker_segment logs[] = {
		LOG(900, 100),
		TOMBSTONES(100, 500, 50),
		TOMBSTONES(10, 90, 5),
	};
	const struct ary_picker_limits rules = PERCENT(25);
	struct ary_pick pick;

	ary_picker_pick(logs, 3, &rules, &pick);
	assert_int_equal(pick.count, 1);
	assert_int_equal(pick.steps[0].first, 1);
	assert_int_equal(pick.steps[0].count, 2);
	/* The lowest segment is left as it is, so that the tombstones stay. */
	assert_int_equal(pick.steps[0].kept_bytes, 100 + 50 + 10 + 5);
	ary_pick_release(&pick);
}
