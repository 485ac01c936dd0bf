/* SPDX-License-Identifier: MIT */
/* Promise: without RWF_NOWAIT, a cached read asks mincore about the right pages, and returns the
 * file's contents, also after appends and truncation. A file has few mappings, and closing it
 * unmaps them. */
/* Tier: asan */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include "env/env.h"
#include "lib/sanitizer.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

enum {
	PAGES = 4,
	FILES = 20,
};

struct scene {
	struct tmpdir tmpdir;
	struct ary_dir *dir;
	size_t page_bytes;
	uint8_t *content; /* of PAGES pages */
};

/* As on overlayfs, FUSE or NFS. Other file systems do not use the map. */
ssize_t preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
	(void)fd, (void)parts, (void)count, (void)offset, (void)flags;
	errno = EOPNOTSUPP;
	return -1;
}

/* The mapping that mincore was last asked about, as /proc/self/maps has it. */
static struct {
	unsigned long long offset; /* of the page that was asked about, in the file */
	char access[5];
} asked;

/* Returns how many mappings have PATH in their line. Describes the one with ADDRESS in `asked`. */
static int scan_maps(const char *path, uintptr_t address)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	char line[4096];
	int count = 0;

	assert_non_null(maps);
	while (fgets(line, sizeof(line), maps) != NULL) {
		char *at;
		uintptr_t start = (uintptr_t)strtoull(line, &at, 16);
		uintptr_t end = (uintptr_t)strtoull(at + 1, &at, 16);

		count += strstr(line, path) != NULL;
		if (address < start || address >= end)
			continue;
		memcpy(asked.access, at + 1, 4);
		asked.offset = strtoull(at + 6, NULL, 16) + (address - start);
	}
	assert_int_equal(fclose(maps), 0);
	return count;
}

/* The pages seem to be in memory, also those that are lost a moment later. */
int mincore(void *start, size_t bytes, unsigned char *pages)
{
	size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);

	(void)scan_maps("", (uintptr_t)start);
	memset(pages, 1, (bytes + page_bytes - 1) / page_bytes);
	return 0;
}

static int set_up(void **state)
{
	static struct scene scene;

	tmpdir_create(&scene.tmpdir);
	assert_int_equal(ary_dir_open(ary_env_posix(), scene.tmpdir.path, false, &scene.dir, NULL),
			 ARY_OK);
	scene.page_bytes = (size_t)sysconf(_SC_PAGESIZE);
	scene.content = test_malloc(PAGES * scene.page_bytes);
	for (size_t i = 0; i < PAGES * scene.page_bytes; i++)
		scene.content[i] = (uint8_t)(i * 7 + i / scene.page_bytes + 1);
	*state = &scene;
	return 0;
}

static int tear_down(void **state)
{
	struct scene *scene = *state;

	test_free(scene->content);
	ary_dir_close(scene->dir);
	tmpdir_remove(&scene->tmpdir);
	return 0;
}

GROUP(set_up, tear_down);

static struct ary_file *make_file(struct scene *scene, const char *name)
{
	struct ary_file *file;

	assert_int_equal(ary_file_open(scene->dir, name, ARY_OPEN_CREATE_NEW, &file, NULL), ARY_OK);
	return file;
}

static void write_pages(struct scene *scene, struct ary_file *file, size_t from, size_t to)
{
	size_t written;

	assert_int_equal(ary_file_write_at(file, from * scene->page_bytes,
					   scene->content + from * scene->page_bytes,
					   (to - from) * scene->page_bytes, &written, NULL),
			 ARY_OK);
}

/* Reads SIZE bytes at OFFSET, of which EXPECTED must be there, and right. */
static void expect(struct scene *scene, struct ary_file *file, uint64_t offset, size_t size,
		   size_t expected)
{
	uint8_t got[512];
	size_t got_bytes = SIZE_MAX;

	assert_true(size <= sizeof(got));
	memset(got, 0xee, sizeof(got));
	assert_int_equal(ary_file_read_cached(file, offset, got, size, &got_bytes, NULL), ARY_OK);
	assert_int_equal(got_bytes, expected);
	if (expected > 0)
		assert_memory_equal(got, scene->content + offset, expected);
	assert_int_equal(asked.offset, offset - offset % scene->page_bytes);
	assert_string_equal(asked.access + 1, "--s");
}

