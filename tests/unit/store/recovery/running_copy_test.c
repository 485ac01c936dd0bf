/* SPDX-License-Identifier: MIT */
/* Promise: whoever copies the files of a running store, one after the other and in any order, gets
 * the store as it was at one point in time during the copy, or a copy that is refused. No removed
 * value comes back.
 *
 * A copier reads a chunk of a file now and then, also in the middle of compactions, while keys are
 * written and removed and the store is closed and opened. What happens is drawn at random. The test
 * prints the seed, and ARYAVARTH_SEED repeats the choices. */
/* Tier: tsan_soak */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "env/thread.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/log_keys.h"
#include "lib/test.h"
#include "store/salvage/salvage.h"

enum { ROUNDS = 200, STEPS = 150, MEANWHILE = 8, KEYS = 24, FILES_MAX = 64, NAME_BYTES = 32 };

/* The number of the write that gave each key its value; 0: it has none. */
struct state {
	int values[KEYS];
};

/* A copy that is being made, of one file at a time. */
struct copier {
	struct ary_mutex lock;
	struct sim_random random;
	char path[TMPDIR_PATH_BYTES]; /* of the copy */
	char names[FILES_MAX][NAME_BYTES];
	int count;
	int next;
	int file;	      /* the open one; -1: none */
	struct ary_buf bytes; /* what was read of it */
	unsigned pause;	      /* a chunk is read at one of this many calls */
	int passes;	      /* still to come; the copy of an earlier one is kept */
	bool is_done;
	int first; /* the number of the last write before the last pass */
};

static struct store_test store;
static struct copier copier;
static struct state states[STEPS + 1]; /* after each write */
static int writes;		       /* that were begun */

/* ---- Writes ---- */

static const char *key_of(int i, char out[NAME_BYTES])
{
	snprintf(out, NAME_BYTES, "key%d", i);
	return out;
}

static void write_one(struct sim_random *random)
{
	char name[NAME_BYTES];
	char value[128];
	int key = (int)sim_draw(random, KEYS);
	bool removes = sim_draw(random, 3) == 0 && states[writes].values[key] != 0;

	ary_mutex_lock(&copier.lock);
	states[writes + 1] = states[writes];
	writes++;
	states[writes].values[key] = removes ? 0 : writes;
	ary_mutex_unlock(&copier.lock);
	snprintf(value, sizeof(value), "%d %0*d", writes, (int)sim_draw(random, 100) + 1, 0);
	assert_int_equal(store_test_write(&store, key_of(key, name), removes ? NULL : value),
			 ARY_OK);
}

/* ---- The copier ---- */

static void list_files(const char *path)
{
	char logs[TMPDIR_PATH_BYTES + 8];

	copier.count = 0;
	copier.next = 0;
	snprintf(logs, sizeof(logs), "%s/logs", path);
	DIR *dir = opendir(logs);
	assert_non_null(dir);
	for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
		if (entry->d_name[0] != '.')
			snprintf(copier.names[copier.count++], NAME_BYTES, "%.31s", entry->d_name);
		assert_true(copier.count < FILES_MAX - 2);
	}
	closedir(dir);
	snprintf(copier.names[copier.count++], NAME_BYTES, "../WATERMARK");
	for (int i = copier.count; i > 1; i--) {
		char name[NAME_BYTES];
		int other = (int)sim_draw(&copier.random, (uint64_t)i);
		memcpy(name, copier.names[i - 1], NAME_BYTES);
		memcpy(copier.names[i - 1], copier.names[other], NAME_BYTES);
		memcpy(copier.names[other], name, NAME_BYTES);
	}
}

static void open_next(void)
{
	char path[TMPDIR_PATH_BYTES + NAME_BYTES + 8];

	snprintf(path, sizeof(path), "%s/logs/%s", store.path, copier.names[copier.next]);
	copier.file = open(path, O_RDONLY | O_CLOEXEC);
	if (copier.file < 0 && errno != ENOENT)
		fail_msg("cannot open %s", path);
	copier.next += copier.file < 0;
}

/* Reads a chunk of the open file, at least as large as WATERMARK. At the end of the file, adds it
 * to the copy. */
static void read_chunk(void)
{
	size_t size = 512 + (size_t)sim_draw(&copier.random, 4000);

	assert_true(ary_buf_reserve(&copier.bytes, size));
	ssize_t got = read(copier.file, copier.bytes.data + copier.bytes.size, size);
	assert_true(got >= 0);
	copier.bytes.size += (size_t)got;
	if (got > 0)
		return;
	file_write(copier.path, copier.names[copier.next++], ary_buf_view(&copier.bytes));
	copier.bytes.size = 0;
	close(copier.file);
	copier.file = -1;
}

