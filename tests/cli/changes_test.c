/* SPDX-License-Identifier: MIT */
/* Promise: however a server's change feed breaks off, `watch` misses no change, and `export` prints
 * all or nothing. Both report the cause. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "lib/http/scripted_server.h"
#include "lib/test.h"

#define SET_B "{\"seq\":5,\"time\":1,\"cmd\":\"Set\",\"key\":\"b\",\"type\":\"text/plain\"," \
	      "\"value\":\"one\",\"crc\":\"164589a5\"}\n"
#define SET_E "{\"seq\":4,\"time\":1,\"cmd\":\"Set\",\"key\":\"e\",\"type\":\"text/plain\"," \
	      "\"expires\":1,\"value\":\"gone\",\"crc\":\"f26503ce\"}\n"
#define SET_F "{\"seq\":6,\"time\":1,\"cmd\":\"Set\",\"key\":\"f\",\"type\":\"text/plain\"," \
	      "\"expires\":2,\"value\":\"here\",\"crc\":\"74ffc23d\"}\n"
#define SET_LIKE_MARK "{\"seq\":3,\"time\":1,\"cmd\":\"Set\",\"key\":\"m\"," \
		      "\"meta\":{\"a\":\"b\",\"cmd\":\"Mark\"}," \
		      "\"value\":\"v\",\"crc\":\"28b83eda\"}\n"
#define RM_C "{\"seq\":6,\"time\":1,\"cmd\":\"Rm\",\"key\":\"c\",\"crc\":\"e8796ace\"}\n"
#define EXPIRE_D "{\"seq\":7,\"time\":1,\"cmd\":\"Expire\",\"key\":\"d\",\"prev\":4," \
		 "\"crc\":\"ad4ea459\"}\n"
#define MARK_0 "{\"seq\":0,\"time\":1,\"cmd\":\"Mark\",\"crc\":\"7d4a6681\"}\n"
#define MARK_7 "{\"seq\":7,\"time\":1,\"cmd\":\"Mark\",\"crc\":\"319dc0d8\"}\n"
#define RESET_P "{\"seq\":0,\"time\":1,\"cmd\":\"Reset\",\"prefix\":\"p\",\"crc\":\"c2e9cde0\"}\n"
#define SET_A "{\"seq\":2,\"time\":1,\"cmd\":\"Part\",\"upload\":2,\"part\":0," \
	      "\"value_b64\":\"dHdv\",\"crc\":\"aa71aa5e\"}\n" \
	      "{\"seq\":3,\"time\":1,\"cmd\":\"Part\",\"upload\":2,\"part\":1," \
	      "\"value_b64\":\"IQ==\",\"crc\":\"290fbd31\"}\n" \
	      "{\"seq\":8,\"time\":1,\"cmd\":\"Set\",\"key\":\"a\",\"parts\":{\"upload\":2," \
	      "\"count\":2,\"part_bytes\":3,\"size\":4},\"crc\":\"d50263f7\"}\n"
#define RM_B "{\"seq\":9,\"time\":1,\"cmd\":\"Rm\",\"key\":\"b\",\"crc\":\"5e4c3890\"}\n"
#define MARK_9 "{\"seq\":9,\"time\":1,\"cmd\":\"Mark\",\"crc\":\"a8328c6a\"}\n"

/* What a server answers to one request after the other; the last answer is for all that follow. */
struct play {
	struct script script;
	const char *const *answers; /* lines; or "503" */
	unsigned count;
	char targets[8][SCRIPT_URL_BYTES];
};

/* Ends the answer with the connection, as HTTP/1.0 does: a client does not see whether that is the
 * end of the body. */
static void answer_next(void *context, const struct stub_request *request, struct stub_reply *reply)
{
	struct play *play = context;
	unsigned at = request->number <= play->count ? request->number - 1 : play->count - 1;

	if (request->number <= 8)
		snprintf(play->targets[request->number - 1], SCRIPT_URL_BYTES, "%.200s",
			 request->target);
	if (strcmp(play->answers[at], "503") == 0)
		snprintf(reply->text, sizeof(reply->text),
			 "HTTP/1.1 503 Busy\r\nRetry-After: 1\r\nContent-Length: 0\r\n\r\n");
	else
		snprintf(reply->text, sizeof(reply->text),
			 "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n%s", play->answers[at]);
	reply->closes = true;
}

