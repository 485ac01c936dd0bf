/* SPDX-License-Identifier: MIT */
/* Promise: whatever damages a store has, salvaging it finds every intact line. The new store has
 * those with data, byte for byte, except values that lack parts. It opens, and each key has its
 * newest intact value, also after a compaction. Each lost line is in the list.
 *
 * ARYAVARTH_SALVAGES sets how many stores are damaged. A failure prints its seed, and
 * ARYAVARTH_SEED repeats it. */
/* Tier: tsan_soak */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/diag.h"
#include "lib/crash/damage.h"
#include "lib/crash/damage_store.h"
#include "lib/settings.h"
#include "lib/sim/fault_env.h"
#include "lib/sim/thread_use.h"
#include "lib/store/compaction.h"
#include "lib/store/files.h"
#include "lib/test.h"
#include "lib/tmpdir.h"
#include "log/filename.h"
#include "store/salvage/salvage.h"

GROUP(test_print_errors_only, NULL);

enum { SALVAGES = SANITIZED ? 50 : 1000, DAMAGES_MAX = 4, LINES_MAX = 4000, LOSSES_MAX = 500 };

/* A line of the store before the damage. */
struct line {
	const char *log; /* the name of its file */
	size_t offset;
	struct ary_bytes bytes;
	struct ary_record record; /* its key borrows from the line */
	bool is_intact;
	bool is_wanted; /* in the new store */
};

struct salvage_case {
	uint64_t seed;
	struct damage_store store;
	struct sim_disk whole;
	struct sim_disk damaged;
	struct line lines[LINES_MAX];
	size_t line_count;
	struct ary_loss losses[LOSSES_MAX];
	size_t loss_count;
	uint64_t logs_max;	  /* the most segments that a new store had */
	struct fault_env *faults; /* only skips syncs */
	struct tmpdir tmpdir;
	char path[TMPDIR_PATH_BYTES];
	char new_path[TMPDIR_PATH_BYTES];
};

#define GIVE_UP(c, ...) \
	do { \
		print_message("ARYAVARTH_SEED=%llu: ", (unsigned long long)(c)->seed); \
		fail_msg(__VA_ARGS__); \
	} while (false)

/* ---- What was written, and what is left of it ---- */

/* Whether all bytes of LINE but its newline are still where they were. */
static bool is_left(const struct line *line, const struct sim_disk *damaged)
{
	const struct ary_buf *log = sim_disk_find(damaged, line->log).bytes;
	size_t size = line->bytes.size - 1;

	return log != NULL && log->size >= line->offset + size &&
	       memcmp(log->data + line->offset, line->bytes.data, size) == 0;
}

static void add_lines(struct salvage_case *c, struct sim_entry log)
{
	size_t at = 0;

	while (at < log.bytes->size && log.bytes->data[at] != '\n') {
		const uint8_t *start = log.bytes->data + at;
		const uint8_t *newline = memchr(start, '\n', log.bytes->size - at);
		struct line *line = &c->lines[c->line_count++];
		struct ary_buf scratch = {0};

		assert_true(c->line_count < LINES_MAX);
		assert_non_null(newline);
		*line = (struct line){.log = log.name,
				      .offset = at,
				      .bytes = {start, (size_t)(newline - start) + 1}};
		/* The keys of the oracle are plain, and so borrow from the line. */
		assert_int_equal(ary_record_decode_head(line->bytes, &scratch, &line->record, NULL),
				 ARY_OK);
		ary_buf_release(&scratch);
		line->is_intact = is_left(line, &c->damaged);
		at += line->bytes.size;
	}
}

static bool is_change(const struct ary_record *record)
{
	return record->op == ARY_OP_SET || record->op == ARY_OP_RM || record->op == ARY_OP_EXPIRE;
}

static bool has_data(const struct ary_record *record)
{
	return is_change(record) || record->op == ARY_OP_PART;
}

/* How many parts of LARGE are intact. */
static uint64_t count_parts(const struct salvage_case *c, const struct ary_record_large *large)
{
	uint64_t count = 0;

	for (size_t i = 0; i < c->line_count; i++) {
		const struct line *line = &c->lines[i];
		count += line->is_intact && line->record.op == ARY_OP_PART &&
			 line->record.upload == large->upload;
	}
	return count;
}

