/* SPDX-License-Identifier: MIT */
/* Promise: the lines that only a replicated store has are read in whatever form they are
 * written. */
/* Tier: asan */
#include "lib/store/lines.h"
#include "lib/test.h"
#include "log/record.h"

static struct ary_buf line;
static struct ary_buf scratch;

/* Reads the line of BODY. What it returns borrows until the next call. */
static struct ary_record read_line(const char *body)
{
	struct ary_record record;

	line.size = 0;
	lines_seal(&line, ary_bytes_of(body));
	assert_int_equal(ary_record_decode(ary_buf_view(&line), &scratch, &record, NULL), ARY_OK);
	return record;
}

TEST(raft_record_fields_are_decoded_in_any_order)
{
	struct ary_record record =
		read_line("{\"term\":7,\"cmd\":\"Term\",\"more\":1,\"time\":4,\"seq\":3");
	assert_int_equal(record.op, ARY_OP_TERM);
	assert_int_equal(record.term, 7);
	record = read_line("{\"upload\":2,\"cmd\":\"Drop\",\"time\":4,\"seq\":3");
	assert_int_equal(record.op, ARY_OP_DROP);
	assert_int_equal(record.upload, 2);
	record = read_line("{\"committed\":2,\"cmd\":\"Mark\",\"time\":4,\"seq\":3,"
			   "\"clean\":true");
	assert_true(record.clean && record.has_committed);
	assert_int_equal(record.committed, 2);
}

/* The highest `prev` that this seq allows is 4. */
#define JUMP "{\"seq\":2147483652,\"time\":1,\"cmd\":\"Jump\""

TEST(record_that_skips_revisions_decodes_only_if_its_previous_revision_is_far_lower)
{
	static const char *const refused[] = {
		JUMP,
		JUMP ",\"prev\":0",
		JUMP ",\"prev\":5",
		JUMP ",\"prev\":\"4\"",
		JUMP ",\"prev\":9007199254740991",
	};
	struct ary_record record = read_line(JUMP ",\"prev\":4");

	assert_int_equal(record.op, ARY_OP_JUMP);
	assert_int_equal(ary_record_before(&record), 4);
	for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
		line.size = 0;
		lines_seal(&line, ary_bytes_of(refused[i]));
		assert_int_equal(ary_record_decode(ary_buf_view(&line), &scratch, &record, NULL),
				 ARY_CORRUPT);
	}
}

TEST(decoding_a_members_record_strips_whitespace_from_the_list)
{
	struct ary_record record = read_line("{\"seq\":3,\"time\":4,\"cmd\":\"Members\","
					     "\"members\": [ {\"id\" : 7 } ]");
	assert_true(ary_bytes_equal(record.members, ary_bytes_of("[{\"id\":7}]")));
}

/* The decoder accepts the line. The validator refuses the segment, so that the message can say
 * why. */
TEST(unexpected_field_type_in_a_newer_log_header_is_tolerated)
{
	struct ary_record record = read_line("{\"seq\":3,\"time\":4,\"cmd\":\"Log\",\"version\":3,"
					     "\"log\":1,\"durability\":\"always\",\"term\":[]");
	assert_int_equal(record.version, 3);
	assert_int_equal(record.term, 0);
}

static int release(void **state)
{
	(void)state;
	ary_buf_release(&line);
	ary_buf_release(&scratch);
	return 0;
}

GROUP(NULL, release);
