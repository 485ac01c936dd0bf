/* SPDX-License-Identifier: MIT */
/* Promise: POST /changes with an array is a transaction. It applies all of its changes, or applies
 * none and names the change that failed. A mistyped field is refused by name. */
/* Tier: tsan_soak */
#include <inttypes.h>
#include <string.h>

#include "lib/list_support.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

/* Sends BODY; REQUEST is to be released. */
static unsigned post(struct api_fixture *fixture, const char *body, struct api_request *request)
{
	api_request_init(request, "POST", "/changes");
	api_request_body(request, ary_bytes_of(body));
	return api_request_send(fixture, request);
}

/* Whether the response has TEXT. */
static void expect_text(const struct api_request *request, const char *text)
{
	const struct ary_bytes body = request->call.response.body;

	if (memmem(body.data, body.size, text, strlen(text)) == NULL)
		fail_msg("%s is not in %.*s", text, (int)body.size, (const char *)body.data);
}

/* BODY must be refused with problem SLUG, and a response that has TEXT. */
static void expect_refusal(struct api_fixture *fixture, const char *body, const char *slug,
			   const char *text)
{
	struct api_request request;

	(void)post(fixture, body, &request);
	api_request_expect_problem(&request, slug);
	expect_text(&request, text);
	api_request_release(&request);
}

static void expect_stored(struct api_fixture *fixture, const char *target, const char *value)
{
	struct api_request request;

	assert_int_equal(get(fixture, target, NULL, &request), value != NULL ? 200 : 404);
	if (value != NULL)
		assert_true(ary_bytes_equal(request.call.response.body, ary_bytes_of(value)));
	api_request_release(&request);
}

TEST(transaction_applies_all_of_its_changes)
{
	struct api_fixture *fixture = *state;
	struct api_request request;
	char body[400];

	assert_int_equal(api_put(fixture, "/keys/b", "old"), 201);
	uint64_t seq = ary_store_seq_of(fixture->store, ary_bytes_of("b"));
	(void)snprintf(body, sizeof(body),
		       " [ {\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"1\","
		       "\"if_seq\":0} ,\n{\"cmd\":\"Rm\",\"key\":\"b\",\"if_seq\":%" PRIu64 "},"
		       "{\"cmd\":\"Check\",\"key\":\"c\",\"if_seq\":0},"
		       "{\"cmd\":\"Rm\",\"key\":\"d\"},"
		       "{\"value_b64\":\"AAE=\",\"key_b64\":\"/w==\",\"cmd\":\"Set\"} ]\n",
		       seq);
	assert_int_equal(post(fixture, body, &request), 200);
	(void)snprintf(body, sizeof(body),
		       "{\"seqs\":[%" PRIu64 ",%" PRIu64 ",null,null,%" PRIu64 "]}\n", seq + 1,
		       seq + 2, seq + 3);
	expect_text(&request, body);
	assert_string_equal(api_request_field(&request, "Content-Type"), "application/json");
	api_request_release(&request);
	expect_stored(fixture, "/keys/a", "1");
	expect_stored(fixture, "/keys/b", NULL);
	assert_int_equal(get(fixture, "/keys/%ff", NULL, &request), 200);
	assert_int_equal(request.call.response.body.size, 2);
	api_request_release(&request);
}

TEST(set_accepts_the_same_attributes_as_put)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	assert_int_equal(post(fixture,
			      "[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"hello\","
			      "\"type\":\"text/x-test\",\"encoding\":\"x-own\",\"ttl\":\"1m\","
			      "\"meta\":{\"By\":\"me\"},\"sha256\":\"2cf24dba5fb0a30e26e83b2ac5b9"
			      "e29e1b161e5c1fa7425e73043362938b9824\"}]",
			      &request),
			 200);
	api_request_release(&request);
	assert_int_equal(get(fixture, "/keys/a", NULL, &request), 200);
	assert_string_equal(api_request_field(&request, "Content-Type"), "text/x-test");
	assert_string_equal(api_request_field(&request, "Content-Encoding"), "x-own");
	assert_string_equal(api_request_field(&request, "Aryavarth-Meta-by"), "me");
	assert_non_null(api_request_field(&request, "Aryavarth-Expires"));
	api_request_release(&request);
}

