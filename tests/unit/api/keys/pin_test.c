/* SPDX-License-Identifier: MIT */
/* Promise: a write with the ID of a lock is stored only if no other client holds that lock at the
 * commit, and with `fence` only if its own client does. That holds for a value of any size, and
 * for increments and patches. */
/* Tier: tsan_soak */
#include "base/alloc.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

enum { PART = 30, SMALL = 10, LARGE = 20 * PART };

#define FIRST "{\"ID\":\"first\"}"
#define SECOND "{\"ID\":\"second\"}"

static struct api_fixture *fixture;

static int setup(void **state)
{
	fixture = ARY_NEW(struct api_fixture);
	api_fixture_create(fixture, NULL);
	fixture->part_bytes = PART;
	api_fixture_serve(fixture);
	*state = fixture;
	return 0;
}

EACH(setup, api_fixture_teardown);

static uint64_t seq_of(const char *key)
{
	return ary_store_seq_of(fixture->store, ary_bytes_of(key));
}

/* What another client does after the lock was read, and before the write is committed. */
struct rival {
	struct api_request *request;
	void (*act)(void);
	unsigned left;
};

static void interfere(void *context)
{
	struct rival *rival = context;

	if (rival->left == 0 || rival->request->call.write.key.size == 0)
		return;
	rival->left--;
	rival->act();
}

/* Sends SIZE bytes to TARGET, whose key is `s`. ACT comes before the first TIMES tries. */
static unsigned race_method(const char *method, const char *target, size_t size, void (*act)(void),
			    unsigned times)
{
	static const uint8_t bytes[LARGE] = {0};
	struct api_request request;
	struct rival rival = {&request, act, times};
	uint64_t before = seq_of("s");

	api_request_init(&request, method, target);
	api_request_body(&request, (struct ary_bytes){bytes, size});
	request.before_launch = interfere;
	request.before_launch_context = &rival;
	unsigned status = api_request_send(fixture, &request);
	if (status == 409)
		api_request_expect_problem(&request, "lock-lost");
	api_request_release(&request);
	assert_int_equal(seq_of("s") != before, status < 300);
	return status;
}

static unsigned race(const char *target, size_t size, void (*act)(void), unsigned times)
{
	return race_method("PUT", target, size, act, times);
}

static unsigned put(const char *target, size_t size)
{
	return race(target, size, NULL, 0);
}

static void release(void)
{
	assert_int_equal(api_send(fixture, "DELETE", "/keys/s?lock"), 200);
}

static void take(void)
{
	assert_int_equal(api_put(fixture, "/keys/s?lock", FIRST), 200);
}

static void take_over(void)
{
	release();
	assert_int_equal(api_put(fixture, "/keys/s?lock", SECOND), 200);
}

TEST(write_with_a_lock_id_gets_409_if_another_client_holds_the_lock)
{
	assert_int_equal(put("/keys/s?ID=first", SMALL), 201);
	for (size_t size = SMALL; size <= LARGE; size += LARGE - SMALL) {
		assert_int_equal(put("/keys/s?ID=first&fence=0", size), 204);
		assert_int_equal(put("/keys/s?ID=first&fence=", size), 409);
		take();
		assert_int_equal(put("/keys/s?ID=f%69rst&fence", size), 204);
		assert_int_equal(put("/keys/s?ID=second", size), 409);
		assert_int_equal(put("/keys-b64/cw?ID=", size), 409);
		/* This is what -lock=false sends. */
		assert_int_equal(put("/keys/s?fence", size), 204);
		release();
	}
}

TEST(put_with_a_lock_id_gets_409_if_the_lock_is_lost_before_the_commit)
{
	assert_int_equal(put("/keys/s", SMALL), 201);
	for (size_t size = SMALL; size <= LARGE; size += LARGE - SMALL) {
		assert_int_equal(race("/keys/s?ID=first", size, take_over, 1), 409);
		release();
		take();
		assert_int_equal(race("/keys/s?ID=first", size, take_over, 1), 409);
		assert_int_equal(race("/keys/s?ID=second&fence", size, release, 1), 409);
		take();
		/* The holder renews its lock meanwhile. */
		assert_int_equal(race("/keys/s?ID=first&fence", size, take, 3), 204);
		assert_int_equal(race("/keys/s?ID=first&fence", size, take, 100), 503);
		release();
	}
}

