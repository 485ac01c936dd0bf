/* SPDX-License-Identifier: MIT */
/* Promise: a list that was shortened with the texts of a JWT expands to the same items. A wrong
 * range is refused, and so is a list that would grow beyond the limits. */
/* Tier: asan */
#include <string.h>

#include "api/jwt/ranges.h"
#include "base/alloc.h"
#include "lib/jwt.h"
#include "lib/test.h"

/* The segments are, from 0: a-b, a, c~2Fd, e; 10, 9, a. */
#define CLAIMS "\"groups\":[\"e\",\"a\",\"c/d\",\"\",\"a-b\",\"a\"],\"o\":[{\"ids\":[9,10,\"a\"]}]"

static struct ary_ranges ranges;

static int read_segments(void **state)
{
	char *token = jwt_with(CLAIMS);

	(void)state;
	assert_true(ary_ranges_init(&ranges, ary_bytes_of(token)));
	free(token);
	return 0;
}

static int release_segments(void **state)
{
	(void)state;
	ary_ranges_release(&ranges);
	return 0;
}

EACH(read_segments, release_segments);

static void expect_text(struct ary_buf *text, const char *expected)
{
	assert_true(ary_buf_append_nul(text));
	assert_string_equal((const char *)text->data, expected);
	ary_buf_release(text);
}

/* LIST is shortened to SHORT_LIST, which expands to EXPANDED (NULL: to LIST). */
static void expect(const char *list, bool is_ordered, const char *short_list, const char *expanded)
{
	struct ary_buf text = {0};

	assert_true(ary_ranges_shorten(&ranges, ary_bytes_of(list), is_ordered, &text));
	expect_text(&text, short_list);
	assert_int_equal(ary_ranges_expand(&ranges, ary_bytes_of(short_list), &text), ARY_OK);
	expect_text(&text, expanded != NULL ? expanded : list);
}

TEST(prefixes_of_consecutive_jwt_claim_values_are_compressed_to_a_brace_range)
{
	expect("", true, "", NULL);
	expect(",w=t/a-b/,w=t/a/,w=t/c~2Fd/,w=t/e/,w=u/", true, ",w=t/{0-3}/,w=u/", NULL);
	expect(",l=t/a-b/ t/a/ t/c~2Fd/,l=t/e/", true, ",l=t/a-b/ t/{1-2}/,l=t/e/", NULL);
	expect(",w=10/,w=9/,w=a/,w=b/", true, ",w={4-6}/,w=b/", NULL);
	expect(",w=a/,w=e/", true, ",w=a/,w=e/", NULL);
	expect(",w=10/x,w=9/y,r=a/y", false, ",w=10/x,w=9/y,r=a/y", NULL);
}

TEST(prefix_list_is_reordered_for_brace_compression_only_if_its_order_is_irrelevant)
{
	static const char list[] = ",w=10/x,w=10/y,w=9/x,w=9/y";

	expect(list, true, list, NULL);
	expect(list, false, ",w={4-5}/x,w={4-5}/y", ",w=10/x,w=9/x,w=10/y,w=9/y");
}

static enum ary_status expand(struct ary_bytes list)
{
	struct ary_buf text = {0};
	enum ary_status status = ary_ranges_expand(&ranges, list, &text);

	ary_buf_release(&text);
	return status;
}

TEST(brace_expansion_of_jwt_claim_ranges_refuses_malformed_and_out_of_bounds_ranges)
{
	static const char *const lists[] = {
		",{",	 ",{}",	   ",{1}",   ",{1-}",  ",{-1}",
		",{1-2", ",{2-1}", ",{0-7}", ",{a-b}", ",{0-18446744073709551615}"};

	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
		assert_int_equal(expand(ary_bytes_of(lists[i])), ARY_INVALID);
}

TEST(brace_expansion_of_jwt_claim_ranges_refuses_too_many_items_or_bytes)
{
	struct ary_buf list = {0};

	for (size_t i = 0; i < ARY_RANGES_ITEMS_MAX / 4; i++)
		assert_true(ary_buf_printf(&list, ",{0-3}"));
	assert_int_equal(expand(ary_buf_view(&list)), ARY_OK);
	assert_true(ary_buf_printf(&list, ","));
	assert_int_equal(expand(ary_buf_view(&list)), ARY_TOO_LARGE);
	list.size = 0;
	/* Two commas, and the segments a-b and a, have six bytes. */
	assert_true(ary_buf_printf(&list, ",{0-1}%0*d", (ARY_RANGES_BYTES_MAX - 6) / 2, 0));
	assert_int_equal(expand(ary_buf_view(&list)), ARY_OK);
	assert_true(ary_buf_printf(&list, ","));
	assert_int_equal(expand(ary_buf_view(&list)), ARY_TOO_LARGE);
	ary_buf_release(&list);
}

/* Shards of different releases must number the segments alike. */
TEST(array_claim_values_of_a_jwt_are_numbered_in_a_fixed_order)
{
	struct ary_ranges none;

	assert_true(
		ary_bytes_equal(ary_buf_view(&ranges.text), ary_bytes_of("a-b/a/c~2Fd/e/10/9/a/")));
	assert_true(ary_ranges_init(&none, ary_bytes_of("no.j.wt")));
	assert_int_equal(none.count, 0);
	assert_int_not_equal(none.checksum, ranges.checksum);
	ary_ranges_release(&none);
}

TEST(brace_compression_and_expansion_of_a_prefix_list_report_out_of_memory)
{
	char *token = jwt_with(CLAIMS);
	bool has_failed = true;

	for (unsigned long n = 1; has_failed; n++) {
		struct ary_buf short_list = {0}, list = {0};
		struct ary_ranges own;
		bool fits;

		ary_alloc_fail_at(n, 0);
		fits = ary_ranges_init(&own, ary_bytes_of(token)) &&
		       ary_ranges_shorten(&own, ary_bytes_of(",10,9"), false, &short_list) &&
		       ary_ranges_expand(&own, ary_buf_view(&short_list), &list) == ARY_OK;
		has_failed = ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_int_equal(fits, !has_failed);
		ary_buf_release(&short_list);
		ary_buf_release(&list);
		ary_ranges_release(&own);
	}
	free(token);
}