static void copy_on(void)
{
	if (copier.is_done)
		return;
	if (copier.next == copier.count) {
		copier.is_done = copier.passes == 0;
		if (copier.is_done)
			return;
		copier.passes--;
		copier.first = writes > 0 ? writes - 1 : 0;
		list_files(store.path);
	} else if (copier.file < 0) {
		open_next();
	} else {
		read_chunk();
	}
}

/* A fault_hook. A compaction must not be relied upon to know the writes that come while it runs. */
static void before_call(void *context, enum fault_kind kind, const char *name)
{
	if (kind > FAULT_KINDS)
		return;
	if (kind == FAULT_FILE_CREATE && strstr(name, ".log.tmp") != NULL) {
		for (int i = 0; i < MEANWHILE && writes < STEPS; i++)
			write_one(context);
	}
	ary_mutex_lock(&copier.lock);
	if (sim_draw(&copier.random, copier.pause) == 0)
		copy_on();
	ary_mutex_unlock(&copier.lock);
}

static void begin_copy(void)
{
	char logs[TMPDIR_PATH_BYTES + 8];

	copier.count = copier.next = copier.first = 0;
	copier.file = -1;
	copier.is_done = false;
	copier.passes = 1 + (int)sim_draw(&copier.random, 2);
	copier.pause = 1 + (unsigned)sim_draw(&copier.random, 24);
	tmpdir_join(&store.tmpdir, "copy", copier.path);
	snprintf(logs, sizeof(logs), "%s/logs", copier.path);
	assert_int_equal(mkdir(copier.path, 0700), 0);
	assert_int_equal(mkdir(logs, 0700), 0);
}

/* ---- The running store ---- */

static void run_store(struct sim_random *random)
{
	writes = 0;
	store_test_open(&store);
	fault_env_set_hook(store.faults, before_call, random);
	while (writes < STEPS) {
		uint64_t what = sim_draw(random, 100);
		if (what < 3)
			assert_int_equal(store_test_compact_full(&store).status, ARY_OK);
		else if (what < 6)
			assert_int_equal(store_test_compact(&store).status, ARY_OK);
		else if (what < 7)
			store_test_reopen(&store);
		else
			write_one(random);
	}
	fault_env_set_hook(store.faults, NULL, NULL);
	while (!copier.is_done)
		copy_on();
	store_test_close(&store);
}

/* ---- What the copy is ---- */

static void read_state(struct store_test *copy, struct state *out)
{
	for (int i = 0; i < KEYS; i++) {
		char name[NAME_BYTES];
		struct ary_value got;

		out->values[i] = 0;
		if (ary_store_get(copy->store, ary_bytes_of(key_of(i, name)), &got, NULL) != ARY_OK)
			continue;
		out->values[i] = (int)strtol((const char *)got.value.data, NULL, 10);
		ary_value_release(&got);
	}
}

static void expect_point_in_time(struct store_test *copy)
{
	struct state state;

	read_state(copy, &state);
	for (int i = copier.first; i <= writes; i++) {
		if (memcmp(&state, &states[i], sizeof(state)) == 0)
			return;
	}
	fail_msg("%s is the store at no moment from write %d on", copier.path, copier.first);
}

/* Whether the copy opens. */
static bool check_copy(void)
{
	struct store_test copy = store;
	struct ary_verify_report report;
	struct ary_error err;

	copy.options.env = ary_env_posix();
	copy.options.path = copier.path;
	snprintf(copy.path, sizeof(copy.path), "%s", copier.path);
	assert_int_equal(store_test_verify(&copy, &report, &err), ARY_OK);
	enum ary_status status = store_test_try_open(&copy, &err);
	assert_int_equal(status, report.bad_segments > 0 ? ARY_CORRUPT : ARY_OK);
	if (status != ARY_OK)
		return false;
	expect_point_in_time(&copy);
	assert_int_equal(store_test_compact_full(&copy).status, ARY_OK);
	store_test_reopen(&copy);
	expect_point_in_time(&copy);
	store_test_close(&copy);
	return true;
}

TEST(copy_of_a_running_store_is_the_store_at_one_point_in_time_or_refused)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	/* About two copies in five are whole. With fewer rounds, chance could make none whole. */
	unsigned rounds = ROUNDS / (one_in() < 5 ? one_in() : 5);
	unsigned opened = 0;

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	for (unsigned i = 0; i < rounds; i++) {
		struct sim_random random = {seed + i};

		copier.random = (struct sim_random){~random.state};
		store.options.rotate_bytes = 300 + sim_draw(&random, 3000);
		store.options.merge_bytes_max = 300 + sim_draw(&random, 6000);
		store.options.checkpoint_bytes_min = sim_draw(&random, 2) * LISTED_BYTES_MIN;
		begin_copy();
		run_store(&random);
		opened += check_copy();
		store_erase(copier.path);
		store_erase(store.path);
	}
	print_message("%u of %u copies were whole\n", opened, rounds);
	assert_in_range(opened, 1, rounds - 1);
}

/* ---- Copies that are known to mix two points in time ---- */