static void start(struct play *play, const char *const *answers, unsigned count)
{
	*play = (struct play){.answers = answers, .count = count};
	play->script.stub = stub_start(answer_next, play);
	snprintf(play->script.url, sizeof(play->script.url), "--server=http://127.0.0.1:%d",
		 stub_port(play->script.stub));
}

#define START(play, ...) \
	start(play, (const char *const[]){ __VA_ARGS__ }, \
	      sizeof((const char *const[]){ __VA_ARGS__ }) / sizeof(char *))

/* Fails unless PROGRAM has ended well and printed OUT. Releases it. */
static void expect_output(struct program *program, const char *out)
{
	assert_string_equal(program->out, out);
	assert_int_equal(program->status, 0);
	program_release(program);
}

TEST(watch_resumes_after_a_lost_connection_without_missing_a_change)
{
	struct program program;
	struct play play;

	/* Breaks off in the middle of a line; then between two; then the server is busy. */
	START(&play, SET_B "{\"seq\":6,\"time\":1,\"cm", RM_C, "503", EXPIRE_D MARK_7, "\n" SET_A,
	      RM_B);
	RUN(&play.script, &program, NULL, "watch", "pre/", "--limit=5", play.script.url);
	assert_non_null(strstr(program.err, "the response broke off; trying again\n"));
	expect_output(&program, "set b\nrm c\nexpire d\nset a\nrm b\n");
	stub_sync(play.script.stub);
	assert_string_equal(play.targets[0], "/changes?after=now&prefix=pre/&follow");
	assert_string_equal(play.targets[1], "/changes?after=5&prefix=pre/&follow");
	assert_string_equal(play.targets[2], "/changes?after=6&prefix=pre/&follow");
	assert_string_equal(play.targets[3], "/changes?after=6&prefix=pre/&follow");
	assert_string_equal(play.targets[4], "/changes?after=7&prefix=pre/&follow");
	assert_string_equal(play.targets[5], "/changes?after=8&prefix=pre/&follow");
	script_end(&play.script);
}

TEST(watch_resumes_from_revision_0_after_an_empty_store_or_a_reset)
{
	struct program program;
	struct play play;

	/* What is written while the connection is lost comes with the next one. */
	START(&play, MARK_0, SET_B RESET_P, SET_A);
	RUN(&play.script, &program, NULL, "watch", "--limit=3", play.script.url);
	expect_output(&program, "set b\nreset p\nset a\n");
	stub_sync(play.script.stub);
	assert_string_equal(play.targets[0], "/changes?after=now&follow");
	assert_string_equal(play.targets[1], "/changes?after=0&follow");
	assert_string_equal(play.targets[2], "/changes?after=0&follow");
	script_end(&play.script);
}

TEST(watch_json_prints_each_line_unchanged)
{
	struct program program;
	struct play play;

	START(&play, RESET_P SET_A MARK_9 RM_B);
	RUN(&play.script, &program, NULL, "watch", "--json", "--after=0", "--limit=3",
	    play.script.url);
	expect_output(&program, RESET_P SET_A MARK_9 RM_B);
	script_end(&play.script);
}

TEST(watch_exec_passes_each_change_to_the_command)
{
	static const char command[] =
		"echo \"$ARYAVARTH_CHANGE $ARYAVARTH_KEY $ARYAVARTH_KEY_B64 $ARYAVARTH_SEQ"
		" '$ARYAVARTH_TYPE' '$ARYAVARTH_META' $(cat)\"";
	struct program program;
	struct play play;

	START(&play, RESET_P SET_B SET_A EXPIRE_D MARK_9);
	RUN(&play.script, &program, NULL, "watch", "--exec", command, "--limit=4", play.script.url);
	expect_output(&program, "reset p cA==  '' '' \n"
				"set b Yg== 5 'text/plain' '' one\n"
				"set a YQ== 8 '' '' two!\n"
				"expire d ZA== 7 '' '' \n");
	script_end(&play.script);
}

