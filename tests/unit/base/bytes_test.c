/* SPDX-License-Identifier: MIT */
/* Promise: a buffer grows as needed in linear time, and is unchanged if an allocation fails. */
/* Tier: asan */
#include <string.h>

#include "base/alloc.h"
#include "base/bytes.h"
#include "lib/test.h"

static struct ary_bytes bytes(const char *text)
{
	return ary_bytes_of(text);
}

TEST(bytes_are_compared_as_unsigned_and_shorter_first)
{
	const struct ary_bytes nothing = {NULL, 0};

	assert_true(ary_bytes_compare(bytes("a"), bytes("b")) < 0);
	assert_true(ary_bytes_compare(bytes("b"), bytes("a")) > 0);
	assert_true(ary_bytes_compare(bytes("a"), bytes("ab")) < 0);
	assert_true(ary_bytes_compare(bytes("ab"), bytes("a")) > 0);
	assert_true(ary_bytes_compare(bytes("\x7f"), bytes("\x80")) < 0);
	assert_int_equal(ary_bytes_compare(bytes("ab"), bytes("ab")), 0);
	assert_int_equal(ary_bytes_compare(nothing, bytes("")), 0);
	assert_true(ary_bytes_compare(nothing, bytes("a")) < 0);
}

TEST(equality_and_prefix_checks_compare_every_byte)
{
	const struct ary_bytes nothing = {NULL, 0};

	assert_true(ary_bytes_equal(bytes("abc"), bytes("abc")));
	assert_false(ary_bytes_equal(bytes("abc"), bytes("abd")));
	assert_false(ary_bytes_equal(bytes("abc"), bytes("ab")));
	assert_true(ary_bytes_equal(nothing, bytes("")));
	assert_true(ary_bytes_start_with(bytes("abc"), bytes("ab")));
	assert_true(ary_bytes_start_with(bytes("abc"), nothing));
	assert_true(ary_bytes_start_with(nothing, nothing));
	assert_false(ary_bytes_start_with(bytes("abc"), bytes("b")));
	assert_false(ary_bytes_start_with(bytes("ab"), bytes("abc")));
}

TEST(buffer_keeps_appended_bytes_in_order_and_grows_geometrically)
{
	struct ary_buf buf = {0};
	unsigned growths = 0;

	for (unsigned i = 0; i < 100000; i++) {
		uint8_t byte = (uint8_t)(i * 7);
		size_t before = buf.capacity;

		assert_true(ary_buf_append(&buf, (struct ary_bytes){&byte, 1}));
		growths += buf.capacity != before;
	}
	assert_int_equal(buf.size, 100000);
	assert_in_range(growths, 2, 20);
	for (unsigned i = 0; i < 100000; i++)
		if (ary_buf_view(&buf).data[i] != (uint8_t)(i * 7))
			fail_msg("byte %u is not what was appended", i);
	ary_buf_release(&buf);
	assert_null(buf.data);
	assert_int_equal(buf.size + buf.capacity, 0);
}

TEST(empty_append_to_an_empty_buffer_succeeds)
{
	struct ary_buf buf = {0};

	assert_true(ary_buf_append(&buf, (struct ary_bytes){NULL, 0}));
	assert_true(ary_buf_reserve(&buf, 0));
	assert_int_equal(ary_buf_view(&buf).size, 0);
	ary_buf_release(&buf);
}

TEST(appends_within_reserved_capacity_need_no_allocation)
{
	struct ary_buf buf = {0};

	assert_true(ary_buf_reserve(&buf, 1000));
	assert_true(buf.capacity >= 1000);
	ary_alloc_fail_at(1, 1);
	for (int i = 0; i < 100; i++)
		assert_true(ary_buf_append(&buf, bytes("0123456789")));
	ary_alloc_fail_at(0, 0);
	assert_int_equal(buf.size, 1000);
	ary_buf_release(&buf);
}

