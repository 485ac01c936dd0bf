/* SPDX-License-Identifier: MIT */
/* Promise: a repair changes only routes, and forgets no migration. A restored shard owns nothing
 * until it gets a whole map, and keeps its shard ID. */
/* Tier: tsan_soak */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/store/fixture.h"
#include "lib/store/import.h"
#include "lib/test.h"
#include "store/commit/precondition.h"
#include "store/feed/feed.h"
#include "store/placement/placement.h"
#include "store/salvage/salvage.h"

#define HERE	   "{'state':'here'}"
#define AWAY(host) "{'state':'away','at':'http://" host "'}"

static struct store_test a, b;

static int begin(void **state)
{
	(void)state;
	store_test_begin(&a);
	store_test_begin(&b);
	store_test_open(&a);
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

/* Sends TEXT, which has ' for ", as PUT /places does. IF_SEQ 0: without If-Match. */
static struct ary_write put(struct store_test *test, uint64_t if_seq, const char *text)
{
	struct ary_placement_step parsed;
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.step = &parsed,
	};
	char json[1000];
	size_t size = 0;

	for (; text[size] != '\0'; size++)
		json[size] = (char)(text[size] == '\'' ? '"' : text[size]);
	json[size] = '\0';
	assert_int_equal(ary_placement_step_read(ary_bytes_of(json), &parsed, NULL), ARY_OK);
	if (if_seq > 0)
		ary_write_pin(&write, &if_seq);
	(void)ary_store_write(test->store, &write);
	ary_placement_step_release(&parsed);
	return (struct ary_write){.status = write.status, .seq = write.seq, .error = write.error};
}

static uint64_t map_seq(struct store_test *test)
{
	return ary_store_seq_of(test->store, ary_bytes_of(ARY_PLACEMENT_KEY));
}

static enum ary_status repair(const char *text)
{
	return put(&a, map_seq(&a), text).status;
}

/* Sends a step to a. COPIED 0: it has none. */
static struct ary_write step(const char *prefix, const char *state, uint64_t move, uint64_t copied)
{
	char text[200], more[40] = "";

	if (copied > 0)
		snprintf(more, sizeof(more), ",'copied':%" PRIu64, copied);
	snprintf(text, sizeof(text), "{'%s':{%s,'move':%" PRIu64 "%s}}", prefix, state, move, more);
	return put(&a, 0, text);
}

#define TO_B	"'state':'here','to':'http://b'"
#define AT_B	"'state':'away','at':'http://b'"
#define FROM_B	"'state':'copying','at':'http://b'"
#define AT_HERE "'state':'here'"

/* Moves PREFIX from a to b, and returns the number of the move. */
static uint64_t give(const char *prefix)
{
	uint64_t move = step(prefix, TO_B, 1, 0).seq;

	assert_int_equal(step(prefix, AT_B, move, move).status, ARY_OK);
	assert_int_equal(step(prefix, AT_B, move, 0).status, ARY_OK);
	return move;
}

/* Moves PREFIX from b to a. Returns the seq at which a takes it over. */
static uint64_t receive(const char *prefix, uint64_t move)
{
	assert_int_equal(step(prefix, FROM_B, move, 0).status, ARY_OK);
	assert_int_equal(step(prefix, FROM_B, move, move).status, ARY_OK);
	return step(prefix, AT_HERE, move, move).seq;
}

/* Returns the state and the numbers of the placement of KEY. */
static struct ary_placement placement_of(struct store_test *test, const char *key)
{
	struct ary_placements *table = ary_placements_hold(test->store);
	struct ary_placement copy = *ary_placements_find(table, ary_bytes_of(key));

	ary_placements_release(table);
	copy.prefix = copy.at = copy.to = copy.also = ary_bytes_of("");
	return copy;
}

static bool map_has(struct store_test *test, const char *text)
{
	struct ary_value value;

	assert_int_equal(ary_store_get(test->store, ary_bytes_of(ARY_PLACEMENT_KEY), &value, NULL),
			 ARY_OK);
	bool has = memmem(value.value.data, value.value.size, text, strlen(text)) != NULL;
	ary_value_release(&value);
	return has;
}

/* ---- Repairs ---- */

TEST(placement_map_edit_updates_addresses_but_keeps_move_ids_and_the_shard_id)
{
	uint64_t move = give("p/");
	uint64_t id = ary_placements_shard_id(a.store);

	assert_int_equal(repair("{'p/':{'state':'away','at':'http://c1','also':['http://c2',"
				"'http://c3'],'store':7,'move':1,'since':9,'self':5}}"),
			 ARY_OK);
	store_test_reopen(&a);
	assert_true(map_has(&a, "\"also\":[\"http://c2\",\"http://c3\"],\"store\":7"));
	assert_int_equal(placement_of(&a, "p/1").move, move);
	assert_int_equal(placement_of(&a, "p/1").since, 0);
	assert_int_equal(ary_placements_shard_id(a.store), id);
	assert_false(map_has(&a, "\"here\""));
}

