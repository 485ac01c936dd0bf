/* SPDX-License-Identifier: MIT */
/* Promise: with --tokens, each request that the description of the API has is open to exactly
 * those callers that the table below names. Whatever they ask, callers learn no key and no value
 * that they may not read, and no reply has a token. When a token is removed, its streams end. */
/* Tier: tsan */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/tokens.h"
#include "lib/http/changes.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

enum { TEXT_BYTES = 512, REMOVAL_MS = 10000 };

/* The callers, and the letters that stand for them in the table. */
static const struct caller {
	char letter;
	const char *token;	/* NULL: none */
	const char *permission; /* NULL: the token is not in the file */
	const char *prefix;
} callers[] = {
	{'-', NULL, NULL, ""},
	{'?', "token-that-nobody-knows", NULL, ""},
	{'s', "token-for-stats", "stats", ""},
	{'g', "token-to-get-in", "get", "in/"},
	{'r', "token-to-read-in", "read", "in/"},
	{'w', "token-to-write-in", "write", "in/"},
	{'a', "token-of-admin-in", "admin", "in/"},
	{'o', "token-to-write-out", "write", "out/"},
	{'R', "token-to-read-all", "read", ""},
	{'W', "token-to-write-all", "write", ""},
	{'A', "token-of-admin", "admin", ""},
};

enum { CALLERS = sizeof(callers) / sizeof(callers[0]) };

#define ALL_KNOWN "-sgrwaoRWA"

/* Changes, as POST /changes takes them. */
#define CHECK(key) "{\"cmd\":\"Check\",\"key\":\"" key "\",\"if_seq\":0}"
#define SET(key) "{\"cmd\":\"Set\",\"key\":\"" key "\",\"value\":\"seen\"}"

/* Who may do what. The keys are below in/. */
static const struct row {
	const char *operation;
	const char *target;
	const char *who;
} rows[] = {
	{"get /keys", "/keys?prefix=in/", "rwaRWA"},
	{"post /keys", "/keys?prefix=in/", "waWA"},
	{"delete /keys", "/keys?prefix=in/gone/", "waWA"},
	{"get /keys/{key}", "/keys/in/key", "grwaRWA"},
	{"put /keys/{key}", "/keys/in/key", "waWA"},
	{"post /keys/{key}", "/keys/in/count?incr", "waWA"},
	{"patch /keys/{key}", "/keys/in/count?ttl=1h", "waWA"},
	{"delete /keys/{key}", "/keys/in/gone", "waWA"},
	{"get /keys-b64/{key64}", "/keys-b64/aW4va2V5", "grwaRWA"},
	{"put /keys-b64/{key64}", "/keys-b64/aW4va2V5", "waWA"},
	{"post /keys-b64/{key64}", "/keys-b64/aW4vY291bnQ?incr", "waWA"},
	{"patch /keys-b64/{key64}", "/keys-b64/aW4vY291bnQ?ttl=1h", "waWA"},
	{"delete /keys-b64/{key64}", "/keys-b64/aW4vZ29uZQ", "waWA"},
	{"post /multiget", "/multiget", "grwaRWA"},
	{"get /changes", "/changes?prefix=in/", "rwaRWA"},
	{"post /changes", "/changes", "waWA"},
	{"get /history", "/history?prefix=in/", "waWA"},
	{"get /stats", "/stats", "sRWA"},
	{"get /metrics", "/metrics", "sRWA"},
	{"get /cluster", "/cluster", "sRWA"},
	{"post /cluster", "/cluster?remove=a:1", "A"},
	{"get /places", "/places", "sRWA"},
	{"put /places", "/places", "A"},
	{"get /compact", "/compact", "A"},
	{"post /compact", "/compact", "A"},
	{"delete /compact", "/compact", "A"},
	{"get /livez", "/livez", ALL_KNOWN},
	{"get /readyz", "/readyz", ALL_KNOWN},
	{"get /healthz", "/healthz", ALL_KNOWN},
	{"get /", "/", ALL_KNOWN},
	{"get /openapi.yaml", "/openapi.yaml", ALL_KNOWN},
	{"get /openapi.json", "/openapi.json", ALL_KNOWN},
	{"get /docs", "/docs", ALL_KNOWN},
	{"get /browse", "/browse", ALL_KNOWN},
	{"get /whoami", "/whoami", ALL_KNOWN},
	{"get /style.css", "/style.css", ALL_KNOWN},
	{"get /aryavarth.js", "/aryavarth.js", ALL_KNOWN},
	{"get /problems", "/problems", ALL_KNOWN},
	{"get /problems/{slug}", "/problems/starting", ALL_KNOWN},
};

