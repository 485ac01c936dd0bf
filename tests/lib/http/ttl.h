/* SPDX-License-Identifier: MIT */
/* What a client may see of a key with a TTL, judged by what HTTP has told the client. A request is
 * sent at one time, and is answered at a later one.
 *
 * Threads: any. Units: milliseconds since 1970, by the clock that the server has too. */
#ifndef TESTS_LIB_HTTP_TTL_H
#define TESTS_LIB_HTTP_TTL_H

#include <stdbool.h>

#include "lib/http/client.h"

/* What a key has. */
struct ttl_value {
	unsigned version;	       /* 0: nothing */
	unsigned long long expires_ms; /* 0: it does not end */
};

/* When a request was sent, and answered. */
struct ttl_span {
	unsigned long long sent_ms;
	unsigned long long answered_ms;
};

/* What time it is. */
unsigned long long ttl_now_ms(void);

/* Whether somebody who asked within SPAN may have found the value there, or none. */
bool ttl_may_be_present(const struct ttl_value *value, struct ttl_span span);
bool ttl_may_be_gone(const struct ttl_value *value, struct ttl_span span);

/* When REPLY says that its value ends; 0: it does not say so. *WRONG_OUT is set where it says
 * something that is no time. */
unsigned long long ttl_expires_ms(const struct client_reply *reply, bool *wrong_out);

#endif