TEST(increment_or_patch_gets_409_if_its_lock_is_lost_before_the_commit)
{
	static const char increment[] = "/keys/s?incr&ID=first&fence";

	take();
	assert_int_equal(race_method("POST", increment, 0, take, 3), 200);
	assert_int_equal(race_method("POST", increment, 0, take, 100), 503);
	assert_int_equal(race_method("POST", increment, 0, release, 1), 409);
	take();
	assert_int_equal(race_method("PATCH", "/keys/s?ttl=1h&ID=first", 0, take_over, 1), 409);
	/* Only the first increment has counted, and only once. */
	assert_int_equal(api_send(fixture, "POST", "/keys/s?incr&min=2&max=2"), 200);
}

static void let_two_hours_pass(void)
{
	fault_env_set_wall_ms(fixture->faults, ary_wall_ms(ary_env_posix()) + 7200000);
}

TEST(fenced_put_gets_409_if_its_lock_expires_before_the_commit)
{
	assert_int_equal(api_put(fixture, "/keys/s?lock&ttl=1h", "me"), 200);
	assert_int_equal(put("/keys/s?ID=me&fence", SMALL), 201);
	assert_int_equal(race("/keys/s?ID=me&fence", LARGE, let_two_hours_pass, 1), 409);
}

TEST(ordinary_value_at_the_lock_key_does_not_count_as_a_lock)
{
	assert_int_equal(api_put(fixture, "/keys/s.lock", "a file"), 201);
	assert_int_equal(put("/keys/s?ID=first", SMALL), 201);
	assert_int_equal(put("/keys/s?ID=first&fence", SMALL), 409);
	/* Earlier versions stored a lock like this. */
	assert_int_equal(api_put(fixture, "/keys/s.lock", SECOND), 204);
	assert_int_equal(put("/keys/s?ID=first", SMALL), 409);
	assert_int_equal(put("/keys/s?ID=second&fence", SMALL), 204);
}

TEST(fenced_write_also_checks_its_preconditions)
{
	struct api_request request;

	take();
	for (unsigned i = 0; i < 2; i++) {
		api_request_init(&request, "PUT", "/keys/s?ID=first&fence");
		api_request_header(&request, "If-None-Match", "*");
		assert_int_equal(api_request_send(fixture, &request), i == 0 ? 201 : 412);
		api_request_release(&request);
	}
}

TEST(write_with_a_lock_id_to_the_dot_lock_key_itself_gets_409_unless_it_holds_the_lock)
{
	assert_int_equal(api_put(fixture, "/keys/s.lock?ID=first&fence", FIRST), 409);
	take();
	assert_int_equal(api_put(fixture, "/keys/s.lock?ID=second", SECOND), 409);
	assert_int_equal(api_put(fixture, "/keys/s.lock?ID=first&fence", FIRST), 204);
	assert_int_equal(api_send(fixture, "PATCH", "/keys/s.lock?ttl=1h&ID=second"), 409);
	assert_int_equal(api_send(fixture, "PATCH", "/keys/s.lock?ttl=1h&ID=first&fence"), 204);
}

TEST(key_too_long_to_have_a_dot_lock_key_counts_as_unlocked)
{
	const char *const targets[] = {
		"/keys/0123456789012345678901234567890123456789?ID=a",
		"/keys/0123456789012345678901234567890123456789?ID=a&fence",
	};

	assert_int_equal(api_put(fixture, targets[0], "v"), 201);
	assert_int_equal(api_put(fixture, targets[1], "v"), 409);
}

TEST(every_method_accepts_the_fence_parameter)
{
	assert_int_equal(api_put(fixture, "/keys/s?lock&fence", FIRST), 200);
	assert_int_equal(put("/keys/s?fence", SMALL), 201);
	assert_int_equal(api_send(fixture, "GET", "/keys/s?fence"), 200);
	assert_int_equal(api_send(fixture, "HEAD", "/keys/s?fence=1"), 200);
	assert_int_equal(api_send(fixture, "OPTIONS", "/keys/s?fence"), 204);
	assert_int_equal(api_send(fixture, "GET", "/keys/s?fence=maybe"), 400);
	assert_int_equal(api_send(fixture, "POST", "/keys/n?incr&fence"), 200);
	assert_int_equal(api_send(fixture, "PATCH", "/keys/n?ttl=1h&fence=maybe"), 400);
	assert_int_equal(api_send(fixture, "DELETE", "/keys/s?fence&lock"), 200);
	assert_int_equal(api_send(fixture, "DELETE", "/keys/s?fence"), 204);
}
