/* SPDX-License-Identifier: MIT */
/* Promise: the table of subjects is bounded, however many subjects come. It never forgets a subject
 * with an open request, nor a high level in favour of lower ones. */
/* Tier: asan */
#include "api/rate/subjects.h"

#include <stdio.h>

#include "base/memory/memory.h"
#include "lib/sim/fault_env.h"
#include "lib/test.h"

enum { IDLE_MAX = ARY_SUBJECTS_CHAINS * ARY_SUBJECTS_IDLE_MAX };

static struct fault_env *faults;
static struct ary_subjects *subjects;

static int setup(void **state)
{
	(void)state;
	faults = fault_env_create(ary_env_posix());
	fault_env_hold_clock(faults, true);
	subjects = ary_subjects_create(fault_env_env(faults));
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_subjects_destroy(subjects);
	fault_env_destroy(faults);
	return 0;
}

EACH(setup, teardown);

/* One request of the user NAME with COUNT writes. Returns the time to wait. */
static uint64_t send_writes(const char *name, uint64_t count, uint64_t per_second)
{
	struct ary_subject *subject = ary_subjects_enter(subjects, ary_bytes_of(name), true);
	uint64_t wait_ms;

	assert_non_null(subject);
	wait_ms = ary_subjects_add_writes(subjects, subject,
					  (struct ary_subjects_writes){count, per_second, false});
	atomic_fetch_sub(&subject->requests, 1);
	return wait_ms;
}

static void send_crowd(unsigned first, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		char name[16];

		(void)snprintf(name, sizeof(name), "%u", first + i);
		assert_int_equal(send_writes(name, ARY_SUBJECTS_BURST, 20), 0);
	}
}

TEST(rate_table_is_bounded_and_never_evicts_throttled_or_active_callers)
{
	struct ary_subject *open = ary_subjects_enter(subjects, ary_bytes_of("open"), true);

	assert_int_equal(send_writes("debtor", 299, 20), 0);
	send_crowd(0, 2 * IDLE_MAX);
	assert_in_range(ary_subjects_count(subjects), IDLE_MAX / 2, IDLE_MAX + 1);
	assert_int_equal(send_writes("debtor", 1, 20), 10000);
	assert_ptr_equal(ary_subjects_enter(subjects, ary_bytes_of("open"), true), open);
	assert_int_equal(atomic_fetch_sub(&open->requests, 2), 2);
}

TEST(jwt_user_and_token_with_the_same_name_have_separate_rate_buckets)
{
	struct ary_subject *user = ary_subjects_enter(subjects, ary_bytes_of("app.ann"), true);
	struct ary_subject *token = ary_subjects_enter(subjects, ary_bytes_of("app.ann"), false);

	assert_ptr_not_equal(user, token);
	atomic_fetch_sub(&user->requests, 1);
	atomic_fetch_sub(&token->requests, 1);
}

TEST(changing_the_rate_limit_does_not_refill_the_burst)
{
	assert_int_equal(send_writes("ann", ARY_SUBJECTS_BURST, 20), 0);
	assert_int_equal(send_writes("ann", 1, 1), 1000);
	assert_int_equal(send_writes("ann", 1, 100), 10);
}

TEST(high_rate_has_a_burst_of_one_second)
{
	assert_int_equal(send_writes("ann", 4999, 5000), 0);
	assert_int_equal(send_writes("ann", 1, 5000), 0);
	assert_int_equal(send_writes("ann", 1, 5000), 1);
}

TEST(rate_table_tracks_callers_even_if_the_random_source_fails)
{
	ary_subjects_destroy(subjects);
	fault_env_fail(faults, (struct fault){.kind = FAULT_RANDOM, .nth = 1});
	subjects = ary_subjects_create(fault_env_env(faults));
	assert_int_equal(fault_env_fired(faults), 1);
	send_crowd(0, 1000);
	assert_int_equal(ary_subjects_count(subjects), 1000);
}

TEST(rate_table_resizes_with_the_memory_limit_and_keeps_throttled_callers)
{
	assert_int_equal(send_writes("debtor", 299, 20), 0);
	send_crowd(0, 5000);
	ary_memory_set_limit(64 << 20, 0);
	(void)ary_memory_set_index_bytes(33 << 20);
	ary_subjects_fit_memory(subjects);
	assert_in_range(ary_subjects_count(subjects), 512, 1024);
	send_crowd(5000, 5000);
	assert_in_range(ary_subjects_count(subjects), 512, 1024);
	assert_int_equal(send_writes("debtor", 1, 20), 10000);
	ary_memory_set_limit(0, 0);
	ary_subjects_fit_memory(subjects);
	send_crowd(10000, 5000);
	assert_true(ary_subjects_count(subjects) > 4900);
}
