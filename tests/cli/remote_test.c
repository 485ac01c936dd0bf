/* SPDX-License-Identifier: MIT */
/* Promise: whatever a server does, the data commands terminate and report the outcome in one line.
 * They never report an uncertain write as done, and never send a write twice. */
/* Tier: tsan_soak */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/http/scripted_server.h"
#include "lib/test.h"

/* What an answer about a key has if it comes from Aryavarth. */
#define TAG "ETag: \"7\"\r\n"

enum { MIB = 1024 * 1024 };

/* ---- What is sent ---- */

TEST(url_path_prefix_and_credentials_are_sent_but_credentials_are_not_printed)
{
	struct script script = {.status = "404 Not Found", .fields = ""};
	struct program program;
	char url[SCRIPT_URL_BYTES];

	script_start(&script, script_answer_alike);
	snprintf(url, sizeof(url), "http://me:s%%40crEt@127.0.0.1:%d/a%%20b//",
		 stub_port(script.stub));
	RUN(&script, &program, NULL, "get", "k/\xc3\xa4+ ?", "--server", url);
	assert_null(strstr(program.err, "crEt"));
	assert_null(strstr(program.err, "me:"));
	script_expect(&program, 3, "", "the response has status 404, and no reason");
	assert_string_equal(script.target, "/a%20b/keys/k/%C3%A4%2B%20%3F");
	/* me:s@crEt */
	assert_non_null(strstr(script.head, "Authorization: Basic bWU6c0BjckV0\r\n"));
	script_end(&script);
}

TEST(set_sends_no_content_type_and_expects_100_continue_for_large_bodies)
{
	struct script script = {.status = "204 No Content", .fields = TAG};
	struct program program;
	char large[20001];

	script_start(&script, script_answer_alike);
	RUN(&script, &program, "x", "set", "--type=", "k", "-", script.url);
	script_expect(&program, 0, "", NULL);
	assert_null(strstr(script.head, "Content-Type"));
	assert_null(strstr(script.head, "Expect"));
	memset(large, 'x', sizeof(large) - 1);
	large[sizeof(large) - 1] = '\0';
	RUN(&script, &program, large, "set", "--type=", "k", "-", script.url);
	script_expect(&program, 0, "", NULL);
	assert_non_null(strstr(script.head, "Expect: 100-continue\r\n"));
	assert_non_null(strstr(script.head, "Content-Length: 20000\r\n"));
	script_end(&script);
}

TEST(health_ignores_http_proxy_but_get_uses_it)
{
	struct script script = {.status = "200 OK", .body = "ok"};
	struct program program;

	script_start(&script, script_answer_alike);
	setenv("http_proxy", "http://127.0.0.1:1", 1);
	RUN(&script, &program, NULL, "health", script.url);
	script_expect(&program, 0, "", NULL);
	RUN(&script, &program, NULL, "get", "k", script.url);
	script_expect(&program, 3, "", "port 1");
	unsetenv("http_proxy");
	script_end(&script);
}

/* Standard input is this process's memory, at a mapping that goes on behind the end of its file:
 * the first half can be read, and then there is an error. */
TEST(unreadable_stdin_is_reported_as_a_local_error)
{
	struct script script = {.status = "204 No Content"};
	const char *const words[] = {"set", "--type=", "k", "-", script.url, NULL};
	struct program program;
	size_t size = 2 * (size_t)MIB;
	int file = memfd_create("half", MFD_CLOEXEC);
	int fd = open("/proc/self/mem", O_RDONLY | O_CLOEXEC);
	void *memory;

	assert_true(fd >= 0);
	assert_int_equal(ftruncate(file, (off_t)size), 0);
	memory = mmap(NULL, 2 * size, PROT_READ, MAP_SHARED, file, 0);
	assert_ptr_not_equal(memory, MAP_FAILED);
	assert_true(lseek(fd, (off_t)(uintptr_t)memory, SEEK_SET) > 0);
	script_start(&script, script_answer_alike);
	program_run_from(&program, fd, words);
	script_expect(&program, 3, "", "cannot read standard input: Input/output error");
	script_end(&script);
	munmap(memory, 2 * size);
	close(file);
	close(fd);
}