static void assert_is(const struct ary_buf *buf, const char *text)
{
	assert_true(ary_bytes_equal(ary_buf_view(buf), bytes(text)));
}

TEST(failed_growth_leaves_the_buffer_unchanged)
{
	struct ary_buf buf = {0};
	char longer[200];

	memset(longer, 'x', sizeof(longer) - 1);
	longer[sizeof(longer) - 1] = '\0';
	ary_alloc_fail_at(1, 0);
	assert_false(ary_buf_append(&buf, bytes("kept")));
	assert_null(buf.data);
	assert_true(ary_buf_append(&buf, bytes("kept")));
	ary_alloc_fail_at(1, 1);
	assert_false(ary_buf_append(&buf, bytes(longer)));
	assert_false(ary_buf_printf(&buf, "%s", longer));
	assert_false(ary_buf_reserve(&buf, sizeof(longer)));
	assert_is(&buf, "kept");
	ary_alloc_fail_at(0, 0);
	assert_true(ary_buf_append(&buf, bytes(" too")));
	assert_is(&buf, "kept too");
	ary_buf_release(&buf);
}

TEST(buffer_reserve_refuses_overflowing_sizes_and_keeps_the_contents)
{
	struct ary_buf buf = {0};

	assert_true(ary_buf_append(&buf, bytes("kept")));
	assert_false(ary_buf_reserve(&buf, SIZE_MAX));
	assert_false(ary_buf_reserve(&buf, SIZE_MAX - 4)); /* wraps to nothing */
	assert_false(ary_buf_reserve(&buf, PTRDIFF_MAX));
	assert_is(&buf, "kept");
	ary_buf_release(&buf);
}

TEST(buffer_printf_appends_text_without_counting_a_nul)
{
	struct ary_buf buf = {0};

	assert_true(ary_buf_printf(&buf, "%s=%d", "a", 1));
	assert_true(ary_buf_printf(&buf, "%s", ""));
	assert_true(ary_buf_printf(&buf, ";%0*d", 300, 7));
	assert_int_equal(buf.size, 3 + 301);
	assert_memory_equal(buf.data, "a=1;000", 7);
	assert_int_equal(buf.data[buf.size - 1], '7');
	ary_buf_release(&buf);
}

TEST(caseless_comparison_folds_only_letters)
{
	assert_true(ary_bytes_are_caseless(ary_bytes_of("If-Match"), "iF-mATCH"));
	assert_true(ary_bytes_are_caseless((struct ary_bytes){NULL, 0}, ""));
	assert_false(ary_bytes_are_caseless(ary_bytes_of("If-Match"), "If-Matc"));
	assert_false(ary_bytes_are_caseless(ary_bytes_of("If-Matc"), "If-Match"));
	assert_false(ary_bytes_are_caseless(ary_bytes_of("a@"), "a`"));
}

