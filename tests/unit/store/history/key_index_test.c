/* SPDX-License-Identifier: MIT */
/* Promise: with key indexes, a history query finds what a search of all lines finds, whether the
 * indexes are damaged, missing, older or of another file, and after kills, power cuts and
 * compactions.
 *
 * Everything runs on a simulated env. ARYAVARTH_SEED repeats a run. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "env/thread.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/sim/env.h"
#include "lib/sim/fault_env.h"
#include "lib/store/compaction.h"
#include "lib/store/history.h"
#include "lib/store/large.h"
#include "lib/store/prefix_log.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/compaction/compactor.h"
#include "store/core/rate_limit.h"
#include "store/history/history.h"
#include "store/history/key_index.h"
#include "store/history/key_index_builder.h"
#include "store/history/sources.h"

enum { KEYS = 10, RUNS = 100, CHECKS = 15, OLDER_MAX = 8 };

static struct sim_env sim;
static struct sim_random choices;
static struct ary_store_options options;
static struct ary_store *store;
static struct ary_buf older[OLDER_MAX]; /* tables of earlier runs */
static size_t tables;			/* that were there before the checks */
static size_t spoiled;

static uint64_t draw(uint64_t below)
{
	return sim_draw(&choices, below);
}

static const char *const names[KEYS] = {"k0", "k1", "k2", "k3", "k4",
					"k5", "k6", "k7", "k8", "a key that is longer than others"};

static void open_store(void)
{
	struct ary_error err;

	if (ary_store_open(&options, &store, &err) != ARY_OK)
		fail_msg("%s", err.text);
}

/* ---- One run ---- */

static void write_one(void)
{
	static const uint8_t value[400] = {'v'};
	struct ary_write write = {
		.op = draw(4) == 0 ? ARY_WRITE_REMOVE : ARY_WRITE_SET,
		/* Some keys have most of the lines. */
		.key = ary_bytes_of(names[draw(1 + draw(KEYS))]),
		.value = {value, draw(draw(10) == 0 ? sizeof(value) : 20)},
	};

	/* Now and then the clock is set back. */
	atomic_store(&sim.wall_ms,
		     atomic_load(&sim.wall_ms) + draw(20) - (draw(50) == 0 ? draw(300) : 0));
	if (draw(20) == 0)
		large_set(store, names[draw(KEYS)], 1, 1 + draw(300));
	else
		(void)ary_store_write(store, &write);
}

static struct ary_history_files *open_files(void)
{
	struct ary_history_files *files;
	struct ary_error err;

