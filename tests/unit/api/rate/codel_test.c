/* SPDX-License-Identifier: MIT */
/* Promise: only a standing queue drops items, and it still serves at its capacity. A burst, a pause
 * and patient clients lose nothing, and dropping ends with the overload. */
/* Tier: asan */
#include "api/rate/codel.h"

#include "base/number.h"
#include "lib/test.h"

enum { COST_MS = 6 };

static struct ary_codel codel;
static uint64_t now_ms;

static int setup(void **state)
{
	(void)state;
	codel = (struct ary_codel){0};
	now_ms = 1000000;
	return 0;
}

EACH(setup, NULL);

/* For LENGTH_MS, items leave after WAITED_MS, which grows by the time that passes if IS_BURST.
 * Returns the hardest verdict. */
static enum ary_codel_verdict run(uint64_t length_ms, uint64_t waited_ms, bool is_burst)
{
	uint64_t hardest = ARY_CODEL_SERVE;

	for (uint64_t ms = 0; ms < length_ms; ms++, now_ms++, waited_ms += is_burst)
		hardest = ary_max_u64(hardest, ary_codel_judge(&codel, now_ms, waited_ms));
	return (enum ary_codel_verdict)hardest;
}

/* Items arrive at three times the capacity for a minute, and their clients leave after TIMEOUT_MS.
 * Returns how many were served in time, in percent of the capacity. */
static uint64_t overload(uint64_t timeout_ms)
{
	uint64_t end_ms = now_ms + 60000, useful_ms = 0;

	for (uint64_t arrived_ms = now_ms; arrived_ms < end_ms; arrived_ms += COST_MS / 3) {
		now_ms = ary_max_u64(now_ms, arrived_ms);
		bool has_left = now_ms - arrived_ms > timeout_ms;
		enum ary_codel_verdict verdict =
			ary_codel_judge(&codel, now_ms, now_ms - arrived_ms);

		if (verdict == ARY_CODEL_DROP_ABANDONED && has_left) {
			ary_codel_note_abandoned(&codel);
		} else if (verdict != ARY_CODEL_DROP) {
			now_ms += COST_MS;
			useful_ms += now_ms - arrived_ms <= timeout_ms ? COST_MS : 0;
		}
	}
	assert_true(now_ms <= end_ms + ARY_CODEL_LATE_MS + COST_MS);
	return useful_ms / 600;
}

TEST(overload_first_drops_abandoned_requests_and_then_all_late_ones)
{
	assert_int_equal(run(1499, 0, true), ARY_CODEL_SERVE);
	assert_int_equal(run(1000, 1499, true), ARY_CODEL_DROP_ABANDONED);
	assert_int_equal(run(1, 2499, true), ARY_CODEL_DROP);
	assert_int_equal(run(1, ARY_CODEL_TARGET_MS, false), ARY_CODEL_SERVE);
	assert_int_equal(run(1, ARY_CODEL_TARGET_MS + 1, false), ARY_CODEL_DROP);
}

TEST(requests_abandoned_by_their_clients_make_load_shedding_start_sooner)
{
	int dropped = 0;

	(void)run(1500, 0, true);
	now_ms += 99;
	for (; dropped < 100 && ary_codel_judge(&codel, now_ms, 1600) != ARY_CODEL_DROP; dropped++)
		ary_codel_note_abandoned(&codel);
	assert_int_equal(dropped, 9);
}

TEST(separate_short_bursts_never_start_load_shedding)
{
	for (int i = 0; i < 20; i++, now_ms += 5000)
		assert_int_not_equal(run(2400, 0, true), ARY_CODEL_DROP);
}

TEST(queue_delay_below_the_threshold_never_starts_load_shedding)
{
	assert_int_equal(run(60000, ARY_CODEL_LATE_MS - 1, false), ARY_CODEL_SERVE);
	for (int i = 0; i < 100; i++)
		assert_int_equal(run(1200, 0, true), ARY_CODEL_SERVE);
}

TEST(backlog_after_a_process_stall_is_served_without_drops)
{
	for (uint64_t pause_ms = 100; pause_ms < 100000; pause_ms += pause_ms / 2) {
		assert_int_equal(run(5000, 0, false), ARY_CODEL_SERVE);
		now_ms += pause_ms;
		assert_int_equal(run(pause_ms < 1000 ? 400 : 1400, pause_ms, true),
				 ARY_CODEL_SERVE);
	}
}

TEST(backlog_of_slow_requests_starts_load_shedding)
{
	enum ary_codel_verdict verdict = ARY_CODEL_SERVE;

	for (uint64_t waited_ms = 0; waited_ms < 20000; waited_ms += 2000)
		verdict = ary_codel_judge(&codel, now_ms + waited_ms, waited_ms);
	assert_int_equal(verdict, ARY_CODEL_DROP);
}

TEST(an_overloaded_queue_serves_at_its_capacity)
{
	assert_in_range(overload(2000), 95, 102);
}

TEST(overloaded_queue_keeps_90_percent_goodput_with_short_client_timeouts)
{
	assert_in_range(overload(500), 90, 102);
}

TEST(dropping_ends_with_the_overload)
{
	(void)overload(2000);
	(void)run(ARY_CODEL_DROPPING_MS, 900, false);
	assert_int_not_equal(run(10000, 900, false), ARY_CODEL_DROP);
	assert_int_equal(run(10000, 900, false), ARY_CODEL_SERVE);
}
