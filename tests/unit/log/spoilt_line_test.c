/* SPDX-License-Identifier: MIT */
/* Promise: the fast decoder and the JSON library agree on a line that is truncated or has one
 * changed character. Each such line gets a valid checksum, so that the decoders must parse it. */
/* Tier: asan */
#include <stdlib.h>
#include <string.h>

#include "lib/store/lines.h"
#include "lib/test.h"
#include "log/record.h"
#include "log/record_private.h"

/* Of each kind one with all its fields, up to where the checksum begins. */
static const char *const bodies[] = {
	"{\"seq\":18,\"time\":1,\"cmd\":\"Set\",\"durable\":4096,\"key\":\"a\""
	",\"meta\":{\"a\":\"x\"},\"type\":\"t\",\"encoding\":\"gzip\",\"expires\":1763796000123"
	",\"sha256\":\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\""
	",\"prev\":17,\"batch\":19,\"value\":\"x\"",
	"{\"seq\":18,\"time\":1,\"cmd\":\"Set\",\"key_b64\":\"/wA=\",\"prev\":3"
	",\"value_b64\":\"AAEC\"",
	"{\"seq\":18,\"time\":1,\"cmd\":\"Set\",\"key\":\"a\",\"prev\":3"
	",\"parts\":{\"upload\":7,\"count\":2,\"part_bytes\":4,\"size\":7}",
	"{\"seq\":18,\"time\":1,\"cmd\":\"Part\",\"durable\":9,\"upload\":17,\"part\":1"
	",\"value\":\"x\"",
	"{\"seq\":19,\"time\":1,\"cmd\":\"Rm\",\"durable\":0,\"key\":\"a\",\"prev\":17"
	",\"batch\":20",
	"{\"seq\":19,\"time\":1,\"cmd\":\"Expire\",\"durable\":0,\"key\":\"a\",\"prev\":17",
	"{\"seq\":99,\"time\":1,\"cmd\":\"Mark\",\"durable\":700,\"clean\":true"
	",\"durability\":\"always\"",
	"{\"seq\":99,\"time\":1,\"cmd\":\"Mark\",\"durable\":700,\"committed\":2",
	"{\"seq\":99,\"time\":1,\"cmd\":\"Seal\",\"durable\":700,\"lines\":12,\"forgotten\":5"
	",\"needs\":98",
	"{\"seq\":3,\"time\":4,\"cmd\":\"Log\",\"version\":1,\"log\":1"
	",\"durability\":\"always\"",
	"{\"seq\":3,\"time\":4,\"cmd\":\"Log\",\"version\":2,\"log\":1"
	",\"durability\":\"always\",\"term\":5",
	"{\"seq\":1,\"time\":1,\"cmd\":\"Base\",\"version\":1,\"log\":4,\"base\":0"
	",\"cleaned\":2,\"merges\":3,\"others\":4294967295",
	"{\"seq\":1,\"time\":1,\"cmd\":\"Merge\",\"version\":2,\"log\":4,\"base\":1"
	",\"cleaned\":2,\"term\":5",
	"{\"seq\":3,\"time\":4,\"cmd\":\"Term\",\"term\":7",
	"{\"seq\":3,\"time\":4,\"cmd\":\"Members\",\"members\":[{\"id\":7,\"address\":\"a:1\""
	",\"role\":\"voter\"}]",
	"{\"seq\":3,\"time\":4,\"cmd\":\"Drop\",\"upload\":2",
};

static void assert_same(const struct ary_record *a, const struct ary_record *b)
{
	struct ary_buf line = {0}, other = {0};

	assert_int_equal(a->op, b->op);
	if (a->op == ARY_OP_UNKNOWN)
		return;
	assert_int_equal(ary_record_encode(a, &line, NULL), ARY_OK);
	assert_int_equal(ary_record_encode(b, &other, NULL), ARY_OK);
	assert_true(ary_bytes_equal(ary_buf_view(&line), ary_buf_view(&other)));
	ary_buf_release(&line);
	ary_buf_release(&other);
}

/* Reads BODY in both ways, which must say the same. Returns whether it is a line. */
static bool read_both(struct ary_bytes body)
{
	struct ary_buf line = {0}, scratch = {0}, other_scratch = {0};
	struct ary_record record, by_library;

	lines_seal(&line, body);
	struct ary_bytes view = ary_buf_view(&line);
	enum ary_status status = ary_record_decode(view, &scratch, &record, NULL);
	assert_int_equal(ary_record_decode_json(view, true, &other_scratch, &by_library, NULL),
			 status);
	if (status == ARY_OK)
		assert_same(&record, &by_library);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
	ary_buf_release(&other_scratch);
	return status == ARY_OK;
}

TEST(fast_and_general_decoders_agree_on_truncated_lines)
{
	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		struct ary_bytes body = ary_bytes_of(bodies[i]);

		if (!read_both(body))
			fail_msg("refused: %s", bodies[i]);
		for (size_t size = 0; size < body.size; size++)
			(void)read_both((struct ary_bytes){body.data, size});
	}
}

TEST(fast_and_general_decoders_agree_on_lines_with_one_changed_character)
{
	static const char others[] = "\"\\09,}x";

	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		struct ary_buf body = {0};

		assert_true(ary_buf_append(&body, ary_bytes_of(bodies[i])));
		for (size_t at = 0; at < body.size; at++) {
			uint8_t right = body.data[at];

			for (const char *other = others; *other != '\0'; other++) {
				body.data[at] = (uint8_t)*other;
				(void)read_both(ary_buf_view(&body));
			}
			body.data[at] = right;
		}
		ary_buf_release(&body);
	}
}