TEST(blanks_are_trimmed_at_both_ends_only)
{
	static const char *const rows[][2] = {
		{"", ""}, {" \t ", ""}, {"a", "a"}, {"\t a b \t", "a b"}, {"\na ", "\na"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_true(ary_bytes_equal(ary_bytes_trim(ary_bytes_of(rows[i][0])),
					    ary_bytes_of(rows[i][1])));
	assert_int_equal(ary_bytes_trim((struct ary_bytes){NULL, 0}).size, 0);
}

TEST(white_space_is_skipped_at_the_front)
{
	const struct ary_bytes nothing = {NULL, 0};

	assert_true(ary_bytes_equal(ary_bytes_skip_space(bytes(" \t\r\n a \n")), bytes("a \n")));
	assert_true(ary_bytes_equal(ary_bytes_skip_space(bytes("\va")), bytes("\va")));
	assert_int_equal(ary_bytes_skip_space(bytes("\r\n")).size, 0);
	assert_int_equal(ary_bytes_skip_space(nothing).size, 0);
}

TEST(bytes_are_cut_at_the_first_separator)
{
	static const char *const rows[][3] = {
		{"a=b", "a", "b"}, {"a=b=c", "a", "b=c"}, {"=b", "", "b"},
		{"a=", "a", ""},   {"ab", "ab", ""},	  {"=", "", ""},
	};
	struct ary_bytes rest = bytes("x");

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_bytes first;

		rest = bytes(rows[i][0]);
		first = ary_bytes_cut(rest, '=', &rest);
		assert_true(ary_bytes_equal(first, bytes(rows[i][1])));
		assert_true(ary_bytes_equal(rest, bytes(rows[i][2])));
	}
	assert_int_equal(ary_bytes_cut((struct ary_bytes){NULL, 0}, '=', &rest).size, 0);
	assert_int_equal(rest.size, 0);
}

TEST(append_nul_ends_a_string_and_counts_in_the_size)
{
	struct ary_buf buf = {0};

	ary_alloc_fail_at(1, 1);
	assert_false(ary_buf_append_nul(&buf));
	ary_alloc_fail_at(0, 0);
	assert_int_equal(buf.size, 0);
	assert_true(ary_buf_append(&buf, bytes("ab")) && ary_buf_append_nul(&buf));
	assert_true(ary_buf_append(&buf, bytes("c")) && ary_buf_append_nul(&buf));
	assert_int_equal(buf.size, 5);
	assert_memory_equal(buf.data, "ab\0c", 5);
	ary_buf_release(&buf);
}

TEST(prefix_end_is_the_first_key_after_the_prefix_range)
{
	static const char *const rows[][2] = {
		{"", ""},	    {"a", "b"},	  {"ab", "ac"},
		{"a\xff", "b"},	    {"\xff", ""}, {"\xff\xff", ""},
		{"\x7f", "\x80"},   {"a/", "a0"}, {"\xff\xfe", "\xff\xff"},
		{"a\xff\xff", "b"},
	};
	struct ary_buf out = {0};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		assert_true(ary_bytes_prefix_end(bytes(rows[i][0]), &out));
		assert_true(ary_bytes_equal(ary_buf_view(&out), bytes(rows[i][1])));
	}
	ary_buf_release(&out);
	ary_alloc_fail_at(1, 1);
	assert_false(ary_bytes_prefix_end(bytes("a"), &out));
	ary_alloc_fail_at(0, 0);
	assert_int_equal(out.size, 0);
}

TEST(printable_check_accepts_only_bytes_from_space_to_tilde)
{
	uint8_t text[50];

	for (size_t size = 1; size <= sizeof(text); size++) {
		for (unsigned i = 0; i < size * 256; i++) {
			const uint8_t byte = (uint8_t)i;

			memset(text, 'a', size);
			text[i / 256] = byte;
			assert_int_equal(ary_bytes_printable((struct ary_bytes){text, size}),
					 byte >= ' ' && byte <= '~');
		}
	}
	assert_true(ary_bytes_printable((struct ary_bytes){NULL, 0}));
}

TEST(the_edit_distance_counts_a_swap_as_one_edit)
{
	static const char longest[ARY_EDIT_BYTES_MAX + 1] = "0123456789abcdef0123456789abcdef";
	static const struct {
		const char *a, *b;
		size_t distance;
	} rows[] = {
		{"", "", 0},	     {"ttl", "ttl", 0},
		{"ttl", "tl", 1},    {"ttl", "tll", 1},
		{"ttl", "tlt", 1},   {"ttl", "TTL", 3},
		{"abcd", "badc", 2}, {"", longest, ARY_EDIT_BYTES_MAX},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_bytes a = bytes(rows[i].a), b = bytes(rows[i].b);

		assert_int_equal(ary_bytes_edit_distance(a, b), rows[i].distance);
		assert_int_equal(ary_bytes_edit_distance(b, a), rows[i].distance);
	}
}
