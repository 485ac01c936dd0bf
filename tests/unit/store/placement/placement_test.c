/* SPDX-License-Identifier: MIT */
/* Promise: a prefix has one owner at most, which has the last acknowledged value of each key. Only
 * the steps of a move change the owner, and each only when it is its turn. A store that had
 * placements and has lost the value with its placement map owns nothing. */
/* Tier: tsan_soak */
#include <string.h>

#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/import.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "store/feed/feed.h"
#include "store/placement/write_guard.h"

#define A "http://a.example:8080"
#define B "http://b.example:8080"
#define C "http://c.example:8080"

static struct store_test a, b;

static int begin(void **state)
{
	(void)state;
	store_test_begin(&a);
	store_test_begin(&b);
	store_test_open(&a);
	store_test_open(&b);
	return 0;
}

static int end(void **state)
{
	(void)state;
	store_test_end(&a);
	store_test_end(&b);
	return 0;
}

EACH(begin, end);

/* ---- Words for steps ---- */

static struct ary_write take(struct store_test *test, const struct ary_placement *placement)
{
	const struct ary_placement_step wanted = {.placement = *placement, .count = 1};
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.attributes = {.type = ary_bytes_of("application/json")},
		.durability = ARY_DURABILITY_ALWAYS,
		.step = &wanted,
	};

	(void)ary_store_write(test->store, &write);
	write.step = NULL;
	return write;
}

static struct ary_write take_step(struct store_test *test, enum ary_placement_state state,
				  const char *prefix, const char *url, uint64_t move,
				  uint64_t copied)
{
	struct ary_placement placement = {
		.prefix = ary_bytes_of(prefix),
		.state = state,
		.move = move,
		.copied = copied,
	};

	*(state == ARY_PLACEMENT_HERE ? &placement.to : &placement.at) = ary_bytes_of(url);
	return take(test, &placement);
}

/* As take_step; it must be possible. Returns the seq. */
static uint64_t step(struct store_test *test, enum ary_placement_state state, const char *prefix,
		     const char *url, uint64_t move, uint64_t copied)
{
	struct ary_write write = take_step(test, state, prefix, url, move, copied);

	if (write.status != ARY_OK)
		print_error("%s\n", write.error.text);
	assert_int_equal(write.status, ARY_OK);
	return write.seq;
}

static void refuse(struct store_test *test, enum ary_placement_state state, const char *prefix,
		   const char *url, uint64_t move, uint64_t copied)
{
	assert_int_equal(take_step(test, state, prefix, url, move, copied).status, ARY_CONFLICT);
}

/* Writes KEY for MOVE. VALUE NULL: a removal. */
static enum ary_status write_for(struct store_test *test, const char *key, const char *value,
				 uint64_t move)
{
	struct ary_write write = {
		.op = value != NULL ? ARY_WRITE_SET : ARY_WRITE_REMOVE,
		.key = ary_bytes_of(key),
		.value = ary_bytes_of(value != NULL ? value : ""),
		.move = move,
	};

	return ary_store_write(test->store, &write);
}

static enum ary_placement_state state_of(struct store_test *test, const char *key)
{
	struct ary_placements *placements = ary_placements_hold(test->store);
	enum ary_placement_state state = ary_placements_find(placements, ary_bytes_of(key))->state;

	ary_placements_release(placements);
	return state;
}

/* Moves p/ from a to b up to the step before the last two, and returns its number. */
static uint64_t copy(uint64_t *copied_out)
{
	uint64_t move = step(&a, ARY_PLACEMENT_HERE, "p/", B, 0, 0);

	step(&b, ARY_PLACEMENT_COPYING, "p/", A, move, 0);
	assert_int_equal(write_for(&b, "p/1", "one", move), ARY_OK);
	*copied_out = ary_visibility_seq(a.store);
	step(&b, ARY_PLACEMENT_COPYING, "p/", A, move, *copied_out);
	return move;
}

/* ---- A move ---- */

