/* SPDX-License-Identifier: MIT */
/* Promise: the segments and the archive (the folder `history`) together have every change after
 * `since`, after any writes, large values, batches, compactions, restarts and kills, and whichever
 * files somebody has removed from that folder.
 *
 * The test prints its seed; ARYAVARTH_SEED repeats it. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/store/files.h"
#include "lib/store/fixture.h"
#include "lib/store/history.h"
#include "lib/store/large.h"
#include "lib/test.h"
#include "log/filename.h"
#include "store/core/state.h"

EACH(store_test_setup, store_test_teardown);

enum { KEYS = 12, CHANGES_MAX = 4000, ROUNDS = 20, STEPS = 60 };

struct change {
	uint64_t seq;
	uint32_t seed; /* of the value */
	uint32_t size; /* 0: a removal */
	char key[8];
};

struct model {
	struct store_test *test;
	struct sim_random random;
	struct change changes[CHANGES_MAX];
	size_t count;
	uint64_t since_max;
	bool has_value[KEYS];
};

static uint64_t draw(struct model *model, uint64_t below)
{
	return sim_draw(&model->random, below);
}

static void note(struct model *model, unsigned key, uint64_t seq, uint32_t seed, uint32_t size)
{
	assert_true(model->count < CHANGES_MAX);
	struct change *change = &model->changes[model->count++];
	*change = (struct change){.seq = seq, .seed = seed, .size = size};
	snprintf(change->key, sizeof(change->key), "k%u", key);
	model->has_value[key] = size > 0;
}

static struct ary_bytes value_of(uint32_t seed, uint32_t size, uint8_t *out)
{
	for (uint32_t i = 0; i < size; i++)
		out[i] = large_byte(seed, i);
	return (struct ary_bytes){out, size};
}

static void write_one(struct model *model)
{
	struct ary_store *store = model->test->store;
	unsigned key = (unsigned)draw(model, KEYS);
	uint32_t seed = (uint32_t)draw(model, UINT32_MAX);
	uint32_t size = 1 + (uint32_t)draw(model, 100);
	uint8_t value[128];
	char name[8];

	snprintf(name, sizeof(name), "k%u", key);
	if (model->has_value[key] && draw(model, 3) == 0) {
		note(model, key, store_test_remove(model->test, name), 0, 0);
	} else if (draw(model, 5) == 0) {
		size *= 10;
		note(model, key, large_set(store, name, seed, size), seed, size);
	} else {
		struct ary_write write = {.op = ARY_WRITE_SET,
					  .key = ary_bytes_of(name),
					  .value = value_of(seed, size, value)};
		assert_int_equal(ary_store_write(store, &write), ARY_OK);
		note(model, key, write.seq, seed, size);
	}
}

/* Sets two keys at once. */
static void write_batch(struct model *model)
{
	unsigned key = (unsigned)draw(model, KEYS - 1);
	uint32_t seed = (uint32_t)draw(model, UINT32_MAX);
	uint8_t value[8];
	char names[2][8];
	struct ary_write writes[2];

	for (unsigned i = 0; i < 2; i++) {
		snprintf(names[i], sizeof(names[i]), "k%u", key + i);
		writes[i] = (struct ary_write){.op = ARY_WRITE_SET,
					       .key = ary_bytes_of(names[i]),
					       .value = value_of(seed, sizeof(value), value)};
	}
	writes[0].is_batch = true;
	writes[0].batch_next = &writes[1];
	assert_int_equal(ary_store_write(model->test->store, &writes[0]), ARY_OK);
	for (unsigned i = 0; i < 2; i++)
		note(model, key + i, writes[i].seq, seed, sizeof(value));
}

static uint64_t last_seq(struct model *model)
{
	return store_test_stats(model->test).seq;
}

/* Somebody removes a file from the folder. */
static void lose_file(struct model *model)
{
	struct ary_archive_entry entries[64];
	size_t count = store_history_files(model->test->store, entries, 64);
	char name[ARY_FILENAME_BYTES];
	char path[TMPDIR_PATH_BYTES];

	if (count == 0)
		return;
	struct ary_archive_ref ref = entries[draw(model, count < 64 ? count : 64)].ref;
	ary_filename_archive(ref.seq, ref.id, name);
	snprintf(path, sizeof(path), "../" ARY_FILENAME_HISTORY "/%s", name);
	/* The store has not noticed yet that an earlier one is gone. */
	if (!file_exists(model->test->path, path))
		return;
	file_remove(model->test->path, path);
	if (ref.seq > model->since_max)
		model->since_max = ref.seq;
}

static void do_step(struct model *model)
{
	uint64_t kind = draw(model, 100);

	if (kind < 82) {
		write_one(model);
	} else if (kind < 88) {
		write_batch(model);
	} else if (kind < 95) {
		assert_int_equal(store_test_compact(model->test).status, ARY_OK);
	} else if (kind == 95) {
		assert_int_equal(store_test_compact_full(model->test).status, ARY_OK);
		model->since_max = last_seq(model);
	} else if (kind == 96) {
		lose_file(model);
	} else if (kind == 97) {
		store_test_reopen(model->test);
	} else if (kind == 98) {
		store_test_kill(model->test);
		store_test_open(model->test);
	}
}

/* Each change after `since` is there, and no line says anything else. */
static void check_history(struct model *model)
{
	struct store_history known;
	struct ary_buf value = {.size = 0};
	uint8_t expected[1024];
	struct ary_error err;

	if (store_history_read(model->test->store, &known, &err) != ARY_OK)
		fail_msg("%s", err.text);
	assert_true(known.since <= model->since_max);
	for (size_t i = 0; i < model->count; i++) {
		const struct change *change = &model->changes[i];
		const struct store_history_line *line = store_history_find(&known, change->seq);
		if (line == NULL && change->seq <= known.since)
			continue;
		if (line == NULL)
			fail_msg("seq %llu is missing, and the past is known since %llu",
				 (unsigned long long)change->seq, (unsigned long long)known.since);
		assert_true(ary_bytes_equal(line->record.key, ary_bytes_of(change->key)));
		assert_int_equal(line->record.op, change->size > 0 ? ARY_OP_SET : ARY_OP_RM);
		value.size = 0;
		if (change->size == 0 ||
		    (!store_history_value(&known, line, &value) && change->seq <= known.since))
			continue;
		assert_true(ary_bytes_equal(ary_buf_view(&value),
					    value_of(change->seed, change->size, expected)));
	}
	ary_buf_release(&value);
	store_history_release(&known);
}

TEST(history_has_every_change_since_its_oldest_revision_under_random_operations)
{
	struct model *model = calloc(1, sizeof(*model));
	struct store_test *test = *state;

	assert_non_null(model);
	model->test = test;
	model->random.state = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)model->random.state);
	fault_env_skip_syncs(test->faults);
	for (int round = 0; round < ROUNDS; round++) {
		model->count = 0;
		model->since_max = 0;
		memset(model->has_value, 0, sizeof(model->has_value));
		test->options.rotate_bytes = 600 + draw(model, 4000);
		test->options.merge_bytes_max = 600 + draw(model, 8000);
		test->options.part_bytes = 50 + draw(model, 300);
		test->options.tombstone_ms = draw(model, 2) * 86400000;
		store_test_open(test);
		for (int step = 0; step < STEPS * (1 + round % 4); step++) {
			do_step(model);
			if (step % 20 == 0)
				check_history(model);
		}
		check_history(model);
		store_test_reopen(test);
		check_history(model);
		store_test_close(test);
		store_erase(test->path);
	}
	free(model);
}