TEST(failed_exec_command_ends_the_watch_and_prints_the_revision_to_resume)
{
	struct program program;
	struct play play;

	START(&play, SET_B RM_C MARK_7);
	RUN(&play.script, &program, NULL, "watch", "--exec", "test $ARYAVARTH_CHANGE = set",
	    play.script.url);
	script_expect(&program, 3, "",
		      "the command ended with status 1; to resume with the same "
		      "change: --after 5");
	RUN(&play.script, &program, NULL, "watch", "--exec", "true", "--json", play.script.url);
	script_expect(&program, 2, "", "--json and --exec exclude each other");
	script_end(&play.script);
}

TEST(export_omits_keys_that_were_deleted_or_reset)
{
	struct program program;
	struct play play;

	/* What came before a Reset is forgotten, and what was removed meanwhile is missing. */
	START(&play, SET_B RESET_P SET_A MARK_9, SET_B SET_A RM_B MARK_9);
	for (int i = 0; i < 2; i++) {
		RUN(&play.script, &program, NULL, "export", "--prefix=x y", play.script.url);
		assert_null(strstr(program.out, "\"key\":\"b\""));
		assert_non_null(strstr(program.out, "\"key\":\"a\""));
		assert_int_equal(program.status, 0);
		program_release(&program);
	}
	assert_string_equal(play.targets[0], "/changes?after=0&prefix=x%20y");
	script_end(&play.script);
}

/* The clock of the server counts: its time at the Mark is 1. */
TEST(export_omits_expired_keys)
{
	struct program program;
	struct play play;

	START(&play, SET_E SET_F MARK_7);
	RUN(&play.script, &program, NULL, "export", play.script.url);
	expect_output(&program, "{\"cmd\":\"Set\",\"key\":\"f\",\"type\":\"text/plain\","
				"\"expires\":2,\"value\":\"here\"}\n");
	script_end(&play.script);
}

TEST(metadata_that_looks_like_the_final_progress_mark_does_not_complete_an_export)
{
	struct program program;
	struct play play;

	START(&play, SET_LIKE_MARK);
	RUN(&play.script, &program, NULL, "export", "--changes", play.script.url);
	script_expect(&program, 3, SET_LIKE_MARK, "the response broke off");
	script_end(&play.script);
}

TEST(truncated_export_is_an_error)
{
	struct program program;
	struct play play;

	START(&play, SET_A SET_B);
	RUN(&play.script, &program, NULL, "export", play.script.url);
	script_expect(&program, 3, "", "the response broke off");
	RUN(&play.script, &program, NULL, "export", "--changes", "--after=1", play.script.url);
	script_expect(&program, 3, SET_A SET_B, "the response broke off");
	assert_string_equal(play.targets[1], "/changes?after=1");
	RUN(&play.script, &program, NULL, "export", "--after=1", play.script.url);
	script_expect(&program, 2, "", "--after needs --changes");
	script_end(&play.script);
}

TEST(export_outlasts_its_timeout_while_bytes_keep_arriving)
{
	struct script script = {
		.reply =
			{
				.text = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n",
				.drips = 4,
				.drip_ms = 1200,
				.rest = SET_B MARK_7,
				.closes = true,
			},
	};
	struct program program;

	script_start(&script, script_answer_alike);
	RUN(&script, &program, NULL, "export", "--changes", "--timeout-ms=4000", script.url);
	expect_output(&program, SET_B MARK_7);
	script_end(&script);
}

TEST(watch_and_export_fail_on_another_web_server_or_an_old_or_unreachable_one)
{
	static const char *const commands[] = {"watch", "export"};
	static const char old[] = "{\"type\":\"/problems/no-such-resource\",\"title\":"
				  "\"No such resource\",\"status\":404}";
	struct script script = {.status = "200 OK"};
	struct program program;

	script_start(&script, script_answer_alike);
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
		script.status = "200 OK";
		script.body = "<html>\n";
		RUN(&script, &program, NULL, commands[i], script.url);
		script_expect(&program, 3, "", "another web server answers at this address");
		script.status = "404 Not Found";
		script.body = "nginx";
		RUN(&script, &program, NULL, commands[i], script.url);
		script_expect(&program, 3, "", "another web server answers at this address");
		script.body = old;
		RUN(&script, &program, NULL, commands[i], script.url);
		script_expect(&program, 3, "",
			      "No such resource; the server is older than "
			      "this command");
	}
	script_end(&script);
	/* Nobody is there. */
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
		RUN(&script, &program, NULL, commands[i], script.url);
		script_expect(&program, 3, "", "Failed to connect");
	}
}
