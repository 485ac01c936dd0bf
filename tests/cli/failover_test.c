/* SPDX-License-Identifier: MIT */
/* Promise: with several addresses in --server, a command goes on to the next one if a node fails.
 * It never repeats a write that may have arrived, input that it has read, or output. A frozen node
 * does not cost the whole timeout, and a slow one gets it. */
/* Tier: tsan_soak */
#include <limits.h>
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

/* Returns how many requests SCRIPT has got. libcurl repeats a read once if it has reused the ping's
 * connection, and that closes without a response. That counts as one. */
static unsigned requests_of(const struct script *script)
{
	unsigned count = stub_requests(script->stub);
	bool may_be_repeated = script->reply.closes && script->reply.text[0] == '\0' &&
			       strncmp(script->head, "GET ", 4) == 0;

	return count == 2 && may_be_repeated ? 1 : count;
}

/* Ends both nodes. The first must have got one request, and the second SECOND. */
static void end(struct pair *pair, unsigned second)
{
	stub_sync(pair->first.stub);
	stub_sync(pair->second.stub);
	assert_int_equal(requests_of(&pair->first), 1);
	assert_int_equal(requests_of(&pair->second), second);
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

TEST(write_fails_over_only_if_nothing_was_stored)
{
	for (size_t i = 0; i < sizeof(failures) / sizeof(failures[0]); i++) {
		struct pair pair = failing(i);
		bool goes_on = failures[i].has_stored_nothing;

		start(&pair, "204 No Content", "");
		RUN(&pair.first, &pair.program, NULL, "set", "--type=", "k", "v", pair.option);
		script_expect(&pair.program, goes_on ? 0 : 3, "",
			      goes_on ? NULL : url_of(&pair.first));
		end(&pair, goes_on);
	}
}

TEST(read_fails_over_after_any_node_failure)
{
	for (size_t i = 0; i < sizeof(failures) / sizeof(failures[0]); i++) {
		struct pair pair = failing(i);

		start(&pair, "200 OK", "value");
		RUN(&pair.first, &pair.program, NULL, "get", "k", pair.option);
		script_expect(&pair.program, 0, "value", NULL);
		end(&pair, 1);
	}
}

TEST(write_that_times_out_reports_an_unknown_outcome_without_failover)
{
	struct pair pair = {.first = {.reply = {.hangs = true}}};

	start(&pair, "204 No Content", "");
	RUN(&pair.first, &pair.program, NULL, "rm", "k", pair.option, "--timeout-ms=500");
	script_expect(&pair.program, 3, "", "it is unknown whether this was done");
	assert_int_equal(stub_requests(pair.second.stub), 0);
	script_end(&pair.first);
	script_end(&pair.second);
}

TEST(key_not_found_causes_no_failover)
{
	struct pair pair = {
		.first = {.status = "404 Not Found", .body = PROBLEM("key-not-found", "")}};

	start(&pair, "200 OK", "value");
	RUN(&pair.first, &pair.program, NULL, "get", "k", pair.option);
	script_expect(&pair.program, 1, "", "Key not found");
	end(&pair, 0);
}

#define FORGOTTEN PROBLEM("past-not-kept", "")
#define OF_CLUSTER "Aryavarth-Seq: 7\r\n"

TEST(read_fails_over_after_a_410_only_for_the_history_of_a_clusters_node)
{
	static const struct {
		const char *fields, *body;
		bool goes_on;
	} rows[] = {
		{OF_CLUSTER, FORGOTTEN, true},
		{"", FORGOTTEN, false},
		{OF_CLUSTER, "a gateway's page", false},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct pair pair = {.first = {.status = "410 Gone",
					      .fields = rows[i].fields,
					      .body = rows[i].body}};
		bool goes_on = rows[i].goes_on;

		start(&pair, "200 OK", "value");
		RUN(&pair.first, &pair.program, NULL, "get", "k", "--at=5", pair.option);
		script_expect(&pair.program, goes_on ? 0 : 3, goes_on ? "value" : "",
			      goes_on ? NULL : url_of(&pair.first));
		end(&pair, goes_on);
	}
}

TEST(get_does_not_fail_over_after_printing_part_of_the_value)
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

TEST(import_does_not_fail_over_after_consuming_stdin)
{
	struct pair pair = failing(0);

	start(&pair, "200 OK", "{\"sets\":0,\"removes\":0,\"seq\":1}");
	RUN(&pair.first, &pair.program, "{\"Rm\":{\"key\":\"k\"}}\n", "import", "-", pair.option);
	script_expect(&pair.program, 3, "", url_of(&pair.first));
	end(&pair, 0);
}

TEST(error_after_all_nodes_fail_has_a_servers_reason_and_every_address)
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

TEST(compact_does_not_fail_over_while_polling_for_its_result)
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

/* ---- Frozen nodes ---- */

/* A command that waits for this long fails its test. */
#define NO_TIMEOUT "--timeout-ms=24h"

/* A node that hangs at its requests from number `from` to number `to`, pings included. */
struct freezing {
	unsigned from, to;
	struct stub *stub;
	char url[SCRIPT_URL_BYTES];
	bool has_work; /* it has got more than pings */
};

static void answer_unless_frozen(void *context, const struct stub_request *request,
				 struct stub_reply *reply)
{
	struct freezing *node = context;

	node->has_work |= strcmp(request->target, "/livez") != 0;
	stub_respond(reply, "200 OK", TAG, "slow");
	reply->hangs = request->number >= node->from && request->number <= node->to;
}

static void start_freezing(struct freezing *node, unsigned from, unsigned to)
{
	*node = (struct freezing){.from = from, .to = to};
	node->stub = stub_start(answer_unless_frozen, node);
	snprintf(node->url, sizeof(node->url), "http://127.0.0.1:%d", stub_port(node->stub));
}

/* Ends NODE. Returns whether it has got more than pings. */
static bool end_freezing(struct freezing *node)
{
	stub_end(node->stub);
	return node->has_work;
}

/* Two frozen nodes take longer than the lock retries one failure. */
TEST(lock_skips_frozen_nodes_and_succeeds)
{
	struct script healthy = {.status = "200 OK", .body = "{\"seq\":7,\"deleted\":1}"};
	struct freezing a, b;
	struct program program;
	char option[4 * SCRIPT_URL_BYTES];

	start_freezing(&a, 1, UINT_MAX);
	start_freezing(&b, 1, UINT_MAX);
	script_start(&healthy, script_answer_alike);
	snprintf(option, sizeof(option), "--server=%s,%s,%s", a.url, b.url, url_of(&healthy));
	RUN(&healthy, &program, NULL, "lock", option, "--ttl=1h", "--wait=0", "k", "--", "echo",
	    "ran");
	script_expect(&program, 0, "ran\n", NULL);
	/* The release does not ask them again. */
	assert_int_equal(stub_requests(a.stub) + stub_requests(b.stub), 2);
	assert_false(end_freezing(&a));
	assert_false(end_freezing(&b));
	script_end(&healthy);
}

TEST(node_that_freezes_during_a_write_gives_an_unknown_outcome)
{
	struct script healthy = {.status = "204 No Content"};
	struct freezing node;
	struct program program;
	char option[3 * SCRIPT_URL_BYTES];

	start_freezing(&node, 2, UINT_MAX);
	script_start(&healthy, script_answer_alike);
	snprintf(option, sizeof(option), "--server=%s,%s", node.url, url_of(&healthy));
	RUN(&healthy, &program, NULL, "rm", "k", option, NO_TIMEOUT);
	assert_non_null(strstr(program.err, "the node has stopped replying"));
	script_expect(&program, 3, "", "it is unknown whether this was done");
	assert_int_equal(stub_requests(healthy.stub), 0);
	assert_true(end_freezing(&node));
	script_end(&healthy);
}

TEST(a_slow_reply_is_awaited_while_the_node_answers_pings)
{
	struct pair pair = {
		.first = {.reply = {.text = "HTTP/1.1 200 OK\r\n" TAG "Content-Length: 5\r\n\r\n",
				    .drips = 1,
				    .drip_ms = 8000,
				    .rest = "late"}},
	};

	start(&pair, "200 OK", "value");
	RUN(&pair.first, &pair.program, NULL, "get", "k", pair.option, NO_TIMEOUT);
	script_expect(&pair.program, 0, "\nlate", NULL);
	end(&pair, 0);
}

TEST(a_slow_node_is_asked_again_if_no_other_replies)
{
	struct freezing node;
	struct program program;
	char option[2 * SCRIPT_URL_BYTES];

	start_freezing(&node, 1, 1);
	snprintf(option, sizeof(option), "--server=%s,http://127.0.0.1:1", node.url);
	program_run(&program, NULL, (const char *const[]){"get", "k", option, NO_TIMEOUT, NULL});
	script_expect(&program, 0, "slow", NULL);
	assert_true(end_freezing(&node));
}