static void find_lines(struct salvage_case *c)
{
	uint64_t number;

	c->line_count = 0;
	for (size_t i = 0; i < c->whole.cache.count; i++) {
		struct sim_entry file = sim_disk_entry(&c->whole, i);
		if (!sim_name_outer(file.name) &&
		    ary_filename_parse(file.name, &number) == ARY_FILENAME_SEGMENT)
			add_lines(c, file);
	}
	for (size_t i = 0; i < c->line_count; i++) {
		struct line *line = &c->lines[i];
		const struct ary_record_large *large = &line->record.large;
		line->is_wanted = line->is_intact && has_data(&line->record) &&
				  (large->count == 0 || count_parts(c, large) == large->count);
	}
}

/* Returns the seq of the value that KEY keeps: that of its newest wanted line. 0: it has none. */
static uint64_t seq_kept(const struct salvage_case *c, struct ary_bytes key)
{
	const struct ary_record *newest = NULL;

	for (size_t i = 0; i < c->line_count; i++) {
		const struct ary_record *record = &c->lines[i].record;
		if (c->lines[i].is_wanted && is_change(record) &&
		    ary_bytes_equal(record->key, key) &&
		    (newest == NULL || newest->seq < record->seq))
			newest = record;
	}
	/* The oracle's values have expired at once, or never do. */
	bool is_there = newest != NULL && newest->op == ARY_OP_SET &&
			newest->attributes.expires_ms == 0;

	return is_there ? newest->seq : 0;
}

/* ---- The new store ---- */

/* Returns all segments of the new store, one after the other, and how many there are. Returns
 * owned. */
static struct ary_buf read_new_logs(const struct salvage_case *c, uint64_t *count_out)
{
	struct ary_buf all = {0};
	char name[ARY_FILENAME_BYTES];
	uint64_t count = 0;

	for (ary_filename_segment(0, name); file_exists(c->new_path, name);
	     ary_filename_segment(count, name)) {
		struct ary_buf log = file_read(c->new_path, name);
		assert_true(ary_buf_append(&all, ary_buf_view(&log)));
		ary_buf_release(&log);
		count++;
	}
	*count_out = count;
	return all;
}

/* It has the wanted lines, and no others with data. */
static void check_lines(struct salvage_case *c)
{
	uint64_t logs;
	struct ary_buf log = read_new_logs(c, &logs);
	uint64_t lines = line_count(ary_buf_view(&log));
	size_t wanted = 0;

	for (size_t i = 0; i < c->line_count; i++) {
		const struct line *line = &c->lines[i];
		if (!has_data(&line->record))
			continue;
		bool is_there = log.data != NULL && memmem(log.data, log.size, line->bytes.data,
							   line->bytes.size) != NULL;
		wanted += line->is_wanted;
		if (is_there != line->is_wanted)
			GIVE_UP(c, "the line with seq %llu %s in the new store",
				(unsigned long long)line->record.seq, is_there ? "is" : "is not");
	}
	if (logs > c->logs_max)
		c->logs_max = logs;
	/* The first line of a segment and its Seal are its own, and a Mark states the latest
	 * time. */
	wanted += 2 * logs + 1;
	if (lines != wanted)
		GIVE_UP(c, "the new store has %llu lines instead of %zu", (unsigned long long)lines,
			wanted);
	ary_buf_release(&log);
}

/* Each key has its value, or none. */
static void check_keys(struct salvage_case *c, struct ary_store *store)
{
	char name[ORACLE_KEY_BYTES];

	for (unsigned number = 0; number < ORACLE_KEYS; number++) {
		struct ary_bytes key = oracle_key(number, name);
		uint64_t wanted = seq_kept(c, key);
		struct ary_value value;
		struct ary_error err;
		enum ary_status status = ary_store_get(store, key, &value, &err);
		if (status != (wanted > 0 ? ARY_OK : ARY_NOT_FOUND))
			GIVE_UP(c, "%s has status %d, and seq %llu is wanted", name, (int)status,
				(unsigned long long)wanted);
		if (status != ARY_OK)
			continue;
		assert_int_equal(value.seq, wanted);
		ary_value_release(&value);
	}
}

/* It opens, and its values have their seqs. Compactions bring nothing back. */
static void check_values(struct salvage_case *c)
{
	struct ary_store_options options;
	struct ary_store *store;
	struct ary_error err;

	ary_store_options_default(&options);
	options.env = fault_env_env(c->faults);
	options.path = c->new_path;
	options.compact_stale_bytes = 0;
	options.tombstone_ms = 0;
	/* So that some segments are merged, and others stay as they are. */
	options.merge_bytes_max = 1000;
	for (int round = 0; round < 2; round++) {
		if (ary_store_open(&options, &store, &err) != ARY_OK)
			GIVE_UP(c, "the new store does not open: %s", err.text);
		check_keys(c, store);
		assert_int_equal(compaction_run(store, c->seed % 3 == 0).status, ARY_OK);
		assert_int_equal(ary_store_close(store, NULL), ARY_OK);
	}
}