/* ---- The server ---- */

struct guarded {
	struct tmpdir dir;
	char path[TMPDIR_PATH_BYTES];
	const char *options[4];
	struct rest *rest;
};

/* Writes the file with the lines of all callers but the one with LETTER. */
static void write_file(const struct guarded *guarded, char letter)
{
	struct ary_buf text = {0};
	FILE *file = fopen(guarded->path, "w");

	assert_non_null(file);
	for (size_t i = 0; i < CALLERS; i++) {
		uint8_t digest[ARY_SHA256_BYTES];
		enum ary_permission permission;

		if (callers[i].permission == NULL || callers[i].letter == letter)
			continue;
		assert_true(ary_permission_find(ary_bytes_of(callers[i].permission), &permission));
		ary_sha256(ary_bytes_of(callers[i].token), digest);
		assert_true(ary_tokens_append_line(
			&text, &(struct ary_new_line){ary_bytes_of("name"), permission, digest,
						      ary_bytes_of(callers[i].prefix), 0}));
	}
	assert_int_equal(fwrite(text.data, 1, text.size, file), text.size);
	assert_int_equal(fclose(file), 0);
	ary_buf_release(&text);
}

static const struct caller *caller_of(char letter)
{
	for (size_t i = 0; i < CALLERS; i++) {
		if (callers[i].letter == letter)
			return &callers[i];
	}
	fail_msg("no caller %c", letter);
	return NULL;
}

/* Fails if TEXT has a token, or something hidden that CALLER must not learn. */
static void expect_no_leak(const struct caller *caller, const char *what, const void *text,
			   size_t size)
{
	if (size == 0)
		return;
	for (size_t i = 0; i < CALLERS; i++) {
		const char *token = callers[i].token;

		if (token != NULL && memmem(text, size, token, strlen(token)) != NULL)
			fail_msg("%c, %s: a token is told", caller->letter, what);
	}
	if (strchr("oRWA", caller->letter) == NULL && memmem(text, size, "unseen", 6) != NULL)
		fail_msg("%c, %s: %.*s", caller->letter, what, (int)size, (const char *)text);
}

/* Sends METHOD of TARGET as CALLER does, with BODY (or NULL). Returns the status. */
static long ask(const struct guarded *guarded, const struct caller *caller, const char *method,
		const char *target, const char *body)
{
	char field[TEXT_BYTES] = "", what[TEXT_BYTES];
	const char *headers[] = {NULL, NULL};
	struct client_request request = {.method = method, .target = target, .headers = headers};
	struct client_reply reply;
	long status;

	(void)snprintf(field, sizeof(field), "Authorization: Bearer %s",
		       caller->token != NULL ? caller->token : "");
	if (caller->token != NULL)
		headers[0] = field;
	if (body != NULL) {
		request.has_body = true;
		request.body = body;
		request.body_size = strlen(body);
	}
	status = client_send(guarded->rest->client, &request, &reply);
	(void)snprintf(what, sizeof(what), "%s %s", method, target);
	expect_no_leak(caller, what, reply.head, strlen(reply.head));
	expect_no_leak(caller, what, reply.body, reply.body_size);
	client_reply_release(&reply);
	return status;
}

static void expect(const struct guarded *guarded, char letter, const char *method,
		   const char *target, const char *body, long status)
{
	long answer = ask(guarded, caller_of(letter), method, target, body);

	if (answer != status)
		fail_msg("%c, %s %s: %ld, not %ld", letter, method, target, answer, status);
}

