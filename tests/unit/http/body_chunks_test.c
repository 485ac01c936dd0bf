/* SPDX-License-Identifier: MIT */
/* Promise: at most one chunk of a body is buffered, and no byte is lost between chunks. The size
 * limit is exact. An unwanted body is drained up to a bound. All memory is freed. */
/* Tier: asan */
#include <string.h>

#include "http/body.h"
#include "lib/test.h"

enum { CHUNK = 1000, LIMIT = 4500, FLIGHT_MAX = 4000 };

static struct ary_api *api;
static struct ary_call call;
static struct ary_body importer;
static uint8_t bytes[200000];

static int setup(void **state)
{
	const struct ary_api_options options = {
		.env = ary_env_posix(),
		.flight_bytes_max = FLIGHT_MAX,
		.version = "1",
	};

	(void)state;
	api = ary_api_create(&options);
	ary_call_init(&call);
	call.body_bytes_max = LIMIT;
	call.chunk_bytes = CHUNK;
	call.request.has_body = true;
	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)(i % 251);
	ary_body_begin(&importer, api, &call);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_body_end(&importer);
	ary_body_end(&importer);
	assert_int_equal(ary_budget_used(ary_api_flight_bytes(api)), 0);
	assert_int_equal(ary_budget_used(ary_api_long_body_bytes(api)), 0);
	ary_api_release_call(&call);
	ary_api_destroy(api);
	return 0;
}

EACH(setup, teardown);

static void announce(uint64_t length)
{
	call.request.has_length = true;
	call.request.length = length;
}

/* Feeds SIZE bytes in steps of STEP, and checks each chunk. Returns the first status that is not
 * OK. */
static enum ary_status take(size_t size, size_t step)
{
	size_t passed = 0;

	for (size_t at = 0; at < size; at += step) {
		struct ary_bytes data = {bytes + at, size - at < step ? size - at : step};

		while (data.size > 0) {
			enum ary_status status = ary_body_buffer(&importer, &data);

			if (status != ARY_OK)
				return status;
			assert_memory_equal(call.body.data, bytes + passed, call.body.size);
			if (data.size == 0)
				break;
			assert_int_equal(call.body.size, CHUNK);
			passed += CHUNK;
			call.body.size = 0;
		}
	}
	assert_int_equal(passed + call.body.size, size);
	return ARY_OK;
}

TEST(body_with_a_content_length_is_buffered_one_chunk_at_a_time)
{
	announce(LIMIT);
	assert_int_equal(ary_body_make_room(&importer), ARY_OK);
	assert_int_equal(ary_budget_used(ary_api_flight_bytes(api)), CHUNK);
	assert_int_equal(ary_budget_used(ary_api_long_body_bytes(api)), CHUNK);
	assert_int_equal(take(LIMIT, 301), ARY_OK);
	assert_int_equal(ary_budget_used(ary_api_flight_bytes(api)), CHUNK);
}

TEST(body_of_unknown_length_is_buffered_by_chunk_and_refused_over_the_size_limit)
{
	struct ary_bytes one_more = {bytes, 1};

	assert_int_equal(ary_body_make_room(&importer), ARY_OK);
	assert_int_equal(ary_budget_used(ary_api_flight_bytes(api)), 0);
	assert_int_equal(take(LIMIT, 2500), ARY_OK);
	assert_int_equal(ary_body_buffer(&importer, &one_more), ARY_TOO_LARGE);
	assert_int_equal(ary_budget_used(ary_api_flight_bytes(api)), CHUNK);
}

TEST(body_of_exactly_one_chunk_is_buffered_whole_in_the_request)
{
	struct ary_bytes data = {bytes, CHUNK};

	assert_int_equal(ary_body_buffer(&importer, &data), ARY_OK);
	assert_int_equal(data.size, 0);
	assert_int_equal(call.body.size, CHUNK);
}

/* Half of the room is for what is announced; the other half for what has come. */
TEST(memory_budget_is_checked_before_the_body_is_read)
{
	struct ary_budget *chunks = ary_api_long_body_bytes(api);
	struct ary_budget *flight = ary_api_flight_bytes(api);

	announce(CHUNK + 1);
	assert_true(ary_budget_take(chunks, FLIGHT_MAX / 2 - CHUNK + 1));
	assert_int_equal(ary_body_make_room(&importer), ARY_BUSY);
	ary_budget_give(chunks, 1);
	assert_true(ary_budget_take(flight, FLIGHT_MAX - CHUNK + 1));
	assert_int_equal(ary_body_make_room(&importer), ARY_BUSY);
	ary_body_release(&importer);
	ary_budget_give(flight, 1);
	assert_int_equal(ary_body_make_room(&importer), ARY_OK);
	announce(CHUNK);
	ary_body_release(&importer);
	assert_int_equal(ary_body_make_room(&importer), ARY_OK);
	announce(CHUNK);
	assert_true(ary_budget_take(flight, 1));
	assert_int_equal(ary_body_make_room(&importer), ARY_BUSY);
	ary_budget_give(flight, FLIGHT_MAX - CHUNK + 1);
	ary_budget_give(chunks, FLIGHT_MAX / 2 - CHUNK);
}

TEST(unwanted_body_is_drained_up_to_64_kib)
{
	assert_false(ary_body_is_short(&importer));
	announce(70000);
	assert_false(ary_body_is_short(&importer));
	assert_int_equal(take(2500, 500), ARY_OK);
	announce(65536 + 2500);
	assert_true(ary_body_is_short(&importer));
	announce(65536 + 2501);
	assert_false(ary_body_is_short(&importer));
	assert_true(ary_body_drain(&importer, (struct ary_bytes){bytes, 65535}, false));
	assert_true(ary_body_drain(&importer, (struct ary_bytes){bytes, 1}, false));
	assert_false(ary_body_drain(&importer, (struct ary_bytes){bytes, 1}, false));
}

TEST(body_is_drained_up_to_1_gib_after_the_response)
{
	const size_t gib = (size_t)1 << 30;

	assert_true(ary_body_drain(&importer, (struct ary_bytes){bytes, gib - 1}, true));
	assert_true(ary_body_drain(&importer, (struct ary_bytes){bytes, 1}, true));
	assert_false(ary_body_drain(&importer, (struct ary_bytes){bytes, 1}, true));
}
