/* SPDX-License-Identifier: MIT */
/* Promise: a prefix set answers like a linear search of its prefixes, in any insertion order, and
 * also after a failed allocation. */
/* Tier: asan */
#include <string.h>

#include "base/alloc.h"
#include "base/prefix_set.h"
#include "lib/test.h"

/* All strings of up to 3 of these two bytes. The second one is the last of all bytes. */
enum { STRINGS = 15, ADDED = 3 };

static struct ary_bytes string_at(size_t number, uint8_t out[ADDED])
{
	static const uint8_t letters[] = {'a', 0xff};
	size_t size = 0;

	for (number++; number > 1; number /= 2)
		out[size++] = letters[number & 1];
	return (struct ary_bytes){out, size};
}

static bool is_within(const size_t added[ADDED], struct ary_bytes bytes)
{
	uint8_t text[ADDED];

	for (size_t i = 0; i < ADDED; i++) {
		if (ary_bytes_start_with(bytes, string_at(added[i], text)))
			return true;
	}
	return false;
}

static bool has_part_below(const size_t added[ADDED], struct ary_bytes prefix)
{
	uint8_t text[ADDED];

	for (size_t i = 0; i < ADDED; i++) {
		if (ary_bytes_start_with(string_at(added[i], text), prefix))
			return true;
	}
	return is_within(added, prefix);
}

/* Whether the parts of SET below PREFIX contain BYTES. */
static bool do_parts_contain(const struct ary_prefixes *set, struct ary_bytes prefix,
			     struct ary_bytes bytes)
{
	struct ary_bytes part;
	size_t at = 0;
	int found = 0;

	while (ary_prefixes_next_below(set, prefix, &at, &part))
		found += ary_bytes_start_with(bytes, part);
	assert_true(found <= 1);
	return found == 1;
}

/* Rounding BYTES up or down passes no string that matches, and stops as late as it can. */
static void check_rounding(const struct ary_prefixes *set, struct ary_bytes bytes)
{
	struct ary_bytes up, down;
	bool has_up = ary_prefixes_round_up(set, bytes, &up);
	bool has_down = bytes.size > 0 && ary_prefixes_round_down(set, bytes, &down);
	bool has_earlier = false;
	uint8_t text[ADDED];

	for (size_t i = 0; i < STRINGS; i++) {
		struct ary_bytes other = string_at(i, text);

		if (!ary_prefixes_contain(set, other))
			continue;
		if (ary_bytes_compare(other, bytes) >= 0) {
			assert_true(has_up && ary_bytes_compare(up, other) <= 0);
		} else {
			assert_true(has_down && ary_bytes_compare(other, down) < 0);
			has_earlier = true;
		}
	}
	assert_int_equal(has_down, has_earlier);
	if (has_up)
		assert_true(ary_prefixes_contain(set, up) && ary_bytes_compare(up, bytes) >= 0);
	/* The letter 'b' ends the keys of a prefix. */
	if (has_down)
		assert_true(ary_bytes_compare(down, bytes) <= 0 &&
			    (ary_prefixes_contain(set, down) || down.data[down.size - 1] == 'b'));
}

static void check(const struct ary_prefixes *set, const size_t added[ADDED])
{
	uint8_t one[ADDED], other[ADDED];

	for (size_t i = 0; i < STRINGS; i++) {
		struct ary_bytes bytes = string_at(i, one);

		assert_int_equal(ary_prefixes_contain(set, bytes), is_within(added, bytes));
		assert_int_equal(ary_prefixes_overlap(set, bytes), has_part_below(added, bytes));
		check_rounding(set, bytes);
		for (size_t j = 0; j < STRINGS; j++) {
			struct ary_bytes prefix = string_at(j, other);

			assert_int_equal(do_parts_contain(set, prefix, bytes),
					 is_within(added, bytes) &&
						 ary_bytes_start_with(bytes, prefix));
		}
	}
	for (size_t i = 1; i < set->count; i++)
		assert_true(ary_bytes_compare(ary_buf_view(&set->items[i - 1].text),
					      ary_buf_view(&set->items[i].text)) < 0);
}

static void add_all(struct ary_prefixes *set, const size_t added[ADDED])
{
	uint8_t text[ADDED];

	for (size_t i = 0; i < ADDED; i++)
		assert_true(ary_prefixes_add(set, string_at(added[i], text)));
}

TEST(any_three_prefixes_match_the_model_in_any_insertion_order)
{
	for (size_t i = 0; i < (size_t)STRINGS * STRINGS * STRINGS; i++) {
		const size_t added[ADDED] = {
			i % STRINGS,
			i / STRINGS % STRINGS,
			i / STRINGS / STRINGS,
		};
		const size_t turned[ADDED] = {added[2], added[0], added[1]};
		struct ary_prefixes set = {.count = 0}, same = {.count = 0};

		add_all(&set, added);
		add_all(&same, turned);
		check(&set, added);
		assert_true(ary_prefixes_equal(&set, &same));
		ary_prefixes_release(&set);
		ary_prefixes_release(&same);
	}
}

TEST(empty_set_matches_no_key)
{
	const struct ary_prefixes set = {.count = 0};
	struct ary_bytes part;
	size_t at = 0;

	assert_false(ary_prefixes_contain(&set, ary_bytes_of("")));
	assert_false(ary_prefixes_overlap(&set, ary_bytes_of("")));
	assert_false(ary_prefixes_next_below(&set, ary_bytes_of(""), &at, &part));
}

TEST(out_of_memory_leaves_the_set_unchanged)
{
	struct ary_prefixes set = {.count = 0};
	bool is_added = false;

	assert_true(ary_prefixes_add(&set, ary_bytes_of("ab")));
	for (unsigned long n = 1; !is_added; n++) {
		ary_alloc_fail_at(n, 0);
		is_added = ary_prefixes_add(&set, ary_bytes_of("a"));
		ary_alloc_fail_at(0, 0);
		assert_int_equal(set.count, 1);
		assert_int_equal(ary_prefixes_contain(&set, ary_bytes_of("ac")), is_added);
	}
	ary_prefixes_release(&set);
}
