/* SPDX-License-Identifier: MIT */
/* Promise: the lines of a batch count only together. If one of them is missing or damaged, the scan
 * ends before the first one, except in a merge, where the field means nothing. */
/* Tier: asan */
#include <string.h>

#include "lib/sim/env.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "log/scan.h"

static struct ary_buf bytes; /* the file to be */
static struct ary_scan_report report;
static struct ary_error error;
static uint64_t seq_visited;

static int teardown(void **state)
{
	(void)state;
	ary_buf_release(&bytes);
	return 0;
}

EACH(NULL, teardown);

static enum ary_status visit(void *context, const struct ary_scan_line *line, struct ary_error *err)
{
	(void)context;
	(void)err;
	assert_true(line->record->seq > seq_visited);
	assert_memory_equal(line->line.data, bytes.data + line->offset, line->line.size);
	seq_visited = line->record->seq;
	return ARY_OK;
}

static enum ary_status scan(void)
{
	struct sim_env sim;
	struct ary_file *file;
	struct ary_dir *dir;
	size_t written;

	seq_visited = 0;
	sim_env_init_durable(&sim);
	assert_int_equal(ary_dir_open(&sim.env, "logs", true, &dir, NULL), ARY_OK);
	assert_int_equal(ary_file_open(dir, "1.log", ARY_OPEN_CREATE_NEW, &file, NULL), ARY_OK);
	assert_int_equal(ary_file_write_at(file, 0, bytes.data, bytes.size, &written, NULL),
			 ARY_OK);
	enum ary_status status = ary_scan(file, "1.log", (struct ary_scan_start){.seq = 0}, visit,
					  NULL, &report, &error);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
	ary_dir_close(dir);
	sim_env_release(&sim);
	return status;
}

static void assert_scan(uint64_t lines, size_t end)
{
	assert_int_equal(scan(), ARY_OK);
	assert_int_equal(report.lines, lines);
	assert_int_equal(report.end, end);
	assert_int_equal(report.torn, end < bytes.size);
}

/* Appends a line of batch LAST; returns where it begins. */
static size_t add(unsigned seq, unsigned last)
{
	size_t offset = bytes.size;

	lines_sealf(&bytes,
		    "{\"seq\":%u,\"time\":1,\"cmd\":\"Set\",\"key\":\"k%u\",\"batch\":%u,"
		    "\"value\":\"v\"",
		    seq, seq, last);
	return offset;
}

TEST(complete_batches_are_visited_in_order)
{
	lines_set(&bytes, 1, -1, "a", "1");
	add(2, 4);
	add(3, 4);
	add(4, 4);
	add(6, 6);
	add(7, 9);
	add(9, 9);
	lines_set(&bytes, 10, -1, "a", "2");
	assert_scan(8, bytes.size);
	assert_int_equal(report.seq_last, 10);
}

TEST(scan_discards_the_whole_batch_if_it_is_truncated_at_any_byte)
{
	lines_set(&bytes, 1, -1, "a", "1");
	size_t first = add(2, 4);
	size_t second = add(3, 4);
	size_t third = add(4, 4);
	for (size_t size = bytes.size; --size > first;) {
		bytes.size = size;
		assert_scan(1, first);
		/* Seqs that were used are not used again. */
		assert_int_equal(report.seq_seen, size >= third ? 3 : size >= second ? 2 : 1);
	}
}

TEST(hole_in_a_batch_discards_the_whole_batch)
{
	lines_set(&bytes, 1, -1, "a", "1");
	size_t first = add(2, 4);
	size_t hole = add(3, 4);
	add(4, 4);
	lines_set(&bytes, 5, (int64_t)first, "a", "2");
	memset(bytes.data + hole, 0, 10);
	assert_scan(1, first);
	assert_int_equal(report.seq_seen, 5);
	/* If a later line confirms the batch, this is damage. */
	lines_set(&bytes, 6, (int64_t)first + 1, "a", "3");
	assert_int_equal(scan(), ARY_CORRUPT);
	assert_non_null(strstr(error.text, "after seq 1 and before seq 4"));
	assert_non_null(strstr(error.text, "the batch up to seq 4 is incomplete"));
	assert_int_equal(report.end, first);
}

TEST(scan_discards_a_batch_interrupted_by_an_unrelated_record)
{
	size_t first = add(2, 4);
	lines_set(&bytes, 3, -1, "a", "1");
	add(4, 4);
	assert_scan(0, first);
	bytes.size = 0;
	first = add(2, 4);
	add(3, 5);
	add(4, 4);
	assert_scan(0, first);
}

TEST(merged_segment_may_contain_a_partial_batch)
{
	lines_sealf(&bytes, "{\"seq\":2,\"time\":1,\"cmd\":\"Base\",\"version\":1,\"log\":1,"
			    "\"base\":0");
	add(3, 7);
	lines_set(&bytes, 9, -1, "a", "1");
	add(12, 14);
	assert_scan(4, bytes.size);
}

/* The scan reads 256 KiB at a time, and goes back for such a batch. */
TEST(batch_longer_than_the_read_buffer_stays_atomic)
{
	enum { LINES = 12, VALUE_BYTES = 60000 };
	struct ary_buf body = {0};

	lines_set(&bytes, 1, -1, "a", "1");
	size_t first = bytes.size;
	for (unsigned i = 0; i < LINES; i++) {
		body.size = 0;
		assert_true(ary_buf_printf(&body,
					   "{\"seq\":%u,\"time\":1,\"cmd\":\"Set\","
					   "\"key\":\"k\",\"batch\":%u,\"value\":\"",
					   2 + i, LINES + 1));
		lines_fill(&body, 'x', VALUE_BYTES);
		lines_fill(&body, '"', 1);
		lines_seal(&bytes, ary_buf_view(&body));
	}
	ary_buf_release(&body);
	size_t end = bytes.size;
	lines_set(&bytes, 100, -1, "a", "2");
	assert_scan(LINES + 2, bytes.size);
	bytes.size = end - 1;
	assert_scan(1, first);
	assert_int_equal(report.seq_seen, LINES);
}
