/* SPDX-License-Identifier: MIT */
/* Promise: an error is a status and one line of UTF-8 that ends with the reason. */
/* Tier: asan */
#include <errno.h>
#include <string.h>

#include "base/charclass.h"
#include "base/status.h"
#include "lib/test.h"

TEST(each_status_has_a_name_and_a_text)
{
	assert_string_equal(ary_status_name(ARY_OK), "OK");
	assert_string_equal(ary_status_name(ARY_NOT_FOUND), "NOT_FOUND");
	assert_string_equal(ary_status_name(ARY_UNSUPPORTED), "UNSUPPORTED");
	for (int i = ARY_OK; i <= ARY_UNSUPPORTED; i++)
		assert_true(strlen(ary_status_text((enum ary_status)i)) > 1);
}

TEST(raising_an_error_stores_status_and_formatted_text_and_returns_the_status)
{
	struct ary_error err = {.os_errno = 7};

	assert_int_equal(ary_fail(&err, ARY_CORRUPT, "line %d of %s", 3, "a.log"), ARY_CORRUPT);
	assert_int_equal(err.status, ARY_CORRUPT);
	assert_int_equal(err.os_errno, 0);
	assert_string_equal(err.text, "line 3 of a.log");
}

TEST(error_helpers_return_the_status_when_the_error_pointer_is_null)
{
	assert_int_equal(ary_fail(NULL, ARY_BUSY, "x"), ARY_BUSY);
	assert_int_equal(ary_fail_errno(NULL, ENOENT, "x"), ARY_NOT_FOUND);
	assert_int_equal(ary_error_wrap(NULL, ARY_TOO_LARGE, "x"), ARY_TOO_LARGE);
}

TEST(errno_is_mapped_to_a_status_and_strerror_is_appended)
{
	static const struct {
		int os_errno;
		enum ary_status status;
	} rows[] = {
		{ENOSPC, ARY_NO_SPACE},	 {EDQUOT, ARY_NO_SPACE},     {EFBIG, ARY_NO_SPACE},
		{ENOENT, ARY_NOT_FOUND}, {EEXIST, ARY_EXISTS},	     {ENOMEM, ARY_NO_MEMORY},
		{EMFILE, ARY_BUSY},	 {ENFILE, ARY_BUSY},	     {EIO, ARY_IO},
		{EACCES, ARY_IO},	 {ENOTSUP, ARY_UNSUPPORTED}, {EINVAL, ARY_IO},
		{99999, ARY_IO},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_error err;

		assert_int_equal(ary_fail_errno(&err, rows[i].os_errno, "cannot open %s", "f"),
				 rows[i].status);
		assert_int_equal(err.status, rows[i].status);
		assert_int_equal(err.os_errno, rows[i].os_errno);
		assert_memory_equal(err.text, "cannot open f: ", 15);
		assert_string_equal(err.text + 15, strerror(rows[i].os_errno));
	}
}

TEST(truncated_error_message_still_ends_with_the_errno_text)
{
	struct ary_error err;
	char path[500];
	size_t size;

	memset(path, 'p', sizeof(path) - 1);
	path[sizeof(path) - 1] = '\0';
	(void)ary_fail_errno(&err, ENOSPC, "cannot write %s", path);
	size = strlen(err.text);
	assert_int_equal(size, ARY_ERROR_TEXT_BYTES - 1);
	assert_string_equal(err.text + size - strlen(strerror(ENOSPC)), strerror(ENOSPC));
}

TEST(wrapping_an_error_prepends_context_and_keeps_status_and_errno)
{
	struct ary_error err;

	(void)ary_fail_errno(&err, EIO, "sync");
	assert_int_equal(ary_error_wrap(&err, ARY_OK, "log %d", 42), ARY_IO);
	assert_int_equal(err.status, ARY_IO);
	assert_int_equal(err.os_errno, EIO);
	assert_memory_equal(err.text, "log 42: sync: ", 14);
}

TEST(wrap_truncates_long_text_and_keeps_the_outer_context)
{
	struct ary_error err;

	(void)ary_fail(&err, ARY_CORRUPT, "%s", "the innermost reason");
	for (int i = 0; i < 40; i++)
		assert_int_equal(ary_error_wrap(&err, ARY_OK, "%s %d", "context", i), ARY_CORRUPT);
	assert_int_equal(strlen(err.text), ARY_ERROR_TEXT_BYTES - 1);
	assert_memory_equal(err.text, "context 39: context 38: ", 24);
}

TEST(error_can_be_formatted_with_its_own_text_as_an_argument)
{
	struct ary_error err;

	(void)ary_fail(&err, ARY_IO, "inner");
	(void)ary_error_wrap(&err, ARY_OK, "again %s", err.text);
	assert_string_equal(err.text, "again inner: inner");
	(void)ary_fail(&err, ARY_IO, "<%s>", err.text);
	assert_string_equal(err.text, "<again inner: inner>");
}

TEST(control_characters_in_the_text_become_spaces)
{
	struct ary_error err;

	(void)ary_fail(&err, ARY_INVALID, "a\nb\r\tc\x1b[0m\x7f");
	assert_string_equal(err.text, "a b  c [0m ");
}

TEST(truncating_an_error_message_never_splits_a_utf8_character)
{
	static const char *const characters[] = {"\xc3\xa9", "\xe2\x82\xac", "\xf0\x9f\x98\x80"};
	char text[600];

	for (size_t i = 0; i < 3; i++) {
		for (size_t before = 0; before < 4; before++) {
			struct ary_error err;
			size_t size = before;

			memset(text, 'a', before);
			for (int n = 0; n < 140; n++, size += strlen(characters[i]))
				memcpy(text + size, characters[i], strlen(characters[i]));
			text[size] = '\0';
			(void)ary_fail(&err, ARY_INVALID, "%s", text);
			assert_true(ary_utf8_valid(ary_bytes_of(err.text)));
			assert_in_range(strlen(err.text), ARY_ERROR_TEXT_BYTES - 4,
					ARY_ERROR_TEXT_BYTES - 1);
		}
	}
}
