/* SPDX-License-Identifier: MIT */
/* Promise: 64 requests can wait for a fetch, and each is woken once, with the right result. A token
 * file's fingerprint has a fetched set by its URL, and a file by its keys. */
/* Tier: tsan */
#include "api/auth/jwks_source.h"

#include <sys/socket.h>
#include <unistd.h>

#include "lib/jwt.h"
#include "lib/sim/fault_env.h"
#include "lib/test.h"

static struct fault_env *faults;
static struct ary_jwks_source *source;
static struct ary_call calls[ARY_JWKS_WAITERS_MAX + 1];
static size_t woken;

static int setup(void **state)
{
	(void)state;
	faults = fault_env_create(ary_env_posix());
	source = ary_jwks_source_create(fault_env_env(faults));
	woken = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_jwks_source_unref(source);
	fault_env_destroy(faults);
	return 0;
}

EACH(setup, teardown);

static void count_wake(struct ary_call *call)
{
	(void)call;
	woken++;
}

static void await(size_t i, int client_fd)
{
	ary_call_init(&calls[i]);
	calls[i].wake = count_wake;
	calls[i].client_fd = client_fd;
	ary_jwks_source_await(source, &calls[i]);
}

TEST(at_most_64_requests_wait_for_a_jwks_fetch)
{
	assert_false(ary_jwks_source_sleep(source, 0, true));
	for (size_t i = 0; i <= 64; i++)
		await(i, 0);
	assert_int_equal(woken, 1);
	assert_int_equal(calls[64].jwks_wait, ARY_JWKS_WAIT_NO_ROOM);
	assert_true(ary_jwks_source_sleep(source, UINT32_MAX, true));
	ary_jwks_source_close(source);
	await(64, 0);
	assert_int_equal(woken, 66);
	for (size_t i = 0; i <= 64; i++)
		assert_int_equal(calls[i].jwks_wait, ARY_JWKS_WAIT_CANCELLED);
}

TEST(request_that_arrives_during_a_jwks_fetch_may_wait_for_the_next_one)
{
	struct ary_error failure = {.status = ARY_IO};

	await(0, 0);
	ary_jwks_source_begin(source);
	await(1, 0);
	ary_jwks_source_end(source, NULL);
	assert_int_equal(woken, 2);
	assert_int_equal(calls[0].jwks_wait, ARY_JWKS_WAIT_OVER);
	assert_int_equal(calls[1].jwks_wait, ARY_JWKS_WAIT_ALLOWED);
	await(1, 0);
	ary_jwks_source_end(source, &failure);
	assert_int_equal(woken, 3);
	assert_int_equal(calls[1].jwks_wait, ARY_JWKS_WAIT_FAILED);
	assert_int_equal(ary_jwks_source_state(source).failure.status, ARY_IO);
}

TEST(wait_for_a_jwks_fetch_is_cancelled_when_the_client_disconnects)
{
	int gone[2], there[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, gone), 0);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, there), 0);
	await(0, gone[0]);
	await(1, there[0]);
	close(gone[1]);
	fault_env_pass_time(faults, UINT64_C(60) * 1000 * 1000 * 1000);
	ary_jwks_source_drop_abandoned(source);
	assert_int_equal(woken, 1);
	assert_int_equal(calls[0].jwks_wait, ARY_JWKS_WAIT_CANCELLED);
	ary_jwks_source_close(source);
	assert_int_equal(woken, 2);
	close(gone[0]);
	close(there[0]);
	close(there[1]);
}

TEST(proxied_request_stops_waiting_for_a_jwks_fetch_after_3_s_but_still_triggers_it)
{
	fault_env_hold_clock(faults, true);
	await(0, 0);
	calls[0].fields_seen = ARY_FIELD_BIT(ARY_FIELD_ARYAVARTH_PASSES);
	fault_env_pass_time(faults, UINT64_C(2999) * 1000 * 1000);
	ary_jwks_source_drop_abandoned(source);
	assert_int_equal(woken, 0);
	fault_env_pass_time(faults, UINT64_C(1000) * 1000);
	ary_jwks_source_drop_abandoned(source);
	assert_int_equal(woken, 1);
	assert_true(ary_jwks_source_sleep(source, 0, true));
	ary_jwks_source_end(source, NULL);
	assert_false(ary_jwks_source_sleep(source, 0, true));
}

#if defined(HAVE_JOSE)

static bool have_same_fingerprint(const char *a, const char *a_keys, const char *b,
				  const char *b_keys)
{
	struct ary_tokens *first, *second;
	bool is_same;

	assert_int_equal(jwt_parse_tokens(a, a_keys, &first, NULL), ARY_OK);
	assert_int_equal(jwt_parse_tokens(b, b_keys, &second, NULL), ARY_OK);
	is_same = ary_digests_equal(ary_tokens_fingerprint(first), ary_tokens_fingerprint(second));
	ary_tokens_destroy(first);
	ary_tokens_destroy(second);
	return is_same;
}

TEST(token_file_hash_covers_the_url_of_a_fetched_jwks_and_not_its_keys)
{
	static const char none[] = "{\"keys\":[]}", url[] = "issuer a i u https://id.example/a\n";

	assert_true(have_same_fingerprint(url, JWT_SECRET_SET, url, none));
	assert_true(
		have_same_fingerprint(url, none, "issuer b i u https://id.example/a ca=x\n", none));
	assert_false(have_same_fingerprint(url, none, "issuer a i u https://id.example/b\n", none));
	assert_false(have_same_fingerprint(url, none, "issuer a i u file\n", none));
	assert_false(have_same_fingerprint("issuer a i u file\n", JWT_SECRET_SET,
					   "issuer a i u file\n", none));
	assert_false(have_same_fingerprint(
		url, none, "issuer a i u https://id.example/a numbers=true\n", none));
	assert_false(have_same_fingerprint(
		url, none, "issuer a i u https://id.example/a audience-claim=azp\n", none));
}

#endif