static int setup(void **state)
{
	struct guarded *guarded = calloc(1, sizeof(*guarded));

	assert_non_null(guarded);
	tmpdir_create(&guarded->dir);
	tmpdir_join(&guarded->dir, "tokens", guarded->path);
	write_file(guarded, 0);
	guarded->options[0] = "--tokens";
	guarded->options[1] = guarded->path;
	guarded->options[2] = "--access-log";
	guarded->rest = rest_start(guarded->options);
	expect(guarded, 'A', "PUT", "/keys/in/key", "seen", 201);
	expect(guarded, 'A', "PUT", "/keys/out/unseen-1", "unseen-value", 201);
	expect(guarded, 'A', "PUT", "/keys/unseen-2", "unseen-value", 201);
	*state = guarded;
	return 0;
}

/* The messages of the server include a line for each request. */
static void expect_no_token_in_messages(const struct guarded *guarded)
{
	FILE *file = fopen(guarded->rest->server->messages, "r");
	char line[4096];
	size_t count = 0;

	assert_non_null(file);
	for (; fgets(line, sizeof(line), file) != NULL; count++) {
		for (size_t i = 0; i < CALLERS; i++)
			assert_false(callers[i].token && strstr(line, callers[i].token));
	}
	assert_int_equal(fclose(file), 0);
	assert_true(count > 0);
}

static int teardown(void **state)
{
	struct guarded *guarded = *state;

	assert_int_equal(server_stop(guarded->rest->server), 0);
	expect_no_token_in_messages(guarded);
	rest_end(guarded->rest);
	tmpdir_remove(&guarded->dir);
	free(guarded);
	return 0;
}

EACH(setup, teardown);

/* ---- Every request of the description ---- */

static const struct row *row_of(const char *method, const char *path)
{
	char operation[TEXT_BYTES];

	(void)snprintf(operation, sizeof(operation), "%s %s",
		       strcmp(method, "head") == 0 ? "get" : method, path);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (strcmp(rows[i].operation, operation) == 0)
			return &rows[i];
	}
	fail_msg("the table does not say who may %s", operation);
	return NULL;
}

static const char *body_of(const char *method, const char *path)
{
	if (strcmp(path, "/places") == 0 && strcmp(method, "put") == 0)
		return "{\"moves/\":{\"state\":\"here\",\"to\":\"http://b.example\"}}";
	if (strcmp(method, "put") == 0)
		return "seen";
	if (strcmp(path, "/multiget") == 0 && strcmp(method, "post") == 0)
		return "[\"in/key\"]";
	if (strcmp(method, "post") != 0 || strcmp(path, "/compact") == 0 ||
	    strcmp(path, "/cluster") == 0 || strstr(path, "{key") != NULL)
		return NULL;
	return strcmp(path, "/changes") == 0 ? SET("in/key") "\n" : "seen";
}

static void try_operation(const struct guarded *guarded, const char *method, const char *path)
{
	static const struct row options = {"", "/keys/in/key", ALL_KNOWN};
	const struct row *row = strcmp(method, "options") ? row_of(method, path) : &options;
	char upper[16] = "";

	for (size_t i = 0; method[i]; i++)
		upper[i] = (char)(method[i] - 'a' + 'A');
	printf("%-8s%-24s", upper, path);
	for (size_t i = 0; i < CALLERS; i++) {
		const struct caller *caller = &callers[i];
		long status = ask(guarded, caller, upper, row->target, body_of(method, path));
		long refusal = caller->permission != NULL ? 403 : 401;
		bool is_open = strchr(row->who, caller->letter) != NULL;

		printf(" %c:%ld", caller->letter, status);
		if (is_open ? status >= 400 && status != 404 : status != refusal)
			fail_msg("%c, %s %s: %ld", caller->letter, upper, row->target, status);
	}
	printf("\n");
}