/* ---- The list ---- */

static void note_loss(void *context, const struct ary_loss *loss)
{
	struct salvage_case *c = context;

	assert_true(c->loss_count < LOSSES_MAX);
	c->losses[c->loss_count++] = *loss;
}

/* Whether the list says that a line with SEQ may be lost. If the lines around a damaged range are
 * not where they belong, the list says that it is unknown which lines were there. */
static bool is_listed(const struct salvage_case *c, uint64_t seq)
{
	for (size_t i = 0; i < c->loss_count; i++) {
		const struct ary_loss *loss = &c->losses[i];
		bool is_unknown = loss->seq_before > 0 && loss->seq_before <= loss->seq_after;
		bool is_around = loss->seq_after < seq &&
				 (loss->seq_before == 0 || loss->seq_before > seq);
		if ((loss->kind == ARY_LOSS_BYTES || loss->kind == ARY_LOSS_SEGMENTS) &&
		    (is_unknown || is_around))
			return true;
	}
	return false;
}

/* Whether the file NAME is as it was. */
static bool is_same(const struct salvage_case *c, const char *name)
{
	const struct ary_buf *before = sim_disk_find(&c->whole, name).bytes;
	const struct ary_buf *after = sim_disk_find(&c->damaged, name).bytes;

	return before != NULL && after != NULL &&
	       ary_bytes_equal(ary_buf_view(before), ary_buf_view(after));
}

/* If the damage has hit no segment, the list is empty. */
static void check_empty(const struct salvage_case *c)
{
	for (size_t i = 0; i < c->whole.cache.count; i++) {
		struct sim_entry file = sim_disk_entry(&c->whole, i);
		if (!sim_name_outer(file.name) && !is_same(c, file.name))
			return;
	}
	if (c->loss_count > 0)
		GIVE_UP(c, "a loss is listed, and there is none: kind %d, log %llu, byte %llu",
			(int)c->losses[0].kind, (unsigned long long)c->losses[0].segment,
			(unsigned long long)c->losses[0].offset);
}

static void check_list(const struct salvage_case *c)
{
	bool has_watermark = is_same(c, SIM_OUTER ARY_FILENAME_WATERMARK);
	uint64_t seq_left = 0;

	check_empty(c);
	for (size_t i = 0; i < c->line_count; i++)
		if (c->lines[i].is_intact && c->lines[i].record.seq > seq_left)
			seq_left = c->lines[i].record.seq;
	for (size_t i = 0; i < c->line_count; i++) {
		const struct ary_record *record = &c->lines[i].record;
		/* Nothing else knows of lines that are cut off at the end of all. */
		bool is_known = record->seq < seq_left || has_watermark;
		if (!c->lines[i].is_intact && has_data(record) && is_known &&
		    !is_listed(c, record->seq))
			GIVE_UP(c, "seq %llu is lost, and not listed",
				(unsigned long long)record->seq);
	}
}

/* ---- One store ---- */

static void write_files(struct salvage_case *c)
{
	char logs[TMPDIR_PATH_BYTES];
	struct ary_dir *dir;

	for (int i = 0; i < 2; i++) {
		const char *path = i == 0 ? c->path : tmpdir_join(&c->tmpdir, "old/logs", logs);
		assert_int_equal(ary_dir_open(ary_env_posix(), path, true, &dir, NULL), ARY_OK);
		ary_dir_close(dir);
	}
	for (size_t i = 0; i < c->damaged.cache.count; i++) {
		struct sim_entry file = sim_disk_entry(&c->damaged, i);
		file_write(c->path, file.name, ary_buf_view(file.bytes));
	}
}

static void salvage(struct salvage_case *c)
{
	const struct ary_salvage_options options = {
		.env = fault_env_env(c->faults),
		.path = c->path,
		.new_path = c->new_path,
		.rotate_bytes = c->seed % 2 == 0 ? 1000 : UINT64_C(1) << 30,
		.lost = note_loss,
		.context = c,
	};
	struct ary_salvage_report report;
	struct ary_error err;

	write_files(c);
	uint64_t sum = store_sum(c->path);
	c->loss_count = 0;
	if (ary_salvage_store(&options, &report, &err) != ARY_OK)
		GIVE_UP(c, "%s", err.text);
	assert_int_equal(store_sum(c->path), sum);
	check_lines(c);
	check_values(c);
	check_list(c);
	store_erase(c->path);
	store_erase(c->new_path);
}

