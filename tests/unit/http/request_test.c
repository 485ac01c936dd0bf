/* SPDX-License-Identifier: MIT */
/* Promise: the request pool returns the last freed request first, cleared of its earlier use. It
 * keeps a bounded number of free requests. */
/* Tier: asan */
#include "http/request.h"
#include "lib/test.h"

enum { MANY = 200, FREE_MAX = 128 };

TEST(pool_returns_the_last_freed_request_cleared)
{
	struct ary_request_pool requests = {0};
	struct ary_http_request *first = ary_request_pool_get(&requests);
	struct ary_http_request *second = ary_request_pool_get(&requests);

	assert_non_null(first);
	assert_non_null(second);
	assert_ptr_not_equal(first, second);
	assert_true(ary_buf_append(&second->target, ary_bytes_of("/keys/a")));
	second->has_target = true;
	second->has_call = true;
	ary_request_pool_put(&requests, first);
	ary_request_pool_put(&requests, second);
	ary_request_pool_put(&requests, NULL);
	assert_int_equal(requests.count, 2);
	assert_ptr_equal(ary_request_pool_get(&requests), second);
	assert_int_equal(second->target.size, 0);
	assert_false(second->has_target);
	assert_false(second->has_call);
	assert_ptr_equal(ary_request_pool_get(&requests), first);
	assert_int_equal(requests.count, 0);
	ary_request_pool_put(&requests, first);
	ary_request_pool_put(&requests, second);
	ary_request_pool_release(&requests);
	assert_null(requests.first);
	assert_int_equal(requests.count, 0);
}

TEST(pool_keeps_a_bounded_number_of_free_requests)
{
	struct ary_request_pool requests = {0};
	struct ary_http_request *taken[MANY];

	for (size_t i = 0; i < MANY; i++) {
		taken[i] = ary_request_pool_get(&requests);
		assert_non_null(taken[i]);
	}
	for (size_t i = 0; i < MANY; i++)
		ary_request_pool_put(&requests, taken[i]);
	assert_int_equal(requests.count, FREE_MAX);
	ary_request_pool_release(&requests);
}
