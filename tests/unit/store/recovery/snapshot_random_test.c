/* SPDX-License-Identifier: MIT */
/* Promise: a start that uses SNAPSHOT makes the same store as one that reads everything, in all
 * that a later compaction or reply depends on. Processes write, upload, expire and compact, and are
 * killed at any time. Now and then an older copy of the segments replaces the present ones, but
 * SNAPSHOT stays.
 *
 * ARYAVARTH_ROUNDS sets how many processes there are. A failure prints its seed, and ARYAVARTH_SEED
 * repeats the choices, but not the timing. */
/* Tier: tsan */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/diag.h"
#include "env/thread.h"
#include "index/expiry_queue.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/core/state.h"
#include "store/core/upload.h"

GROUP(test_print_errors_only, NULL);

enum {
	ROUNDS = 60,
	ROUNDS_OF_STORE = 20,
	TRIES = 50,
	KEYS = 600,
	WRITERS = 3,
	BATCH = 32,
	PART_BYTES = 100,
};

static struct store_test test;
static struct sim_random choices;
static unsigned used;	  /* how many starts used SNAPSHOT */
static unsigned compared; /* how many starts there were */

static uint64_t draw(uint64_t bound)
{
	return sim_draw(&choices, bound);
}

/* ---- The process that is killed ---- */

struct writer {
	struct ary_store *store;
	struct sim_random random;
};

static void upload(struct writer *writer, struct ary_bytes key)
{
	static const uint8_t bytes[PART_BYTES] = {1};
	struct ary_upload *upload = NULL;
	uint64_t parts = 1 + sim_draw(&writer->random, 20);

	if (ary_upload_begin(writer->store, &upload, NULL) != ARY_OK)
		return;
	for (uint64_t i = 0; i < parts; i++) {
		struct ary_write write = {.op = ARY_WRITE_PART,
					  .value = {bytes, PART_BYTES},
					  .upload = upload,
					  .part = i};
		(void)ary_store_write(writer->store, &write);
	}
	struct ary_write write = {.op = ARY_WRITE_SET, .key = key, .upload = upload};
	/* Some are abandoned. */
	if (sim_draw(&writer->random, 5) > 0)
		(void)ary_store_write(writer->store, &write);
	ary_upload_close(upload);
}

static void write_some(struct writer *writer)
{
	static const uint8_t value[300] = {'v'};
	struct ary_write writes[BATCH] = {{.op = ARY_WRITE_SET}};
	char keys[BATCH][16];
	uint64_t first = sim_draw(&writer->random, KEYS);
	size_t count = 1 + sim_draw(&writer->random, BATCH);

	for (size_t i = 0; i < count; i++) {
		uint64_t what = sim_draw(&writer->random, 100);

		snprintf(keys[i], sizeof(keys[i]), "key-%d", (int)((first + i * 7) % KEYS));
		writes[i].op = what < 65 ? ARY_WRITE_SET : ARY_WRITE_REMOVE;
		writes[i].key = ary_bytes_of(keys[i]);
		if (what < 65)
			writes[i].value =
				(struct ary_bytes){value, sim_draw(&writer->random, sizeof(value))};
		if (what < 10)
			writes[i].ttl_ms = 1 + sim_draw(&writer->random, 90);
		writes[i].batch_next = i + 1 < count ? &writes[i + 1] : NULL;
	}
	writes[0].is_batch = count > 1;
	if (sim_draw(&writer->random, 12) == 0)
		(void)ary_store_compact_start(writer->store, sim_draw(&writer->random, 6) == 0);
	if (sim_draw(&writer->random, 8) == 0)
		upload(writer, writes[0].key);
	else
		(void)ary_store_write(writer->store, &writes[0]);
}

/* A read finds out that a value has expired, maybe long before a record says so. */
static void read_one(struct writer *writer)
{
	struct ary_value value;
	char key[16];

	snprintf(key, sizeof(key), "key-%d", (int)sim_draw(&writer->random, KEYS));
	if (ary_store_get(writer->store, ary_bytes_of(key), &value, NULL) == ARY_OK)
		ary_value_release(&value);
}

static void run_writer(void *context)
{
	for (;;) {
		write_some(context);
		read_one(context);
	}
}

