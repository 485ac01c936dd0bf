/* SPDX-License-Identifier: MIT */
/* Promise: remote compactions and imports report their real outcome, whatever the server responds
 * meanwhile. An import of files is retried if the server was overloaded. A prefix delete waits
 * while it makes progress. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/scripted_server.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

/* ---- Compaction ---- */

#define RUNNING "{\"state\":\"running\",\"run\":6,\"runs\":5,\"bytes_before\":100," \
		"\"scanned_bytes\":7}"
#define ENDED "\"logs_before\":3,\"logs_after\":1,\"bytes_before\":100,\"bytes_after\":40," \
	      "\"selected_logs\":2,\"selected_bytes\":90,\"written_bytes\":30," \
	      "\"records_kept\":2,\"records_dropped\":9,\"duration_seconds\":0.25"

/* Started by the first request; the third one on a connection finds it closed. What has no number
 * is about another one, which followed it. */
static void answer_compaction(void *context, const struct stub_request *request,
			      struct stub_reply *reply)
{
	struct script *script = context;

	if (strcmp(request->method, "POST") == 0) {
		script_note(script, request);
		stub_respond(reply, "202 Accepted", "", RUNNING);
	} else if (strcmp(request->target, "/compact?run=6") != 0) {
		stub_respond(reply, "200 OK", "", "{\"state\":\"running\",\"run\":7,\"runs\":6}");
	} else if (request->on_connection == 3) {
		reply->closes = true;
	} else if (request->number < 6) {
		stub_respond(reply, "200 OK", "", RUNNING);
	} else {
		stub_respond(reply, script->status, "", script->body);
	}
}

static void compact(struct script *script, const char *body, struct program *program)
{
	*script = (struct script){.status = "200 OK", .body = body};
	script_start(script, answer_compaction);
	RUN(script, program, NULL, "compact", script->url);
	script_end(script);
}

TEST(compact_full_succeeds_only_if_the_reported_run_was_a_full_one)
{
	struct script script = {
		.status = "200 OK",
		.body = "{\"state\":\"idle\",\"run\":6,\"full\":true,\"result\":\"ok\"," ENDED "}"};
	struct program program;

	script_start(&script, answer_compaction);
	RUN(&script, &program, NULL, "compact", "--full", script.url);
	script_end(&script);
	assert_int_equal(program.status, 0);
	assert_non_null(strstr(program.out, "written_bytes 30\n"));
	assert_string_equal(script.target, "/compact?full");
	program_release(&program);
	/* Somebody cancelled it before it began, and the next one has its number. */
	script = (struct script){
		.status = "200 OK",
		.body = "{\"state\":\"idle\",\"run\":6,\"full\":false,\"result\":\"ok\"," ENDED
			"}"};
	script_start(&script, answer_compaction);
	RUN(&script, &program, NULL, "compact", "--full", script.url);
	script_end(&script);
	script_expect(&program, 3, "", "the compaction was cancelled");
}

TEST(compact_starts_asynchronously_and_polls_for_the_report)
{
	struct script script;
	struct program program;

	compact(&script, "{\"state\":\"idle\",\"runs\":6,\"result\":\"ok\"," ENDED "}", &program);
	script_expect(&program, 0,
		      "logs_before 3\nlogs_after 1\nbytes_before 100\nbytes_after 40\n"
		      "rewritten_logs 2\nrewritten_bytes 90\nwritten_bytes 30\n"
		      "records_kept 2\nrecords_dropped 9\nduration_ms 250\n",
		      NULL);
	assert_string_equal(script.target, "/compact");
	assert_non_null(strstr(script.head, "Prefer: respond-async\r\n"));
	assert_non_null(strstr(script.head, "Content-Length: 0\r\n"));
}

TEST(failed_or_lost_compaction_is_reported)
{
	struct script script;
	struct program program;

	compact(&script,
		"{\"state\":\"idle\",\"runs\":6,\"result\":\"no-space\","
		"\"error\":\"1 byte is free\"}",
		&program);
	script_expect(&program, 3, "", "1 byte is free");
	script = (struct script){
		.status = "404 Not Found",
		.body = "{\"type\":\"/problems/no-such-resource\",\"title\":\"No such resource\","
			"\"detail\":\"started anew\"}",
	};
	script_start(&script, answer_compaction);
	RUN(&script, &program, NULL, "compact", script.url);
	script_end(&script);
	script_expect(&program, 3, "", "No such resource: started anew");
	script = (struct script){.status = "200 OK", .body = "[]"};
	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "compact", script.url);
	script_expect(&program, 3, "", "the response is not a JSON object");
	/* One that waits for the end although it was asked not to. */
	script.body = "{\"state\":\"idle\",\"runs\":1,\"result\":\"ok\"," ENDED "}";
	RUN(&script, &program, NULL, "compact", script.url);
	assert_int_equal(program.status, 0);
	assert_non_null(strstr(program.out, "bytes_after 40\n"));
	program_release(&program);
	script_end(&script);
}

