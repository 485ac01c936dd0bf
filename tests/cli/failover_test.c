/* SPDX-License-Identifier: MIT */
/* Promise: with several addresses in --server, a command goes on to the next one if a node fails.
 * It never repeats a write that may have arrived, input that it has read, or output. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>

#include "lib/http/scripted_server.h"
#include "lib/test.h"

#define TAG "ETag: \"7\"\r\n"
#define PROBLEM(slug, more) "{\"type\":\"/problems/" slug "\",\"title\":\"" slug "\"" more "}"
#define UNAVAILABLE "503 Service Unavailable"

/* Two nodes, of which the first fails. */
struct pair {
	struct script first;
	struct script second;
	struct program program;
	char option[2 * SCRIPT_URL_BYTES];
};

static const char *url_of(const struct script *script)
{
	return strchr(script->url, '=') + 1;
}

/* Starts both nodes. The second responds with STATUS and BODY. */
static void start(struct pair *pair, const char *status, const char *body)
{
	pair->second = (struct script){.status = status, .fields = TAG, .body = body};
	script_start(&pair->first, script_answer_alike);
	script_start(&pair->second, script_answer_alike);
	snprintf(pair->option, sizeof(pair->option), "%s,%s", pair->first.url,
		 url_of(&pair->second));
}

/* Ends both nodes. The first must have got one request, and the second SECOND. */
static void end(struct pair *pair, unsigned second)
{
	assert_int_equal(stub_requests(pair->first.stub), 1);
	assert_int_equal(stub_requests(pair->second.stub), second);
	script_end(&pair->first);
	script_end(&pair->second);
}

static const struct {
	const char *status; /* NULL: the connection is closed without a response */
	const char *body;
	bool has_stored_nothing;
} failures[] = {
	{UNAVAILABLE, PROBLEM("no-leader", ""), true},
	{UNAVAILABLE, PROBLEM("shutting-down", ""), true},
	{"507 Insufficient Storage", PROBLEM("no-space", ""), true},
	{UNAVAILABLE, PROBLEM("no-leader", ",\"deleted\":3"), false},
	{UNAVAILABLE, PROBLEM("no-leader", ",\"line\":3"), false},
	{UNAVAILABLE, "upstream reset", false},
	{"502 Bad Gateway", "", false},
	{"500 Internal Server Error", PROBLEM("outcome-unknown", ""), false},
	{NULL, NULL, false},
};

static struct pair failing(size_t i)
{
	return (struct pair){.first = {.status = failures[i].status,
				       .body = failures[i].body,
				       .reply = {.closes = failures[i].status == NULL}}};
}

TEST(a_write_goes_on_only_if_nothing_was_stored)
{
	for (size_t i = 0; i < sizeof(failures) / sizeof(failures[0]); i++) {
		struct pair pair = failing(i);
		bool goes_on = failures[i].has_stored_nothing;

		start(&pair, "204 No Content", "");
		RUN(&pair.first, &pair.program, NULL, "set", "k", "v", pair.option);
		script_expect(&pair.program, goes_on ? 0 : 3, "",
			      goes_on ? NULL : url_of(&pair.first));
		end(&pair, goes_on);
	}
}

TEST(a_read_goes_on_after_any_failure_of_a_node)
{
	for (size_t i = 0; i < sizeof(failures) / sizeof(failures[0]); i++) {
		struct pair pair = failing(i);

		start(&pair, "200 OK", "value");
		RUN(&pair.first, &pair.program, NULL, "get", "k", pair.option);
		script_expect(&pair.program, 0, "value", NULL);
		end(&pair, 1);
	}
}

TEST(a_write_that_times_out_is_not_repeated)
{
	struct pair pair = {.first = {.reply = {.hangs = true}}};

	start(&pair, "204 No Content", "");
	RUN(&pair.first, &pair.program, NULL, "rm", "k", pair.option, "--timeout-ms=500");
	script_expect(&pair.program, 3, "", "it is unknown whether this was done");
	assert_int_equal(stub_requests(pair.second.stub), 0);
	script_end(&pair.first);
	script_end(&pair.second);
}

TEST(a_refusal_is_final)
{
	struct pair pair = {
		.first = {.status = "404 Not Found", .body = PROBLEM("key-not-found", "")}};

	start(&pair, "200 OK", "value");
	RUN(&pair.first, &pair.program, NULL, "get", "k", pair.option);
	script_expect(&pair.program, 1, "", "Key not found");
	end(&pair, 0);
}

TEST(output_that_has_begun_is_not_repeated)
{
	struct pair pair = {
		.first = {.reply = {.text = "HTTP/1.1 200 OK\r\n" TAG "Content-Length: 5\r\n\r\nva",
				    .closes = true}},
	};

	start(&pair, "200 OK", "value");
	RUN(&pair.first, &pair.program, NULL, "get", "k", pair.option);
	script_expect(&pair.program, 3, "va", url_of(&pair.first));
	end(&pair, 0);
}

TEST(input_that_was_read_is_not_repeated)
{
	struct pair pair = failing(0);

	start(&pair, "200 OK", "{\"sets\":0,\"removes\":0,\"seq\":1}");
	RUN(&pair.first, &pair.program, "{\"Rm\":{\"key\":\"k\"}}\n", "import", "-", pair.option);
	script_expect(&pair.program, 3, "", url_of(&pair.first));
	end(&pair, 0);
}

TEST(the_message_has_the_reason_of_a_node_that_responds_and_all_addresses)
{
	struct pair pair = failing(0);
	char reason[3 * SCRIPT_URL_BYTES];

	start(&pair, NULL, NULL);
	pair.second.reply.closes = true;
	snprintf(reason, sizeof(reason), "%s: no-leader; also failed: %s\n", url_of(&pair.first),
		 url_of(&pair.second));
	RUN(&pair.second, &pair.program, NULL, "get", "k", pair.option);
	script_expect(&pair.program, 3, "", reason);
	end(&pair, 1);
}

/* Starts a compaction, and then fails. */
static void answer_start_only(void *context, const struct stub_request *request,
			      struct stub_reply *reply)
{
	(void)context;
	if (request->number == 1)
		stub_respond(reply, "202 Accepted", "",
			     "{\"state\":\"running\",\"run\":6,\"runs\":5}");
	else
		stub_respond(reply, UNAVAILABLE, "", PROBLEM("starting", ""));
}

TEST(only_the_node_that_compacts_is_asked_for_the_result)
{
	struct pair pair = {.second = {.status = "404 Not Found"}};

	script_start(&pair.first, answer_start_only);
	script_start(&pair.second, script_answer_alike);
	snprintf(pair.option, sizeof(pair.option), "%s,%s", pair.first.url, url_of(&pair.second));
	RUN(&pair.first, &pair.program, NULL, "compact", pair.option);
	script_expect(&pair.program, 3, "", "its result is unknown");
	assert_int_equal(stub_requests(pair.second.stub), 0);
	script_end(&pair.first);
	script_end(&pair.second);
}
