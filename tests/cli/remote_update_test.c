/* SPDX-License-Identifier: MIT */
/* Promise: a command that an older server lacks says so. `set --ttl none` still works there. A
 * write whose response is lost is not sent again, and another web server's 200 is not a success.
 * Errors give the real reason, and a hint that fits the command. */
/* Tier: tsan_soak */
#include <string.h>

#include "lib/http/scripted_server.h"
#include "lib/test.h"

#define PROBLEM(slug) "{\"type\":\"/problems/" slug "\",\"title\":\"T\"}"

static const char *const writes[][3] = {
	{"incr", "k", "-5"},
	{"expire", "k", "1h"},
	{"patch", "k", "{}"},
	{"rm", "--prefix", "k"},
};

enum { WRITE_COUNT = sizeof(writes) / sizeof(writes[0]) };

/* Each of `writes` sends one request to SCRIPT, and then fails with REASON. */
static void expect_writes_to_fail(struct script *script, const char *reason)
{
	struct program program;

	script_start(script, script_answer_alike);
	for (size_t i = 0; i < WRITE_COUNT; i++) {
		RUN(script, &program, NULL, writes[i][0], writes[i][1], writes[i][2], script->url);
		script_expect(&program, 3, "", reason);
		assert_int_equal(stub_requests(script->stub), i + 1);
	}
	script_end(script);
}

TEST(a_write_without_a_response_is_not_sent_again)
{
	struct script script = {.reply = {.closes = true}};

	expect_writes_to_fail(&script, "it is unknown whether this was done");
}

TEST(writes_that_an_older_server_lacks_are_reported_as_unsupported)
{
	struct script script = {
		.status = "405 Method Not Allowed",
		.fields = "",
		.body = PROBLEM("method-not-allowed"),
	};

	expect_writes_to_fail(&script, "the server lacks ");
}

TEST(html_with_status_200_is_not_a_successful_write)
{
	struct script script = {.status = "200 OK", .fields = "", .body = "<html>"};

	expect_writes_to_fail(&script, "Aryavarth");
}

TEST(reads_that_an_older_server_lacks_are_reported_as_unsupported)
{
	struct script script = {
		.status = "400 Bad Request",
		.fields = "",
		.body = PROBLEM("unknown-parameter"),
	};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "get", "a", "b", script.url);
	script_expect(&program, 3, "", "the server lacks multi-get");
	RUN(&script, &program, NULL, "stat", "a", "--stale", script.url);
	script_expect(&program, 3, "", "the server lacks multi-get");
	assert_string_equal(script.target, "/keys?key=a&include=meta&consistency=stale");
	RUN(&script, &program, NULL, "get", "a", "--stale", script.url);
	script_expect(&program, 3, "", "the server lacks --stale");
	assert_string_equal(script.target, "/keys/a?consistency=stale");
	RUN(&script, &program, NULL, "list", "--contains=a&b", script.url);
	script_expect(&program, 3, "", "the server lacks --contains");
	assert_string_equal(script.target, "/keys?limit=1000&prefix=&contains=a%26b&next=");
	RUN(&script, &program, NULL, "list", script.url);
	script_expect(&program, 2, "", ": T\n");
	assert_string_equal(script.target, "/keys?limit=1000&prefix=&next=");
	script_end(&script);
}

TEST(no_leader_error_suggests_stale_only_for_commands_with_that_option)
{
	struct script script = {
		.status = "503 Service Unavailable",
		.fields = "",
		.body = "{\"type\":\"/problems/no-leader\",\"title\":\"T\","
			"\"detail\":\"D; ?consistency=stale reads what it has\"}",
	};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "get", "a", script.url);
	script_expect(&program, 3, "", "T: D; --stale reads");
	RUN(&script, &program, NULL, "stat", "a", script.url);
	script_expect(&program, 3, "", "T: D; --stale reads");
	RUN(&script, &program, NULL, "list", script.url);
	script_expect(&program, 3, "", "T: D; --stale reads");
	RUN(&script, &program, NULL, "export", script.url);
	script_expect(&program, 3, "", "T: D\n");
	script_end(&script);
}

