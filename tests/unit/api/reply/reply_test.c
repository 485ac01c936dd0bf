/* SPDX-License-Identifier: MIT */
/* Promise: a server's reply is judged by its members, and never by text that looks like one. */
/* Tier: asan */
#include "api/reply/reply.h"

#include <string.h>

#include "lib/test.h"

static enum ary_status failure(unsigned http_status, const char *body, bool is_write,
			       struct ary_error *err)
{
	struct ary_reply reply = ary_reply_parse(ary_bytes_of(body));
	enum ary_status status = ary_reply_failure(&reply, http_status, is_write, err);

	ary_reply_release(&reply);
	assert_int_equal(err->status, status);
	return status;
}

TEST(problem_json_is_parsed_into_an_error_code_and_a_one_line_message)
{
	struct ary_error err;

	assert_int_equal(failure(507,
				 "{\"type\":\"/problems/no-space\",\"status\":507,"
				 "\"title\":\"No space left\",\"detail\":\"1 byte is free\"}",
				 true, &err),
			 ARY_NO_SPACE);
	assert_string_equal(err.text, "No space left: 1 byte is free");
	assert_int_equal(failure(404, "{\"type\":\"/problems/key-not-found\",\"title\":\"T\"}",
				 false, &err),
			 ARY_NOT_FOUND);
	assert_string_equal(err.text, "T");
	/* One line, whatever a server sends. */
	failure(400, "{\"title\":\"a\\nb\\u001b[2J\",\"detail\":\"c\\r\"}", true, &err);
	assert_string_equal(err.text, "a b [2J: c ");
}

TEST(error_body_that_is_not_problem_json_is_classified_by_its_http_status)
{
	static const char *const bodies[] = {
		"",
		"<html>",
		"[",
		"[]",
		"null",
		"17",
		"\"text\"",
		"{}",
		"{\"type\":17,\"title\":1}",
		"{\"type\":\"about:blank\"}",
		"{\"type\":\"/problems/\"}",
		"{\"type\":\"/problems/none-of-ours\"}",
		"{\"type\":\"key-not-found\"}",
		"{\"type\":\"/problems/no-space\",\"type\":\"/problems/no-space\"}",
	};
	struct ary_error err;

	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		assert_int_equal(failure(404, bodies[i], false, &err), ARY_IO);
		assert_string_equal(err.text, "the response has status 404, and no reason");
		assert_int_equal(failure(404, bodies[i], true, &err), ARY_IO);
		assert_int_equal(failure(502, bodies[i], false, &err), ARY_IO);
		assert_int_equal(failure(502, bodies[i], true, &err), ARY_UNCERTAIN);
		assert_int_equal(failure(503, bodies[i], true, &err), ARY_BUSY);
	}
}

static bool is_refusal(struct ary_bytes body)
{
	struct ary_reply reply = ary_reply_parse(body);
	bool result = ary_reply_is_refusal(&reply);

	ary_reply_release(&reply);
	return result;
}

TEST(error_body_with_a_line_or_deleted_count_does_not_prove_that_nothing_was_written)
{
	static const char *const others[] = {
		"{\"type\":\"/problems/no-space\",\"line\":2}",
		"{\"type\":\"/problems/no-space\", \"deleted\" : 0}",
		"{\"type\":\"about:blank\",\"instance\":\"/problems/no-space\"}",
		"<a href=\"/problems/no-space\">",
	};

	assert_true(is_refusal(ary_bytes_of("{\"type\":\"/problems/no-space\",\"key\":\"line\"}")));
	assert_true(is_refusal(ary_bytes_of("{\"type\":\"/problems/of-a-later-version\"}")));
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		assert_false(is_refusal(ary_bytes_of(others[i])));
}

/* The part that is lost may report partial work. */
TEST(truncated_error_body_does_not_prove_that_nothing_was_written)
{
	static const char body[] = "{\"type\":\"/problems/no-space\",\"status\":507,\"deleted\":3}";

	for (size_t size = 0; size <= strlen(body); size++)
		assert_false(is_refusal((struct ary_bytes){(const uint8_t *)body, size}));
}
