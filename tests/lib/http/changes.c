/* SPDX-License-Identifier: MIT */
#include "lib/http/changes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "lib/http/wire.h"

void changes_open(struct rest *rest, const char *target, struct stream *stream)
{
	stream_open(stream, rest->server->port, target, "");
	assert_int_equal(stream->status, 200);
}

unsigned long long changes_number(const char *line, const char *name)
{
	unsigned long long number = 0;
	char text[64];
	const char *at;

	snprintf(text, sizeof(text), "\"%s\":", name);
	at = strstr(line, text);
	assert_non_null(at);
	assert_int_equal(sscanf(at + strlen(text), "%llu", &number), 1);
	return number;
}

static void check(const char *line, const char *command, const char *key)
{
	char text[64];

	assert_non_null(line);
	snprintf(text, sizeof(text), "\"cmd\":\"%s\"", command);
	assert_non_null(strstr(line, text));
	snprintf(text, sizeof(text), "\"key\":\"%s\"", key != NULL ? key : "");
	assert_int_equal(strstr(line, text) != NULL, key != NULL);
}

unsigned long long changes_expect(struct stream *stream, const char *command, const char *key)
{
	const char *line = stream_next(stream, WIRE_TIMEOUT_MS);

	check(line, command, key);
	return changes_number(line, "seq");
}

unsigned long long changes_expect_event(struct stream *stream, const char *command, const char *key)
{
	const char *line = stream_next(stream, WIRE_TIMEOUT_MS);
	unsigned long long id = 0;

	assert_non_null(line);
	if (sscanf(line, "id: %llu", &id) == 1)
		line = stream_next(stream, WIRE_TIMEOUT_MS);
	check(line, command, key);
	assert_memory_equal(line, "data: {", 7);
	assert_string_equal(stream_next(stream, WIRE_TIMEOUT_MS), "");
	return id;
}

void changes_expect_end(struct stream *stream)
{
	assert_null(stream_next(stream, WIRE_TIMEOUT_MS));
	assert_true(stream->is_complete);
	stream_close(stream);
}

void changes_put(struct rest *rest, const char *key, const char *value)
{
	char target[64];
	long status;

	snprintf(target, sizeof(target), "/keys/%s", key);
	status = client_put_status(rest->client, target, value);
	assert_true(status == 201 || status == 204);
}
