/* SPDX-License-Identifier: MIT */
/* Promise: a list or a prefix delete scans a bounded number of expired keys in each step, even if
 * they lack their Expire records. A page may end early, and the next one resumes there. A prefix
 * delete yields to other requests. */
/* Tier: tsan_soak */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "lib/list_support.h"
#include "lib/test.h"

/* A page looks at PAGE_KEYS keys, and may overshoot by one scan; then at one more scan's, to see
 * whether anything follows. The first bytes of a token are not of its key. */
enum { MANY = 20000, PAGE_KEYS = 8 * ARY_SCAN_KEYS_MAX, TOKEN_HEAD_BYTES = 5 };

static const uint64_t NOW_MS = 4000000000000; /* later than the host's real clock */
/* When values are written. The monotonic clock does not reach their ends during a test. */
static const uint64_t BEFORE_MS = 3999990000000;

static void put_until(struct api_fixture *fixture, const char *key, uint64_t expires_ms)
{
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of(key),
				  .value = ary_bytes_of("v"),
				  .attributes.expires_ms = expires_ms};

	assert_int_equal(ary_store_write(fixture->store, &write), ARY_OK);
}

/* MANY keys, o/00000 and so on. */
static void put_many_expiring(struct api_fixture *fixture)
{
	put_numbered(fixture, "o/", 5, MANY, NOW_MS + 10);
}

/* Nothing can be written from now on, and what ends is over. */
static void end_without_lines(struct api_fixture *fixture)
{
	struct ary_write write = {.op = ARY_WRITE_SET, .key = ary_bytes_of("a")};

	fault_env_fail(fixture->faults, (struct fault){.kind = FAULT_FILE_SYNC, .nth = 1});
	assert_int_equal(ary_store_write(fixture->store, &write), ARY_UNCERTAIN);
	fault_env_set_wall_ms(fixture->faults, NOW_MS + 10);
}

static int setup(void **state)
{
	struct api_fixture *fixture = ARY_NEW(struct api_fixture);

	api_fixture_create(fixture, NULL);
	fault_env_skip_syncs(fixture->faults);
	api_fixture_serve(fixture);
	fault_env_set_wall_ms(fixture->faults, BEFORE_MS);
	*state = fixture;
	return 0;
}

EACH(setup, api_fixture_teardown);

/* Which of the many keys the token NEXT passes. */
static unsigned number_of(const char *next)
{
	struct ary_buf plain = {0};
	unsigned number = 0;
	char key[16] = "";

	assert_int_equal(ary_base64url_decode(ary_bytes_of(next), &plain), ARY_OK);
	assert_int_equal(plain.size, TOKEN_HEAD_BYTES + strlen("o/00000"));
	memcpy(key, plain.data + TOKEN_HEAD_BYTES, plain.size - TOKEN_HEAD_BYTES);
	assert_int_equal(sscanf(key, "o/%5u", &number), 1);
	ary_buf_release(&plain);
	return number;
}

static void append(char keys[64], const json_t *key)
{
	size_t size = strlen(keys);

	(void)snprintf(keys + size, 64 - size, "%s ", json_string_value(key));
}

/* Asks for TARGET behind NEXT (owned, NULL: from the first on). Answers the token (owned) of the
 * page after it, or NULL; what is listed is appended to KEYS. */
static char *ask(struct api_fixture *fixture, const char *target, char *next, char keys[64])
{
	struct api_request request;
	struct ary_bytes body;
	const json_t *key;
	char link[128];
	char *after = NULL;
	size_t i;

	(void)snprintf(link, sizeof(link), "%s&next=%s", target, next != NULL ? next : "");
	free(next);
	assert_int_equal(get(fixture, link, NULL, &request), 200);
	body = request.call.response.body;
	json_t *root = json_loadb((const char *)body.data, body.size, 0, NULL);

	json_array_foreach(json_object_get(root, "keys"), i, key) {
		append(keys, json_object_get(key, "key"));
	}
	json_array_foreach(json_object_get(root, "prefixes"), i, key) {
		append(keys, key);
	}
	if (json_is_string(json_object_get(root, "next")))
		after = ary_strdup(json_string_value(json_object_get(root, "next")));
	/* Who follows links comes as far. */
	assert_int_equal(api_request_field(&request, "Link") != NULL, after != NULL);
	json_decref(root);
	api_request_release(&request);
	return after;
}

TEST(list_page_scans_a_bounded_number_of_expired_keys)
{
	struct api_fixture *fixture = *state;
	char keys[64] = "";
	char *next;

	put_until(fixture, "b", 0);
	put_many_expiring(fixture);
	put_until(fixture, "z", 0);
	end_without_lines(fixture);
	next = ask(fixture, "/keys?limit=10", NULL, keys);
	assert_non_null(next);
	assert_string_equal(keys, "b ");
	assert_in_range(number_of(next), PAGE_KEYS / 2, PAGE_KEYS + ARY_SCAN_KEYS_MAX);
	unsigned first = number_of(next);

	next = ask(fixture, "/keys?limit=10", next, keys);
	assert_non_null(next);
	assert_string_equal(keys, "b ");
	assert_in_range(number_of(next) - first, PAGE_KEYS / 2, PAGE_KEYS + ARY_SCAN_KEYS_MAX);
	next = ask(fixture, "/keys?limit=10", next, keys);
	assert_null(next);
	assert_string_equal(keys, "b z ");
}

