/* SPDX-License-Identifier: MIT */
/* Promise: a key table finds every line of a key or a prefix, whatever the keys are, and its false
 * candidates are few or short. A damaged table is refused. ARYAVARTH_SEED repeats a run. */
/* Tier: asan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/sim/env.h"
#include "lib/test.h"
#include "store/history/key_table_writer.h"

enum { LINES_MAX = 3000, KEY_BYTES_MAX = 1100, TEXTS = 30, START = 7, LINE_BYTES = 80 };

struct key {
	size_t size;
	uint8_t bytes[KEY_BYTES_MAX];
};

/* The offset of a line is its number. */
static struct key keys[LINES_MAX];
static size_t count;
static struct sim_env sim;
static struct sim_random choices;
static struct ary_dir *dir;
static struct ary_key_table_writer writer;

static size_t draw(size_t below)
{
	return (size_t)sim_draw(&choices, below);
}

static struct ary_bytes view(const struct key *key)
{
	return (struct ary_bytes){key->bytes, key->size};
}

/* Most keys begin as an earlier one. Some end around the size at which a stub is cut. */
static void draw_key(struct key *out, size_t earlier)
{
	static const uint8_t alphabet[] = {0, 'a', 'b', 0xff};
	size_t size = draw(20) == 0 ? ARY_KEY_TABLE_STUB_BYTES_MAX - 2 + draw(5) : 1 + draw(12);

	*out = earlier > 0 ? keys[draw(earlier)] : (struct key){.size = 0};
	if (out->size > 0 && draw(3) == 0)
		return;
	if (draw(2) == 0)
		size = out->size + 1 < KEY_BYTES_MAX ? out->size + 1 : out->size;
	for (size_t at = out->size - draw(out->size > 3 ? 3 : out->size + 1); at < size; at++)
		out->bytes[at] = alphabet[draw(sizeof(alphabet))];
	out->size = size;
}

static void write_table(size_t run_bytes, size_t page_bytes, size_t line_bytes)
{
	struct ary_file *file = writer.file;

	writer = (struct ary_key_table_writer){.file = file,
					       .offset = START,
					       .run_bytes = run_bytes,
					       .page_bytes = page_bytes};
	for (size_t i = 0; i < count; i++)
		assert_int_equal(ary_key_table_writer_add(&writer, view(&keys[i]), (uint32_t)i,
							  line_bytes + keys[i].size, NULL),
				 ARY_OK);
	assert_int_equal(ary_key_table_writer_end(&writer, NULL), ARY_OK);
	ary_key_table_writer_release(&writer);
}

/* Returns the number of candidates, or SIZE_MAX if the table is damaged. */
static size_t check_find(struct ary_key_table *table, struct ary_bytes text, bool is_prefix)
{
	struct ary_offsets found = {.count = 0};
	enum ary_status status = ary_key_table_find(table, text, is_prefix, &found, NULL);
	size_t at = 0;

	ary_offsets_sort(&found);
	for (size_t i = 0; status == ARY_OK && i < count; i++) {
		bool is_found = at < found.count && found.items[at] == i;

		at += is_found;
		if (is_prefix ? ary_bytes_start_with(view(&keys[i]), text)
			      : ary_bytes_equal(view(&keys[i]), text))
			assert_true(is_found);
	}
	assert_true(status == ARY_OK ? at == found.count : status == ARY_CORRUPT);
	ary_offsets_release(&found);
	return status == ARY_OK ? at : SIZE_MAX;
}

/* As check_find, for a table that is opened just for this. */
static size_t check_once(const char *text, bool is_prefix)
{
	struct ary_key_table *table;

	if (ary_key_table_open(writer.file, START, &writer.layout, &table, NULL) != ARY_OK)
		return SIZE_MAX;
	size_t found = check_find(table, ary_bytes_of(text), is_prefix);

	ary_key_table_close(table);
	return found;
}

static int compare_keys(const void *a, const void *b)
{
	return ary_bytes_compare(view(a), view(b));
}

static int setup(void **state)
{
	(void)state;
	sim_env_init(&sim);
	writer.file = NULL;
	assert_int_equal(ary_dir_open(&sim.env, "store", true, &dir, NULL), ARY_OK);
	assert_int_equal(ary_file_open(dir, "table", ARY_OPEN_CREATE_NEW, &writer.file, NULL),
			 ARY_OK);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	(void)ary_file_close(writer.file, NULL);
	ary_dir_close(dir);
	sim_env_release(&sim);
	return 0;
}

EACH(setup, teardown);

TEST(random_keys_and_prefixes_are_found_in_any_number_of_runs_and_pages)
{
	static struct key texts[TEXTS];

	choices.state = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)choices.state);
	for (unsigned round = 0; round < 150; round += one_in()) {
		struct ary_key_table *table;

		count = draw(draw(5) == 0 ? LINES_MAX : 100);
		for (size_t i = 0; i < count; i++)
			draw_key(&keys[i], i);
		write_table((size_t)1 << draw(22), (size_t)1 << draw(13),
			    (size_t)LINE_BYTES << draw(8));
		for (size_t i = 0; i < TEXTS; i++)
			draw_key(&texts[i], count);
		texts[0].size = 0;
		qsort(texts, TEXTS, sizeof(*texts), compare_keys);
		assert_int_equal(ary_key_table_open(writer.file, START, &writer.layout, &table,
						    NULL),
				 ARY_OK);
		for (size_t i = 0; i < TEXTS; i++)
			assert_true(check_find(table, view(&texts[i]), draw(2) == 0) <= count);
		ary_key_table_close(table);
		for (int i = 0; i < sim.disk.inode_count; i++)
			sim_inode_sync(sim.disk.inodes[i]);
	}
}

static void name_keys(size_t wanted)
{
	count = wanted;
	for (size_t i = 0; i < count; i++)
		keys[i].size = (size_t)snprintf((char *)keys[i].bytes, KEY_BYTES_MAX,
						"tenant/%zu/sessions/%zu", i * 7 % 30, i);
}

TEST(neighbouring_keys_are_no_candidates_if_their_lines_are_long)
{
	name_keys(LINES_MAX);
	write_table(1 << 20, 4096, 1000);
	assert_int_equal(check_once("tenant/17/settings/", true), 0);
	assert_int_equal(check_once("tenant/17/", true), LINES_MAX / 30);
	assert_int_equal(check_once("tenant/7/sessions/1", false), 1);
}

TEST(table_of_short_lines_has_a_tenth_of_their_size_and_few_false_candidates)
{
	name_keys(LINES_MAX);
	write_table(1 << 20, 4096, LINE_BYTES);
	assert_true(ary_key_table_bytes(&writer.layout) < count * (LINE_BYTES + keys[0].size) / 10);
	assert_true(check_once("tenant/17/settings/", true) <= 4);
}

TEST(any_flipped_bit_of_a_table_is_noticed)
{
	name_keys(20);
	write_table(300, 40, LINE_BYTES);
	assert_int_equal(check_once("", true), count);
	struct ary_buf *bytes = sim_disk_entry(&sim.disk, 0).bytes;

	for (size_t at = START; at < bytes->size; at++) {
		bytes->data[at] ^= (uint8_t)(1U << at % 8);
		assert_int_equal(check_once("", true), SIZE_MAX);
		bytes->data[at] ^= (uint8_t)(1U << at % 8);
	}
}
