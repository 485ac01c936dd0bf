/* SPDX-License-Identifier: MIT */
/* Promise: a caller with a rate gets a burst of 100 writes and then exactly its rate, by whichever
 * request it writes. No header and no new token lifts the limit, and other callers do not notice.
 * The clock stands still unless a test moves it. */
/* Tier: tsan */
#include "api/rate/rate.h"

#include <stdio.h>
#include <string.h>

#include "api/auth/tokens.h"
#include "api/message/context.h"
#include "lib/http/api_rows.h"
#include "lib/test.h"

#define SECRET "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b"
#define OTHER "d9298a10d1b0735837dc4bd85dac641b0f3cef27a47e5d53a54f2f3f5b2fcffa"
#define OTHER_TOKEN "Authorization", "Bearer other"

static struct api_fixture *fixture;
static struct api_request request;
static struct ary_buf body;
static uint64_t paused_ms;

static void set_tokens(const char *text)
{
	struct ary_tokens *tokens;

	assert_int_equal(ary_tokens_parse(ary_bytes_of(text), &tokens, NULL), ARY_OK);
	ary_api_set_tokens(fixture->api, tokens);
}

static int setup(void **state)
{
	(void)api_fixture_setup_without_syncs(state);
	fixture = *state;
	fault_env_hold_clock(fixture->faults, true);
	set_tokens("ann write " SECRET " a/ writes=20\nbob write " OTHER "\n");
	api_request_init(&request, "GET", "/");
	paused_ms = 0;
	return 0;
}

static int teardown(void **state)
{
	api_request_release(&request);
	ary_buf_release(&body);
	fault_env_hold_clock(fixture->faults, false);
	return api_fixture_teardown(state);
}

EACH(setup, teardown);

static void pass_ms(uint64_t ms)
{
	fault_env_pass_time(fixture->faults, ms * 1000000);
}

/* Stands in for the watchers thread: lets the time of the pause pass. */
static void pass_pause(struct ary_call *call)
{
	uint64_t ms = call->long_poll.until_ms - ary_monotonic_ms(fixture->api->options.env);

	pass_ms(ms);
	paused_ms += ms;
	call->wake(call);
}

static void abandon_pause(struct ary_call *call)
{
	call->long_poll.until_ms = ARY_LONG_POLL_ABANDONED;
	call->wake(call);
}

/* Begins `request` with ann's token. */
static void begin(const char *method, const char *target)
{
	api_request_release(&request);
	api_request_init(&request, method, target);
	api_request_header(&request, API_TOKEN);
	request.call.await_key = pass_pause;
}

/* Begins a POST /changes whose body has COUNT changes between FIRST and LAST. */
static void begin_changes(const char *first, unsigned count, const char *between, const char *last)
{
	begin("POST", "/changes");
	body.size = 0;
	for (unsigned i = 0; i < count; i++)
		assert_true(ary_buf_printf(&body,
					   "%s{\"cmd\":\"Set\",\"key\":\"a/%u\",\"value\":\"1\"}",
					   i == 0 ? first : between, i));
	assert_true(ary_buf_append(&body, ary_bytes_of(last)));
	api_request_body(&request, ary_buf_view(&body));
}

static unsigned send_batch(unsigned count)
{
	begin_changes("[", count, ",", "]");
	return api_request_send(fixture, &request);
}

static void expect_refusal(const char *seconds)
{
	assert_int_equal(api_request_send(fixture, &request), 429);
	api_request_expect_problem(&request, "too-many-requests");
	assert_string_equal(api_request_field(&request, "Retry-After"), seconds);
}

/* Exactly COUNT more writes of ann pass. */
static void expect_allowance(unsigned count)
{
	for (unsigned i = 0; i < count; i++)
		API_EXPECT(fixture, {"POST", "/keys?prefix=a/", 201, NULL, API_TOKEN});
	API_EXPECT(fixture, {"PUT", "/keys/a/refused", 429, "20 writes a second", API_TOKEN},
		   {"GET", "/keys/a/refused", 404, NULL, API_TOKEN});
}

TEST(write_limit_allows_a_burst_then_refills_at_the_rate_up_to_one_burst)
{
	expect_allowance(100);
	pass_ms(49);
	expect_allowance(0);
	pass_ms(1);
	expect_allowance(1);
	pass_ms(1000);
	expect_allowance(20);
	pass_ms(3600000);
	expect_allowance(100);
}

static void note_wake(struct ary_call *call)
{
	(void)call;
}

/* Admits a request of ann, and returns the milliseconds for which it was paused before STEP. */
static uint64_t admit(const char *method, const char *target, enum ary_step step)
{
	struct ary_call *call = &request.call;
	enum ary_step result;

	begin(method, target);
	call->request.fields = request.fields;
	call->request.field_count = request.field_count;
	call->wake = note_wake;
	paused_ms = 0;
	result = ary_api_admit(fixture->api, call);
	if (result == ARY_STEP_PARK) {
		ary_api_launch(fixture->api, call);
		result = ary_api_finish_admit(fixture->api, call);
	}
	assert_int_equal(result, step);
	assert_int_equal(call->response.status, step == ARY_STEP_RESPOND ? 429 : 0);
	return paused_ms;
}