static const char *beside(const char *name, char out[TMPDIR_PATH_BYTES])
{
	return tmpdir_join(&store.tmpdir, name, out);
}

/* Copies the segments as they are now, but takes segment NAME from the copy "before". The result
 * must be refused with WORDS. */
static void expect_mixture_refused(const char *name, const char *const words[3])
{
	struct store_test copy = store;
	char before[TMPDIR_PATH_BYTES];

	copy.store = NULL;
	copy.options.path = beside("after", copy.path);
	store_copy(store.path, copy.path);
	struct ary_buf old = file_read(beside("before", before), name);
	file_write(copy.path, name, ary_buf_view(&old));
	ary_buf_release(&old);
	store_test_expect_refusal(&copy, ARY_CORRUPT, words);
}

static void note_loss(void *context, const struct ary_loss *loss)
{
	bool *is_mixed = context;

	*is_mixed = *is_mixed || loss->kind == ARY_LOSS_MIXED;
}

/* Salvages the copy, which has one loss. Returns whether that is a mixture. */
static bool salvage_finds_mixture(void)
{
	char from[TMPDIR_PATH_BYTES];
	char to[TMPDIR_PATH_BYTES];
	bool is_mixed = false;
	struct ary_salvage_report report;
	const struct ary_salvage_options options = {
		.env = ary_env_posix(),
		.path = beside("after", from),
		.new_path = beside("salvaged", to),
		.rotate_bytes = 1 << 20,
		.lost = note_loss,
		.context = &is_mixed,
	};

	assert_int_equal(ary_salvage_store(&options, &report, NULL), ARY_OK);
	assert_int_equal(report.losses, 1);
	return is_mixed;
}

TEST(copy_mixing_an_old_segment_with_newer_merges_is_refused)
{
	char before[TMPDIR_PATH_BYTES];

	logs_begin(&store);
	int a = logs_fill(&store, 'a');
	int b = logs_fill(&store, 'b');
	logs_remove(&store, 'a', 1, a);
	logs_fill(&store, 'c');
	store_copy(store.path, beside("before", before));
	assert_int_equal(store_test_compact_full(&store).status, ARY_OK);
	assert_int_equal(logs_count_text(&store, "\"cmd\":\"Rm\""), 0);
	logs_expect(&store, 'b', 0, b, logs_value);
	expect_mixture_refused("0.log", (const char *const[3]){"copy", "deleted keys"});
	assert_true(salvage_finds_mixture());
}

TEST(salvage_does_not_mistake_a_missing_segment_for_an_inconsistent_copy)
{
	char after[TMPDIR_PATH_BYTES];

	logs_begin(&store);
	int a = logs_fill(&store, 'a');
	logs_fill(&store, 'b');
	logs_remove(&store, 'a', 1, a);
	logs_fill(&store, 'c');
	assert_int_equal(store_test_compact_full(&store).status, ARY_OK);
	store_copy(store.path, beside("after", after));
	file_remove(after, "0.log");
	assert_false(salvage_finds_mixture());
}

static int last_log(void)
{
	char name[NAME_BYTES];
	int last = 0;

	for (int i = 0; i < LOGS_NUMBER_MAX; i++) {
		snprintf(name, sizeof(name), "%d.log", i);
		last = file_exists(store.path, name) ? i : last;
	}
	return last;
}

static void write_meanwhile(void *context, enum fault_kind kind, const char *name)
{
	char before[TMPDIR_PATH_BYTES];

	(void)context;
	if (kind != FAULT_FILE_CREATE || strstr(name, ".log.tmp") == NULL)
		return;
	fault_env_set_hook(store.faults, NULL, NULL);
	store_copy(store.path, beside("before", before));
	logs_set(&store, 'a', 0, 2);
}

/* The merge drops values that were replaced after it had begun. */
TEST(copy_whose_last_segment_predates_a_merge_is_refused)
{
	logs_begin(&store);
	int a = logs_fill(&store, 'a');
	store_test_set(&store, "last", "");
	logs_set(&store, 'a', 2, a);
	logs_fill(&store, 'b');
	store_test_set(&store, "last", "");
	fault_env_set_hook(store.faults, write_meanwhile, NULL);
	assert_int_equal(store_test_compact(&store).status, ARY_OK);
	logs_expect(&store, 'a', 0, a, logs_value);
	char name[NAME_BYTES];
	snprintf(name, sizeof(name), "%d.log", last_log());
	expect_mixture_refused(name, (const char *const[3]){"lines after it are gone"});
}

static int setup(void **state)
{
	(void)state;
	store_test_begin(&store);
	fault_env_skip_syncs(store.faults);
	store.options.tombstone_ms = 0;
	store.options.watermark_interval_ms = 0;
	ary_mutex_init(&copier.lock);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	store_test_end(&store);
	ary_buf_release(&copier.bytes);
	ary_mutex_release(&copier.lock);
	return 0;
}

EACH(setup, teardown);