/* ---- Import ---- */

#define LINES "{\"Rm\":{\"key\":\"a\"}}\n{\"Rm\":{\"key\":\"b\"}}\n{\"Get\":{}}\n"

/* Makes a file of LINES; its path is written to PATH. */
static void write_lines(const struct tmpdir *tmpdir, char path[TMPDIR_PATH_BYTES + 16])
{
	snprintf(path, TMPDIR_PATH_BYTES + 16, "%s/lines", tmpdir->path);
	FILE *file = fopen(path, "w");
	assert_non_null(file);
	assert_true(fputs(LINES, file) >= 0);
	assert_int_equal(fclose(file), 0);
}

/* Too busy for the first one. */
static void answer_when_rested(void *context, const struct stub_request *request,
			       struct stub_reply *reply)
{
	struct script *script = context;

	script_note(script, request);
	snprintf(script->head, sizeof(script->head), "%.1000s", request->body);
	if (request->number == 1)
		stub_respond(reply, "503 Service Unavailable", "Retry-After: 1\r\n",
			     "{\"type\":\"/problems/overloaded\",\"title\":\"Overloaded\"}");
	else
		stub_respond(reply, "200 OK", "", "{\"sets\":0,\"removes\":2,\"seq\":7}");
}

TEST(file_import_is_retried_when_the_server_is_overloaded)
{
	struct script script = {.stub = NULL};
	struct program program;
	struct tmpdir tmpdir;
	char path[TMPDIR_PATH_BYTES + 16];

	tmpdir_create(&tmpdir);
	write_lines(&tmpdir, path);
	script_start(&script, answer_when_rested);
	RUN(&script, &program, NULL, "import", path, path, script.url);
	script_expect(&program, 0, "files 2\nlines 6\nsets 0\nremoves 4\nskipped 2\n", NULL);
	assert_int_equal(stub_requests(script.stub), 2);
	assert_string_equal(script.target, "/changes");
	/* An empty line says that another file begins. */
	assert_string_equal(script.head, LINES "\n" LINES);
	script_end(&script);
	/* Standard input cannot be sent again. */
	script = (struct script){.stub = NULL};
	script_start(&script, answer_when_rested);
	RUN(&script, &program, LINES, "import", "-", script.url);
	script_expect(&program, 3, "", "Overloaded");
	assert_int_equal(stub_requests(script.stub), 1);
	script_end(&script);
	tmpdir_remove(&tmpdir);
}

static void shed_the_first(void *context, const struct stub_request *request,
			   struct stub_reply *reply)
{
	if (request->number == 1)
		answer_when_rested(context, request, reply);
	else
		stub_respond(reply, "200 OK", "ETag: \"1\"\r\n", "value");
}

TEST(get_refused_for_overload_is_retried_within_its_timeout)
{
	struct script script = {.stub = NULL};
	struct program program;

	script_start(&script, shed_the_first);
	RUN(&script, &program, NULL, "get", "key", script.url);
	script_expect(&program, 0, "value", NULL);
	assert_int_equal(stub_requests(script.stub), 2);
	script_end(&script);
	script = (struct script){.stub = NULL};
	script_start(&script, shed_the_first);
	RUN(&script, &program, NULL, "get", "key", "--timeout-ms=250", script.url);
	script_expect(&program, 3, "", "");
	script_end(&script);
}

static void answer_with_rate(void *context, const struct stub_request *request,
			     struct stub_reply *reply)
{
	if (request->number == 1)
		stub_respond(reply, "429 Too Many Requests", "Retry-After: 1\r\n", "");
	else
		answer_when_rested(context, request, reply);
}

TEST(file_import_is_retried_after_429)
{
	struct script script = {.stub = NULL};
	struct program program;
	struct tmpdir tmpdir;
	char path[TMPDIR_PATH_BYTES + 16];

	tmpdir_create(&tmpdir);
	write_lines(&tmpdir, path);
	script_start(&script, answer_with_rate);
	RUN(&script, &program, NULL, "import", path, script.url);
	script_expect(&program, 0, "files 1\nlines 3\nsets 0\nremoves 2\nskipped 1\n", NULL);
	script_end(&script);
	tmpdir_remove(&tmpdir);
}

