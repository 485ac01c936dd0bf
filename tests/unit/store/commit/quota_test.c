/* SPDX-License-Identifier: MIT */
/* Promise: a quota of keys is exact, however the writes and batches fall into groups. Expired keys
 * do not count, and a write needs one rule of each of its sets. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>

#include "env/latch.h"
#include "lib/sim/crash.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "store/commit/quota.h"

EACH(store_test_setup, store_test_teardown);

enum { FOLDERS = 2, NAMES = 16, KEYS_MAX = 6, JOBS = 3000, BATCH_MAX = 4 };

static void add_rule(struct ary_buf *rules, uint16_t set, const char *prefix, uint32_t keys_max,
		     uint64_t value_bytes_max)
{
	const struct ary_quota_rule rule = {set, (uint16_t)strlen(prefix), keys_max,
					    value_bytes_max};

	assert_true(ary_quota_append(rules, rule));
}

static enum ary_status set(struct store_test *test, const struct ary_buf *rules, const char *key,
			   const char *value)
{
	struct ary_write write = {.key = ary_bytes_of(key),
				  .value = ary_bytes_of(value),
				  .quota = ary_buf_view(rules)};

	return ary_store_write(test->store, &write);
}

TEST(expired_keys_do_not_count_against_the_key_quota)
{
	struct store_test *test = *state;
	struct ary_buf rules = {0};

	add_rule(&rules, 0, "a/", 1, UINT64_MAX);
	store_test_open(test);
	store_test_set_until(test, "a/old", 1);
	assert_int_equal(set(test, &rules, "a/new", ""), ARY_OK);
	store_test_set_until(test, "a/old", 1);
	assert_int_equal(set(test, &rules, "a/old", ""), ARY_OVER_QUOTA);
	ary_buf_release(&rules);
}

TEST(write_must_fit_the_value_size_and_key_count_of_one_rule_in_each_set_of_quota_rules)
{
	struct store_test *test = *state;
	struct ary_buf rules = {0};

	add_rule(&rules, 0, "a/", 1, 5);
	add_rule(&rules, 0, "a/b/", UINT32_MAX, 2);
	add_rule(&rules, 1, "", 3, 4);
	store_test_open(test);
	assert_int_equal(set(test, &rules, "a/b/1", "12345"), ARY_TOO_LARGE);
	assert_int_equal(set(test, &rules, "a/b/1", "1234"), ARY_OK);
	assert_int_equal(set(test, &rules, "a/b/2", "123"), ARY_OVER_QUOTA);
	assert_int_equal(set(test, &rules, "a/b/2", "12"), ARY_OK);
	store_test_set(test, "other", "");
	assert_int_equal(set(test, &rules, "a/b/3", ""), ARY_OVER_QUOTA);
	assert_int_equal(set(test, &rules, "a/b/2", "1234"), ARY_OK);
	ary_buf_release(&rules);
}

/* A single write or a batch, and whether the model refuses it. */
struct job {
	struct ary_write writes[BATCH_MAX];
	char keys[BATCH_MAX][8];
	bool is_refused;
	struct ary_latch done;
};

struct model {
	bool present[FOLDERS][NAMES];
	struct sim_random random;
	struct ary_buf rules;
};

static int count_keys(const bool present[NAMES])
{
	int count = 0;

	for (size_t i = 0; i < NAMES; i++)
		count += present[i];
	return count;
}

/* Fills JOB by chance, and applies it to MODEL. Jobs without rules ignore the quota. */
static void draw_job(struct model *model, struct job *job)
{
	size_t count = 1 + sim_draw(&model->random, 2) * sim_draw(&model->random, BATCH_MAX);
	size_t first = sim_draw(&model->random, NAMES);
	bool is_limited = sim_draw(&model->random, 4) > 0;
	struct model next = *model;

	for (size_t i = 0; i < count; i++) {
		size_t folder = sim_draw(&model->random, FOLDERS), name = (first + i) % NAMES;
		bool is_set = sim_draw(&model->random, 5) < 3;

		(void)snprintf(job->keys[i], sizeof(job->keys[i]), "%c/%c", (int)('a' + folder),
			       (int)('a' + name));
		job->writes[i] = (struct ary_write){
			.op = is_set ? ARY_WRITE_SET : ARY_WRITE_REMOVE,
			.key = ary_bytes_of(job->keys[i]),
			.quota = is_limited ? ary_buf_view(&model->rules) : ary_bytes_of(""),
			.is_batch = i == 0 && count > 1,
			.batch_next = i + 1 < count ? &job->writes[i + 1] : NULL,
		};
		next.present[folder][name] = is_set;
	}
	for (size_t folder = 0; is_limited && folder < FOLDERS; folder++) {
		int after = count_keys(next.present[folder]);

		if (after > KEYS_MAX && after > count_keys(model->present[folder]))
			job->is_refused = true;
	}
	if (!job->is_refused)
		memcpy(model->present, next.present, sizeof(next.present));
}

static void open_latch(struct ary_write *write)
{
	ary_latch_open(write->context);
}

TEST(in_flight_writes_count_against_the_quota)
{
	struct store_test *test = *state;
	struct job *jobs = calloc(JOBS, sizeof(*jobs));
	struct model model = {.random = {1}};
	size_t refused = 0;

	assert_non_null(jobs);
	add_rule(&model.rules, 0, "a/", KEYS_MAX, UINT64_MAX);
	store_test_open(test);
	for (size_t i = 0; i < JOBS; i++) {
		draw_job(&model, &jobs[i]);
		ary_latch_init(&jobs[i].done);
		jobs[i].writes[0].done = open_latch;
		jobs[i].writes[0].context = &jobs[i].done;
	}
	for (size_t i = 0; i < JOBS; i++)
		ary_store_submit(test->store, jobs[i].writes);
	for (size_t i = 0; i < JOBS; i++)
		ary_latch_wait_and_release(&jobs[i].done);
	for (size_t i = 0; i < JOBS; i++) {
		assert_int_equal(jobs[i].writes[0].status == ARY_OVER_QUOTA, jobs[i].is_refused);
		refused += jobs[i].is_refused;
	}
	assert_in_range(refused, JOBS / 20, JOBS / 2);
	assert_int_equal(store_test_count(test, UINT64_MAX),
			 count_keys(model.present[0]) + count_keys(model.present[1]));
	ary_buf_release(&model.rules);
	free(jobs);
}