TEST(placement_map_edit_with_a_stale_revision_conflicts_and_returns_the_current_one)
{
	(void)give("p/");
	uint64_t read = map_seq(&a);
	(void)give("q/");
	struct ary_write write = put(&a, read, "{'p/':" AWAY("c") "}");
	assert_int_equal(write.status, ARY_CONFLICT);
	assert_int_equal(write.seq, map_seq(&a));
}

TEST(placement_map_edit_that_changes_which_keys_the_shard_owns_is_refused)
{
	static const char *const bad[] = {
		"{'':" HERE "}",
		"{'':" AWAY("b") "}",
		"{'p':" AWAY("b") "}",
		"{'p/1':" AWAY("b") "}",
		"{'p/':" AWAY("b") ",'p/1':" HERE "}",
		"{'p/':" AWAY("b") ",'q/':" AWAY("b") "}",
		"{'p/':{'state':'unknown'}}",
		"{'':{'state':'unknown'}}",
		"{'p/':{" FROM_B ",'move':99}}",
		"{'p/':{" AT_B ",'move':99,'copied':99}}",
		"{'p/':" AWAY("b") ",'q/':{" TO_B "}}",
	};

	(void)give("p/");
	uint64_t seq = map_seq(&a);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		struct ary_write write = put(&a, seq, bad[i]);

		if (write.status != ARY_CONFLICT || write.seq != 0)
			fail_msg("not refused: %s", bad[i]);
	}
	assert_int_equal(repair("{'p/':" AWAY("b") ",'p/1':" AWAY("c") "}"), ARY_OK);
	assert_true(placement_of(&a, "p/1").move > 0);
}

TEST(placement_map_edit_during_a_move_is_accepted_only_if_it_keeps_the_move)
{
	char text[300];

	(void)give("o/");
	uint64_t move = step("p/", TO_B, 1, 0).seq;
	assert_int_equal(repair("{'o/':" AWAY("c") "}"), ARY_CONFLICT);
	snprintf(text, sizeof(text),
		 "{'o/':" AWAY("c") ",'p/':{" TO_B ",'move':%" PRIu64 "},'p/1':" HERE "}", move);
	assert_int_equal(repair(text), ARY_CONFLICT);
	snprintf(text, sizeof(text), "{'o/':" AWAY("c") ",'p/':{" TO_B ",'move':%" PRIu64 "}}",
		 move);
	store_test_set(&a, "p/1", "late");
	uint64_t changed = ary_visibility_seq(a.store);
	assert_int_equal(repair(text), ARY_OK);
	assert_int_equal(step("p/", AT_B, move, move).seq, changed);
	/* The hold on writes outlasts a repair, too. */
	assert_int_equal(repair(text), ARY_OK);
	assert_int_equal(store_test_write(&a, "p/1", "x"), ARY_MOVING);
	assert_int_equal(step("p/", AT_B, move, changed).status, ARY_OK);
	assert_int_equal(repair("{'o/':" AWAY("c") ",'p/':" AWAY("b") "}"), ARY_CONFLICT);
}

TEST(parent_prefix_inherits_the_move_revisions_of_an_entry_dropped_from_the_placement_map)
{
	(void)give("p/");
	uint64_t since = receive("p/", 500);
	uint64_t claimed = placement_of(&a, "p/").claimed;
	uint64_t move = give("q/");

	assert_int_equal(repair("{'q/':" AWAY("b") "}"), ARY_OK);
	assert_false(map_has(&a, "\"p/\""));
	assert_int_equal(placement_of(&a, "x").since, since);
	assert_int_equal(placement_of(&a, "x").claimed, claimed);
	assert_int_equal(placement_of(&a, "x").move, 500);
	assert_int_equal(placement_of(&a, "q/").move, move);
}

static uint64_t history_since(const char *prefix, bool is_key)
{
	struct ary_placements *table = ary_placements_hold(a.store);
	uint64_t since = ary_placements_history_since(table, ary_bytes_of(prefix), is_key);

	ary_placements_release(table);
	return since;
}

static void expect_moved_prefix(uint64_t since, const char *expected)
{
	struct ary_placements *table = ary_placements_hold(a.store);

	assert_true(ary_bytes_equal(ary_placements_moved_prefix(table, ary_bytes_of(""), since),
				    ary_bytes_of(expected)));
	ary_placements_release(table);
}

