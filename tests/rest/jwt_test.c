/* SPDX-License-Identifier: MIT */
/* Promise: the server reloads each JWK set by itself. A wrong or missing file keeps its keys, and a
 * set without keys withdraws all. An idle stream ends when its JWT expires or loses its key, and
 * goes on if a key is added. A token file that names a missing JWK set is applied once that set is
 * there. No log message has a token. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/http/changes.h"
#include "lib/jwt.h"
#include "lib/test.h"

#if !defined(HAVE_JOSE)
SKIP_FILE("built without libjose");
#endif

#define ISSUER(name) "issuer " name " " name " a " name ".jwks\n" name " write jwt " name "/\n"
#define LINES ISSUER("rotated") ISSUER("emptied") ISSUER("broken") ISSUER("removed")
#define NEW_SECRET "this secret comes with a rotation"
#define NEW_JWK "{\"kty\":\"oct\",\"k\":\"dGhpcyBzZWNyZXQgY29tZXMgd2l0aCBhIHJvdGF0aW9u\"}"

enum { TEXT_BYTES = 512, DEADLINE_MS = 14000, HOUR_MS = 3600000 };

struct app {
	struct tmpdir dir;
	char path[TMPDIR_PATH_BYTES];
	const char *options[4];
	struct rest *rest;
};

static int start(void **state)
{
	static struct app app;

	app = (struct app){.options = {"--tokens", app.path, "--access-log"}};
	tmpdir_create(&app.dir);
	(void)tmpdir_join(&app.dir, "tokens", app.path);
	jwt_write_file(&app.dir, "tokens", LINES);
	jwt_write_file(&app.dir, "rotated.jwks", JWT_SECRET_SET);
	jwt_write_file(&app.dir, "emptied.jwks", JWT_SECRET_SET);
	jwt_write_file(&app.dir, "broken.jwks", JWT_SECRET_SET);
	jwt_write_file(&app.dir, "removed.jwks", JWT_SECRET_SET);
	app.rest = rest_start(app.options);
	*state = &app;
	return 0;
}

static int stop(void **state)
{
	struct app *app = *state;

	rest_end(app->rest);
	tmpdir_remove(&app->dir);
	return 0;
}

GROUP(start, stop);

/* Writes a header line with a token of ISSUER that is valid for VALID_MS, and returns OUT. */
static const char *authorization(const char *issuer, const char *secret, uint64_t valid_ms,
				 char out[TEXT_BYTES])
{
	char *token;

	snprintf(out, TEXT_BYTES, "{\"iss\":\"%s\",\"aud\":\"a\",\"sub\":\"ann\",\"exp\":%.3f}",
		 issuer, (double)(ary_wall_ms(ary_env_posix()) + valid_ms) / 1000);
	token = jwt_sign(JWT_HS256, out, secret);
	snprintf(out, TEXT_BYTES, "Authorization: Bearer %s", token);
	free(token);
	return out;
}

/* Returns the status of a write by a user of ISSUER, with a new token. */
static long put(struct app *app, const char *issuer, const char *secret)
{
	char target[TEXT_BYTES], header[TEXT_BYTES];
	struct client_reply reply;
	long status;

	snprintf(target, sizeof(target), "/keys/%s/key", issuer);
	status = client_put(app->rest->client, target, "v", 1,
			    authorization(issuer, secret, HOUR_MS, header), &reply);
	client_reply_release(&reply);
	return status;
}

static void await_put(struct app *app, const char *issuer, const char *secret)
{
	long long deadline_ms = test_now_ms() + DEADLINE_MS;

	while (put(app, issuer, secret) == 401) {
		assert_true(test_now_ms() < deadline_ms);
		test_sleep_ms(20);
	}
}

static size_t count_messages(struct app *app, const char *text)
{
	char *messages = server_read_messages(app->rest->server);
	size_t count = 0;

	for (const char *at = messages; (at = strstr(at, text)) != NULL; at++)
		count++;
	free(messages);
	return count;
}

