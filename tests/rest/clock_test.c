/* SPDX-License-Identifier: MIT */
/* Promise: the host's clock may step by hours in either direction, while the server runs or not. No
 * value is served after its expiry, and no expired value returns. New writes take their time and
 * expiry from the current clock. No connection is closed by a step.
 *
 * tests/lib/preload/wrong_clock.c sets the server's clock. ARYAVARTH_SEED sets the choices. */
/* Tier: tsan */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/http/rest.h"
#include "lib/http/ttl.h"
#include "lib/program.h"
#include "lib/settings.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

enum {
	KEYS = 12,
	STEPS = 60,
	TRIES = 6000,
	HOUR = 3600,
	/* Lives end at half hours, and the clock is set by hours: what the test takes itself makes
	 * no difference. */
	HALF_HOUR = 1800,
	TEXT_BYTES = 96,
};

static struct tmpdir folder; /* for the library and its file */
static char offset_path[TMPDIR_PATH_BYTES];
static long offset_s; /* of the server's clock */

/* Sets the server's clock ahead of the host's by OFFSET, which may be negative. */
static void set_clock(long offset)
{
	char path[TMPDIR_PATH_BYTES];
	/* It is read at each look at the clock, and must be whole then. */
	FILE *file = fopen(tmpdir_join(&folder, "clock.new", path), "w");

	assert_non_null(file);
	assert_true(fprintf(file, "%+ld\n", offset) > 0);
	assert_int_equal(fclose(file), 0);
	assert_int_equal(rename(path, offset_path), 0);
	offset_s = offset;
}

static unsigned long long server_now_ms(void)
{
	return ttl_now_ms() + (unsigned long long)(long long)offset_s * 1000;
}

/* PUT of VALUE, that lives for so many SECONDS (0: it does not end). Answers the end told. */
static unsigned long long put(struct rest *rest, const char *target, const char *value,
			      unsigned seconds)
{
	struct client_reply reply;
	char header[TEXT_BYTES];
	bool wrong = false;

	(void)snprintf(header, sizeof(header), "Aryavarth-TTL: %u", seconds);
	long status = client_put(rest->client, target, value, strlen(value),
				 seconds > 0 ? header : NULL, &reply);

	assert_true(status == 201 || status == 204);
	unsigned long long expires_ms = ttl_expires_ms(&reply, &wrong);

	assert_false(wrong);
	assert_int_equal(expires_ms != 0, seconds != 0);
	client_reply_release(&reply);
	return expires_ms;
}

/* How many values the server has ended since it was started. */
static long long expired(struct rest *rest)
{
	struct client_reply reply;

	assert_int_equal(client_ask(rest->client, "GET", "/stats", NULL, &reply), 200);
	json_t *root = json_loadb((const char *)reply.body, reply.body_size, 0, NULL);
	json_t *number = json_object_get(root, "expired");

	assert_true(json_is_integer(number));
	long long count = json_integer_value(number);

	json_decref(root);
	client_reply_release(&reply);
	return count;
}

static void await_expired(struct rest *rest, long long count)
{
	for (int i = 0; i < TRIES && expired(rest) < count; i++)
		test_sleep_ms(10);
	assert_int_equal(expired(rest), count);
}

static void restart(struct rest *rest, bool kill)
{
	if (kill)
		server_kill(rest->server);
	else
		assert_int_equal(server_stop(rest->server), 0);
	server_restart(rest->server);
	rest_reconnect(rest);
}

TEST(put_after_a_clock_step_computes_its_expiry_from_the_new_time)
{
	struct rest *rest = *state;
	unsigned long long before_ms = server_now_ms();
	unsigned long long expires_ms = put(rest, "/keys/k", "v", HOUR);

	assert_in_range(expires_ms, before_ms + HOUR * 1000, server_now_ms() + HOUR * 1000);
	set_clock(5 * HOUR);
	before_ms = server_now_ms();
	expires_ms = put(rest, "/keys/k", "v", HOUR);
	assert_in_range(expires_ms, before_ms + HOUR * 1000, server_now_ms() + HOUR * 1000);
}

/* The HTTP library reads the clock by another call than the store does. */
TEST(date_header_follows_a_clock_step)
{
	struct rest *rest = *state;
	struct client_reply reply;
	char date[CLIENT_HEADER_BYTES];
	struct tm day = {.tm_isdst = 0};

	set_clock(5 * HOUR);
	unsigned long long before_s = server_now_ms() / 1000;

	assert_int_equal(client_ask(rest->client, "GET", "/livez", NULL, &reply), 200);
	assert_non_null(client_header(&reply, "Date", date));
	client_reply_release(&reply);
	assert_non_null(strptime(date, "%a, %d %b %Y %T GMT", &day));
	/* Date comes of a coarse clock, which may still be in the second before. */
	assert_in_range(timegm(&day), before_s - 1, server_now_ms() / 1000);
}

