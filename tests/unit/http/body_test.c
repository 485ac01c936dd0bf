/* SPDX-License-Identifier: MIT */
/* Promise: a body's memory is charged to the byte. It grows with the received bytes, and never
 * beyond the body's maximum size. A refusal changes neither the body nor the budget. */
/* Tier: asan */
#include <string.h>

#include "base/alloc.h"
#include "http/body.h"
#include "lib/test.h"

static struct ary_bytes some(size_t size)
{
	static uint8_t bytes[4096];

	memset(bytes, 'b', sizeof(bytes));
	assert_true(size <= sizeof(bytes));
	return (struct ary_bytes){bytes, size};
}

TEST(budget_is_charged_the_buffer_capacity)
{
	struct ary_budget flight;
	struct ary_buf body = {0};
	size_t received = 0;

	ary_budget_init(&flight, UINT64_MAX);
	while (received < 10000) {
		size_t chunk = received + 700 <= 10000 ? 700 : 10000 - received;

		assert_int_equal(ary_body_memory_add(&body, some(chunk), 10000, &flight), ARY_OK);
		received += chunk;
		assert_int_equal(body.size, received);
		assert_int_equal(ary_budget_used(&flight), body.capacity);
		assert_true(body.capacity <= 2 * received);
	}
	assert_int_equal(body.capacity, 10000);
	assert_int_equal(body.data[9999], 'b');
	ary_body_memory_release(&body, &flight);
	assert_int_equal(ary_budget_used(&flight), 0);
}

TEST(bytes_over_the_budget_are_refused)
{
	struct ary_budget flight;
	struct ary_buf body = {0};

	ary_budget_init(&flight, 1000);
	assert_int_equal(ary_body_memory_add(&body, some(1001), 1001, &flight), ARY_BUSY);
	assert_int_equal(ary_budget_used(&flight), 0);
	assert_int_equal(ary_body_memory_add(&body, some(999), 1001, &flight), ARY_OK);
	assert_int_equal(ary_body_memory_add(&body, some(2), 1001, &flight), ARY_BUSY);
	assert_int_equal(body.size, 999);
	assert_int_equal(ary_budget_used(&flight), 999);
	assert_int_equal(ary_body_memory_add(&body, some(1), 1000, &flight), ARY_OK);
	assert_int_equal(ary_budget_used(&flight), 1000);
	ary_body_memory_release(&body, &flight);
	assert_int_equal(ary_budget_used(&flight), 0);
}

TEST(failed_allocation_is_not_charged)
{
	struct ary_budget flight;
	struct ary_buf body = {0};
	enum ary_status status;

	ary_budget_init(&flight, 1000);
	assert_int_equal(ary_body_memory_add(&body, some(10), 1000, &flight), ARY_OK);
	ary_alloc_fail_at(1, 1);
	status = ary_body_memory_add(&body, some(100), 1000, &flight);
	ary_alloc_fail_at(0, 0);
	assert_int_equal(status, ARY_NO_MEMORY);
	assert_int_equal(body.size, 10);
	assert_int_equal(ary_budget_used(&flight), 10);
	ary_body_memory_release(&body, &flight);
}

TEST(reserving_a_body_buffer_charges_the_memory_budget_once_up_front)
{
	struct ary_budget flight;
	struct ary_buf body = {0};

	ary_budget_init(&flight, 1000);
	assert_int_equal(ary_body_memory_reserve(&body, 1001, &flight), ARY_BUSY);
	assert_int_equal(ary_budget_used(&flight), 0);
	assert_int_equal(ary_body_memory_reserve(&body, 1000, &flight), ARY_OK);
	assert_int_equal(ary_budget_used(&flight), 1000);
	assert_int_equal(ary_body_memory_add(&body, some(1000), 1000, &flight), ARY_OK);
	assert_int_equal(ary_budget_used(&flight), 1000);
	ary_body_memory_release(&body, &flight);
	assert_int_equal(ary_budget_used(&flight), 0);
}
