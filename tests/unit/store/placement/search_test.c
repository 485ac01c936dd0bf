/* SPDX-License-Identifier: MIT */
/* Promise: the binary searches in a placement map find what a walk over all placements finds. The
 * test tries each map over a few short prefixes. */
/* Tier: asan */
#include "lib/test.h"
#include "store/placement/placement.h"
#include "store/placement/write_guard.h"

/* Sorted, nested, and with neighbours whose ranges touch. */
static const char *const prefixes[] = {"", "a", "aa", "aab", "ab", "b"};
/* Sorted. They include each end of a prefix's range, and keys between the prefixes. */
static const char *const keys[] = {"",	  "A",	"a",   "aA", "aa", "aaa", "aab", "aabz",
				   "aac", "ab", "abz", "ac", "b",  "bz",  "c",	 "z"};
/* NULL: the map lacks the prefix. */
static const char *const entries[] = {NULL, "\"state\":\"here\"",
				      "\"state\":\"away\",\"at\":\"http://x\"",
				      "\"state\":\"away\",\"at\":\"http://y\""};

enum {
	PREFIXES = sizeof(prefixes) / sizeof(*prefixes),
	KEYS = sizeof(keys) / sizeof(*keys),
	ENTRY_BITS = 2,
};

/* NUMBER has ENTRY_BITS for each prefix. Placement I came at the seq I + 1. */
static struct ary_placements *make_table(unsigned number)
{
	struct ary_placements *table;
	struct ary_buf text = {0};

	assert_true(ary_buf_printf(&text, "{"));
	for (unsigned i = 0; i < PREFIXES; i++) {
		const char *entry = entries[(number >> i * ENTRY_BITS) % (1 << ENTRY_BITS)];

		if (entry != NULL)
			assert_true(ary_buf_printf(&text, "%s\"%s\":{%s,\"since\":%u}",
						   text.size > 1 ? "," : "", prefixes[i], entry,
						   i + 1));
	}
	assert_true(ary_buf_printf(&text, "}"));
	assert_int_equal(ary_placements_parse(ary_buf_view(&text), 1, &table, NULL), ARY_OK);
	ary_buf_release(&text);
	return table;
}

static const struct ary_placement *walk_to(const struct ary_placement_map *map, const char *key)
{
	const struct ary_placement *longest = NULL;

	for (size_t i = 0; i < map->count; i++)
		if (ary_bytes_start_with(ary_bytes_of(key), map->all[i].prefix))
			longest = &map->all[i];
	return longest;
}

/* Empty: this shard. */
static struct ary_bytes owner_of(const struct ary_placement_map *map, const char *key)
{
	const struct ary_placement *placement = walk_to(map, key);

	return placement != NULL ? placement->at : ary_bytes_of("");
}

static void check_prefix(const struct ary_placements *table, const char *text)
{
	const struct ary_placement_map *map = ary_placements_map(table);
	const struct ary_placement *match = walk_to(map, text);
	const struct ary_placement *inside = NULL;
	struct ary_bytes prefix = ary_bytes_of(text);
	uint64_t since = match != NULL && match->at.size == 0 ? match->since : 0;
	bool has_one_owner = true;

	assert_ptr_equal(ary_placement_map_find(map, prefix), match);
	for (size_t i = 0; i < map->count; i++) {
		if (!ary_placement_is_inside(&map->all[i], prefix))
			continue;
		inside = ary_placement_map_next_inside(map, prefix, inside);
		assert_ptr_equal(inside, &map->all[i]);
		has_one_owner = has_one_owner && ary_bytes_equal(inside->at, owner_of(map, text));
		since = inside->at.size == 0 ? inside->since : since;
	}
	assert_null(ary_placement_map_next_inside(map, prefix, inside));
	assert_int_equal(ary_placements_have_one_owner(table, prefix), has_one_owner);
	assert_int_equal(ary_placements_history_since(table, prefix, false), since);
}

/* Checks that RANGE is the longest run of keys around key AT with one owner. */
static void check_range(const struct ary_placement_map *map, size_t at,
			const struct ary_placement_range *range)
{
	struct ary_bytes owner = owner_of(map, keys[at]);
	size_t first = at;
	size_t end = at;

	while (first > 0 && ary_bytes_equal(owner_of(map, keys[first - 1]), owner))
		first--;
	while (end < KEYS && ary_bytes_equal(owner_of(map, keys[end]), owner))
		end++;
	assert_true(ary_bytes_equal(range->placement->at, owner));
	assert_true(ary_bytes_equal(range->first, ary_bytes_of(keys[first])));
	assert_true(ary_bytes_equal(range->end, ary_bytes_of(keys[end % KEYS])));
}

TEST(lookups_in_all_small_placement_maps_match_a_linear_scan)
{
	for (unsigned number = 0; number < 1U << PREFIXES * ENTRY_BITS; number++) {
		struct ary_placements *table = make_table(number);
		struct ary_placement_range range;

		for (size_t i = 0; i < KEYS; i++) {
			check_prefix(table, keys[i]);
			ary_placements_range(table, ary_bytes_of(keys[i]), false, &range);
			check_range(ary_placements_map(table), i, &range);
			ary_placements_range(table, ary_bytes_of(keys[i]), true, &range);
			check_range(ary_placements_map(table), (i + KEYS - 1) % KEYS, &range);
		}
		ary_placements_release(table);
	}
}
