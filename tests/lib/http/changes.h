/* SPDX-License-Identifier: MIT */
/* What tests of GET /changes expect of a stream. Each of these fails the test if it is not so. */
#ifndef TESTS_LIB_HTTP_CHANGES_H
#define TESTS_LIB_HTTP_CHANGES_H

#include "lib/http/rest.h"
#include "lib/http/stream.h"

/* Nothing is to come, or at least not soon. */
enum { CHANGES_SILENCE_MS = 300 };

/* Asks for TARGET, which must answer 200. */
void changes_open(struct rest *rest, const char *target, struct stream *stream);

/* The number that LINE has as member NAME. */
unsigned long long changes_number(const char *line, const char *name);

/* Reads the next line, which must have COMMAND and KEY (NULL: none). Returns its seq. */
unsigned long long changes_expect(struct stream *stream, const char *command, const char *key);

/* Reads the next event, which must have COMMAND and KEY. Returns its id; 0: it has none. */
unsigned long long changes_expect_event(struct stream *stream, const char *command,
					const char *key);

/* The reply must end here, and be complete. Closes STREAM. */
void changes_expect_end(struct stream *stream);

/* Sets KEY to VALUE. */
void changes_put(struct rest *rest, const char *key, const char *value);

#endif