TEST(every_api_operation_admits_exactly_the_expected_callers)
{
	const struct guarded *guarded = *state;
	struct client_reply reply;
	const char *path, *method;
	json_t *root, *item, *operation;
	size_t count = 0;

	assert_int_equal(client_ask(guarded->rest->client, "GET", "/openapi.json", NULL, &reply),
			 200);
	root = json_loadb((const char *)reply.body, reply.body_size, 0, NULL);
	client_reply_release(&reply);
	json_object_foreach(json_object_get(root, "paths"), path, item) {
		json_object_foreach(item, method, operation) {
			if (json_object_get(operation, "responses") == NULL)
				continue;
			try_operation(guarded, method, path);
			count++;
		}
	}
	json_decref(root);
	assert_true(count > 50);
}

/* ---- What is hidden ---- */

/* `ask` fails the test if any reply tells of what is hidden. */
TEST(no_response_reveals_unreadable_keys)
{
	static const struct {
		const char *method;
		const char *target;
		const char *body;
		long status;
	} asked[] = {
		{"GET", "/keys", NULL, 200},
		{"GET", "/keys?include=value&reverse", NULL, 200},
		{"GET", "/keys?delimiter=/", NULL, 200},
		{"GET", "/keys?start=out/&include=value", NULL, 200},
		{"GET", "/keys?prefix=out/", NULL, 403},
		{"GET", "/keys?prefix=nothing/", NULL, 403},
		{"GET", "/keys/out%2Fh", NULL, 403},
		{"GET", "/keys/in/../out/x", NULL, 400},
		{"GET", "/changes", NULL, 200},
		{"GET", "/changes?after=1", NULL, 200},
		{"GET", "/changes?after=99999999", NULL, 200},
		{"GET", "/changes?prefix=o", NULL, 403},
		{"PUT", "/keys/out/1", "x", 403},
		{"POST", "/keys", "x", 403},
		{"POST", "/keys?prefix=i", "x", 403},
		{"DELETE", "/keys?prefix=out/", NULL, 403},
		{"POST", "/changes", SET("out/1") "\n", 403},
		{"POST", "/changes", SET("in/1") "\n" SET("o") "\n", 403},
		{"POST", "/changes", "[" SET("out/1") "]", 403},
		{"POST", "/changes", "[" CHECK("hide") "]", 403},
		{"POST", "/changes", "[" CHECK("in/key") "]", 412},
	};
	const struct guarded *guarded = *state;

	for (size_t i = 0; i < sizeof(asked) / sizeof(asked[0]); i++)
		expect(guarded, 'w', asked[i].method, asked[i].target, asked[i].body,
		       asked[i].status);
	/* A removal of everything takes only what the token may write. */
	expect(guarded, 'w', "DELETE", "/keys?prefix=&confirm", NULL, 200);
	expect(guarded, 'A', "GET", "/keys/in/key", NULL, 404);
	expect(guarded, 'A', "GET", "/keys/out/unseen-1", NULL, 200);
	expect(guarded, 'A', "GET", "/keys/unseen-2", NULL, 200);
}

/* Whether the reply to the caller who may write below in/ says that it left out keys. */
static bool is_partial(const struct guarded *guarded, const char *method, const char *target)
{
	const char *headers[] = {"Authorization: Bearer token-to-write-in", NULL};
	struct client_request request = {.method = method, .target = target, .headers = headers};
	struct client_reply reply;
	bool found;

	assert_int_equal(client_send(guarded->rest->client, &request, &reply), 200);
	found = memmem(reply.body, reply.body_size, "\"partial\":true", 14) != NULL;
	client_reply_release(&reply);
	return found;
}

/* Otherwise a backup with a weak token, or with none, would look like a complete one. */
TEST(responses_filtered_by_permission_are_marked_partial)
{
	const struct guarded *guarded = *state;

	assert_true(is_partial(guarded, "GET", "/changes"));
	assert_true(is_partial(guarded, "GET", "/changes?prefix=i&after=99999999"));
	assert_false(is_partial(guarded, "GET", "/changes?prefix=in/"));
	assert_false(is_partial(guarded, "GET", "/changes?prefix=in/key"));
	assert_true(is_partial(guarded, "DELETE", "/keys?prefix=i"));
	assert_false(is_partial(guarded, "DELETE", "/keys?prefix=in/"));
}