TEST(prefix_has_at_most_one_owner_at_each_step_of_a_move)
{
	uint64_t copied;

	store_test_set(&a, "p/1", "one");
	store_test_set(&a, "q", "other");
	uint64_t move = copy(&copied);
	assert_int_equal(state_of(&a, "p/1"), ARY_PLACEMENT_HERE);
	assert_int_equal(state_of(&b, "p/1"), ARY_PLACEMENT_COPYING);
	assert_int_equal(store_test_write(&b, "p/1", "x"), ARY_MOVING);
	step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, copied);
	assert_int_equal(state_of(&a, "p/1"), ARY_PLACEMENT_AWAY);
	assert_int_equal(state_of(&b, "p/1"), ARY_PLACEMENT_COPYING);
	assert_int_equal(store_test_write(&a, "p/1", "x"), ARY_MOVING);
	assert_int_equal(store_test_write(&b, "p/1", "x"), ARY_MOVING);
	struct ary_placement last = {.prefix = ary_bytes_of("p/"), .move = move, .copied = copied};
	assert_int_equal(take(&b, &last).status, ARY_OK);
	assert_int_equal(state_of(&b, "p/1"), ARY_PLACEMENT_HERE);
	store_test_set(&b, "p/1", "two");
	/* The others stay, and b knows where they are. */
	store_test_set(&a, "q", "still");
	assert_int_equal(state_of(&b, "q"), ARY_PLACEMENT_AWAY);
	assert_int_equal(store_test_write(&b, "q", "x"), ARY_MOVING);
	/* What was given away can only be removed, and only for this move. */
	assert_int_equal(write_for(&a, "p/1", NULL, move), ARY_MOVING);
	step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, 0);
	assert_int_equal(write_for(&a, "p/1", NULL, move - 1), ARY_MOVING);
	assert_int_equal(write_for(&a, "p/1", "x", move), ARY_MOVING);
	assert_int_equal(write_for(&a, "p/1", NULL, move), ARY_OK);
	/* After that, it cannot be taken back. */
	assert_int_equal(take(&a, &last).status, ARY_CONFLICT);
	store_test_reopen(&a);
	store_test_reopen(&b);
	assert_int_equal(state_of(&a, "p/1"), ARY_PLACEMENT_AWAY);
	store_test_expect(&b, "p/1", "two");
	assert_int_equal(store_test_write(&b, "p/1", "three"), ARY_OK);
}

TEST(move_handover_is_refused_until_the_target_shard_has_the_last_change)
{
	uint64_t copied;
	uint64_t move = copy(&copied);
	uint64_t late = store_test_set(&a, "p/2", "late");
	struct ary_write write = take_step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, copied);

	assert_int_equal(write.status, ARY_CONFLICT);
	assert_int_equal(write.seq, late);
	/* Writes below it pause, so that the copy can catch up; others do not. */
	assert_int_equal(store_test_write(&a, "p/3", "x"), ARY_MOVING);
	store_test_set(&a, "q", "1");
	store_test_remove(&a, "q");
	step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, late);
}

TEST(move_handover_to_a_shard_that_lacks_a_change_is_refused_after_a_restart)
{
	uint64_t copied;
	uint64_t move = copy(&copied);

	store_test_set(&a, "p/2", "late");
	store_test_kill(&a);
	store_test_open(&a);
	refuse(&a, ARY_PLACEMENT_AWAY, "p/", B, move, copied);
	step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, ary_visibility_seq(a.store));
}

TEST(source_shard_can_take_back_a_moved_prefix_while_it_still_has_the_keys)
{
	uint64_t copied;

	store_test_set(&a, "p/1", "one");
	uint64_t move = copy(&copied);
	step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, copied);
	struct ary_placement back = {.prefix = ary_bytes_of("p/"), .move = move, .copied = copied};
	assert_int_equal(take(&a, &back).status, ARY_OK);
	store_test_expect(&a, "p/1", "one");
	store_test_set(&a, "p/1", "two");
}

TEST(requests_of_an_earlier_move_are_refused_once_the_move_has_restarted)
{
	uint64_t copied;
	uint64_t first = copy(&copied);
	uint64_t second = step(&a, ARY_PLACEMENT_HERE, "p/", B, 0, 0);

	step(&b, ARY_PLACEMENT_COPYING, "p/", A, second, 0);
	assert_int_equal(write_for(&b, "p/1", "old", first), ARY_MOVING);
	refuse(&b, ARY_PLACEMENT_COPYING, "p/", A, first, 0);
	refuse(&b, ARY_PLACEMENT_COPYING, "p/", A, first, copied);
	refuse(&a, ARY_PLACEMENT_AWAY, "p/", B, first, ary_visibility_seq(a.store));
	refuse(&a, ARY_PLACEMENT_AWAY, "p/", C, second, ary_visibility_seq(a.store));
	struct ary_placement last = {.prefix = ary_bytes_of("p/"),
				     .move = second,
				     .copied = copied};
	/* The copy began anew, so it has nothing yet. */
	assert_int_equal(take(&b, &last).status, ARY_CONFLICT);
}