	if (ary_history_files_open(store, NULL, &files, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return files;
}

/* Returns how many tables there are, once no complete block lacks one. */
static size_t await_tables(void)
{
	for (;;) {
		struct ary_history_files *files = open_files();
		size_t count = 0;
		size_t wanted = 0;
		for (size_t i = 0; i < files->count; i++) {
			const struct ary_history_source *file = &files->files[i];
			struct ary_key_index table;
			assert_int_equal(ary_history_files_pin(files, i, NULL), ARY_OK);
			ary_key_index_open(store, &file->lines, &table);
			size_t blocks = (size_t)(file->lines.end / options.key_index_block_bytes);
			count += table.count;
			wanted += table.count > blocks ? table.count : blocks;
			ary_key_index_close(&table);
			ary_history_files_unpin(files, i);
		}
		ary_history_files_unref(files);
		if (count == wanted)
			return count;
		ary_thread_sleep(1);
	}
}

/* ---- Comparing ---- */

struct expected {
	const struct store_history *known;
	size_t next; /* the versions from here on were not seen yet */
	const char *key;
};

static bool is_version(const struct ary_record *record, const char *key)
{
	return record->op != ARY_OP_PART && ary_bytes_equal(record->key, ary_bytes_of(key));
}

/* The next older version must be RECORD. */
static bool take_version(void *context, const struct ary_record *record)
{
	struct expected *expected = context;

	while (expected->next > 0 &&
	       !is_version(&expected->known->lines[expected->next - 1]->record, expected->key))
		expected->next--;
	assert_true(expected->next > 0);
	const struct ary_record *line = &expected->known->lines[--expected->next]->record;
	assert_int_equal(record->seq, line->seq);
	assert_int_equal(record->op, line->op);
	assert_int_equal(record->value.size, line->value.size);
	return true;
}

static void check_versions(struct ary_history *history, const struct store_history *known)
{
	struct ary_error err;
	struct expected expected = {.known = known,
				    .next = draw(known->count + 1),
				    .key = names[draw(KEYS)]};
	struct ary_history_page page = {
		.before = expected.next < known->count ? known->lines[expected.next]->record.seq
						       : UINT64_MAX,
		.limit = 1 + draw(draw(2) == 0 ? 5 : 100),
	};
	struct ary_bytes key = ary_bytes_of(expected.key);

	if (ary_history_versions(history, key, &page, take_version, &expected, &err) != ARY_OK)
		fail_msg("%s", err.text);
	while (expected.next > 0 &&
	       !is_version(&known->lines[expected.next - 1]->record, expected.key))
		expected.next--;
	assert_int_equal(page.has_more, expected.next > 0);
}

static void check_point_in_time(struct ary_history *history, const struct store_history *known)
{
	const struct ary_record *near = &known->lines[draw(known->count)]->record;
	struct ary_point_in_time when = {.number = near->time_ms + draw(20) - draw(20)};
	struct ary_history_point found;
	struct ary_error err;
	uint64_t seq = when.number >= known->since_ms ? known->since : 0;

	for (size_t i = 0; i < known->count; i++) {
		const struct ary_record *line = &known->lines[i]->record;
		if (line->time_ms <= when.number && line->seq > seq)
			seq = line->batch > line->seq ? line->batch : line->seq;
	}
	if (ary_history_resolve(history, &when, &found, &err) != ARY_OK)
		fail_msg("%s", err.text);
	assert_int_equal(found.seq, seq);
	uint64_t doubtful = 0;
	for (size_t i = 0; i < known->count; i++) {
		const struct ary_record *line = &known->lines[i]->record;
		if (line->time_ms <= when.number || line->seq > seq)
			continue;
		doubtful = doubtful > 0 ? doubtful : line->seq;
		assert_true(line->time_ms <= found.unambiguous_ms);
	}
	assert_int_equal(found.ambiguous_seq, doubtful);
}

static void check_history(void)
{
	struct ary_history *history;
	struct store_history known;
	struct ary_error err;

	if (store_history_read(store, &known, &err) != ARY_OK)
		fail_msg("%s", err.text);
	for (int i = 0; i < CHECKS && known.count > 0; i++) {
		if (ary_history_open(store, NULL, &history, &err) != ARY_OK)
			fail_msg("%s", err.text);
		check_versions(history, &known);
		check_point_in_time(history, &known);
		if (i % 3 == 0)
			prefix_log_check(history, &known, &choices);
		ary_history_close(history);
	}
	store_history_release(&known);
}

/* ---- Between two runs ---- */

/* Changes BYTES, the tables of a file. False: they go. */
static bool spoil(struct ary_buf *bytes)
{
	struct ary_buf *other = &older[draw(OLDER_MAX)];
	uint64_t way = draw(12);

	spoiled += way < 5;
	if (way == 0)
		return false;
	if (way == 1 && bytes->size > 0)
		bytes->size = draw(bytes->size);
	/* The last bytes are those of a directory. */
	if (way == 2 && bytes->size > 0)
		bytes->data[bytes->size - 1 - draw(bytes->size < 60 ? bytes->size : 60)] ^= 4;
	if (way == 3 && bytes->size > 0)
		bytes->data[draw(bytes->size)] ^= 1;
	if (way == 4) {
		struct ary_buf now = *bytes;
		*bytes = *other;
		*other = now;
	}
	if (way == 5) {
		other->size = 0;
		ARY_CHECK(ary_buf_append(other, ary_buf_view(bytes)));
	}
	return true;
}

/* The power fails. The simulation cannot choose between the states of very many sectors, so only
 * some files were not on the disk yet. */
static void cut_power(struct sim_disk *out)
{
	size_t sectors_max = 300;

	for (int i = 0; i < sim.disk.inode_count; i++) {
		struct sim_inode *file = sim.disk.inodes[i];
		if (file->version_count > sectors_max || draw(3) == 0)
			sim_inode_sync(file);
		else
			sectors_max -= file->version_count;
	}
	sim_crash_draw(&sim.disk, &choices, out);
}

/* The run ends: in order, by a kill, or because the power fails. Its tables may be spoiled. */
static void end_run(void)
{
	struct sim_disk crashed = {.inode_count = 0};
	struct sim_disk left = {.inode_count = 0};
	const struct sim_disk *from = &sim.disk;

	sim.frozen = draw(3) > 0;
	bool is_cut = sim.frozen && draw(2) == 0;
	(void)ary_store_close(store, NULL);
	sim.frozen = false;
	if (is_cut) {
		cut_power(&crashed);
		from = &crashed;
	}
	/* Now and then a new store begins. */
	bool is_new = draw(5) == 0;
	for (size_t i = 0; i < from->cache.count && !is_new; i++) {
		struct sim_entry file = sim_disk_entry(from, i);
		if (!ary_filename_is_key_index(file.name + sim_name_folder_bytes(file.name)) ||
		    spoil(file.bytes))
			sim_disk_put(&left, file.name, ary_buf_view(file.bytes));
	}
	sim_disk_release(&crashed);
	sim_disk_release(&sim.disk);
	sim.disk = left;
}

static int setup(void **state)
{
	(void)state;
	sim_env_init(&sim);
	atomic_store(&sim.wall_ms, UINT64_C(1800000000000));
	ary_store_options_default(&options);
	options.env = &sim.env;
	options.path = "store";
	options.create = true;
	options.disk_reserve_bytes = 0;
	options.preallocate_bytes = 0;
	options.compact_stale_bytes = 0;
	options.history_ms = UINT64_C(1) << 50;
	options.rotate_bytes = 6000;
	options.part_bytes = 100;
	options.key_index_block_bytes = 1000;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	sim_env_release(&sim);
	for (size_t i = 0; i < OLDER_MAX; i++)
		ary_buf_release(&older[i]);
	return 0;
}

EACH(setup, teardown);

TEST(queries_give_the_same_results_with_key_indexes)
{
	choices.state = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)choices.state);
	/* A short test goes on until chance has spoiled something. */
	for (unsigned i = 0; i < RUNS || (spoiled == 0 && i < 50 * RUNS); i += one_in()) {
		open_store();
		/* Also before the compaction thread has found out which tables are spoiled. */
		if (draw(2) == 0)
			check_history();
		for (uint64_t writes = draw(200); writes > 0; writes--)
			write_one();
		if (draw(3) == 0)
			(void)compaction_run(store, draw(30) == 0);
		tables += await_tables();
		check_history();
		end_run();
	}
	print_message("%zu tables, %zu files of them spoiled\n", tables, spoiled);
	assert_true(tables > RUNS / one_in() && spoiled > 0);
}

