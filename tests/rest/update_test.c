/* SPDX-License-Identifier: MIT */
/* Promise: over HTTP, increments and patches change only what they name, say why they are refused,
 * and hold no memory after their response. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/rest.h"
#include "lib/test.h"

#define DIGEST_OF_BRACES "Content-Digest: sha-256=:RBNvo1WzZ4oRRq0W9+hknpT7T8If536DEMBg9hyq/4o=:"

enum { MIB = 1 << 20 };

static struct rest *rest;
static struct client_reply reply;

static int setup(void **state)
{
	static const char *const options[] = {"--default-ttl", "1h", NULL};

	*state = rest = rest_start(options);
	return 0;
}

static int teardown(void **state)
{
	client_reply_release(&reply);
	rest_expect_flight(rest, 0);
	return rest_teardown(state);
}

GROUP(setup, teardown);

/* Sends a request, with HEADER and BODY unless they are NULL. */
static long ask(const char *method, const char *target, const char *header, const char *body)
{
	const char *const headers[] = {header, NULL};
	const struct client_request request = {method,
					       target,
					       headers,
					       body,
					       body != NULL ? strlen(body) : 0,
					       .has_body = body != NULL};

	client_reply_release(&reply);
	return client_send(rest->client, &request, &reply);
}

/* Returns a header of the last response, or "". */
static const char *header(const char *name)
{
	static char value[CLIENT_HEADER_BYTES];

	return client_header(&reply, name, value) != NULL ? value : "";
}

static void expect_body(long status, const char *text)
{
	assert_int_equal(status, 200);
	assert_string_equal((const char *)reply.body, text);
}

static void expect_problem(long status, long wanted, const char *slug)
{
	assert_int_equal(status, wanted);
	assert_non_null(strstr((const char *)reply.body, slug));
}

TEST(an_increment_counts_from_zero_and_stores_the_bare_number)
{
	expect_body(ask("POST", "/keys/n?incr", NULL, NULL), "1\n");
	assert_string_not_equal(header("ETag"), "");
	expect_body(ask("POST", "/keys-b64/bg?incr=-3&min=-2", NULL, NULL), "-2\n");
	expect_body(ask("POST", "/keys/n?incr=+0", NULL, NULL), "-2\n");
	expect_problem(ask("POST", "/keys/n?incr=-1&min=-2", NULL, NULL), 409, "out-of-range");
	assert_string_not_equal(header("Aryavarth-Expires"), "");
	expect_body(ask("GET", "/keys/n", NULL, NULL), "-2");
	assert_string_equal(header("Content-Type"), "text/plain; charset=utf-8");
	assert_int_equal(ask("PUT", "/keys/n", NULL, " 9223372036854775806\n"), 204);
	expect_body(ask("POST", "/keys/n?incr", NULL, NULL), "9223372036854775807\n");
	expect_problem(ask("POST", "/keys/n?incr", NULL, NULL), 409, "out-of-range");
	assert_int_equal(ask("PUT", "/keys/n", "Content-Encoding: br", "1"), 204);
	expect_problem(ask("POST", "/keys/n?incr", NULL, NULL), 409, "not-a-number");
}

TEST(invalid_increment_or_patch_is_refused_and_creates_no_key)
{
	static const char *const targets[] = {"/keys/w?incr=1.5", "/keys/w?incr&max=",
					      "/keys/w?incr=9223372036854775808",
					      "/keys/w?incr&min=2&max=1", "/keys/w?incr&ttl=0"};

	for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++)
		expect_problem(ask("POST", targets[i], NULL, NULL), 400, "invalid-parameter");
	expect_problem(ask("POST", "/keys/w?incr", NULL, "5"), 400, "unexpected-body");
	expect_problem(ask("POST", "/keys/w?max=5", NULL, NULL), 405, "method-not-allowed");
	expect_problem(ask("POST", "/keys/w?incr", "Aryavarth-Meta-A: b", NULL), 400, "metadata");
	expect_problem(ask("POST", "/keys/w?incr",
			   "If-Unmodified-Since: Sun, 06 Nov 1994 08:49:37 GMT", NULL),
		       400, "If-Match");
	expect_problem(ask("POST", "/keys/w?incr", "If-Match: *", NULL), 412, "precondition");
	expect_problem(ask("PATCH", "/keys/w", NULL, NULL), 400, "bad-patch");
	expect_problem(ask("PATCH", "/keys/w", NULL, "[1]"), 400, "bad-patch");
	expect_problem(ask("PATCH", "/keys/w", "Content-Encoding: gzip", "{}"), 415, "unsupported");
	expect_problem(ask("PATCH", "/keys/w", "Content-Type: application/json-patch+json", "[]"),
		       415, "unsupported-patch");
	assert_string_equal(header("Accept-Patch"), "application/merge-patch+json");
	expect_problem(ask("PATCH", "/keys/w", DIGEST_OF_BRACES, "{ }"), 400, "digest-mismatch");
	assert_int_equal(ask("PATCH", "/keys/w", DIGEST_OF_BRACES, "{}"), 404);
	assert_int_equal(ask("PATCH", "/keys/w?ttl=5", NULL, NULL), 404);
	assert_int_equal(ask("GET", "/keys/w", NULL, NULL), 404);
}