/* ---- What comes back ---- */

TEST(truncated_value_is_reported_with_its_offset)
{
	struct script script = {.reply = {.closes = true}};
	struct program program;

	snprintf(script.reply.text, sizeof(script.reply.text),
		 "HTTP/1.1 200 OK\r\n" TAG "Content-Length: 10\r\n\r\nhalf");
	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "get", "k", script.url);
	script_expect(&program, 3, "half", "broke off after byte 4");
	script_end(&script);
}

TEST(get_prints_a_body_only_for_status_200)
{
	static const char *const statuses[] = {
		"201 Created",
		"204 No Content",
		"206 Partial Content",
		"301 Moved Permanently",
		"404 Not Found",
		"500 Internal Server Error",
		"999 Odd",
	};
	struct script script = {.body = ""};
	struct program program;

	script_start(&script, script_answer_alike);
	for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
		script.status = statuses[i];
		script.body = strncmp(statuses[i], "204", 3) == 0 ? "" : "a page";
		RUN(&script, &program, NULL, "get", "k", script.url);
		script_expect(&program, 3, "", "the response has status ");
	}
	script_end(&script);
}

TEST(status_404_of_another_web_server_is_not_reported_as_a_missing_key)
{
	struct script script = {.status = "404 Not Found", .body = "nginx"};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "rm", "k", script.url);
	script_expect(&program, 3, "", "404");
	script.body = "{\"type\":\"/problems/key-not-found\",\"title\":\"Key not found\"}";
	RUN(&script, &program, NULL, "rm", "k", script.url);
	script_expect(&program, 1, "", "Key not found");
	script_end(&script);
}

TEST(commands_fail_and_say_so_if_another_web_server_answers_at_the_address)
{
	static const char *const words[][3] = {
		{"get", "k"}, {"set", "k", "v"}, {"list"}, {"stats"}, {"compact"},
	};
	static const char *const bodies[] = {"<html>", "{}", ""};
	struct script script = {.status = "200 OK", .fields = "ETag: \"5f-61\"\r\n"};
	struct program program;

	script_start(&script, script_answer_alike);
	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		script.body = bodies[i];
		RUN(&script, &program, NULL, "get", "k", script.url);
		script_expect(&program, 3, "", "another web server answers at this address");
		RUN(&script, &program, NULL, "list", script.url);
		script_expect(&program, 3, "", "another web server answers at this address");
		RUN(&script, &program, NULL, "stats", script.url);
		script_expect(&program, 3, "", "another web server answers at this address");
		RUN(&script, &program, NULL, "compact", script.url);
		script_expect(&program, 3, "", "another web server answers at this address");
		RUN(&script, &program, "{\"Rm\":{\"key\":\"k\"}}", "import", "-", script.url);
		script_expect(&program, 3, "", "another web server answers at this address");
	}
	/* One that stores files would seem to do as it is told. */
	script.status = "201 Created";
	RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url);
	script_expect(&program, 3, "", "another web server answers at this address");
	script.status = "404 Not Found";
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		script_run(&script, &program, NULL,
			   (const char *const[]){words[i][0], script.url, words[i][1], words[i][2],
						 NULL});
		script_expect(&program, 3, "", "another web server answers at this address");
	}
	RUN(&script, &program, "{\"Rm\":{\"key\":\"k\"}}", "import", "-", script.url);
	assert_null(strstr(program.err, "applied"));
	script_expect(&program, 3, "", "another web server answers at this address");
	script_end(&script);
}

/* A PUT is answered without the tag, and a GET has one mark of two. */
static void answer_without_tags(void *context, const struct stub_request *request,
				struct stub_reply *reply)
{
	struct script *script = context;

	script_note(script, request);
	if (strncmp(script->head, "PUT", 3) == 0)
		stub_respond(reply, "204 No Content", "", "");
	else
		stub_respond(reply, "200 OK", script->fields, "value");
}