static void write_three_keys(void)
{
	for (int i = 0; i < 100; i++) {
		struct ary_write write = {.op = ARY_WRITE_SET,
					  .key = ary_bytes_of(names[i % 3]),
					  .value = ary_bytes_of(names[i % KEYS])};
		assert_int_equal(ary_store_write(store, &write), ARY_OK);
	}
}

/* A reader that searches all lines would find the damage. */
TEST(listing_versions_by_key_index_skips_a_damaged_record_of_another_key)
{
	struct ary_history_page page = {.before = UINT64_MAX, .limit = 100};
	struct expected expected = {.key = "k1"};
	struct store_history known;
	struct ary_history *history;
	struct ary_error err;

	options.rotate_bytes = 1 << 20;
	open_store();
	write_three_keys();
	assert_true(await_tables() > 3);
	/* The compaction thread would find the damage, and make the tables anew. */
	ary_compactor_stop(store);
	assert_int_equal(store_history_read(store, &known, NULL), ARY_OK);
	expected.known = &known;
	expected.next = known.count;
	struct ary_buf *log = sim_disk_find(&sim.disk, "0.log").bytes;
	uint8_t *line = memmem(log->data, log->size, "\"value\":\"k3\"", 12);
	assert_non_null(line);
	line[10] ^= 1;
	assert_int_equal(ary_history_open(store, NULL, &history, &err), ARY_OK);
	assert_int_equal(ary_history_versions(history, ary_bytes_of("k1"), &page, take_version,
					      &expected, &err),
			 ARY_OK);
	/* That line is one of this key. */
	assert_int_equal(ary_history_versions(history, ary_bytes_of("k0"), &page, take_version,
					      &expected, &err),
			 ARY_CORRUPT);
	ary_history_close(history);
	store_history_release(&known);
	line[10] ^= 1;
	assert_int_equal(ary_compactor_start(store, NULL), ARY_OK);
	assert_int_equal(ary_store_close(store, &err), ARY_OK);
}