TEST(failed_precondition_names_its_index_and_key)
{
	struct api_fixture *fixture = *state;
	char seq[32];

	assert_int_equal(api_put(fixture, "/keys/lock", "1"), 201);
	(void)snprintf(seq, sizeof(seq), "\"seq\":%" PRIu64 "}",
		       ary_store_seq_of(fixture->store, ary_bytes_of("lock")));
	expect_refusal(fixture,
		       "[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"1\"},"
		       "{\"cmd\":\"Check\",\"key\":\"lock\",\"if_seq\":0}]",
		       "precondition-failed", "\"index\":1,\"key\":\"lock\"");
	expect_refusal(fixture, "[{\"cmd\":\"Rm\",\"key\":\"lock\",\"if_seq\":1}]",
		       "precondition-failed", seq);
	expect_refusal(fixture, "[{\"cmd\":\"Rm\",\"key\":\"a\",\"if_seq\":1}]",
		       "precondition-failed", "\"index\":0,\"key\":\"a\",\"seq\":0}");
	expect_stored(fixture, "/keys/a", NULL);
	expect_stored(fixture, "/keys/lock", "1");
}

/* As it is, in quotes, and as a proxy changes it. */
TEST(if_seq_in_a_transaction_accepts_an_etag)
{
	static const char *const forms[] = {"%", "\\\"%\\\"", "W/\\\"%\\\"", "%-gzip"};
	struct api_fixture *fixture = *state;

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		const char *at = strchr(forms[i], '%');
		struct api_request request;
		char body[128];

		assert_int_equal(api_put(fixture, "/keys/tagged", "1"), 201);
		(void)snprintf(body, sizeof(body),
			       "[{\"cmd\":\"Rm\",\"key\":\"tagged\","
			       "\"if_seq\":\"%.*s%" PRIu64 "%s\"}]",
			       (int)(at - forms[i]), forms[i],
			       ary_store_seq_of(fixture->store, ary_bytes_of("tagged")), at + 1);
		assert_int_equal(post(fixture, body, &request), 200);
		api_request_release(&request);
	}
}