TEST(increment_and_patch_keep_the_expiry_unless_the_patch_sets_a_ttl)
{
	char expires[CLIENT_HEADER_BYTES];

	assert_int_equal(ask("POST", "/keys/t?incr&ttl=none", NULL, NULL), 200);
	assert_int_equal(ask("POST", "/keys/t?incr&ttl=5m", NULL, NULL), 200);
	assert_string_equal(header("Aryavarth-Expires"), "");
	assert_int_equal(ask("PATCH", "/keys/t", "Aryavarth-TTL: 1d", NULL), 204);
	assert_non_null(client_header(&reply, "Aryavarth-Expires", expires));
	expect_body(ask("POST", "/keys/t?incr&ttl=5m", NULL, NULL), "3\n");
	expect_body(ask("PATCH", "/keys/t", NULL, "{\"a\":1}"), "{\"a\":1}");
	assert_int_equal(ask("GET", "/keys/t", NULL, NULL), 200);
	assert_string_equal(header("Aryavarth-Expires"), expires);
	assert_int_equal(ask("PATCH", "/keys/t?ttl=none", NULL, "{}"), 200);
	assert_int_equal(ask("GET", "/keys/t", NULL, NULL), 200);
	assert_string_equal(header("Aryavarth-Expires"), "");
}

TEST(increment_retried_with_the_same_if_match_gets_412)
{
	char condition[2 * CLIENT_HEADER_BYTES];

	expect_body(ask("POST", "/keys/once?incr", "If-None-Match: *", NULL), "1\n");
	(void)snprintf(condition, sizeof(condition), "If-Match: %s", header("ETag"));
	expect_body(ask("POST", "/keys/once?incr", condition, NULL), "2\n");
	assert_int_equal(ask("POST", "/keys/once?incr", condition, NULL), 412);
	assert_int_equal(ask("PATCH", "/keys/once?ttl=1", condition, NULL), 412);
}

/* Returns a JSON object of SIZE bytes with the one member NAME. Returns owned. */
static char *make_object(char name, int size)
{
	char *text = malloc((size_t)size + 1);

	assert_int_equal(snprintf(text, (size_t)size + 1, "{\"%c\":\"%*s\"}", name, size - 8, ""),
			 size);
	return text;
}

TEST(patch_gets_413_if_its_body_the_value_or_the_result_exceeds_1_mib)
{
	char *full = make_object('a', MIB);
	char *above = make_object('a', MIB + 1);

	assert_int_equal(ask("PUT", "/keys/big", NULL, "{}"), 201);
	expect_body(ask("PATCH", "/keys/big", NULL, full), full);
	assert_int_equal(ask("PATCH", "/keys/big?ttl=1d", NULL, NULL), 204);
	expect_problem(ask("PATCH", "/keys/big", NULL, "{\"b\":1}"), 413, "value-too-large");
	expect_problem(ask("PATCH", "/keys/big", NULL, above), 413, "value-too-large");
	assert_int_equal(ask("PUT", "/keys/big", NULL, above), 204);
	expect_problem(ask("PATCH", "/keys/big?ttl=1d", NULL, NULL), 413, "PUT it again");
	expect_problem(ask("PATCH", "/keys/big", NULL, "{\"a\":null}"), 413, "PUT it again");
	expect_problem(ask("POST", "/keys/big?incr", NULL, NULL), 409, "not-a-number");
	free(full);
	free(above);
}