TEST(get_and_set_accept_a_weak_or_missing_etag)
{
	static const char *const fields[] = {
		"ETag: W/\"12\"\r\n",
		"Content-Security-Policy: sandbox\r\n",
	};
	struct script script = {.stub = NULL};
	struct program program;

	script_start(&script, answer_without_tags);
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
		script.fields = fields[i];
		RUN(&script, &program, NULL, "get", "k", script.url);
		script_expect(&program, 0, "value", NULL);
		RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url);
		script_expect(&program, 0, "", NULL);
	}
	script_end(&script);
}

TEST(if_absent_sends_a_precondition_and_reports_an_existing_key)
{
	struct script script = {.status = "201 Created", .fields = TAG};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "set", "--if-absent", "--ttl=1h", "k", "v", script.url);
	script_expect(&program, 0, "", NULL);
	assert_non_null(strstr(script.head, "If-None-Match: *\r\n"));
	assert_non_null(strstr(script.head, "Aryavarth-TTL: 3600\r\n"));
	script.status = "412 Precondition Failed";
	script.body = "{\"type\":\"/problems/precondition-failed\",\"title\":\"T\"}";
	RUN(&script, &program, NULL, "set", "--if-absent", "k", "v", script.url);
	script_expect(&program, 1, "", "Key exists: k");
	script_end(&script);
}

TEST(server_error_is_printed_on_one_line_without_control_characters)
{
	struct script script = {
		.status = "507 Insufficient Storage",
		.body = "{\"type\":\"/problems/no-space\",\"title\":\"No \\u001b[2Jspace\","
			"\"detail\":\"a\\nb\"}",
	};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url);
	assert_null(strchr(program.err, '\033'));
	script_expect(&program, 3, "", "space: a b");
	assert_int_equal(stub_requests(script.stub), 1);
	script_end(&script);
}

TEST(huge_error_body_is_not_read_to_its_end)
{
	struct script script = {.reply = {.filler_bytes = 1024 * (size_t)MIB}};
	struct program program;

	snprintf(script.reply.text, sizeof(script.reply.text),
		 "HTTP/1.1 500 Oh\r\nContent-Length: 1073741824\r\n\r\n");
	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "stats", script.url);
	script_expect(&program, 3, "", "the response has status 500");
	assert_true(stub_filled_bytes(script.stub) < 64 * (size_t)MIB);
	snprintf(script.reply.text, sizeof(script.reply.text),
		 "HTTP/1.1 200 OK\r\nContent-Length: 1073741824\r\n\r\n");
	RUN(&script, &program, NULL, "stats", script.url);
	script_expect(&program, 3, "", "the response is not a JSON object");
	script_end(&script);
}

TEST(get_streams_a_512_mib_value_in_bounded_memory)
{
	struct script script = {.reply = {.filler_bytes = 512 * (size_t)MIB}};
	const char *const words[] = {"get", "k", script.url, NULL};
	struct program program;

	snprintf(script.reply.text, sizeof(script.reply.text),
		 "HTTP/1.1 200 OK\r\n" TAG "Content-Length: 536870912\r\n\r\n");
	script_start(&script, script_answer_alike);
	program_run_silent(&program, words);
	assert_int_equal(program.status, 0);
	assert_int_equal(stub_filled_bytes(script.stub), 512 * (size_t)MIB);
	assert_true(program.rss_bytes < 256 * (long)MIB);
	program_release(&program);
	script_end(&script);
}

/* ---- When nothing comes back ---- */

TEST(lost_response_fails_a_read_and_gives_a_write_an_unknown_outcome)
{
	struct script script = {.reply = {.closes = true}};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url);
	script_expect(&program, 3, "", "it is unknown whether this was done: http://127.0.0.1:");
	assert_int_equal(stub_requests(script.stub), 1);
	RUN(&script, &program, NULL, "rm", "k", script.url);
	script_expect(&program, 3, "", "it is unknown whether this was done");
	assert_int_equal(stub_requests(script.stub), 2);
	RUN(&script, &program, NULL, "compact", script.url);
	script_expect(&program, 3, "", "it is unknown whether this was done");
	assert_int_equal(stub_requests(script.stub), 3);
	RUN(&script, &program, NULL, "get", "k", script.url);
	assert_null(strstr(program.err, "unknown"));
	script_expect(&program, 3, "", "http://127.0.0.1:");
	script_end(&script);
}