TEST(damaged_key_index_found_by_a_query_is_rebuilt)
{
	struct ary_key_index_builder builder = {.count = 0};
	struct ary_pacer pacer = {.due_ns = 0};
	char name[ARY_FILENAME_BYTES], path[2 * ARY_FILENAME_BYTES];

	choices.state = 1;
	open_store();
	write_three_keys();
	ary_compactor_stop(store);
	ary_pacer_init(&pacer);
	(void)ary_key_index_builder_run(&builder, store, &pacer, NULL);
	ary_filename_key_index("0.log", name);
	snprintf(path, sizeof(path), SIM_ARCHIVE "%s", name);
	size_t whole_bytes = sim_disk_find(&sim.disk, path).bytes->size;
	for (int is_cut = 0; is_cut < 2; is_cut++) {
		struct ary_buf *bytes = sim_disk_find(&sim.disk, path).bytes;

		if (is_cut)
			bytes->size /= 2;
		else
			bytes->data[0] ^= 1;
		check_history();
		assert_true(ary_key_index_builder_run(&builder, store, &pacer, NULL) > 0);
		assert_int_equal(sim_disk_find(&sim.disk, path).bytes->size, whole_bytes);
	}
	ary_key_index_builder_release(&builder);
	ary_pacer_release(&pacer);
	assert_int_equal(ary_compactor_start(store, NULL), ARY_OK);
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
}

TEST(one_pass_rebuilds_all_key_indexes_reported_as_damaged)
{
	static const char *const segments[] = {"0.log", "1.log"};
	struct ary_key_index_builder builder = {.count = 0};
	struct ary_pacer pacer = {.due_ns = 0};
	char name[ARY_FILENAME_BYTES], path[2 * ARY_FILENAME_BYTES];

	choices.state = 1;
	options.rotate_bytes = 4096;
	open_store();
	write_three_keys();
	ary_compactor_stop(store);
	ary_pacer_init(&pacer);
	(void)ary_key_index_builder_run(&builder, store, &pacer, NULL);
	for (size_t i = 0; i < 2; i++) {
		ary_filename_key_index(segments[i], name);
		snprintf(path, sizeof(path), SIM_ARCHIVE "%s", name);
		sim_disk_find(&sim.disk, path).bytes->data[0] ^= 1;
	}
	check_history();
	assert_true(ary_key_index_builder_run(&builder, store, &pacer, NULL) > 0);
	/* Without its notes, the builder reads every key index. */
	ary_key_index_builder_release(&builder);
	assert_int_equal(ary_key_index_builder_run(&builder, store, &pacer, NULL), 0);
	ary_key_index_builder_release(&builder);
	ary_pacer_release(&pacer);
	assert_int_equal(ary_compactor_start(store, NULL), ARY_OK);
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
}