TEST(rate_limited_writer_is_delayed_after_100_quick_refusals)
{
	assert_int_equal(send_batch(1000), 200);
	for (unsigned i = 0; i < 100; i++)
		assert_int_equal(admit("PUT", "/keys/a/1", ARY_STEP_RESPOND), 0);
	assert_int_equal(admit("PUT", "/keys/a/1", ARY_STEP_RESPOND), 500);
	assert_int_equal(admit("PUT", "/keys/a/1", ARY_STEP_RESPOND), 0);
	/* Requests that cannot pause fill the bucket of refusals to its brim. */
	for (unsigned i = 0; i < 300; i++)
		API_EXPECT(fixture, {"PUT", "/keys/a/1", 429, NULL, API_TOKEN});
	assert_int_equal(admit("GET", "/keys/a/1", ARY_STEP_GO_ON), 0);
	assert_int_equal(admit("POST", "/changes", ARY_STEP_GO_ON), 500);
	assert_int_equal(admit("POST", "/changes", ARY_STEP_GO_ON), 500);
	assert_int_equal(admit("POST", "/changes", ARY_STEP_GO_ON), 0);
}

TEST(caller_over_its_rate_gets_429_for_all_writes_but_reads_and_others_pass)
{
	assert_int_equal(send_batch(100), 200);
	API_EXPECT(fixture, {"PUT", "/keys/a/1", 429, NULL, API_TOKEN},
		   {"PUT", "/keys-b64/YS8x", 429, NULL, API_TOKEN},
		   {"PUT", "/keys/a/1?lock", 429, NULL, API_TOKEN},
		   {"PUT", "/keys/a/1?lock&renew", 429, NULL, API_TOKEN},
		   {"DELETE", "/keys/a/1?lock", 429, NULL, API_TOKEN},
		   {"DELETE", "/keys/a/1", 429, NULL, API_TOKEN},
		   {"POST", "/keys/a/1?incr", 429, NULL, API_TOKEN},
		   {"PATCH", "/keys/a/1?ttl=1h", 429, NULL, API_TOKEN},
		   {"POST", "/keys?prefix=a/", 429, NULL, API_TOKEN},
		   {"DELETE", "/keys?prefix=a/", 429, NULL, API_TOKEN},
		   {"DELETE", "/keys?prefix=a/&shards=all", 429, NULL, API_TOKEN},
		   {"GET", "/keys/a/1", 200, NULL, API_TOKEN},
		   {"GET", "/keys/a/1?history", 200, NULL, API_TOKEN},
		   {"GET", "/keys?prefix=a/&count", 200, "100", API_TOKEN},
		   {"PUT", "/keys/a/1", 204, NULL, OTHER_TOKEN});
	begin("POST", "/multiget");
	api_request_body(&request, ary_bytes_of("[\"a/1\"]"));
	assert_int_equal(api_request_send(fixture, &request), 200);
	assert_int_equal(send_batch(1), 429);
	assert_int_equal(atomic_load(&fixture->api->rate->refusals[ARY_RATE_WRITES]), 12);
	assert_int_equal(ary_subjects_count(fixture->api->rate->subjects), 1);
}

TEST(batch_charges_each_change_to_the_rate_limit_and_may_overdraw_it)
{
	assert_int_equal(send_batch(99), 200);
	assert_int_equal(send_batch(901), 200);
	begin("PUT", "/keys/a/1");
	expect_refusal("46");
	assert_true(request.refused);
	pass_ms(45049);
	expect_allowance(0);
	pass_ms(1);
	expect_allowance(1);
}

static void use_up_allowance(void *context)
{
	struct api_request *other = context;

	other->before_launch = NULL;
	expect_allowance(100);
}

TEST(transaction_gets_429_if_the_rate_limit_is_used_up_while_its_body_arrives)
{
	begin_changes("[", 5000, ",", "]");
	request.before_launch = use_up_allowance;
	request.before_launch_context = &request;
	expect_refusal("1");
}

TEST(prefix_delete_charges_each_deleted_key_to_the_rate_limit)
{
	const char *const targets[] = {"/keys?prefix=a/1", "/keys?prefix=a/2&shards=all"};

	assert_int_equal(send_batch(30), 200);
	for (size_t i = 0; i < 2; i++) {
		pass_ms(5000);
		API_EXPECT(fixture, {"DELETE", targets[i], 200, "\"deleted\":11", API_TOKEN});
		expect_allowance(100 - 1 - 11);
		API_EXPECT(fixture, {"DELETE", "/keys?prefix=a/0", 200, NULL, OTHER_TOKEN});
	}
}

TEST(ndjson_upload_is_throttled_to_the_write_rate)
{
	begin_changes("", 300, "\n", "\n");
	assert_int_equal(api_request_send(fixture, &request), 200);
	assert_int_equal(paused_ms, (300 - 100) * 50);
	API_EXPECT(fixture, {"GET", "/keys?prefix=a/&count", 200, "300", API_TOKEN});
	expect_allowance(0);
}

