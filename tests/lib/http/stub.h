/* SPDX-License-Identifier: MIT */
/* A stub HTTP server that responds as the test wants: with errors, truncated responses, or not at
 * all. It has one thread for each connection.
 *
 * A failed setup fails the running test. */
#ifndef TESTS_LIB_HTTP_STUB_H
#define TESTS_LIB_HTTP_STUB_H

#include <stdbool.h>
#include <stddef.h>

enum { STUB_HEAD_BYTES = 16384, STUB_BODY_BYTES = 65536, STUB_REPLY_BYTES = 4096 };

struct stub;

struct stub_request {
	unsigned number;	/* counts all requests, from 1 */
	unsigned on_connection; /* counts the requests of its connection, from 1 */
	char method[16];
	char target[4096];
	char head[STUB_HEAD_BYTES]; /* NUL-terminated; includes the request line */
	char body[STUB_BODY_BYTES]; /* NUL-terminated */
	size_t body_size;
};

/* What the stub sends: `text`, then `filler_bytes` of filler, then `rest`. If all are empty and
 * `closes` is set, it closes the connection without a response. */
struct stub_reply {
	char text[STUB_REPLY_BYTES];
	size_t filler_bytes;
	unsigned drips;	  /* the number of newlines that are sent slowly before `rest` */
	unsigned drip_ms; /* the pause before each of the `drips` */
	const char *rest; /* borrowed; may be NULL */
	bool closes;	  /* close the connection after the reply */
	bool hangs;	  /* sends nothing, and holds the connection open */
};

/* Answers REQUEST into REPLY, which is empty. Called for one request at a time. */
typedef void (*stub_answer)(void *context, const struct stub_request *request,
			    struct stub_reply *reply);

/* Starts a server on a free port. CONTEXT is borrowed until stub_end. Returns owned. */
struct stub *stub_start(stub_answer answer, void *context);
int stub_port(const struct stub *stub);

/* A memory barrier between this thread and the stub_answer callback: each then sees what the other
 * has written. */
void stub_sync(struct stub *stub);

/* How many requests have come, and how many bytes of filler were taken by clients. */
unsigned stub_requests(struct stub *stub);
size_t stub_filled_bytes(struct stub *stub);

/* Refuses new connections for AWAY_MS, like a restarting server. Call it from the stub_answer
 * callback. */
void stub_restart(struct stub *stub, unsigned away_ms);

/* Takes STUB: ends its connections and threads. */
void stub_end(struct stub *stub);

/* Fills REPLY with a whole response of STATUS ("200 OK"), further header lines FIELDS (each ended
 * by CRLF, or "") and BODY. */
void stub_respond(struct stub_reply *reply, const char *status, const char *fields,
		  const char *body);

/* From now on, requests for TARGET (borrowed) get 404, and are not counted. At most two. */
void stub_ignore(struct stub *stub, const char *target);

#endif
