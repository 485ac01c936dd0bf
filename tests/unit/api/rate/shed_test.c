/* SPDX-License-Identifier: MIT */
/* Promise: a standing listen backlog sheds expensive reads, but no cheap ones, and never all. A
 * long count ends if it has waited for long and its client has left. */
/* Tier: asan */
#include "api/rate/shed.h"

#include "lib/http/api_fixture.h"
#include "lib/test.h"
#include "net/socket.h"

enum { READS = 4 };

static struct ary_shed_queue queue;

static int setup(void **state)
{
	int result = api_fixture_setup_without_syncs(state);
	struct api_fixture *fixture = *state;

	queue = (struct ary_shed_queue){0};
	fault_env_hold_clock(fixture->faults, true);
	return result;
}

EACH(setup, api_fixture_teardown);

/* One iteration of an event loop, with reads of COST_US each. Returns how many were served. */
static int iterate(struct api_fixture *fixture, uint64_t backlog_ms, uint64_t cost_us)
{
	struct api_request request;
	int served = 0;

	ary_shed_begin_iteration(&queue, backlog_ms);
	for (int i = 0; i < READS; i++) {
		api_request_init(&request, i % 2 ? "POST" : "GET", i % 2 ? "/multiget" : "/keys");
		if (i % 2)
			api_request_body(&request, ary_bytes_of("[]"));
		request.call.queue = &queue;
		served += api_request_send(fixture, &request) == 200;
		api_request_release(&request);
		fault_env_pass_time(fixture->faults, cost_us * 1000);
	}
	ary_shed_end_iteration(fixture->api, &queue);
	return served;
}

TEST(a_standing_backlog_sheds_expensive_reads)
{
	for (int i = 0; i < 6; i++)
		assert_int_equal(iterate(*state, 1000, 50000), READS);
	for (int i = 0; i < 10; i++)
		(void)iterate(*state, 1000, 50000);
	/* An expensive iteration leaves a debt, which the next one pays. */
	if (iterate(*state, 1000, 50000) == 0)
		assert_int_equal(iterate(*state, 1000, 50000), 1);
	assert_int_equal(iterate(*state, 1000, 50000), 0);
	assert_int_equal(iterate(*state, 1000, 1000), 1);
	assert_int_equal(iterate(*state, 1000, 50), READS);
	assert_int_equal(iterate(*state, 0, 1000), READS);
}

/* Returns the step for the slice of a count that has waited WAITS times for a minute. */
static enum ary_step wait_for_slices(struct api_fixture *fixture, int client_fd, int waits)
{
	struct ary_shed_slices slices = {0};
	struct api_request request;
	enum ary_step step = ARY_STEP_GO_ON;

	api_request_init(&request, "GET", "/keys?count");
	request.call.queue = &queue;
	request.call.client_fd = client_fd;
	assert_int_equal(ary_api_admit(fixture->api, &request.call), ARY_STEP_GO_ON);
	fault_env_pass_time(fixture->faults, UINT64_C(60000000000));
	for (int i = 0; i < waits; i++) {
		ary_shed_begin_iteration(&queue, 0);
		step = ary_shed_check_slice(fixture->api, &request.call, &slices);
		ary_shed_end_iteration(fixture->api, &queue);
	}
	api_request_release(&request);
	return step;
}

TEST(delayed_key_count_is_aborted_if_its_client_has_disconnected)
{
	int closed_fd;

	assert_int_equal(ary_net_open_dead(&closed_fd, NULL), ARY_OK);
	assert_int_equal(wait_for_slices(*state, 0, 10), ARY_STEP_GO_ON);
	assert_int_equal(wait_for_slices(*state, closed_fd, 1), ARY_STEP_GO_ON);
	assert_int_equal(wait_for_slices(*state, closed_fd, 2), ARY_STEP_RESPOND);
	ary_net_close(closed_fd);
}
