/* SPDX-License-Identifier: MIT */
/* Promise: a cached value is not read again, and is not served after its expiry. Only a plain GET
 * uses a cached head, and only one with its own CORS headers and Last-Modified. */
/* Tier: tsan_soak */
#include <stdlib.h>

#include "base/alloc.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

static int setup(void **state)
{
	struct api_fixture *fixture = ARY_NEW(struct api_fixture);

	api_fixture_create(fixture, "http://there,http://elsewhere");
	api_fixture_serve(fixture);
	assert_int_equal(api_put(fixture, "/keys/a", "value"), 201);
	*state = fixture;
	return 0;
}

EACH(setup, api_fixture_teardown);

enum { WRITTEN_MS = 5000 };

static bool has_heads;

/* The cache has each value that is asked for. */
static const struct ary_value *find(void *context, uint64_t seq)
{
	static struct ary_value value;

	(void)context;
	value = (struct ary_value){.value = ary_bytes_of("cached"),
				   .size = 6,
				   .seq = seq,
				   .time_ms = WRITTEN_MS};
	return &value;
}

static uint32_t asked_variant;

static bool has_head(void *context, uint64_t seq, uint32_t variant)
{
	(void)context;
	(void)seq;
	asked_variant = variant;
	return has_heads;
}

struct row {
	const char *method;
	const char *target;
	const char *header; /* NULL: none */
	const char *value;
	unsigned status;
};

static const struct row plain = {"GET", "/keys/a", NULL, NULL, 200};

/* Release REQUEST. */
static void ask(struct api_fixture *fixture, struct api_request *request, const struct row *row)
{
	static const struct ary_call_cache cache = {find, has_head};

	asked_variant = 0;
	api_request_init(request, row->method, row->target);
	if (row->header != NULL)
		api_request_header(request, row->header, row->value);
	request->call.cache = &cache;
	assert_int_equal(api_request_send(fixture, request), row->status);
}

static void fail_reads(struct api_fixture *fixture)
{
	fault_env_fail(fixture->faults,
		       (struct fault){.kind = FAULT_FILE_READ, .nth = 1, .forever = true});
}

TEST(plain_get_with_a_cached_head_neither_reads_the_log_nor_builds_headers)
{
	struct api_request request;

	has_heads = true;
	fail_reads(*state);
	ask(*state, &request, &plain);
	assert_true(request.call.response.is_cached);
	assert_int_equal(request.call.response.head_variant, asked_variant);
	assert_int_equal(request.call.response.body.size, 6);
	assert_int_equal(request.call.response.field_count, 0);
	api_request_release(&request);
}

TEST(other_reads_use_the_cached_value_with_a_head_of_their_own)
{
	static const struct row rows[] = {
		{"HEAD", "/keys/a", NULL, NULL, 200},
		{"GET", "/keys/%61", NULL, NULL, 200},
		{"GET", "/keys-b64/YQ", NULL, NULL, 200},
		{"GET", "/keys/a", "X-Request-Id", "a", 200},
		{"GET", "/keys/a", "Prefer", "server-timing", 200},
		{"GET", "/keys/a", "Range", "bytes=1-2", 206},
		{"GET", "/keys/a", "Want-Repr-Digest", "sha-256=1", 200},
		{"GET", "/keys/a", "Want-Content-Digest", "sha-256=1", 200},
		{"GET", "/keys/a", "If-None-Match", "\"0\"", 200},
		{"GET", "/keys/a", "If-None-Match", "*", 304},
		{"GET", "/keys/a", "If-Match", "*", 200},
		{"GET", "/keys/a", "If-Match", "\"0\"", 412},
	};

	has_heads = true;
	fail_reads(*state);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct api_request request;

		ask(*state, &request, &rows[i]);
		assert_false(request.call.response.is_cached);
		assert_int_equal(request.call.response.head_variant, 0);
		api_request_release(&request);
	}
}

/* Returns the variant of the head that is built for a GET with HEADER (NULL: none). */
static uint32_t variant_for(struct api_fixture *fixture, const char *header, const char *value)
{
	struct api_request request;

	has_heads = false;
	ask(fixture, &request, &(struct row){"GET", "/keys/a", header, value, 200});
	assert_true(ary_bytes_equal(request.call.response.body, ary_bytes_of("cached")));
	assert_int_equal(request.call.response.head_variant, asked_variant);
	assert_int_not_equal(asked_variant, 0);
	api_request_release(&request);
	return asked_variant;
}

TEST(each_allowed_origin_has_its_own_head_and_all_others_share_one)
{
	uint32_t none = variant_for(*state, NULL, NULL);
	uint32_t there = variant_for(*state, "Origin", "http://there");
	uint32_t elsewhere = variant_for(*state, "Origin", "http://elsewhere");

	assert_true(none != there && none != elsewhere && there != elsewhere);
	assert_int_equal(variant_for(*state, "Origin", "http://unknown"), none);
	assert_int_equal(variant_for(*state, "Accept-Encoding", "gzip"), none);
}

TEST(head_without_last_modified_is_another_variant)
{
	struct api_fixture *fixture = *state;
	uint32_t with = variant_for(fixture, NULL, NULL);

	fault_env_set_wall_ms(fixture->faults, WRITTEN_MS);
	assert_int_not_equal(variant_for(fixture, NULL, NULL), with);
}

TEST(cached_value_with_a_ttl_is_served_only_until_its_expiry)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	has_heads = true;
	assert_int_equal(api_put(fixture, "/keys/a?ttl=1h", "value"), 204);
	ask(fixture, &request, &plain);
	assert_true(request.call.response.is_cached);
	api_request_release(&request);
	fault_env_set_wall_ms(fixture->faults, ary_wall_ms(ary_env_posix()) + 2 * 3600 * 1000);
	ask(fixture, &request, &(struct row){"GET", "/keys/a", NULL, NULL, 404});
	api_request_release(&request);
}

/* The response says that the connection ends, which no cached head does. */
TEST(cached_head_is_bypassed_during_shutdown)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	has_heads = true;
	ary_api_set_draining(fixture->api);
	ask(fixture, &request, &plain);
	assert_true(request.call.response.close);
	assert_int_equal(request.call.response.head_variant, 0);
	api_request_release(&request);
}
