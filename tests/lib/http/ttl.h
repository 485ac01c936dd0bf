/* SPDX-License-Identifier: MIT */
/* Oracle for TTL tests: whether a client may see a value, given the expiry time that the server has
 * reported. The server handles a request at some time between its sending and its response.
 *
 * Threads: any. Units: milliseconds since 1970, by the same clock as the server's. */
#ifndef TESTS_LIB_HTTP_TTL_H
#define TESTS_LIB_HTTP_TTL_H

#include <stdbool.h>

#include "lib/http/client.h"

/* The value that a key has. */
struct ttl_value {
	unsigned version;	       /* 0: the key has no value */
	unsigned long long expires_ms; /* 0: the value does not expire */
};

/* When a request was sent, and answered. */
struct ttl_span {
	unsigned long long sent_ms;
	unsigned long long answered_ms;
};

/* Returns the time of the wall clock. */
unsigned long long ttl_now_ms(void);

/* Whether a request during SPAN may have found VALUE present, or may have found it gone. */
bool ttl_may_be_present(const struct ttl_value *value, struct ttl_span span);
bool ttl_may_be_gone(const struct ttl_value *value, struct ttl_span span);

/* Returns the expiry time that REPLY states; 0: it states none. Sets *WRONG_OUT if the stated time
 * is malformed. */
unsigned long long ttl_expires_ms(const struct client_reply *reply, bool *wrong_out);

#endif