/* No line says yet that the value is over when the clock is set back. */
TEST(expired_key_stays_expired_after_the_clock_is_set_back)
{
	struct rest *rest = *state;

	(void)put(rest, "/keys/short", "v", HOUR);
	(void)put(rest, "/keys/long", "v", 10 * HOUR);
	(void)put(rest, "/keys/ever", "v", 0);
	set_clock(2 * HOUR);
	rest_expect(rest, "GET", "/keys/short", 404);
	set_clock(0);
	rest_expect(rest, "GET", "/keys/short", 404);
	rest_expect(rest, "GET", "/keys/long", 200);
	rest_expect(rest, "GET", "/keys/ever", 200);
	/* And then one does, at whatever time that is looked at. */
	await_expired(rest, 1);
	set_clock(-5 * HOUR);
	for (int kill = 0; kill < 2; kill++) {
		restart(rest, kill == 1);
		rest_expect(rest, "GET", "/keys/short", 404);
		rest_expect(rest, "POST", "/compact?full", 200);
		rest_expect(rest, "GET", "/keys/short", 404);
		rest_expect(rest, "GET", "/keys/long", 200);
	}
	set_clock(9 * HOUR);
	rest_expect(rest, "GET", "/keys/long", 200);
	set_clock(11 * HOUR);
	restart(rest, true);
	rest_expect(rest, "GET", "/keys/long", 404);
	set_clock(0);
	restart(rest, false);
	rest_expect(rest, "GET", "/keys/long", 404);
	rest_expect(rest, "GET", "/keys/ever", 200);
}

/* PUT of b, which lives for half an hour by the clock as it is now, and no longer. */
static void expect_ttl(struct rest *rest, long clock_s)
{
	set_clock(clock_s);
	unsigned long long before_ms = server_now_ms();
	unsigned long long expires_ms = put(rest, "/keys/b", "v", HALF_HOUR);

	assert_in_range(expires_ms, before_ms + HALF_HOUR * 1000,
			server_now_ms() + HALF_HOUR * 1000);
	rest_expect(rest, "GET", "/keys/b", 200);
	restart(rest, clock_s % 2 == 0);
	rest_expect(rest, "POST", "/compact?full", 200);
	rest_expect(rest, "GET", "/keys/b", 200);
	set_clock(clock_s + HALF_HOUR + 1);
	rest_expect(rest, "GET", "/keys/b", 404);
}

/* The clock was ahead once: what is written afterwards has its time and its end by the right one,
 * and what had expired by the wrong one stays expired. */
TEST(ttl_is_correct_after_a_fast_clock_is_set_back)
{
	struct rest *rest = *state;

	(void)put(rest, "/keys/short", "v", HOUR);
	(void)put(rest, "/keys/long", "v", 100 * HOUR);
	set_clock(50 * HOUR);
	(void)put(rest, "/keys/ahead", "v", 0);
	expect_ttl(rest, 0);
	expect_ttl(rest, -10 * HOUR + 1);
	expect_ttl(rest, HOUR);
	rest_expect(rest, "GET", "/keys/short", 404);
	rest_expect(rest, "GET", "/keys/long", 200);
	rest_expect(rest, "GET", "/keys/ahead", 200);
}

/* Deadlines are not by that clock. */
TEST(connections_survive_clock_steps)
{
	struct rest *rest = *state;
	struct client_reply reply;

	rest_expect(rest, "GET", "/livez", 200);
	for (int i = 0; i < 6; i++) {
		set_clock((i % 2 == 0 ? 1 : -1) * (i + 1) * 5 * HOUR);
		test_sleep_ms(50);
		assert_int_equal(client_put(rest->client, "/keys/k", "v", 1, NULL, &reply),
				 i == 0 ? 201 : 204);
		assert_int_equal(reply.connections_opened, 0);
		client_reply_release(&reply);
	}
}

/* POST of a value; the key that it got is greater than that in LAST, which it replaces. */
static void add_behind(struct rest *rest, char last[CLIENT_HEADER_BYTES])
{
	struct client_request request = {.method = "POST",
					 .target = "/keys",
					 .body = "v",
					 .body_size = 1,
					 .has_body = true};
	char location[CLIENT_HEADER_BYTES];
	struct client_reply reply;

	assert_int_equal(client_send(rest->client, &request, &reply), 201);
	assert_non_null(client_header(&reply, "Location", location));
	client_reply_release(&reply);
	assert_true(strcmp(last, location) < 0);
	(void)snprintf(last, CLIENT_HEADER_BYTES, "%s", location);
}

/* The reader of a queue resumes after its last key. */
TEST(generated_keys_keep_ascending_across_clock_steps_and_restarts)
{
	char last[CLIENT_HEADER_BYTES] = "";
	struct rest *rest = *state;

	set_clock(2 * HOUR);
	for (int i = 0; i < 4; i++) {
		for (int j = 0; j < 5; j++)
			add_behind(rest, last);
		set_clock(i * HOUR / 2);
		for (int j = 0; j < 5; j++)
			add_behind(rest, last);
		if (i % 2 == 0)
			rest_expect(rest, "POST", "/compact?full", 200);
		restart(rest, i > 1);
	}
	add_behind(rest, last);
}

