/* SPDX-License-Identifier: MIT */
/* Promise: the author of a record (`by`) is decoded from any JSON form, and on the fast path from
 * the form that this program writes. */
/* Tier: asan */
#include "lib/store/lines.h"
#include "lib/test.h"
#include "log/record.h"

#define HEAD "{\"seq\":5,\"time\":6,\"cmd\":"

static struct ary_buf line;
static struct ary_buf scratch;

/* Whether the line of BODY says that NAME wrote it. */
static bool names(const char *body, const char *name)
{
	struct ary_record record;

	line.size = 0;
	lines_seal(&line, ary_bytes_of(body));
	assert_int_equal(ary_record_decode(ary_buf_view(&line), &scratch, &record, NULL), ARY_OK);
	return ary_bytes_equal(record.by, ary_bytes_of(name));
}

/* The JSON library would need memory. */
TEST(author_field_in_canonical_form_is_decoded_without_allocation)
{
	assert_true(names(HEAD "\"Set\",\"key\":\"k\",\"type\":\"a/b\",\"prev\":4,\"by\":\"alice\","
			       "\"batch\":9,\"value\":\"v\"",
			  "alice"));
	assert_true(names(HEAD "\"Set\",\"key\":\"k\",\"by\":\"al\",\"value\":\"v\"", "al"));
	assert_true(names(HEAD "\"Rm\",\"key\":\"k\",\"by\":\"alice\"", "alice"));
	assert_null(scratch.data);
}

TEST(author_field_is_decoded_when_escaped_or_reordered)
{
	assert_true(names("{\"seq\":5,\"by\":\"al\\u0069ce\",\"time\":6,\"cmd\":\"Rm\","
			  "\"key\":\"k\"",
			  "alice"));
	assert_true(names(HEAD "\"Set\",\"key\":\"k\",\"by\":\"a\\\"b\",\"value\":\"v\"", "a\"b"));
	assert_true(names(HEAD "\"Set\",\"key\":\"k\",\"by\":\"\",\"value\":\"v\"", ""));
	/* Nobody wrote an Expire. */
	assert_true(names(HEAD "\"Expire\",\"key\":\"k\",\"prev\":4,\"by\":\"alice\"", ""));
}

static int release(void **state)
{
	(void)state;
	ary_buf_release(&line);
	ary_buf_release(&scratch);
	return 0;
}

GROUP(NULL, release);
