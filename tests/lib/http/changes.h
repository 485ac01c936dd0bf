/* SPDX-License-Identifier: MIT */
/* Assertions on the change feed, GET /changes. Each function fails the test on a mismatch. */
#ifndef TESTS_LIB_HTTP_CHANGES_H
#define TESTS_LIB_HTTP_CHANGES_H

#include "lib/http/rest.h"
#include "lib/http/stream.h"

/* How long a test waits to see that no line comes. */
enum { CHANGES_SILENCE_MS = 300 };

/* Opens STREAM with a GET of TARGET. The status must be 200. */
void changes_open(struct rest *rest, const char *target, struct stream *stream);

/* Returns the numeric member NAME of the JSON object in LINE. */
unsigned long long changes_number(const char *line, const char *name);

/* Reads the next line, which must have COMMAND and KEY (NULL: none). Returns its seq. */
unsigned long long changes_expect(struct stream *stream, const char *command, const char *key);

/* Reads the next Server-Sent Event, which must have COMMAND and KEY. Returns its id; 0: it has
 * none. */
unsigned long long changes_expect_event(struct stream *stream, const char *command,
					const char *key);

/* The reply must end here, and be complete. Closes STREAM. */
void changes_expect_end(struct stream *stream);

/* Sets KEY to VALUE. */
void changes_put(struct rest *rest, const char *key, const char *value);

#endif