TEST(keys_that_never_moved_keep_their_history)
{
	(void)give("p/");
	(void)give("q/");
	uint64_t first = receive("p/", 500);
	assert_int_equal(repair("{'q/':" AWAY("b") "}"), ARY_OK);
	uint64_t second = receive("q/", 600);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(history_since("x", true), 0);
		assert_int_equal(history_since("x", false), 0);
		assert_int_equal(history_since("p", true), 0);
		assert_int_equal(history_since("p", false), first);
		assert_int_equal(history_since("p/1", true), first);
		assert_int_equal(history_since("q/1", true), second);
		assert_int_equal(history_since("", false), second);
		expect_moved_prefix(first, "p/");
		expect_moved_prefix(second, "q/");
		assert_int_equal(repair("{'':" HERE "}"), ARY_OK);
		store_test_reopen(&a);
	}
	(void)give("q/");
	assert_int_equal(history_since("", false), first);
}

TEST(beyond_100_moves_the_oldest_per_prefix_start_of_history_applies_to_all_keys)
{
	uint64_t since[101];
	char prefix[20];

	for (int i = 0; i <= 100; i++) {
		assert_int_equal(history_since("x", true), 0);
		snprintf(prefix, sizeof(prefix), "p%d/", i);
		since[i] = receive(prefix, give(prefix) + 1);
		assert_int_equal(repair("{'':" HERE "}"), ARY_OK);
	}
	assert_int_equal(history_since("x", true), since[1]);
	for (int i = 1; i <= 100; i++) {
		snprintf(prefix, sizeof(prefix), "p%d/", i);
		assert_int_equal(history_since(prefix, true), since[i]);
	}
}

TEST(stale_incoming_move_is_refused_after_a_placement_map_edit_drops_its_prefix)
{
	(void)receive("o/", 100);
	assert_int_equal(step("p/", FROM_B, 500, 0).status, ARY_OK);
	assert_int_equal(step("p/", AT_B, 499, 0).status, ARY_CONFLICT);
	assert_int_equal(step("p/", AT_B, 500, 0).status, ARY_OK);
	assert_int_equal(step("p/", FROM_B, 500, 500).status, ARY_CONFLICT);
	assert_int_equal(repair("{'':" AWAY("b") ",'o/':" HERE "}"), ARY_OK);
	assert_int_equal(step("p/", FROM_B, 500, 0).status, ARY_CONFLICT);
	assert_int_equal(step("p/", FROM_B, 501, 0).status, ARY_OK);
}

/* ---- Restored shards ---- */

/* Imports the changes of a after the seq AFTER into b. */
static void restore(uint64_t after)
{
	struct ary_feed *feed = ary_feed_open(a.store, after, ary_bytes_of(""), true);
	struct ary_buf lines = {0};
	struct ary_feed_item item;

	assert_non_null(feed);
	do {
		assert_int_equal(ary_feed_next(feed, &item, NULL), ARY_OK);
		if (item.kind == ARY_FEED_LINE)
			assert_true(ary_buf_append(&lines, item.line));
	} while (item.kind != ARY_FEED_END);
	ary_feed_close(feed);
	assert_true(ary_buf_append_nul(&lines));
	if (b.store == NULL)
		store_test_open(&b);
	(void)import_expect_ok(&b, (const char *)lines.data);
	ary_buf_release(&lines);
}

TEST(restored_shard_owns_no_keys_until_its_placement_map_is_set)
{
	static const char all[] =
		"{'p/':" AWAY("b") ",'r/':{'state':'away','at':'http://c','self':5}}";

	store_test_set(&a, "x", "1");
	(void)give("p/");
	store_test_set(&a, "y", "2");
	restore(0);
	assert_int_equal(store_test_write(&b, "x", "2"), ARY_UNPLACED);
	store_test_reopen(&b);
	assert_int_equal(placement_of(&b, "x").state, ARY_PLACEMENT_UNKNOWN);
	store_test_expect(&b, "y", "2");
	assert_int_equal(put(&b, 0, all).status, ARY_OK);
	assert_int_equal(placement_of(&b, "x").state, ARY_PLACEMENT_HERE);
	assert_int_equal(placement_of(&b, "p/1").state, ARY_PLACEMENT_AWAY);
	assert_int_equal(ary_placements_shard_id(b.store), ary_placements_shard_id(a.store));
	assert_false(map_has(&b, "backup"));
	/* Once is enough. */
	assert_int_equal(put(&b, 0, all).status, ARY_CONFLICT);
	/* A Reset removes only the keys that the shard owns. */
	(void)import_expect_ok(&b, "{\"cmd\":\"Reset\",\"prefix\":\"\"}\n{\"cmd\":\"Mark\"}\n");
	store_test_expect(&b, "x", NULL);
	assert_int_equal(placement_of(&b, "p/1").state, ARY_PLACEMENT_AWAY);
}

