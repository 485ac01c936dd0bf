/* SPDX-License-Identifier: MIT */
/* Promise: each timer fires once, never early and at most one slot late, in whatever order timers
 * were set, changed and cleared, also far ahead; and the thread is told how long it may wait. */
/* Tier: asan */
#include <stdbool.h>
#include <stdlib.h>

#include "http/watch/timer_wheel.h"
#include "lib/test.h"

static unsigned random_state;

enum { COUNT = 50, STEPS = 20000, BEGIN_MS = 1000003 };

struct model {
	struct ary_timer timer;
	uint64_t due_ms; /* 0: not set */
};

static uint64_t draw_length(void)
{
	static const uint64_t longest_ms[] = {1, 100, 5000, 60000, 300000};

	return (uint64_t)rand_r(&random_state) % longest_ms[rand_r(&random_state) % 5];
}

static void set(struct ary_timer_wheel *timers, struct model *model, uint64_t now_ms)
{
	model->due_ms = now_ms + draw_length();
	ary_timer_set(timers, &model->timer, model->due_ms);
}

static void fire(struct ary_timer_wheel *timers, struct model *models, uint64_t now_ms)
{
	struct ary_timer *timer;

	while ((timer = ary_timer_wheel_pop_due(timers, now_ms)) != NULL) {
		struct model *model = (struct model *)(void *)timer; /* its first member */

		assert_true(model->due_ms > 0 && model->due_ms <= now_ms);
		model->due_ms = 0;
	}
	for (int i = 0; i < COUNT; i++)
		assert_true(models[i].due_ms == 0 || models[i].due_ms + ARY_TIMER_SLOT_MS > now_ms);
}

/* If the thread waits as long as it may, it must not miss a timer. */
static uint64_t wait(const struct ary_timer_wheel *timers, const struct model *models,
		     uint64_t now_ms)
{
	int64_t wait_ms = ary_timer_wheel_wait_ms(timers, now_ms);
	bool is_any = false;

	for (int i = 0; i < COUNT; i++) {
		is_any = is_any || models[i].due_ms > 0;
		assert_true(models[i].due_ms == 0 ||
			    (wait_ms >= 0 &&
			     now_ms + (uint64_t)wait_ms <= models[i].due_ms + ARY_TIMER_SLOT_MS));
	}
	assert_int_equal(is_any, wait_ms >= 0);
	bool waits_long = wait_ms > 0 && rand_r(&random_state) % 2;
	return now_ms + (waits_long ? (uint64_t)wait_ms : draw_length() / 50);
}

TEST(randomly_set_and_cleared_timers_fire_when_due)
{
	struct model *models = calloc(COUNT, sizeof(*models));
	struct ary_timer_wheel *timers = malloc(sizeof(*timers));
	uint64_t now_ms = BEGIN_MS;

	assert_non_null(models);
	assert_non_null(timers);
	random_state = 1;
	ary_timer_wheel_init(timers, now_ms);
	assert_int_equal(ary_timer_wheel_wait_ms(timers, now_ms), -1);
	for (int i = 0; i < STEPS; i++) {
		struct model *model = &models[rand_r(&random_state) % COUNT];

		if (rand_r(&random_state) % 4) {
			set(timers, model, now_ms);
		} else {
			ary_timer_clear(timers, &model->timer);
			model->due_ms = 0;
		}
		now_ms = wait(timers, models, now_ms);
		fire(timers, models, now_ms);
	}
	free(timers);
	free(models);
}

/* The clock jumps, as after the host was suspended. */
TEST(clock_jump_fires_every_timer_once)
{
	struct ary_timer timer = {0};
	struct ary_timer_wheel *timers = malloc(sizeof(*timers));

	assert_non_null(timers);
	ary_timer_wheel_init(timers, BEGIN_MS);
	for (uint64_t length_ms = 0; length_ms < 200000; length_ms += 997) {
		ary_timer_set(timers, &timer, BEGIN_MS + length_ms);
		assert_ptr_equal(ary_timer_wheel_pop_due(timers, UINT64_C(1) << 40), &timer);
		assert_null(ary_timer_wheel_pop_due(timers, UINT64_C(1) << 40));
		ary_timer_wheel_init(timers, BEGIN_MS);
	}
	free(timers);
}