/* Each page that is full says whether another may follow, without looking through all. */
TEST(full_list_page_does_not_scan_all_the_expired_keys_after_it)
{
	struct api_fixture *fixture = *state;
	char keys[64] = "";
	char *next;

	put_until(fixture, "b", 0);
	put_many_expiring(fixture);
	end_without_lines(fixture);
	unsigned long looks = fault_env_calls(fixture->faults, FAULT_WALL_MS);

	next = ask(fixture, "/keys?limit=1", NULL, keys);
	assert_string_equal(keys, "b ");
	assert_non_null(next);
	/* The clock is looked at for each key that ends, and here for nothing else: there was a
	 * scan that found the key, and one behind it. */
	assert_in_range(fault_env_calls(fixture->faults, FAULT_WALL_MS) - looks, 1,
			2 * ARY_SCAN_KEYS_MAX);
	while (next != NULL)
		next = ask(fixture, "/keys?limit=1", next, keys);
	assert_string_equal(keys, "b ");
}

static void follow(struct api_fixture *fixture, const char *target, unsigned pages,
		   const char *expected)
{
	char keys[64] = "";
	char *next = NULL;
	unsigned count = 0;

	do {
		next = ask(fixture, target, next, keys);
		count++;
	} while (next != NULL);
	assert_string_equal(keys, expected);
	assert_int_equal(count, pages);
}

TEST(every_kind_of_list_pages_through_many_expired_keys)
{
	struct api_fixture *fixture = *state;

	put_until(fixture, "b", 0);
	put_many_expiring(fixture);
	put_until(fixture, "o/10000x", 0);
	put_until(fixture, "z", 0);
	end_without_lines(fixture);
	follow(fixture, "/keys?limit=10", 3, "b o/10000x z ");
	follow(fixture, "/keys?contains=O/1", 3, "o/10000x ");
	follow(fixture, "/keys?reverse", 3, "z o/10000x b ");
	/* What is found in the middle of the folded keys stands for all of them. */
	follow(fixture, "/keys?delimiter=/", 2, "b z o/ ");
	follow(fixture, "/keys?delimiter=/&reverse", 2, "z b o/ ");
	follow(fixture, "/keys?prefix=o/&start=o/15000", 1, "");
	follow(fixture, "/keys?prefix=o/&end=o/09500", 2, "");
}

static void expect_count(struct api_fixture *fixture, const char *target, const char *expected)
{
	struct api_request request;

	api_request_init(&request, "GET", target);
	api_request_header(&request, "Accept", "text/plain");
	assert_int_equal(api_request_send(fixture, &request), 200);
	assert_true(ary_bytes_equal(request.call.response.body, ary_bytes_of(expected)));
	api_request_release(&request);
}

/* Listings and statistics agree on which keys exist. */
TEST(count_omits_expired_keys)
{
	struct api_fixture *fixture = *state;
	struct ary_stats stats;

	put_until(fixture, "b", 0);
	put_many_expiring(fixture);
	put_until(fixture, "o/10000x", 0);
	put_until(fixture, "y", NOW_MS + 11);
	expect_count(fixture, "/keys?count", "20003\n");
	end_without_lines(fixture);
	expect_count(fixture, "/keys?count", "3\n");
	expect_count(fixture, "/keys?count&prefix=o/", "1\n");
	expect_count(fixture, "/keys?count&prefix=o/1&start=o/15000", "0\n");
	ary_store_stats(fixture->store, &stats);
	assert_int_equal(stats.keys, 3);
	assert_int_equal(stats.keys_with_expiry, 1);
}

static void count_launch(void *context)
{
	++*(unsigned *)context;
}

TEST(prefix_delete_scans_expired_keys_in_bounded_steps)
{
	struct api_fixture *fixture = *state;
	struct api_request request;
	unsigned launches = 0;

	put_many_expiring(fixture);
	put_until(fixture, "o/10000x", 0);
	end_without_lines(fixture);
	api_request_init(&request, "DELETE", "/keys?prefix=o/0");
	request.before_launch = count_launch;
	request.before_launch_context = &launches;
	assert_int_equal(api_request_send(fixture, &request), 200);
	/* The first launch comes before the first step. */
	assert_int_equal(launches, 1 + 10000 / ARY_SCAN_KEYS_MAX);
	api_request_release(&request);
	/* It comes to the key that is there, which cannot be removed now. */
	launches = 0;
	api_request_init(&request, "DELETE", "/keys?prefix=o/");
	request.before_launch = count_launch;
	request.before_launch_context = &launches;
	assert_int_equal(api_request_send(fixture, &request), 503);
	assert_int_equal(launches, 1 + 10000 / ARY_SCAN_KEYS_MAX + 1);
	api_request_expect_problem(&request, "read-only");
	api_request_release(&request);
}

/* Lines end what is over meanwhile, so that nobody knows what a step finds; but all is removed. */
TEST(prefix_delete_finds_all_live_keys_among_expired_ones)
{
	struct api_fixture *fixture = *state;
	struct api_request request;
	struct ary_bytes body;

	put_many_expiring(fixture);
	for (unsigned i = 0; i < 200; i++) {
		char key[16];

		(void)snprintf(key, sizeof(key), "o/%05ux", i * 97);
		put_until(fixture, key, 0);
	}
	fault_env_set_wall_ms(fixture->faults, NOW_MS + 10);
	api_request_init(&request, "DELETE", "/keys?prefix=o/");
	assert_int_equal(api_request_send(fixture, &request), 200);
	body = request.call.response.body;
	assert_non_null(memmem(body.data, body.size, "200", 3));
	api_request_release(&request);
	assert_int_equal(api_send(fixture, "GET", "/keys/o/00097x"), 404);
}