/* ---- Chance: a model that knows the store's time ---- */

struct model {
	struct ttl_value keys[KEYS];
	unsigned random;
	unsigned version;
	unsigned long long noted_ms; /* the time of the last line */
};

static unsigned draw(struct model *model, unsigned below)
{
	model->random = model->random * 1664525u + 1013904223u;
	return (model->random >> 8) % below;
}

/* By which values have expired. */
static unsigned long long store_now_ms(const struct model *model)
{
	unsigned long long now_ms = server_now_ms();

	return now_ms > model->noted_ms ? now_ms : model->noted_ms;
}

static void step_put(struct rest *rest, struct model *model)
{
	struct ttl_value *expected = &model->keys[draw(model, KEYS)];
	unsigned hours = draw(model, 8);
	unsigned seconds = hours == 0 ? 0 : hours * HOUR - HALF_HOUR;
	char target[TEXT_BYTES];
	char value[TEXT_BYTES];
	unsigned long long before_ms = server_now_ms();

	expected->version = ++model->version;
	(void)snprintf(target, sizeof(target), "/keys/k%d", (int)(expected - model->keys));
	(void)snprintf(value, sizeof(value), "%u", expected->version);
	expected->expires_ms = put(rest, target, value, seconds);
	if (seconds > 0)
		assert_in_range(expected->expires_ms, before_ms + seconds * 1000ull,
				server_now_ms() + seconds * 1000ull);
	model->noted_ms = server_now_ms();
}

static void check_all(struct rest *rest, struct model *model)
{
	for (int i = 0; i < KEYS; i++) {
		struct ttl_value *expected = &model->keys[i];
		struct ttl_span span = {store_now_ms(model), store_now_ms(model)};
		char target[TEXT_BYTES];
		char value[TEXT_BYTES];

		if (ttl_may_be_gone(expected, span))
			expected->version = 0;
		(void)snprintf(target, sizeof(target), "/keys/k%d", i);
		(void)snprintf(value, sizeof(value), "%u", expected->version);
		if (expected->version == 0)
			rest_expect(rest, "GET", target, 404);
		else
			rest_expect_value(rest, target, value, strlen(value));
	}
}

static void step_clock(struct rest *rest, struct model *model)
{
	set_clock(((long)draw(model, 25) - 12) * HOUR);
	/* What has expired by now stays so, and a write notes the time. */
	model->noted_ms = store_now_ms(model);
	check_all(rest, model);
	(void)put(rest, "/keys/aside", "x", 0);
	model->noted_ms = server_now_ms();
}

static void step(struct rest *rest, struct model *model)
{
	char target[TEXT_BYTES];
	unsigned number = draw(model, KEYS);

	switch (draw(model, 12)) {
	case 0:
	case 1:
	case 2:
		step_clock(rest, model);
		break;
	case 3:
		/* Sometimes the clock is set while nobody looks. */
		restart(rest, draw(model, 2) == 0);
		break;
	case 4:
		rest_expect(rest, "POST", "/compact?full", 200);
		break;
	case 5:
		(void)snprintf(target, sizeof(target), "/keys/k%u", number);
		(void)client_status(rest->client, "DELETE", target);
		model->keys[number].version = 0;
		break;
	default:
		step_put(rest, model);
	}
	check_all(rest, model);
}

TEST(expiry_matches_the_model_under_random_clock_steps)
{
	struct rest *rest = *state;
	struct model model = {.noted_ms = 0};

	model.random = (unsigned)number_from("ARYAVARTH_SEED", (uint64_t)test_now_ms());
	print_message("ARYAVARTH_SEED=%u\n", model.random);
	for (int i = 0; i < STEPS; i++)
		step(rest, &model);
}

/* ---- A server whose clock can be set ---- */

static int setup(void **state)
{
	static const char *const options[] = {"--rotate-bytes", "4096", NULL};

	set_clock(0);
	*state = rest_start(options);
	return 0;
}

EACH(setup, rest_teardown);

/* Everything that is started from here on has the clock of set_clock. */
static int preload_clock(void **state)
{
	char library[TMPDIR_PATH_BYTES];

	(void)state;
	tmpdir_create(&folder);
	program_link_preload("wrong_clock", tmpdir_join(&folder, "wrong_clock.so", library));
	setenv("LD_PRELOAD", library, 1);
	setenv("WRONG_CLOCK_FILE", tmpdir_join(&folder, "clock", offset_path), 1);
	return 0;
}

static int remove_clock(void **state)
{
	(void)state;
	tmpdir_remove(&folder);
	return 0;
}

GROUP(preload_clock, remove_clock);