TEST(new_move_gets_an_id_above_the_minimum_given_by_the_target_shard)
{
	uint64_t move = step(&a, ARY_PLACEMENT_HERE, "p/", B, 1000000, 0);

	assert_true(move > 1000000);
}

TEST(target_revisions_continue_above_the_source_revisions)
{
	uint64_t copied;

	for (int i = 0; i < 20; i++)
		store_test_set(&a, "q", "x");
	(void)copy(&copied);
	assert_true(ary_visibility_seq(b.store) > copied);
}

/* ---- What is refused ---- */

TEST(nonempty_unsharded_store_refuses_to_be_a_move_target)
{
	store_test_set(&b, "mine", "1");
	refuse(&b, ARY_PLACEMENT_COPYING, "p/", A, 5, 0);
	store_test_expect(&b, ARY_PLACEMENT_KEY, NULL);
	store_test_set(&b, "p/1", "1");
	store_test_set(&b, ARY_PLACEMENT_KEY, "any value, as before");
}

TEST(first_move_is_refused_if_a_client_value_occupies_the_key_of_the_placement_map)
{
	store_test_set(&a, ARY_PLACEMENT_KEY, "mine");
	refuse(&a, ARY_PLACEMENT_HERE, "p/", B, 0, 0);
	store_test_expect(&a, ARY_PLACEMENT_KEY, "mine");
}

TEST(unsharded_store_refuses_keys_copied_by_a_move_and_move_handovers)
{
	assert_int_equal(write_for(&b, "p/1", "x", 5), ARY_MOVING);
	refuse(&b, ARY_PLACEMENT_AWAY, "p/", A, 0, 0);
	refuse(&b, ARY_PLACEMENT_AWAY, "p/", A, 5, 5);
	store_test_expect(&b, ARY_PLACEMENT_KEY, NULL);
}

TEST(cancelled_move_cannot_be_completed)
{
	uint64_t copied;
	uint64_t move = copy(&copied);

	refuse(&a, ARY_PLACEMENT_HERE, "p/", "", move + 1, 0);
	step(&a, ARY_PLACEMENT_HERE, "p/", "", move, 0);
	refuse(&a, ARY_PLACEMENT_AWAY, "p/", B, move, copied);
	assert_int_equal(write_for(&b, "p/1", NULL, move), ARY_OK);
}

TEST(prefix_moves_together_with_its_subprefixes_unless_one_is_already_moving)
{
	uint64_t inner = step(&a, ARY_PLACEMENT_HERE, "p/x/", B, 0, 0);

	refuse(&a, ARY_PLACEMENT_HERE, "p/", C, 0, 0);
	step(&a, ARY_PLACEMENT_HERE, "p/x/", "", inner, 0);
	uint64_t move = step(&a, ARY_PLACEMENT_HERE, "p/", C, 0, 0);
	uint64_t seq = store_test_set(&a, "p/x/1", "late");
	refuse(&a, ARY_PLACEMENT_AWAY, "p/", C, move, move);
	step(&a, ARY_PLACEMENT_AWAY, "p/", C, move, seq);
	assert_int_equal(state_of(&a, "p/x/1"), ARY_PLACEMENT_AWAY);
	step(&a, ARY_PLACEMENT_AWAY, "p/", C, move, 0);
	/* A request of an earlier move comes late. */
	refuse(&a, ARY_PLACEMENT_COPYING, "p/x/", B, inner, 0);
}

TEST(subprefix_of_a_moved_prefix_cannot_be_reassigned_until_the_source_starts_cleanup)
{
	uint64_t copied;
	uint64_t move = copy(&copied);

	step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, copied);
	refuse(&a, ARY_PLACEMENT_AWAY, "p/x/", C, 0, 0);
	refuse(&a, ARY_PLACEMENT_COPYING, "p/x/", B, move + 100, 0);
	step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, 0);
	step(&a, ARY_PLACEMENT_AWAY, "p/x/", C, 0, 0);
	step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, 0);
}