TEST(restored_shard_keeps_an_inactive_copy_of_the_last_placement_map_in_its_backup)
{
	(void)give("first/");
	restore(0);
	assert_true(map_has(&b, "first/"));
	uint64_t after = ary_visibility_seq(a.store);
	(void)give("second/");
	restore(after);
	assert_true(map_has(&b, "second/"));
	(void)import_expect_ok(
		&b, "{\"cmd\":\"Set\",\"key\":\"" ARY_PLACEMENT_KEY "\",\"value\":"
		    "\"{\\\"other/\\\":{\\\"state\\\":\\\"here\\\",\\\"self\\\":5}}\"}\n");
	assert_true(map_has(&b, "second/"));
	assert_int_equal(placement_of(&b, "x").state, ARY_PLACEMENT_UNKNOWN);
	assert_int_equal(ary_placements_shard_id(b.store), ary_placements_shard_id(a.store));
}

TEST(import_strips_the_expiry_from_a_placement_map)
{
	static const char *const ends[] = {"\"expires\":1000000000000", "\"expires\":4000000000000",
					   "\"ttl\":1"};

	store_test_open(&b);
	for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
		struct ary_value value;
		char line[200];

		snprintf(line, sizeof(line),
			 "{\"cmd\":\"Set\",\"key\":\"" ARY_PLACEMENT_KEY "\",%s,\"value\":"
			 "\"{\\\"p/\\\":{\\\"state\\\":\\\"here\\\"}}\"}\n",
			 ends[i]);
		(void)import_expect_ok(&b, line);
		assert_int_equal(ary_store_get(b.store, ary_bytes_of(ARY_PLACEMENT_KEY), &value,
					       NULL),
				 ARY_OK);
		assert_int_equal(value.attributes.expires_ms, 0);
		ary_value_release(&value);
	}
}

TEST(restore_into_a_shard_that_owns_nothing_keeps_an_operator_set_copy_of_its_old_map)
{
	char text[100];

	(void)give("first/");
	store_test_open(&b);
	snprintf(text, sizeof(text), "{'':{'state':'unknown','self':%" PRIu64 ",'backup':'{}'}}",
		 ary_placements_shard_id(a.store));
	assert_int_equal(put(&b, 0, text).status, ARY_OK);
	restore(0);
	assert_true(map_has(&b, "\"backup\":\"{}\""));
}

TEST(placement_map_is_refused_if_its_default_route_sends_stored_keys_to_another_shard)
{
	store_test_set(&a, "m/1", "1");
	store_test_set(&a, "z", "2");
	(void)give("p/");
	restore(0);
	struct ary_write write = put(&b, 0, "{'':" AWAY("c") ",'a/':" HERE "}");
	assert_int_equal(write.status, ARY_CONFLICT);
	assert_non_null(strstr(write.error.text, "'m/1'"));
	write = put(&b, 0, "{'':" AWAY("c") ",'m/':" HERE ",'m/0':" HERE ",'y':" HERE "}");
	assert_int_equal(write.status, ARY_CONFLICT);
	assert_non_null(strstr(write.error.text, "'z'"));
	assert_int_equal(put(&b, 0,
			     "{'':" AWAY("c") ",'m/':" HERE ",'m/0':" HERE ",'z':" AWAY("c") "}")
				 .status,
			 ARY_OK);
}

static void expect_no_loss(void *context, const struct ary_loss *loss)
{
	(void)context;
	fail_msg("something of kind %d is lost", (int)loss->kind);
}

TEST(salvaged_shard_keeps_its_id_and_an_inactive_copy_of_its_placement_map)
{
	const struct ary_salvage_options options = {
		.env = ary_env_posix(),
		.path = a.path,
		.new_path = b.path,
		.rotate_bytes = 1 << 20,
		.lost = expect_no_loss,
	};
	struct ary_salvage_report report;

	(void)give("first/");
	(void)give("second/");
	uint64_t id = ary_placements_shard_id(a.store);
	store_test_close(&a);
	assert_int_equal(ary_salvage_store(&options, &report, NULL), ARY_OK);
	store_test_open(&b);
	assert_int_equal(placement_of(&b, "x").state, ARY_PLACEMENT_UNKNOWN);
	assert_int_equal(ary_placements_shard_id(b.store), id);
	assert_true(map_has(&b, "second/"));
}