static void run_killer(void *context)
{
	usleep(*(const unsigned *)context);
	kill(getpid(), SIGKILL);
}

static void start_thread(void (*run)(void *), void *context)
{
	struct ary_thread *thread = calloc(1, sizeof(*thread));

	if (thread == NULL || ary_thread_start(thread, "worker", run, context, NULL) != ARY_OK)
		_exit(1);
}

/* Writes until it is killed, or is killed during the open. */
static void run_process(void)
{
	struct writer writers[WRITERS];
	unsigned pause_us = (unsigned)draw(100000);
	bool is_early = draw(5) == 0;

	test.options.no_expiry_writes = draw(3) == 0;
	if (is_early)
		start_thread(run_killer, &pause_us);
	if (ary_store_open(&test.options, &test.store, NULL) != ARY_OK)
		_exit(1);
	if (!is_early)
		start_thread(run_killer, &pause_us);
	for (int i = 0; i < WRITERS; i++) {
		writers[i] = (struct writer){test.store, {draw(UINT64_MAX)}};
		start_thread(run_writer, &writers[i]);
	}
	for (;;)
		pause();
}

/* ---- What a start makes ---- */

struct portrait {
	struct ary_store *store;
	struct ary_buf text;
};

static bool draw_key(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	struct portrait *portrait = context;
	struct ary_store *store = portrait->store;
	struct ary_segment *segment = ary_segment_table_ref(&store->segments, entry->location.slot);

	assert_non_null(segment);
	assert_true(ary_buf_append(&portrait->text, key));
	assert_true(ary_buf_printf(&portrait->text, " %llu: %llu.log %llu %u %d\n",
				   (unsigned long long)entry->seq,
				   (unsigned long long)ary_segment_number(segment),
				   (unsigned long long)entry->location.offset, entry->location.size,
				   entry->has_ttl));
	ary_segment_unref(segment);
	return true;
}

static void draw_log(struct portrait *portrait, const struct ary_segment_entry *log)
{
	const uint64_t stats[] = {
		ary_segment_number(log->segment),
		log->base,
		log->cleaned,
		log->crc_digits,
		log->seq_first,
		log->lines,
		log->live_bytes,
		log->tombstone_bytes,
		log->removed_ms,
		log->mark_bytes,
		log->overhead_bytes,
		log->bytes,
		log->merged,
		log->sealed,
		log->is_replicated,
	};

	assert_true(ary_buf_printf(&portrait->text, "log"));
	for (size_t i = 0; i < sizeof(stats) / sizeof(stats[0]); i++)
		assert_true(ary_buf_printf(&portrait->text, " %llu", (unsigned long long)stats[i]));
	assert_true(ary_buf_printf(&portrait->text, "\n"));
}

/* What else a start has found. */
struct found {
	bool has_snapshot;
	uint64_t purged;
};

/* Opens the store at PATH, and returns what a later change depends on. */
static struct ary_buf draw_store(const char *path, struct found *out)
{
	struct ary_store_options options = test.options;
	struct portrait portrait = {.store = NULL};
	struct ary_error err;
	const struct ary_key_range all = {.after = false};

	options.path = path;
	options.no_expiry_writes = true;
	if (ary_store_open(&options, &portrait.store, &err) != ARY_OK)
		fail_msg("round %u: %s: %s", compared, path, err.text);
	struct ary_store *store = portrait.store;

	*out = (struct found){store->has_snapshot, store->purged_seq};
	ary_index_scan(store->index, &all, draw_key, &portrait);
	for (size_t i = 0; i < store->segments.count; i++)
		draw_log(&portrait, store->segments.ordered[i]);
	const uint64_t stats[] = {
		ary_index_count(store->index),
		ary_expiry_queue_count(ary_index_expiry_queue(store->index)),
		store->committer.seq,
		store->committer.seq_stored,
		store->last_ms,
		store->latest_ms,
		store->parts.link_count,
		store->recovered_clean,
		store->recovered_strict,
		store->segments.merges,
	};

	for (size_t i = 0; i < sizeof(stats) / sizeof(stats[0]); i++)
		assert_true(ary_buf_printf(&portrait.text, "%llu ", (unsigned long long)stats[i]));
	portrait.text.data[portrait.text.size - 1] = '\0';
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
	return portrait.text;
}