TEST(upload_of_json_objects_without_newlines_is_throttled_to_the_write_rate)
{
	/* The last step may overdraw. It has up to 4 KiB, or so many objects of 39 bytes. */
	enum { STEP_OBJECTS = 106 };

	begin_changes("", 1000, "", "");
	assert_int_equal(api_request_send(fixture, &request), 200);
	assert_in_range(paused_ms, (1000 - 100 - STEP_OBJECTS) * 50, (1000 - 100) * 50);
}

TEST(aborted_throttled_upload_gets_429_with_the_first_unapplied_line)
{
	const struct ary_bytes *text = &request.call.response.body;

	begin_changes("", 300, "\n", "\n");
	request.call.await_key = abandon_pause;
	expect_refusal("1");
	assert_non_null(memmem(text->data, text->size, "\"line\":101", 10));
}

/* Sends 110 lines with the header Aryavarth-Rate, and returns the status. */
static unsigned send_with_rate(const char *value)
{
	paused_ms = 0;
	begin_changes("", 110, "\n", "\n");
	api_request_header(&request, "Aryavarth-Rate", value);
	return api_request_send(fixture, &request);
}

TEST(rate_limit_forwarded_by_a_proxy_applies_only_if_the_token_has_none)
{
	assert_int_equal(send_with_rate("1000 x"), 200);
	assert_int_equal(paused_ms, 10 * 50);
	set_tokens("ann write " SECRET "\n");
	assert_int_equal(send_with_rate("10 x"), 200);
	assert_int_equal(paused_ms, 10 * 100);
	assert_int_equal(send_with_rate("10 x"), 200);
	assert_int_equal(paused_ms, 110 * 100);
	assert_int_equal(send_with_rate("10 y"), 200);
	assert_int_equal(paused_ms, 10 * 100);
	assert_int_equal(send_with_rate("10"), 400);
	assert_int_equal(send_with_rate("0 x"), 400);
}

TEST(forged_proxy_headers_do_not_bypass_the_write_rate_limit)
{
	expect_allowance(100);
	begin("PUT", "/keys/a/1");
	api_request_header(&request, "Aryavarth-Permissions", "write=a/");
	api_request_header(&request, "Aryavarth-Passes", "1");
	expect_refusal("1");
}

TEST(tokens_of_one_name_share_a_rate_limit_that_survives_a_reload)
{
	expect_allowance(100);
	set_tokens("ann write " SECRET " - writes=20\nann write " OTHER " a/ writes=20\n");
	API_EXPECT(fixture, {"PUT", "/keys/a/1", 429, NULL, API_TOKEN},
		   {"PUT", "/keys/a/1", 429, NULL, OTHER_TOKEN});
}

TEST(anonymous_callers_share_one_write_rate_limit)
{
	set_tokens("anyone write - a/ writes=1\nann write " SECRET " b/\n");
	for (unsigned i = 0; i < 100; i++)
		API_EXPECT(fixture, {"POST", "/keys?prefix=a/", 201, NULL, API_PLAIN});
	API_EXPECT(fixture, {"PUT", "/keys/a/1", 429, NULL, API_PLAIN},
		   {"PUT", "/keys/a/1", 201, NULL, API_TOKEN});
}

/* Opens an upload of lines with a narrowed grant, and leaves it open. Returns its step. */
static enum ary_step open_narrowed(struct api_request *upload)
{
	struct ary_bytes line = ary_bytes_of("\n");

	api_request_init(upload, "POST", "/changes");
	api_request_header(upload, API_TOKEN);
	api_request_header(upload, "Aryavarth-Permissions", "write=a/");
	upload->call.request.fields = upload->fields;
	upload->call.request.field_count = upload->field_count;
	assert_int_equal(ary_api_admit(fixture->api, &upload->call), ARY_STEP_GO_ON);
	return ary_api_take(fixture->api, &upload->call, &line);
}

TEST(forged_proxy_headers_do_not_bypass_the_upload_memory_quota)
{
	static struct api_request uploads[8];

	for (size_t i = 0; i < 8; i++)
		assert_int_equal(open_narrowed(&uploads[i]),
				 i < 7 ? ARY_STEP_GO_ON : ARY_STEP_RESPOND);
	for (size_t i = 0; i < 8; i++)
		api_request_release(&uploads[i]);
}

TEST(rate_limit_added_by_a_token_reload_throttles_a_running_upload)
{
	static struct api_request upload;
	struct ary_bytes lines;

	set_tokens("ann write " SECRET " a/\n");
	assert_int_equal(open_narrowed(&upload), ARY_STEP_GO_ON);
	set_tokens("ann write " SECRET " a/ writes=20\n");
	begin_changes("", 101, "\n", "\n");
	lines = request.body;
	upload.call.await_key = pass_pause;
	assert_int_equal(ary_api_take(fixture->api, &upload.call, &lines), ARY_STEP_PARK);
	assert_non_null(memmem(lines.data, lines.size, "a/100", 5));
	api_request_release(&upload);
	expect_allowance(0);
}
