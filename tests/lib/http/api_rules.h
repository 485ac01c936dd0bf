/* SPDX-License-Identifier: MIT */
/* Invariants of every response, on all routes: X-Request-Id, Server-Timing and compression. A
 * violation aborts the process. */
#ifndef ARY_TESTS_LIB_HTTP_API_RULES_H
#define ARY_TESTS_LIB_HTTP_API_RULES_H

#include "api/message/call.h"

/* Checks the invariants on the response of CALL. */
void api_rules_check(const struct ary_call *call);

/* The value of the first header NAME of RESPONSE; NULL: it has none. */
const char *api_rules_field(const struct ary_response *response, const char *name);

#endif