static bool has_bytes(const struct sim_disk *disk)
{
	size_t bytes = 0;

	for (size_t i = 0; i < disk->cache.count; i++)
		bytes += sim_disk_entry(disk, i).bytes->size;
	return bytes > 0;
}

/* Overwrites the end of a line and its newline. So nothing shows where the next one begins. */
static void wipe_line_end(struct sim_disk *disk, struct sim_random *random)
{
	struct sim_entry file = sim_disk_entry(disk, sim_draw(random, disk->cache.count));
	uint8_t filling = sim_draw(random, 2) == 0 ? 0 : 'x';

	if (file.bytes->size == 0)
		return;
	uint8_t *start = file.bytes->data + sim_draw(random, file.bytes->size);
	size_t left = (size_t)(file.bytes->data + file.bytes->size - start);
	const uint8_t *newline = memchr(start, '\n', left);
	memset(start, filling, newline == NULL ? left : (size_t)(newline - start) + 1);
}

static void damage_some(struct sim_disk *disk, struct sim_random *random)
{
	uint64_t damages = 1 + sim_draw(random, DAMAGES_MAX);
	struct damage damage;

	for (uint64_t i = 0; i < damages && has_bytes(disk); i++) {
		if (sim_draw(random, 4) == 0)
			wipe_line_end(disk, random);
		else
			damage_do(disk, DAMAGE_KINDS, random, &damage);
	}
}

/* Returns a whole sector of a segment, or NULL if no segment was found that has one. */
static uint8_t *draw_sector(struct sim_disk *disk, struct sim_random *random)
{
	for (int i = 0; i < 100; i++) {
		struct sim_entry file = sim_disk_entry(disk, sim_draw(random, disk->cache.count));
		size_t sectors = file.bytes->size / DAMAGE_SECTOR_BYTES;
		if (sectors > 0 && !sim_name_outer(file.name))
			return file.bytes->data + sim_draw(random, sectors) * DAMAGE_SECTOR_BYTES;
	}
	return NULL;
}

/* Writes a sector of a segment to a wrong location. */
static void misplace(struct sim_disk *disk, struct sim_random *random)
{
	const uint8_t *from = draw_sector(disk, random);
	uint8_t *to = draw_sector(disk, random);

	if (from != NULL && to != NULL)
		memmove(to, from, DAMAGE_SECTOR_BYTES);
}

/* Damages the store of SEED by DO_DAMAGE, and salvages it. Returns whether a line was lost. */
static bool try_store(struct salvage_case *c, uint64_t seed,
		      void (*do_damage)(struct sim_disk *, struct sim_random *))
{
	struct sim_random random = {seed};
	enum damage_shutdown shutdown_kind = (enum damage_shutdown)sim_draw(&random, DAMAGE_KILLED);

	c->seed = seed;
	damage_store_begin(&c->store, sim_draw(&random, UINT64_MAX), shutdown_kind);
	damage_store_end(&c->store, shutdown_kind, &c->whole);
	sim_disk_copy(&c->whole, &c->damaged);
	do_damage(&c->damaged, &random);
	find_lines(c);
	salvage(c);
	sim_disk_release(&c->whole);
	sim_disk_release(&c->damaged);
	return c->loss_count > 0;
}

/* Tries STORES of them. */
static void try_stores(uint64_t stores, void (*do_damage)(struct sim_disk *, struct sim_random *))
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000000);
	static struct salvage_case c;
	uint64_t lossy = 0;

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	c.faults = fault_env_create(ary_env_posix());
	fault_env_skip_syncs(c.faults);
	tmpdir_create(&c.tmpdir);
	tmpdir_join(&c.tmpdir, "old", c.path);
	tmpdir_join(&c.tmpdir, "new", c.new_path);
	for (uint64_t i = 0; i < stores; i++)
		lossy += try_store(&c, seed + i, do_damage);
	tmpdir_remove(&c.tmpdir);
	fault_env_destroy(c.faults);
	print_message("%llu stores, %llu of them with losses\n", (unsigned long long)stores,
		      (unsigned long long)lossy);
	assert_true(stores < 50 || (lossy > stores / 2 && c.logs_max > 1));
}

TEST(salvage_of_randomly_damaged_stores_recovers_every_intact_record)
{
	try_stores(number_from("ARYAVARTH_SALVAGES", SALVAGES / one_in()), damage_some);
}

TEST(salvage_recovers_intact_records_despite_a_misplaced_disk_sector)
{
	try_stores(number_from("ARYAVARTH_SALVAGES", SALVAGES / one_in()) / 4, misplace);
}