TEST(move_of_a_prefix_that_overlaps_a_moved_prefix_is_refused)
{
	uint64_t copied;
	uint64_t move = copy(&copied);

	step(&a, ARY_PLACEMENT_AWAY, "p/", B, move, copied);
	refuse(&a, ARY_PLACEMENT_HERE, "p", C, 0, 0);
	refuse(&a, ARY_PLACEMENT_HERE, "", C, 0, 0);
	refuse(&a, ARY_PLACEMENT_HERE, "p/2", C, 0, 0);
	/* Only where it lives can be corrected. */
	step(&a, ARY_PLACEMENT_AWAY, "p/", C, 0, 0);
	refuse(&a, ARY_PLACEMENT_AWAY, "q/", C, 0, 0);
	step(&a, ARY_PLACEMENT_AWAY, "p/", C, move, 0);
	assert_int_equal(write_for(&a, "p/1", NULL, move), ARY_NOT_FOUND);
}

TEST(direct_writes_to_the_key_that_holds_the_placement_map_are_denied)
{
	step(&a, ARY_PLACEMENT_HERE, "p/", B, 0, 0);
	assert_int_equal(store_test_write(&a, ARY_PLACEMENT_KEY, "{}"), ARY_DENIED);
	assert_int_equal(store_test_write(&a, ARY_PLACEMENT_KEY, NULL), ARY_DENIED);
	assert_int_equal(state_of(&a, ARY_PLACEMENT_KEY), ARY_PLACEMENT_HERE);
}

/* ---- Segments ---- */

static bool has_version(const char *log, const char *version)
{
	struct ary_buf text = file_read(a.path, log);
	bool has_it = memmem(text.data, text.size < 200 ? text.size : 200, version,
			     strlen(version)) != NULL;

	ary_buf_release(&text);
	return has_it;
}

TEST(first_shard_move_raises_the_segment_format_version)
{
	store_test_set(&a, "x", "1");
	step(&a, ARY_PLACEMENT_HERE, "p/", B, 0, 0);
	assert_true(has_version("0.log", "\"version\":1,"));
	assert_true(has_version("1.log", "\"version\":3,"));
	store_test_set(&a, "x", "2");
	(void)store_test_compact_full(&a);
	assert_true(has_version("1.log", "\"version\":3,"));
	store_test_reopen(&a);
	store_test_expect(&a, "x", "2");
}

/* ---- Looking up ---- */

static struct ary_placements *make(const char *text)
{
	struct ary_placements *placements;

	assert_int_equal(ary_placements_parse(ary_bytes_of(text), 1, &placements, NULL), ARY_OK);
	return placements;
}

static void expect_range(const struct ary_placements *placements, const char *key, bool is_before,
			 const char *first, const char *last)
{
	struct ary_placement_range range;

	ary_placements_range(placements, ary_bytes_of(key), is_before, &range);
	assert_int_equal(range.first.size, strlen(first));
	assert_memory_equal(range.first.data, first, strlen(first));
	assert_int_equal(range.end.size, strlen(last));
	assert_memory_equal(range.end.data, last, strlen(last));
}

TEST(placement_map_lookup_picks_the_longest_matching_prefix)
{
	struct ary_placements *placements = make("{\"p/\":{\"state\":\"away\",\"at\":\"" B "\"},"
						 "\"p/x/\":{\"state\":\"here\"},"
						 "\"p/y\":{\"state\":\"away\",\"at\":\"" B "\"},"
						 "\"r\":{\"state\":\"away\",\"at\":\"" C "\"}}");

	assert_int_equal(ary_placements_find(placements, ary_bytes_of("p"))->state,
			 ARY_PLACEMENT_HERE);
	assert_int_equal(ary_placements_find(placements, ary_bytes_of("p/"))->state,
			 ARY_PLACEMENT_AWAY);
	assert_int_equal(ary_placements_find(placements, ary_bytes_of("p/x"))->state,
			 ARY_PLACEMENT_AWAY);
	assert_int_equal(ary_placements_find(placements, ary_bytes_of("p/x/1"))->state,
			 ARY_PLACEMENT_HERE);
	assert_int_equal(ary_placements_find(placements, ary_bytes_of("p/z"))->state,
			 ARY_PLACEMENT_AWAY);
	assert_string_equal(
		(const char *)ary_placements_find(placements, ary_bytes_of("r1"))->at.data, C);
	assert_int_equal(ary_placements_find(NULL, ary_bytes_of("p/"))->state, ARY_PLACEMENT_HERE);
	assert_false(ary_placements_have_one_owner(placements, ary_bytes_of("")));
	assert_false(ary_placements_have_one_owner(placements, ary_bytes_of("p/x")));
	assert_true(ary_placements_have_one_owner(placements, ary_bytes_of("p/x/")));
	assert_true(ary_placements_have_one_owner(placements, ary_bytes_of("p/y")));
	assert_true(ary_placements_have_one_owner(placements, ary_bytes_of("q")));
	ary_placements_release(placements);
}

