/* SPDX-License-Identifier: MIT */
/* Promise: in random placement maps of up to the most prefixes, the placement and the range of any
 * key are those that a walk over all placements finds. ARYAVARTH_SEED repeats a run. */
/* Tier: asan */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "lib/settings.h"
#include "lib/test.h"
#include "store/placement/placement.h"
#include "store/placement/write_guard.h"

enum { LETTERS_MAX = 6, KEY_BYTES_MAX = 2 * LETTERS_MAX + 2, KEYS = 200, SMALL_MAPS = 40 };

/* A prefix is text, so it has no byte 0xff. The ranges of the last two letters end at keys that are
 * not text. */
static const char *const letters[] = {"a", "b", "\x7f", "\xc3\xbf"};
/* A key is a prefix, and then some of these bytes. */
static const uint8_t tails[] = {0, 'a', 'c', 0x80, 0xc0, 0xc3, 0xff, 0xff};
static const char *const entries[] = {"\"state\":\"here\"",
				      "\"state\":\"away\",\"at\":\"http://x\"",
				      "\"state\":\"away\",\"at\":\"http://y\""};

static uint64_t random_state;

static size_t random_below(size_t limit)
{
	random_state = random_state * 6364136223846793005U + 1442695040888963407U;
	return (size_t)(random_state >> 33) % limit;
}

/* Writes a prefix, which may be empty, and a NUL to OUT. Returns the size of the prefix. */
static size_t draw_prefix(char out[KEY_BYTES_MAX])
{
	char *end = out;

	*end = '\0';
	for (size_t left = random_below(LETTERS_MAX + 1); left > 0; left--)
		end = stpcpy(end, letters[random_below(sizeof(letters) / sizeof(*letters))]);
	return (size_t)(end - out);
}

static struct ary_bytes draw_key(char out[KEY_BYTES_MAX])
{
	size_t size = draw_prefix(out);

	for (size_t left = random_below(3); left > 0; left--)
		out[size++] = (char)tails[random_below(sizeof(tails))];
	return (struct ary_bytes){(const uint8_t *)out, size};
}

static struct ary_placements *draw_table(size_t count)
{
	struct ary_placements *table;
	struct ary_buf text = {0};
	char prefix[KEY_BYTES_MAX], name[KEY_BYTES_MAX + 4];

	assert_true(ary_buf_printf(&text, "{"));
	while (count > 0) {
		(void)draw_prefix(prefix);
		(void)snprintf(name, sizeof(name), "\"%s\":{", prefix);
		if (memmem(text.data, text.size, name, strlen(name)) != NULL)
			continue;
		assert_true(ary_buf_printf(&text, "%s%s}%s", name, entries[random_below(3)],
					   count > 1 ? "," : "}"));
		count--;
	}
	assert_int_equal(ary_placements_parse(ary_buf_view(&text), 1, &table, NULL), ARY_OK);
	ary_buf_release(&text);
	return table;
}

static const struct ary_placement *walk_to(const struct ary_placement_map *map,
					   struct ary_bytes key)
{
	const struct ary_placement *longest = NULL;

	for (size_t i = 0; i < map->count; i++)
		if (ary_bytes_start_with(key, map->all[i].prefix) &&
		    (longest == NULL || map->all[i].prefix.size > longest->prefix.size))
			longest = &map->all[i];
	return longest;
}

static bool owns(const struct ary_placement_map *map, const struct ary_placement_range *range,
		 struct ary_bytes key)
{
	const struct ary_placement *placement = walk_to(map, key);

	return ary_bytes_equal(range->placement->at,
			       placement != NULL ? placement->at : ary_bytes_of(""));
}

static bool contains(const struct ary_placement_range *range, struct ary_bytes key)
{
	return ary_bytes_compare(range->first, key) <= 0 &&
	       (range->end.size == 0 || ary_bytes_compare(key, range->end) < 0);
}

static void check_key(const struct ary_placements *table, struct ary_bytes key)
{
	const struct ary_placement_map *map = ary_placements_map(table);
	struct ary_placement_range range, before;

	assert_ptr_equal(ary_placement_map_find(map, key), walk_to(map, key));
	ary_placements_range(table, key, false, &range);
	assert_true(contains(&range, key));
	assert_true(owns(map, &range, key) && owns(map, &range, range.first));
	assert_true(range.end.size == 0 || !owns(map, &range, range.end));
	ary_placements_range(table, key, true, &before);
	if (ary_bytes_equal(key, range.first))
		assert_true(ary_bytes_equal(before.end, key));
	else
		assert_memory_equal(&before, &range, sizeof(range));
}

/* The owner can change only where the keys of a prefix begin or end, so all those are checked. */
static void check_table(size_t count)
{
	struct ary_placements *table = draw_table(count);
	struct ary_buf end = {0};
	char key[KEY_BYTES_MAX];

	for (size_t i = 0; i < count; i++) {
		struct ary_bytes prefix = ary_placements_at(table, i)->prefix;

		assert_true(ary_bytes_prefix_end(prefix, &end));
		check_key(table, prefix);
		check_key(table, ary_buf_view(&end));
	}
	for (size_t i = 0; i < KEYS; i++)
		check_key(table, draw_key(key));
	ary_buf_release(&end);
	ary_placements_release(table);
}

TEST(lookups_in_random_placement_maps_match_a_linear_scan)
{
	random_state = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	printf("ARYAVARTH_SEED=%" PRIu64 "\n", random_state);
	for (size_t count = 1; count <= SMALL_MAPS; count++)
		check_table(count);
	check_table(ARY_PLACEMENT_COUNT_MAX);
}