TEST(cached_read_returns_the_file_contents_at_any_offset)
{
	struct scene *scene = *state;
	size_t end = PAGES * scene->page_bytes;
	struct ary_file *file = make_file(scene, "whole");

	expect(scene, file, 0, 100, 0);
	write_pages(scene, file, 0, PAGES);
	for (size_t offset = 0; offset < end; offset += 61)
		expect(scene, file, offset, 100, end - offset < 100 ? end - offset : 100);
	expect(scene, file, end, 1, 0);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

TEST(cached_read_sees_appended_bytes)
{
	struct scene *scene = *state;
	size_t page = scene->page_bytes;
	struct ary_file *file = make_file(scene, "grows");

	for (size_t pages = 1; pages <= PAGES; pages++) {
		write_pages(scene, file, pages - 1, pages);
		expect(scene, file, 0, 100, 100);
		expect(scene, file, pages * page - 100, 100, 100);
		expect(scene, file, pages * page - 50, 100, 50);
	}
	expect(scene, file, 2 * page - 50, 100, 100);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

TEST(cached_read_does_not_see_truncated_bytes)
{
	struct scene *scene = *state;
	size_t page = scene->page_bytes;
	struct ary_file *file = make_file(scene, "cut");

	write_pages(scene, file, 0, PAGES);
	assert_int_equal(ary_file_truncate(file, page + 10, NULL), ARY_OK);
	expect(scene, file, page, 100, 10);
	expect(scene, file, 2 * page, 100, 0);
	write_pages(scene, file, 1, 3);
	expect(scene, file, 2 * page, 100, 100);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

TEST(mappings_double_in_size_and_are_unmapped_at_close)
{
	enum { MIB = 1 << 20 };
	struct scene *scene = *state;
	struct ary_file *file = make_file(scene, "doubles");

	assert_int_equal(scan_maps("/doubles", 0), 0);
	for (uint64_t offset = MIB - 100; offset < UINT64_C(64) * MIB; offset += MIB)
		expect(scene, file, offset, 100, 0);
	assert_int_equal(scan_maps("/doubles", 0), SIZE_MAX > UINT32_MAX ? 7 : 0);
	expect(scene, file, UINT64_C(64) * MIB - 99, 100, 0);
	assert_int_equal(scan_maps("/doubles", 0), SIZE_MAX > UINT32_MAX ? 8 : 0);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
	assert_int_equal(scan_maps("/doubles", 0), 0);
}

TEST(cached_reads_work_while_many_files_open_and_close)
{
	struct scene *scene = *state;
	struct ary_file *files[FILES];
	char name[32];

	for (int round = 0; round < 3; round++) {
		for (int i = 0; i < FILES; i++) {
			snprintf(name, sizeof(name), "many%d.%d", round, i);
			files[i] = make_file(scene, name);
			write_pages(scene, files[i], 0, PAGES);
		}
		for (int i = 0; i < FILES; i++)
			expect(scene, files[i], (size_t)i * 100, 100, 100);
		for (int i = 0; i < FILES; i++)
			assert_int_equal(ary_file_close(files[i], NULL), ARY_OK);
	}
}

TEST(offset_beyond_the_address_space_is_not_mapped)
{
	struct scene *scene = *state;
	struct ary_file *file = make_file(scene, "huge");

	write_pages(scene, file, 0, 1);
	expect(scene, file, UINT64_C(1) << 62, 100, 0);
	assert_int_equal(scan_maps("/huge", 0), 0);
	expect(scene, file, 10, 100, 100);
	assert_int_equal(ary_file_close(file, NULL), ARY_OK);
}

#if !SANITIZED /* sanitizers take addresses of their own */
TEST(mappings_leave_address_space_for_allocations)
{
	struct scene *scene = *state;
	struct ary_file *files[FILES];
	char name[32];
	/* An eighth of all: a stack is at their end. */
	uint64_t bytes = UINT64_C(1) << 63 >> (__builtin_clzll((uintptr_t)name) + 2);

	for (int i = 0; i < FILES; i++) {
		snprintf(name, sizeof(name), "wide%d", i);
		files[i] = make_file(scene, name);
		write_pages(scene, files[i], 0, 1);
		expect(scene, files[i], bytes - 100, 100, 0);
		expect(scene, files[i], 10, 100, 100);
	}
	void *memory = mmap(NULL, 2 * bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE,
			    -1, 0);

	assert_true(memory != MAP_FAILED);
	assert_int_equal(munmap(memory, 2 * bytes), 0);
	for (int i = 0; i < FILES; i++)
		assert_int_equal(ary_file_close(files[i], NULL), ARY_OK);
}
#endif