TEST(shard_range_lookup_covers_the_key_space_forwards_and_backwards)
{
	struct ary_placements *placements = make("{\"p/\":{\"state\":\"away\",\"at\":\"" B "\"},"
						 "\"p/x/\":{\"state\":\"here\"},"
						 "\"p/y\":{\"state\":\"away\",\"at\":\"" B "\"},"
						 "\"r\":{\"state\":\"away\",\"at\":\"" C "\"}}");
	static const char *const edges[] = {"", "p/", "p/x/", "p/x0", "p0", "r", "s", ""};

	for (int i = 0; i < 7; i++) {
		expect_range(placements, edges[i], false, edges[i], edges[i + 1]);
		expect_range(placements, edges[i + 1], true, edges[i], edges[i + 1]);
	}
	expect_range(placements, "p/w", true, "p/", "p/x/");
	expect_range(placements, "p/x/5", true, "p/x/", "p/x0");
	expect_range(NULL, "x", false, "", "");
	expect_range(NULL, "", true, "", "");
	ary_placements_release(placements);
}

#define ROUTE(also) "{\"p\":{\"state\":\"away\",\"at\":\"" B "\",\"also\":" also "}}"
#define FOUR "\"" C "\",\"" C "\",\"" C "\",\"" A "\""

TEST(placement_map_entry_with_nine_addresses_round_trips_through_json)
{
	struct ary_bytes text = ary_bytes_of(ROUTE("[" FOUR "," FOUR "]"));
	struct ary_placement_map map;
	struct ary_buf again = {0};

	assert_int_equal(ary_placement_map_read(text, &map, NULL), ARY_OK);
	assert_string_equal((const char *)ary_placement_url(map.all, 0).data, B);
	assert_string_equal((const char *)ary_placement_url(map.all, 8).data, A);
	assert_int_equal(ary_placement_url(map.all, 9).size, 0);
	assert_true(ary_placement_map_write(&map, &again));
	assert_true(ary_bytes_equal(ary_buf_view(&again), text));
	ary_buf_release(&again);
	ary_placement_map_free(&map);
}

TEST(parsing_a_malformed_placement_map_reports_corrupt)
{
	static const char *const bad[] = {
		"",
		"[]",
		"{\"p\":1}",
		"{\"p\":{}}",
		"{\"p\":{\"state\":\"there\"}}",
		"{\"p\":{\"state\":\"away\"}}",
		"{\"p\":{\"state\":\"here\",\"at\":\"" B "\"}}",
		"{\"p\":{\"state\":\"away\",\"at\":\"" B "/\"}}",
		"{\"p\":{\"state\":\"away\",\"at\":\"b.example:8080\"}}",
		"{\"p\":{\"state\":\"away\",\"at\":\"http://me:secret@b.example\"}}",
		"{\"p\":{\"state\":\"away\",\"at\":\"" B "\",\"to\":\"" C "\"}}",
		"{\"p\":{\"state\":\"here\",\"move\":-1}}",
		"{\"p\":{\"state\":\"here\",\"store\":1}}",
		"{\"p\":{\"state\":\"here\",\"also\":[\"" B "\"]}}",
		"{\"p\":{\"state\":\"here\",\"self\":\"1\"}}",
		"{\"p\":{\"state\":\"unknown\",\"backup\":{}}}",
		ROUTE("\"" C "\""),
		ROUTE("[1]"),
		ROUTE("[\"\"]"),
		ROUTE("[\"http://me:secret@c.example\"]"),
		ROUTE("[" FOUR "," FOUR ",\"" C "\"]"),
		"{\"p\":{\"state\":\"here\"}} {}",
		"{\"p\":{\"state\":\"here\"},\"p\":{\"state\":\"here\"}}",
	};
	struct ary_placement_map list;

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		if (ary_placement_map_read(ary_bytes_of(bad[i]), &list, NULL) != ARY_CORRUPT)
			fail_msg("accepted: %s", bad[i]);
}