TEST(a_store_that_has_become_small_keeps_no_key_index)
{
	struct ary_key_index_builder builder = {.count = 0};
	struct ary_pacer pacer = {.due_ns = 0};

	options.history_ms = 0;
	options.key_index_block_bytes = 64 * 1024;
	open_store();
	write_three_keys();
	ary_compactor_stop(store);
	ary_pacer_init(&pacer);
	(void)ary_key_index_builder_run(&builder, store, &pacer, NULL);
	assert_non_null(builder.notes);
	assert_non_null(sim_disk_find(&sim.disk, SIM_ARCHIVE "0.keys").bytes);

	assert_int_equal(ary_compactor_start(store, NULL), ARY_OK);
	assert_int_equal(compaction_run(store, false).status, ARY_OK);
	ary_compactor_stop(store);
	assert_false(ary_key_index_builder_is_needed(store));
	assert_int_equal(ary_key_index_builder_run(&builder, store, &pacer, NULL), 0);
	assert_null(sim_disk_find(&sim.disk, SIM_ARCHIVE "0.keys").bytes);
	assert_null(builder.notes);
	ary_pacer_release(&pacer);
	assert_int_equal(ary_compactor_start(store, NULL), ARY_OK);
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
}

/* Runs the first pass of a builder, as after a start. Returns how many tables it has built. */
static size_t run_first_pass(void)
{
	struct ary_key_index_builder builder = {.count = 0};
	struct ary_pacer pacer = {.due_ns = 0};

	ary_compactor_stop(store);
	ary_pacer_init(&pacer);
	store->options.scrub = true;
	size_t built = ary_key_index_builder_run(&builder, store, &pacer, NULL);
	store->options.scrub = false;
	ary_key_index_builder_release(&builder);
	ary_pacer_release(&pacer);
	assert_int_equal(ary_compactor_start(store, NULL), ARY_OK);
	return built;
}

/* Leaves a closed store that has indexed 0.log, and then merged it. */
static void merge_indexed_segment(bool is_full)
{
	options.history_ms = 0;
	options.key_index_block_bytes = 64 * 1024;
	options.scrub = false;
	open_store();
	write_three_keys();
	assert_true(run_first_pass() > 0);
	assert_int_equal(compaction_run(store, is_full).status, ARY_OK);
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
}

/* As in a command with --dir, no pass of the builder follows. */
TEST(full_compaction_leaves_no_key_index_with_old_names)
{
	merge_indexed_segment(true);
	assert_null(sim_disk_find(&sim.disk, SIM_ARCHIVE "0.keys").bytes);
}

static void leave_stale_key_index(void)
{
	merge_indexed_segment(false);
	assert_non_null(sim_disk_find(&sim.disk, SIM_ARCHIVE "0.keys").bytes);
}

TEST(small_store_removes_leftover_key_indexes_after_a_restart)
{
	leave_stale_key_index();
	open_store();
	assert_false(ary_key_index_builder_is_needed(store));
	assert_int_equal(run_first_pass(), 0);
	assert_null(sim_disk_find(&sim.disk, SIM_ARCHIVE "0.keys").bytes);
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
}

TEST(a_store_without_room_for_key_indexes_still_removes_stale_ones)
{
	struct fault_env *faults = fault_env_create(&sim.env);

	leave_stale_key_index();
	options.key_index_block_bytes = 1000;
	options.env = fault_env_env(faults);
	open_store();
	assert_true(ary_key_index_builder_is_needed(store));
	fault_env_set_space(faults, 1, UINT64_C(1) << 40);
	assert_int_equal(run_first_pass(), 0);
	assert_null(sim_disk_find(&sim.disk, SIM_ARCHIVE "0.keys").bytes);
	fault_env_reset(faults);
	assert_true(run_first_pass() > 0);
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
	fault_env_destroy(faults);
}
