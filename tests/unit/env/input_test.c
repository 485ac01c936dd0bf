/* SPDX-License-Identifier: MIT */
/* Promise: an input file of any type is read to its end. A pipe does not count as repeatable. Bytes
 * appended to a file after the open are not read. */
/* Tier: asan */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "env/input.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

static struct tmpdir tmpdir;

static int set_up(void **state)
{
	(void)state;
	tmpdir_create(&tmpdir);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	tmpdir_remove(&tmpdir);
	return 0;
}

EACH(set_up, tear_down);

/* Appends TEXT to file NAME; its path is written to PATH. */
static void append(const char *name, const char *text, char path[TMPDIR_PATH_BYTES])
{
	FILE *file = fopen(tmpdir_join(&tmpdir, name, path), "a");

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
}

static struct ary_input *open_input(const char *path)
{
	struct ary_input *input = NULL;
	struct ary_error err;

	if (ary_input_open(path, &input, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return input;
}

/* Reads at most SIZE bytes at a time; what is left must be EXPECTED. */
static void assert_rest(struct ary_input *input, size_t size, const char *expected)
{
	char data[64];
	size_t done = 0;
	size_t got = 1;

	while (got > 0) {
		assert_true(done + size < sizeof(data));
		assert_int_equal(ary_input_read(input, data + done, size, &got, NULL), ARY_OK);
		assert_true(got <= size);
		done += got;
	}
	data[done] = '\0';
	assert_string_equal(data, expected);
}

TEST(regular_file_can_be_read_repeatedly)
{
	char path[TMPDIR_PATH_BYTES];
	uint64_t bytes;

	append("file", "0123456789", path);
	assert_true(ary_input_repeatable(path, &bytes));
	assert_int_equal(bytes, 10);
	for (size_t size = 1; size < 12; size++) {
		struct ary_input *input = open_input(path);
		assert_rest(input, size, "0123456789");
		ary_input_close(input);
	}
}

TEST(bytes_appended_after_the_open_are_not_read)
{
	char path[TMPDIR_PATH_BYTES];

	append("file", "01234", path);
	struct ary_input *input = open_input(path);
	append("file", "56789", path);
	assert_rest(input, 3, "01234");
	ary_input_close(input);
}

TEST(input_is_read_through_a_symbolic_link)
{
	char path[TMPDIR_PATH_BYTES];
	char link[TMPDIR_PATH_BYTES];
	uint64_t bytes;

	append("file", "data", path);
	assert_int_equal(symlink(path, tmpdir_join(&tmpdir, "link", link)), 0);
	assert_true(ary_input_repeatable(link, &bytes));
	assert_int_equal(bytes, 4);
	struct ary_input *input = open_input(link);
	assert_rest(input, 4, "data");
	ary_input_close(input);
}

TEST(pipe_is_readable_but_reported_as_not_repeatable)
{
	char path[TMPDIR_PATH_BYTES];
	uint64_t bytes = 1;

	assert_int_equal(mkfifo(tmpdir_join(&tmpdir, "pipe", path), 0600), 0);
	assert_false(ary_input_repeatable(path, &bytes));
	assert_int_equal(bytes, 0);
	assert_false(ary_input_repeatable("-", &bytes));
	/* Linux lets a pipe be opened for both, so that nobody waits here. */
	int end = open(path, O_RDWR | O_CLOEXEC);
	assert_true(end >= 0);
	struct ary_input *input = open_input(path);
	assert_false(ary_input_has_more(input, 1));
	assert_int_equal(write(end, "through", 7), 7);
	assert_true(ary_input_has_more(input, 1000));
	assert_int_equal(close(end), 0);
	assert_rest(input, 4, "through");
	assert_true(ary_input_has_more(input, 1000));
	ary_input_close(input);
}

TEST(missing_file_or_directory_as_input_is_refused)
{
	struct ary_input *input = NULL;
	struct ary_error err = {0};
	char path[TMPDIR_PATH_BYTES];
	uint64_t bytes;

	tmpdir_join(&tmpdir, "missing", path);
	assert_true(ary_input_repeatable(path, &bytes));
	assert_int_equal(ary_input_open(path, &input, &err), ARY_NOT_FOUND);
	assert_non_null(strstr(err.text, "missing"));
	assert_int_equal(ary_input_open(tmpdir.path, &input, &err), ARY_IO);
	assert_non_null(strstr(err.text, "directory"));
	assert_null(input);
	ary_input_close(NULL);
}
