/* SPDX-License-Identifier: MIT */
/* Promise: a file hands out only mapped pages that are read often and are in the page cache. */
/* Tier: asan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "env/env.h"
#include "env/mapped_copy.h"
#include "env/thread.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

enum { PAGES = 100, CHUNK_PAGES = 64, HOT_READS = 16, READ_BYTES = 300 };

static struct tmpdir tmpdir;
static struct ary_dir *dir;
static struct ary_file *file;
static size_t page;
static bool is_odd_page_cold;

int mincore(void *start, size_t bytes, unsigned char *states)
{
	int result = (int)syscall(SYS_mincore, start, bytes, states);

	for (size_t i = 1; is_odd_page_cold && i < bytes / page; i += 2)
		states[i] = 0;
	return result;
}

static uint8_t byte_at(size_t offset)
{
	return (uint8_t)(offset * 7 + offset / page + 1);
}

static void write_range(size_t from, size_t to)
{
	uint8_t *bytes = test_malloc(to - from);
	size_t written;

	for (size_t i = from; i < to; i++)
		bytes[i - from] = byte_at(i);
	assert_int_equal(ary_file_write_at(file, from, bytes, to - from, &written, NULL), ARY_OK);
	test_free(bytes);
}

static int set_up(void **state)
{
	(void)state;
	if (SIZE_MAX <= UINT32_MAX)
		exit(77);
	page = (size_t)sysconf(_SC_PAGESIZE);
	is_odd_page_cold = false;
	tmpdir_create(&tmpdir);
	assert_int_equal(ary_dir_open(ary_env_posix(), tmpdir.path, false, &dir, NULL), ARY_OK);
	assert_int_equal(ary_file_open(dir, "hot", ARY_OPEN_CREATE_NEW, &file, NULL), ARY_OK);
	write_range(0, PAGES * page);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
	ary_dir_close(dir);
	tmpdir_remove(&tmpdir);
	return 0;
}

EACH(set_up, tear_down);

/* Looks for the bytes at OFFSET so often that both of their chunks are hot. */
static const uint8_t *heat(size_t offset)
{
	for (int i = 0; i < 2 * HOT_READS; i++)
		(void)ary_file_find_mapped(file, offset, READ_BYTES);
	return ary_file_find_mapped(file, offset, READ_BYTES);
}

static void expect_contents(const uint8_t *mapped, size_t offset)
{
	uint8_t got[READ_BYTES];

	assert_non_null(mapped);
	assert_true(ary_mapped_copy(got, mapped, sizeof(got)));
	for (size_t i = 0; i < sizeof(got); i++)
		assert_int_equal(got[i], byte_at(offset + i));
}

/* The resident part of the file's maps. */
static size_t mapped_pages(void)
{
	FILE *maps = fopen("/proc/self/smaps", "re");
	char line[4096];
	bool is_ours = false;
	size_t kib = 0;

	assert_non_null(maps);
	while (fgets(line, sizeof(line), maps) != NULL) {
		is_ours = is_ours || strstr(line, tmpdir.path) != NULL;
		if (is_ours && strncmp(line, "Rss:", 4) == 0) {
			kib += strtoul(line + 4, NULL, 10);
			is_ours = false;
		}
	}
	assert_int_equal(fclose(maps), 0);
	return kib * 1024 / page;
}

TEST(chunk_that_is_seldom_read_is_not_mapped)
{
	for (int i = 0; i < HOT_READS; i++)
		assert_null(ary_file_find_mapped(file, 10, READ_BYTES));
	assert_int_equal(mapped_pages(), 0);
	expect_contents(ary_file_find_mapped(file, 10, READ_BYTES), 10);
	assert_null(ary_file_find_mapped(file, CHUNK_PAGES * page, READ_BYTES));
}

TEST(hot_bytes_are_those_of_the_file_also_across_pages_and_chunks)
{
	for (size_t offset = 0; offset + READ_BYTES <= PAGES * page; offset += 251)
		expect_contents(heat(offset), offset);
}

TEST(page_that_is_not_in_the_page_cache_is_not_handed_out)
{
	is_odd_page_cold = true;
	expect_contents(heat(2 * page), 2 * page);
	assert_null(heat(3 * page));
	assert_null(heat(3 * page - 1));
	assert_null(heat(4 * page - 1));
	assert_null(heat(PAGES * page));
}

TEST(page_that_is_evicted_is_no_longer_handed_out_after_a_second)
{
	assert_non_null(heat(3 * page));
	is_odd_page_cold = true;
	ary_thread_sleep(1100);
	assert_null(ary_file_find_mapped(file, 3 * page, READ_BYTES));
}

TEST(bytes_appended_to_a_mapped_page_are_seen)
{
	size_t end = PAGES * page;

	write_range(end, end + READ_BYTES);
	assert_non_null(heat(end));
	write_range(end + READ_BYTES, end + page);
	expect_contents(heat(end + READ_BYTES), end + READ_BYTES);
}

TEST(unmapped_pages_leave_the_resident_memory_and_stay_readable)
{
	const uint8_t *mapped = heat(0);

	assert_in_range(mapped_pages(), CHUNK_PAGES, PAGES);
	ary_file_unmap_pages(file);
	assert_int_equal(mapped_pages(), 0);
	assert_null(ary_file_find_mapped(file, 0, READ_BYTES));
	expect_contents(mapped, 0);
}

TEST(longer_map_takes_the_pages_out_of_the_shorter_one)
{
	assert_non_null(heat(0));
	assert_null(ary_file_find_mapped(file, UINT64_C(1) << 30, READ_BYTES));
	assert_int_equal(mapped_pages(), 0);
}