TEST(set_that_gets_no_response_about_the_type_sends_no_write)
{
	struct script script = {.reply = {.hangs = true}};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "set", "k", "v", script.url, "--timeout-ms=500");
	assert_null(strstr(program.err, "unknown"));
	script_expect(&program, 3, "", "timed out");
	assert_string_equal(script.target, "/keys?key=k&include=meta");
	script_end(&script);
}

static void fail_reads(void *context, const struct stub_request *request, struct stub_reply *reply)
{
	struct script *script = context;

	script_note(script, request);
	script->status = strstr(script->target, "include=meta") != NULL
				 ? "500 Internal Server Error"
				 : "204 No Content";
	script_answer_alike(script, request, reply);
}

TEST(set_that_cannot_read_the_type_stores_the_value_and_says_so)
{
	struct script script = {.fields = "ETag: \"7\"\r\n"};
	struct program program;

	script_start(&script, fail_reads);
	RUN(&script, &program, NULL, "set", "k", "v", script.url);
	script_expect(&program, 0, "", "stored without a type, because the old one could not be");
	assert_int_equal(stub_requests(script.stub), 2);
	script_end(&script);
}

TEST(silent_server_causes_a_timeout)
{
	struct script script = {.reply = {.hangs = true}};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "get", "k", script.url, "--timeout-ms=1500");
	script_expect(&program, 3, "", "timed out");
	RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url, "--timeout-ms=1500");
	script_expect(&program, 3, "", "it is unknown whether this was done");
	RUN(&script, &program, "{\"Rm\":{\"key\":\"k\"}}", "import", "-", script.url,
	    "--timeout-ms=1500");
	assert_non_null(
		strstr(program.err, "rate limit slows this token down, raise --timeout-ms"));
	script_expect(&program, 3, "", "some lines may have been applied or may still be");
	script_end(&script);
}

TEST(failed_connect_is_not_reported_as_an_unknown_outcome)
{
	struct script script = {.status = "200 OK"};
	struct program program;

	script_start(&script, script_answer_alike);
	script_end(&script);
	RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url);
	assert_null(strstr(program.err, "unknown"));
	script_expect(&program, 3, "", "Failed to connect");
	RUN(&script, &program, "{\"Rm\":{\"key\":\"k\"}}", "import", "-", script.url);
	assert_null(strstr(program.err, "unknown"));
	script_expect(&program, 3, "", "; nothing was applied");
}

TEST(unexpected_response_gives_a_write_an_unknown_outcome)
{
	struct script script = {.status = "200 OK", .body = "Welcome to the hotel"};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url);
	script_expect(&program, 3, "", "it is unknown whether this was done");
	script.status = "502 Bad Gateway";
	RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url);
	script_expect(&program, 3, "", "it is unknown whether this was done");
	script.status = "301 Moved Permanently";
	RUN(&script, &program, NULL, "set", "--type=", "k", "v", script.url);
	assert_null(strstr(program.err, "unknown"));
	script_expect(&program, 3, "", "a redirect");
	script_end(&script);
}

TEST(no_write_is_sent_again_when_its_connection_dies)
{
	struct script script = {.reply = {.closes = true}};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "rm", "k", script.url);
	script_expect(&program, 3, "", "it is unknown whether this was done");
	assert_int_equal(stub_requests(script.stub), 1);
	RUN(&script, &program, "{\"Rm\":{\"key\":\"k\"}}\n", "import", "-", script.url);
	script_expect(&program, 3, "", "some lines may have been applied or may still be");
	assert_int_equal(stub_requests(script.stub), 2);
	script_end(&script);
}