TEST(invalid_change_is_refused_with_the_reason)
{
	static const struct {
		const char *body;
		const char *text;
	} rows[] = {
		{"[1]", "\"index\":0}"},
		{"[[]]", "not a JSON object"},
		{"[{\"cmd\":\"Rm\",\"key\":\"a\"}", "a comma or ] is missing"},
		{"[{\"cmd\":\"Rm\",\"key\":\"a\"},]", "\"index\":1}"},
		{"[{\"cmd\":\"Rm\",\"key\":\"a\"}]x", "something follows"},
		{"[{\"cmd\":\"Rm\",\"key\":\"a\"},{\"cmd\":\"Rm\",\"key\":\"b\",\"if_sq\":1}]",
		 "field \\\"if_sq\\\" is unknown\""},
		{"[{\"cmd\":\"Rm\",\"key\":\"a\",\"if_seq\":-1}]", "if_seq"},
		{"[{\"cmd\":\"Rm\",\"key\":\"a\",\"if_seq\":\"1x\"}]", "if_seq"},
		{"[{\"cmd\":\"Rm\",\"key\":\"a\",\"if_seq\":1,\"if_seq\":2}]", "duplicate"},
		{"[{\"cmd\":\"Rm\",\"key\":\"a\",\"value\":\"1\"}]", "belongs to a Set only"},
		{"[{\"cmd\":\"Check\",\"key\":\"a\"}]", "field \\\"if_seq\\\" is missing"},
		{"[{\"cmd\":\"Expire\",\"key\":\"a\"}]", "neither Set, Rm nor Check"},
		{"[{\"cmd\":\"Set\",\"key\":\"a\"}]", "field \\\"value\\\" is missing"},
		{"[{\"cmd\":\"Set\",\"key\":\"\",\"value\":\"\"}]", "is empty"},
		{"[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"\",\"ttl\":1,\"expires\":9}]",
		 "cannot be combined with expires"},
		{"[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"\",\"ttl\":\"1y\"}]",
		 "is not a time"},
		{"[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"\",\"ttl\":9007199254740991}]",
		 "100 years"},
		{"[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"\",\"sha256\":\"2cf24dba5fb0a30e26e8"
		 "3b2ac5b9e29e1b161e5c1fa7425e73043362938b9824\"}]",
		 "does not match its sha256"},
		{"[{\"cmd\":\"Rm\",\"key\":\"a\"},{\"cmd\":\"Rm\",\"key\":\"b\"},"
		 "{\"cmd\":\"Check\",\"key\":\"a\",\"if_seq\":0}]",
		 "\"index\":2,\"key\":\"a\""},
		{"[{\"cmd\":\"Rm\",\"key\":\"a123456789b123456789c123456789d123456789e\"}]",
		 "the key has 41 bytes, more than 40"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_refusal(*state, rows[i].body, "bad-change", rows[i].text);
}

TEST(transaction_with_a_value_over_the_size_limit_is_refused)
{
	char body[API_VALUE_BYTES_MAX + 100];

	(void)snprintf(body, sizeof(body), "[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"%0*d\"}]",
		       API_VALUE_BYTES_MAX + 1, 0);
	expect_refusal(*state, body, "value-too-large", "\"index\":0,\"key\":\"a\"");
}

TEST(empty_transaction_gets_200_with_no_revisions)
{
	struct api_request request;

	assert_int_equal(post(*state, "[ ]", &request), 200);
	expect_text(&request, "{\"seqs\":[]}\n");
	api_request_release(&request);
}

TEST(if_match_header_on_a_transaction_is_refused)
{
	struct api_request request;

	api_request_init(&request, "POST", "/changes");
	api_request_header(&request, "If-Match", "*");
	api_request_body(&request, ary_bytes_of("[]"));
	(void)api_request_send(*state, &request);
	api_request_expect_problem(&request, "bad-condition");
	api_request_release(&request);
}

TEST(response_reports_the_effective_durability)
{
	struct api_request request;

	api_request_init(&request, "POST", "/changes?durability=never");
	api_request_body(&request,
			 ary_bytes_of("[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"\"}]"));
	assert_int_equal(api_request_send(*state, &request), 200);
	assert_string_equal(api_request_field(&request, "Aryavarth-Durability"), "always");
	api_request_release(&request);
}

/* Such an array is read in several steps. */
TEST(transaction_accepts_10000_changes_and_refuses_10001)
{
	struct api_fixture *fixture = *state;
	struct ary_buf body = {0};
	struct api_request request;

	size_t size = 0; /* without the last change */

	for (int i = 0; i <= ARY_BATCH_WRITES_MAX; i++) {
		size = body.size;
		assert_true(ary_buf_printf(&body,
					   "%s{\"cmd\":\"Set\",\"key\":\"%d\",\"value\":"
					   "\"v\"}",
					   i == 0 ? "[" : ",", i));
	}
	assert_true(ary_buf_printf(&body, "]%c", 0));
	expect_refusal(fixture, (const char *)body.data, "batch-too-large", "10000");
	body.data[size] = ']';
	body.data[size + 1] = '\0';
	assert_int_equal(post(fixture, (const char *)body.data, &request), 200);
	api_request_release(&request);
	expect_stored(fixture, "/keys/9999", "v");
	assert_int_equal(ary_budget_used(ary_api_flight_bytes(fixture->api)), 0);
	ary_buf_release(&body);
}

/* Whether its length is known ahead or not. */
TEST(transaction_body_one_byte_over_the_size_limit_gets_413)
{
	struct api_fixture *fixture = *state;
	size_t size = (size_t)ary_store_batch_bytes_max(fixture->store);
	char *body = ary_alloc(size + 1);

	memset(body, ' ', size + 1);
	body[0] = '[';
	body[size - 1] = ']';
	for (int chunked = 0; chunked < 2; chunked++) {
		for (size_t more = 0; more < 2; more++) {
			struct api_request request;

			api_request_init(&request, "POST", "/changes");
			api_request_body(&request,
					 (struct ary_bytes){(uint8_t *)body, size + more});
			request.chunked = chunked;
			if (api_request_send(fixture, &request) != 200)
				api_request_expect_problem(&request, "batch-too-large");
			assert_int_equal(request.call.response.status, more > 0 ? 413 : 200);
			api_request_release(&request);
		}
	}
	free(body);
}

/* Wherever memory runs out, the response says so, or the changes are made. */
TEST(transaction_gets_503_and_stores_nothing_when_out_of_memory)
{
	struct api_fixture *fixture = *state;
	struct api_request request;
	bool ran_out = true;

	for (unsigned long nth = 1; ran_out; nth++) {
		api_request_init(&request, "POST", "/changes");
		api_request_body(
			&request,
			ary_bytes_of(
				"[{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"1\",\"if_seq\":0},"
				"{\"cmd\":\"Set\",\"key\":\"b\",\"value\":\"1\"}]"));
		ary_alloc_fail_at(nth, false);
		unsigned status = api_request_send(fixture, &request);
		ran_out = ary_alloc_failed();
		ary_alloc_fail_at(0, false);
		expect_stored(fixture, "/keys/a", status == 200 ? "1" : NULL);
		expect_stored(fixture, "/keys/b", status == 200 ? "1" : NULL);
		if (status == 200)
			assert_int_equal(api_send(fixture, "DELETE", "/keys?prefix=&confirm"), 200);
		else
			assert_int_equal(status, 503);
		api_request_release(&request);
	}
}