TEST(multi_get_fails_on_a_truncated_response_or_unrequested_keys)
{
	struct script script = {.status = "200 OK", .fields = "", .body = "{\"key\":\"a\"}\n"};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "get", "a", "b", script.url);
	script_expect(&program, 3, "", "not a complete page");
	script.body = "{\"key\":\"c\"}\n{\"next\":null}\n";
	RUN(&script, &program, NULL, "get", "a", "b", script.url);
	script_expect(&program, 3, "", "not about the named keys");
	script_end(&script);
}

TEST(failed_prefix_delete_reports_the_deleted_count)
{
	struct script script = {
		.status = "503 Service Unavailable",
		.fields = "",
		.body = "{\"type\":\"/problems/read-only\",\"title\":\"T\",\"deleted\":7}",
	};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "rm", "--prefix", "k", script.url);
	script_expect(&program, 3, "", "keys deleted before that: 7");
	script_end(&script);
}

/* As a server that has locks, but no renewal. */
static void refuse_renew(void *context, const struct stub_request *request,
			 struct stub_reply *reply)
{
	script_note(context, request);
	if (strstr(request->target, "&renew") != NULL)
		stub_respond(reply, "400 Bad Request", "", PROBLEM("unknown-parameter"));
	else
		stub_respond(reply, "200 OK", "", "{\"seq\":7,\"deleted\":1}");
}

TEST(lock_runs_nothing_if_the_server_cannot_renew)
{
	struct script script = {.fields = ""};
	struct program program;

	script_start(&script, refuse_renew);
	RUN(&script, &program, NULL, "lock", script.url, "k", "--", "echo", "ran");
	script_expect(&program, 3, "", "the server lacks renewable locks");
	assert_int_equal(stub_requests(script.stub), 1);
	script_end(&script);
}

TEST(lock_with_wait_0_fails_on_the_first_503)
{
	struct script script = {
		.status = "503 Service Unavailable",
		.fields = "",
		.body = PROBLEM("no-leader"),
	};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "lock", script.url, "--wait=0", "k", "--", "echo", "ran");
	script_expect(&program, 3, "", ": T\n");
	assert_int_equal(stub_requests(script.stub), 1);
	script_end(&script);
}

/* Refuses the first request, and answers no other. */
static void refuse_then_hang(void *context, const struct stub_request *request,
			     struct stub_reply *reply)
{
	(void)context;
	if (request->number == 1)
		stub_respond(reply, "503 Service Unavailable", "", PROBLEM("no-leader"));
	else if (strcmp(request->method, "DELETE") == 0)
		stub_respond(reply, "200 OK", "", "{\"deleted\":0}");
	else
		reply->hangs = true;
}

TEST(lock_reports_the_last_server_error_after_aborting_a_request)
{
	struct script script = {.fields = ""};
	struct program program;

	script_start(&script, refuse_then_hang);
	RUN(&script, &program, NULL, "lock", script.url, "--wait=4", "k", "--", "echo", "ran");
	assert_int_equal(program.status, 3);
	assert_non_null(strstr(program.err, ": T\n"));
	assert_null(strstr(program.err, "closed"));
	/* The aborted request may have taken the lock, so a release follows. */
	assert_int_equal(stub_requests(script.stub), 3);
	program_release(&program);
	script_end(&script);
}

static void refuse_ttl_none(void *context, const struct stub_request *request,
			    struct stub_reply *reply)
{
	script_note(context, request);
	if (strstr(request->target, "?ttl=none") != NULL)
		stub_respond(reply, "400 Bad Request", "", PROBLEM("invalid-parameter"));
	else
		stub_respond(reply, "201 Created", "ETag: \"7\"\r\n", "");
}

TEST(ttl_none_is_retried_without_a_ttl_on_an_older_server)
{
	struct script script = {.fields = ""};
	struct program program;

	script_start(&script, refuse_ttl_none);
	RUN(&script, &program, NULL, "set", "--type=", "--ttl=0", "--if-match=6", "k", "v",
	    script.url);
	script_expect(&program, 0, "", NULL);
	assert_int_equal(stub_requests(script.stub), 2);
	assert_string_equal(script.target, "/keys/k");
	assert_non_null(strstr(script.head, "If-Match: \"6\"\r\n"));
	script_end(&script);
}