/* Is too busy for the first one, and away for two seconds after that. */
static void answer_and_restart(void *context, const struct stub_request *request,
			       struct stub_reply *reply)
{
	const struct script *script = context;

	answer_when_rested(context, request, reply);
	reply->closes = true;
	if (request->number == 1)
		stub_restart(script->stub, 2000);
}

static void answer_and_end(void *context, const struct stub_request *request,
			   struct stub_reply *reply)
{
	const struct script *script = context;

	answer_when_rested(context, request, reply);
	reply->closes = true;
	stub_restart(script->stub, 0);
}

TEST(file_import_is_retried_after_a_server_restart)
{
	struct script script = {.stub = NULL};
	struct program program;
	struct tmpdir tmpdir;
	char path[TMPDIR_PATH_BYTES + 16];

	tmpdir_create(&tmpdir);
	write_lines(&tmpdir, path);
	script_start(&script, answer_and_restart);
	RUN(&script, &program, NULL, "import", path, script.url);
	script_expect(&program, 0, "files 1\nlines 3\nsets 0\nremoves 2\nskipped 1\n", NULL);
	assert_int_equal(stub_requests(script.stub), 2);
	script_end(&script);
	/* If it does not come back, the lines that came first may have been applied. */
	script_start(&script, answer_and_end);
	RUN(&script, &program, NULL, "import", path, script.url, "--timeout-ms=1500");
	script_expect(&program, 3, "", "some lines may have been applied");
	script_end(&script);
	tmpdir_remove(&tmpdir);
}

TEST(import_is_not_retried_after_a_long_retry_after)
{
	struct script script = {
		.status = "503 Service Unavailable",
		.fields = "Retry-After: 60\r\n",
		.body = "{\"type\":\"/problems/read-only\",\"title\":\"Read-only\","
			"\"detail\":\"disk\",\"line\":1}",
	};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, LINES, "import", "/dev/stdin", script.url);
	script_expect(&program, 3, "", "Read-only: disk; later lines may have been applied");
	assert_int_equal(stub_requests(script.stub), 1);
	/* A single write does not wait at all. */
	script.fields = "Retry-After: 1\r\n";
	RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url);
	assert_null(strstr(program.err, "unknown"));
	script_expect(&program, 3, "", "Read-only: disk");
	assert_int_equal(stub_requests(script.stub), 2);
	script_end(&script);
}

TEST(import_reports_the_line_that_failed)
{
	struct script script = {
		.status = "507 Insufficient Storage",
		.body = "{\"type\":\"/problems/no-space\",\"title\":\"No space left\",\"line\":2}",
	};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, LINES, "import", "-", script.url);
	assert_non_null(strstr(program.err, "No space left; the lines before it were applied, "
					    "and perhaps some after the bad line\n"));
	script_expect(&program, 3, "", "aryavarth: -, line 2: http://127.0.0.1:");
	script_end(&script);
}

/* ---- Prefix deletes ---- */

enum { FALLING_COUNTS = 4 };

/* Never answers a DELETE, except to ask for all shards. The number of keys falls a few times. */
static void answer_with_falling_counts(void *context, const struct stub_request *request,
				       struct stub_reply *reply)
{
	unsigned counts = request->number - 2;
	char body[32];

	script_note(context, request);
	snprintf(body, sizeof(body), "{\"count\":%u}",
		 counts < FALLING_COUNTS ? FALLING_COUNTS - counts : 0);
	if (request->number == 1)
		stub_respond(reply, "409 Conflict", "Content-Type: application/problem+json\r\n",
			     "{\"type\":\"/problems/lives-elsewhere\",\"status\":409}");
	else if (strcmp(request->method, "DELETE") == 0)
		reply->hangs = true;
	else
		stub_respond(reply, "200 OK", "", body);
}

TEST(prefix_delete_times_out_only_when_the_number_of_keys_stops_falling)
{
	struct script script = {.status = NULL};
	struct program program;

	script_start(&script, answer_with_falling_counts);
	RUN(&script, &program, NULL, "rm", "--prefix", "k", script.url, "--timeout-ms=1500");
	script_expect(&program, 3, "", "timed out, because it made no progress");
	assert_true(stub_requests(script.stub) > 2 + FALLING_COUNTS);
	assert_string_equal(script.target,
			    "/keys?prefix=k&count=true&consistency=stale&shards=all");
	script_end(&script);
}
