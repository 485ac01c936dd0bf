/* SPDX-License-Identifier: MIT */
/* Promise: a count of many keys runs in steps, between which other requests are served. It counts
 * once each key that exists throughout. A count of few keys is answered at once. */
/* Tier: tsan_soak */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/list_support.h"
#include "lib/store/large.h"
#include "lib/test.h"

/* A step counts some ten thousand keys at least. */
enum { KEYS = 80000, STEPS_MAX = KEYS / 5000 };

static int setup(void **state)
{
	struct api_fixture *fixture = ARY_NEW(struct api_fixture);

	api_fixture_create(fixture, NULL);
	api_fixture_serve_with(fixture, ARY_DURABILITY_NEVER);
	*state = fixture;
	return 0;
}

EACH(setup, api_fixture_teardown);

struct watch {
	struct api_fixture *fixture;
	const char *removed; /* at the first launch; or NULL */
	unsigned launches;
};

static void watch_launch(void *context)
{
	struct watch *watch = context;
	struct ary_write write = {.op = ARY_WRITE_REMOVE};

	if (watch->launches++ > 0 || watch->removed == NULL)
		return;
	write.key = ary_bytes_of(watch->removed);
	assert_int_equal(ary_store_write(watch->fixture->store, &write), ARY_OK);
}

/* Counts TARGET, which must give TEXT; answers how often the count was launched anew. REMOVED goes
 * after the first step. */
static unsigned expect_text(struct api_fixture *fixture, const char *target, const char *text,
			    const char *removed)
{
	struct watch watch = {.fixture = fixture, .removed = removed};
	struct api_request request;

	api_request_init(&request, "GET", target);
	api_request_header(&request, "Accept", "text/plain");
	request.before_launch = watch_launch;
	request.before_launch_context = &watch;
	assert_int_equal(api_request_send(fixture, &request), 200);
	assert_true(ary_bytes_equal(request.call.response.body, ary_bytes_of(text)));
	assert_string_equal(api_request_field(&request, "Cache-Control"), "no-store");
	api_request_release(&request);
	return watch.launches;
}

static unsigned expect_count(struct api_fixture *fixture, const char *target, unsigned count,
			     const char *removed)
{
	char text[16];

	(void)snprintf(text, sizeof(text), "%u\n", count);
	return expect_text(fixture, target, text, removed);
}

/* The store has COUNT keys. Their bytes are its live bytes, and are added up in steps. */
static void expect_all_bytes(struct api_fixture *fixture, unsigned count)
{
	struct ary_stats stats;
	char text[48];

	ary_store_stats(fixture->store, &stats);
	(void)snprintf(text, sizeof(text), "%u %" PRIu64 "\n", count, stats.live_bytes);
	assert_true(expect_text(fixture, "/keys?count&include=bytes", text, NULL) >= STEPS_MAX);
}

TEST(count_of_many_keys_is_exact_and_yields_to_other_requests_unlike_a_small_one)
{
	struct api_fixture *fixture = *state;

	put_numbered(fixture, "k", 6, KEYS, 0);
	assert_in_range(expect_count(fixture, "/keys?count", KEYS, NULL), 1, STEPS_MAX);
	assert_in_range(expect_count(fixture, "/keys?count&start=k000001&end=k079999", KEYS - 2,
				     NULL),
			1, STEPS_MAX);
	assert_int_equal(expect_count(fixture, "/keys?count&after=k079000", 999, NULL), 0);
	assert_int_equal(expect_count(fixture, "/keys?count&prefix=k01234", 10, NULL), 0);
	assert_int_equal(api_send(fixture, "HEAD", "/keys?count"), 200);
	large_set(fixture->store, "large", 1, 1000);
	expect_all_bytes(fixture, KEYS + 1);
}

/* What was counted stays so, and what was not yet is not when it is gone by then. */
TEST(count_sees_a_concurrent_delete_only_of_a_key_not_yet_scanned)
{
	struct api_fixture *fixture = *state;

	put_numbered(fixture, "k", 6, KEYS, 0);
	assert_in_range(expect_count(fixture, "/keys?count", KEYS, "k000000"), 1, STEPS_MAX);
	assert_in_range(expect_count(fixture, "/keys?count", KEYS - 2, "k079999"), 1, STEPS_MAX);
	(void)expect_count(fixture, "/keys?count", KEYS - 2, NULL);
}