static void await_message(struct app *app, const char *text)
{
	long long deadline_ms = test_now_ms() + DEADLINE_MS;

	while (count_messages(app, text) == 0) {
		if (test_now_ms() > deadline_ms)
			fail_msg("no message has %s", text);
		test_sleep_ms(20);
	}
}

/* Opens the change feed as a user of ISSUER. On a slow host, a short-lived token may get 401. */
static void follow(struct app *app, const char *issuer, uint64_t valid_ms, struct stream *stream)
{
	char header[TEXT_BYTES], headers[TEXT_BYTES + 2];

	snprintf(headers, sizeof(headers), "%s\r\n",
		 authorization(issuer, JWT_SECRET, valid_ms, header));
	stream_open(stream, app->rest->server->port, "/changes?follow", headers);
	if (valid_ms == HOUR_MS)
		(void)changes_expect(stream, "Mark", NULL);
}

static void expect_end(struct stream *stream)
{
	long long deadline_ms = test_now_ms() + DEADLINE_MS;

	while (stream_next(stream, DEADLINE_MS) != NULL)
		continue;
	assert_true(test_now_ms() < deadline_ms);
	stream_close(stream);
}

TEST(idle_watch_and_long_poll_end_when_their_jwt_expires)
{
	struct app *app = *state;
	long long deadline_ms = test_now_ms() + DEADLINE_MS;
	char header[TEXT_BYTES], headers[2 * TEXT_BYTES];
	struct stream stream, wait;

	follow(app, "rotated", 500, &stream);
	snprintf(headers, sizeof(headers), "%s\r\nPrefer: wait=50\r\n",
		 authorization("rotated", JWT_SECRET, 500, header));
	stream_open(&wait, app->rest->server->port, "/keys/rotated/missing", headers);
	assert_int_equal(wait.status, 401);
	assert_true(test_now_ms() < deadline_ms);
	stream_close(&wait);
	expect_end(&stream);
}

TEST(each_jwks_file_is_reloaded_independently)
{
	struct app *app = *state;
	struct stream rotated, emptied;
	char path[TMPDIR_PATH_BYTES];

	follow(app, "rotated", HOUR_MS, &rotated);
	follow(app, "emptied", HOUR_MS, &emptied);
	assert_int_equal(put(app, "rotated", NEW_SECRET), 401);
	jwt_write_file(&app->dir, "tokens", LINES ISSUER("late"));
	jwt_write_file(&app->dir, "rotated.jwks",
		       "{\"keys\":[" NEW_JWK ",{\"use\":\"enc\"}," JWT_SECRET_JWK "]}");
	jwt_write_file(&app->dir, "emptied.jwks", "{\"keys\":[]}");
	jwt_write_file(&app->dir, "broken.jwks", "{\"keys\":[");
	assert_int_equal(unlink(tmpdir_join(&app->dir, "removed.jwks", path)), 0);
	expect_end(&emptied);
	assert_int_equal(put(app, "emptied", JWT_SECRET), 401);
	await_message(app, "event=jwks_refused");
	await_message(app, "event=jwks_not_read");
	await_message(app, "event=tokens_refused error=\"line 9: ");
	await_put(app, "rotated", NEW_SECRET);
	assert_int_equal(count_messages(app, "rotated.jwks\" key=2 reason="), 1);
	assert_int_equal(put(app, "broken", JWT_SECRET), 201);
	assert_int_equal(put(app, "removed", JWT_SECRET), 201);
	assert_int_equal(put(app, "late", JWT_SECRET), 401);
	(void)changes_expect(&rotated, "Set", "rotated/key");
	stream_close(&rotated);
	/* Each token begins with the same header. */
	assert_int_equal(count_messages(app, "eyJhbGci"), 0);
}

TEST(refused_token_file_is_applied_once_its_missing_jwks_file_exists)
{
	struct app *app = *state;

	jwt_write_file(&app->dir, "late.jwks", JWT_SECRET_SET);
	await_put(app, "late", JWT_SECRET);
	assert_int_equal(count_messages(app, "event=tokens_refused"), 1);
	assert_int_equal(put(app, "broken", JWT_SECRET), 204);
}
