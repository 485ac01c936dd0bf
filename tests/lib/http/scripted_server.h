/* SPDX-License-Identifier: MIT */
/* For tests of the command line client: a stub server with scripted responses, and runs of the
 * program against it.
 *
 * Threads: the test's; responses are made on the server's threads. Any failure fails the test. */
#ifndef TESTS_LIB_HTTP_SCRIPTED_SERVER_H
#define TESTS_LIB_HTTP_SCRIPTED_SERVER_H

#include "lib/http/stub.h"
#include "lib/program.h"

enum { SCRIPT_URL_BYTES = 256 };

/* A stub server, the response that it gives, and the last request that it got. */
struct script {
	struct stub *stub;
	char url[SCRIPT_URL_BYTES];
	const char *status; /* status, fields and body: the response of script_answer_alike */
	const char *fields;
	const char *body;
	struct stub_reply reply;       /* the other settings of that response, such as `closes` */
	char target[SCRIPT_URL_BYTES]; /* of the last request */
	char head[STUB_HEAD_BYTES];
};

/* Remembers REQUEST's target and head. */
void script_note(struct script *script, const struct stub_request *request);

/* A stub_answer that gives every request the response in CONTEXT, a struct script. */
void script_answer_alike(void *context, const struct stub_request *request,
			 struct stub_reply *reply);

/* Starts the server of SCRIPT, and sets `url` to the option that points the program at it. */
void script_start(struct script *script, stub_answer answer);
void script_end(struct script *script);

/* Runs the program with the arguments WORDS against the server of SCRIPT. The server may have been
 * stopped. */
void script_run(struct script *script, struct program *program, const char *input,
		const char *const *words);
#define RUN(script, program, input, ...) \
	script_run(script, program, input, (const char *const[]){ __VA_ARGS__, NULL })

/* Fails the test unless PROGRAM exited with STATUS and printed OUT. Its standard error must be one
 * line that contains REASON, or empty if REASON is NULL. Releases PROGRAM. */
void script_expect(struct program *program, int status, const char *out, const char *reason);

#endif