/* A reader who needs a removal that is gone is told to forget its own keys, and no others. */
TEST(feed_that_resyncs_tells_the_client_to_drop_only_the_prefix_that_it_may_read)
{
	const struct guarded *guarded = *state;
	struct stream stream;
	const char *line;

	stream_open(&stream, guarded->rest->server->port, "/changes?after=99999999",
		    "Authorization: Bearer token-to-read-in\r\n");
	assert_int_equal(stream.status, 200);
	line = stream_next(&stream, WIRE_TIMEOUT_MS);
	assert_non_null(strstr(line, "\"cmd\":\"Reset\",\"prefix\":\"in/\""));
	changes_expect(&stream, "Set", "in/key");
	changes_expect(&stream, "Mark", NULL);
	changes_expect_end(&stream);
}

/* ---- Tokens that are removed ---- */

static void expect_cut_off(struct stream *stream)
{
	long long start_ms = test_now_ms();
	const char *line;

	while ((line = stream_next(stream, REMOVAL_MS)) != NULL)
		assert_null(strstr(line, "unseen"));
	assert_true(test_now_ms() - start_ms < REMOVAL_MS);
	assert_false(stream->is_complete);
	stream_close(stream);
}

TEST(removing_a_token_disconnects_only_its_watch_streams)
{
	static const char field[] = "Authorization: Bearer token-to-read-in\r\n";
	static const char event_field[] = "Authorization: Basic eDp0b2tlbi10by1yZWFkLWlu\r\n"
					  "Accept: text/event-stream\r\n";
	const struct guarded *guarded = *state;
	int port = guarded->rest->server->port;
	struct stream lines, events, other;

	stream_open(&lines, port, "/changes?follow&after=now", field);
	stream_open(&events, port, "/changes?prefix=in/&after=now", event_field);
	stream_open(&other, port, "/changes?follow&after=now",
		    "Authorization: Bearer token-to-write-in\r\n");
	assert_int_equal(events.status, 200);
	changes_expect(&lines, "Mark", NULL);
	changes_expect(&other, "Mark", NULL);
	expect(guarded, 'A', "PUT", "/keys/unseen-3", "unseen", 201);
	expect(guarded, 'A', "PUT", "/keys/in/new", "seen", 201);
	changes_expect(&lines, "Set", "in/new");
	changes_expect(&lines, "Mark", NULL);
	changes_expect(&other, "Set", "in/new");
	changes_expect(&other, "Mark", NULL);
	write_file(guarded, 'r');
	expect_cut_off(&lines);
	expect_cut_off(&events);
	expect(guarded, 'r', "GET", "/keys/in/key", NULL, 401);
	expect(guarded, 'A', "PUT", "/keys/in/later", "seen", 201);
	changes_expect(&other, "Set", "in/later");
	stream_close(&other);
}

/* A file that is wrong or gone changes nothing. */
TEST(invalid_or_deleted_token_file_leaves_the_old_tokens_in_force)
{
	const struct guarded *guarded = *state;
	char *text = server_read_messages(guarded->rest->server);
	FILE *file = fopen(guarded->path, "w");

	assert_non_null(file);
	fputs("name read token-to-read-in\n", file);
	assert_int_equal(fclose(file), 0);
	for (int i = 0; i < 200 && strstr(text, "event=tokens_refused") == NULL; i++) {
		test_sleep_ms(50);
		free(text);
		text = server_read_messages(guarded->rest->server);
	}
	assert_non_null(strstr(text, "event=tokens_refused error=\"line 1: "));
	free(text);
	assert_int_equal(remove(guarded->path), 0);
	test_sleep_ms(1500);
	expect(guarded, 'r', "GET", "/keys/in/key", NULL, 200);
	expect(guarded, '-', "GET", "/keys/in/key", NULL, 401);
}
