/* SPDX-License-Identifier: MIT */
/* Promise: heads at their limits leave room for the answers that may follow, in no more memory than
 * the library takes from the heap. */
/* Tier: asan */
#include "api/message/response.h"
#include "http/header_space.h"
#include "lib/test.h"

/* More is rounded up to pages of the system's. */
enum { HEAP_BYTES_MAX = 32 * 1024 };

static const struct ary_server_options defaults = {
	.target_bytes_max = 8192,
	.header_bytes_max = 16384,
	.header_fields_max = 80,
	.key_bytes_max = 1024,
};

/* What the library has taken when all but a target of TARGET_BYTES is at its limit. */
static size_t space_taken(const struct ary_server_options *options, size_t target_bytes)
{
	size_t fields = (size_t)options->header_fields_max;
	size_t line = sizeof("OPTIONS  HTTP/1.1\r\n\r\n");

	return line + target_bytes + (size_t)options->header_bytes_max +
	       fields * (sizeof(": \r\n") - 1 + 64);
}

static void expect_room_for_writes(const struct ary_server_options *options)
{
	size_t key = (size_t)options->key_bytes_max;
	size_t total = ary_header_space_total(options);
	struct ary_call call = {.method = ARY_PUT, .key = {.size = key}};

	assert_true(ary_header_space_fits_write(&call, total - space_taken(options, 6 + 3 * key)));
	call.key.size = 0;
	assert_true(ary_header_space_fits_write(
		&call, total - space_taken(options, (size_t)options->target_bytes_max)));
	call.method = ARY_DELETE;
	assert_true(ary_header_space_fits_write(&call, total - space_taken(options, 6 + 3 * key)));
}

TEST(largest_request_headers_leave_buffer_space_for_a_write_response)
{
	static const struct ary_server_options smallest = {
		.target_bytes_max = 256,
		.header_bytes_max = 1024,
		.header_fields_max = 1,
		.key_bytes_max = 1,
	};
	static const struct ary_server_options largest = {
		.target_bytes_max = 65536,
		.header_bytes_max = 262144,
		.header_fields_max = 1000,
		.key_bytes_max = 4096,
	};
	struct ary_server_options long_keys = defaults;

	long_keys.key_bytes_max = 4096;
	expect_room_for_writes(&defaults);
	expect_room_for_writes(&long_keys);
	expect_room_for_writes(&smallest);
	expect_room_for_writes(&largest);
}

/* 4 KiB in the form in which they are stored, in which a name takes 13 bytes less. */
TEST(largest_request_headers_leave_buffer_space_for_response_metadata)
{
	size_t left = ary_header_space_total(&defaults) - space_taken(&defaults, 6 + 3 * 1024);

	assert_true(left >= 2048 + 4096 + 64 * 16);
}

TEST(default_header_buffer_fits_the_heap_limit_of_libmicrohttpd)
{
	assert_in_range(ary_header_space_total(&defaults), HEAP_BYTES_MAX - 1024, HEAP_BYTES_MAX);
}

TEST(get_head_and_options_need_no_buffer_reserved_for_their_response_headers)
{
	const enum ary_method methods[] = {ARY_GET, ARY_HEAD, ARY_OPTIONS};

	for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
		struct ary_call call = {.method = methods[i]};

		assert_true(ary_header_space_fits_write(&call, 0));
	}
}

TEST(buffer_reserved_for_the_location_header_of_a_put_allows_three_bytes_per_key_byte)
{
	struct ary_call call = {.method = ARY_PUT, .key = {.size = 100}};
	size_t bytes = 0;

	while (!ary_header_space_fits_write(&call, bytes))
		bytes++;
	assert_true(bytes >= 300 + sizeof("Location: /keys/\r\n"));
	call.key.size++;
	assert_false(ary_header_space_fits_write(&call, bytes + 2));
	assert_true(ary_header_space_fits_write(&call, bytes + 3));
}

TEST(response_header_size_is_computed_exactly)
{
	struct ary_response response = {.status = 200};
	size_t bytes = ARY_HEADER_SPACE_LIBRARY_BYTES;

	assert_true(ary_header_space_fits(&response, bytes));
	assert_false(ary_header_space_fits(&response, bytes - 1));
	ary_response_constant(&response, "Vary", "Origin");
	ary_response_field(&response, "ETag", "\"%d\"", 12345);
	bytes += sizeof("Vary: Origin\r\n") - 1 + sizeof("ETag: \"12345\"\r\n") - 1;
	assert_true(ary_header_space_fits(&response, bytes));
	assert_false(ary_header_space_fits(&response, bytes - 1));
	ary_response_release(&response);
}