/* Compares a start of the store with one of a copy that has no SNAPSHOT. */
static void compare_starts(void)
{
	char copy[TMPDIR_PATH_BYTES];
	struct found found;
	struct found expected;

	compared++;
	store_copy(test.path, tmpdir_join(&test.tmpdir, "copy", copy));
	if (file_exists(copy, ARY_FILENAME_SNAPSHOT))
		file_remove(copy, ARY_FILENAME_SNAPSHOT);
	struct ary_buf with = draw_store(test.path, &found);
	struct ary_buf without = draw_store(copy, &expected);

	if (strcmp((const char *)with.data, (const char *)without.data) != 0) {
		file_write(test.path, "../../with", ary_buf_view(&with));
		file_write(test.path, "../../without", ary_buf_view(&without));
		print_message("round %u differs; kept: %s\n", compared, test.tmpdir.path);
		fflush(NULL);
		_exit(1);
	}
	/* After a jump of the seq, the segments state the seq of the Mark, and a running store the
	 * one before it. */
	assert_in_range(found.purged, expected.purged - (expected.purged > 0), expected.purged);
	used += found.has_snapshot;
	ary_buf_release(&with);
	ary_buf_release(&without);
	store_erase(copy);
}

/* ---- The rounds ---- */

static void draw_options(void)
{
	test.options.rotate_bytes = 3000 + draw(7) * 4000;
	test.options.merge_bytes_max = draw(3) > 0 ? 20000 : 200000;
	test.options.preallocate_bytes = draw(2) * 4096;
	test.options.tombstone_ms = draw(2) * 86400000;
	test.options.scrub = draw(4) == 0;
	test.options.part_bytes = PART_BYTES;
	test.options.durability = (enum ary_durability)draw(3);
	test.options.sync_interval_ms = 10;
	test.options.gather_us_max = 0;
	test.options.checkpoint_bytes_min = 1;
	test.options.snapshot_ratio = 0;
}

/* Replaces the present segments by those of an older copy. */
static void return_to(const char *older)
{
	struct ary_buf snapshot = {0};
	bool has_one = file_exists(test.path, ARY_FILENAME_SNAPSHOT);

	if (has_one)
		snapshot = file_read(test.path, ARY_FILENAME_SNAPSHOT);
	store_erase(test.path);
	store_copy(older, test.path);
	if (has_one)
		file_write(test.path, ARY_FILENAME_SNAPSHOT, ary_buf_view(&snapshot));
	ary_buf_release(&snapshot);
}

static void run_round(void)
{
	pid_t pid = fork();
	int status;

	if (pid == 0)
		run_process();
	draw(UINT64_MAX);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGKILL)
		fail_msg("the process ended with %#x", (unsigned)status);
	compare_starts();
}

static void run_store(uint64_t rounds)
{
	char older[TMPDIR_PATH_BYTES];

	store_test_begin(&test);
	test.options.env = ary_env_posix();
	draw_options();
	tmpdir_join(&test.tmpdir, "older", older);
	/* A process may be killed before it has made the folders. */
	store_test_open(&test);
	store_test_close(&test);
	for (uint64_t i = 0; i < rounds; i++) {
		if (i == rounds / 3)
			store_copy(test.path, older);
		if (i == rounds * 2 / 3 && i > rounds / 3)
			return_to(older);
		run_round();
	}
	store_test_end(&test);
}

TEST(start_from_the_hint_file_equals_a_full_replay)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	uint64_t rounds = number_from("ARYAVARTH_ROUNDS", ROUNDS / one_in());

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	choices = (struct sim_random){seed};
	for (uint64_t i = 0; i < rounds; i += ROUNDS_OF_STORE)
		run_store(rounds - i < ROUNDS_OF_STORE ? rounds - i : ROUNDS_OF_STORE);
	/* On a slow host, a few rounds may all be over before one has written a SNAPSHOT. */
	for (int i = 0; used == 0 && i < TRIES; i++)
		run_store(ROUNDS_OF_STORE);
	print_message("%u of %u starts used it\n", used, compared);
	assert_true(used > 0);
}
