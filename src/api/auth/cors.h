/* SPDX-License-Identifier: MIT */
/* Cross-origin requests (the Fetch standard's CORS protocol): off unless origins are configured. */
#ifndef ARY_API_AUTH_CORS_H
#define ARY_API_AUTH_CORS_H

#include "api/message/call.h"

/* Whether TEXT can be used as ORIGINS below: it is "*", or empty, or a list of origins. These are
 * in lower case, as browsers send them, and may end with a slash. "null" is an origin, too. */
bool ary_cors_are_origins(const char *text);

/* Adds the headers to CALL's response that let a browser pass it to a page from one of ORIGINS
 * ("*", or a comma-separated list). */
void ary_cors_apply(struct ary_api *api, const char *origins, struct ary_call *call);

/* Whether a browser sends CALL, a POST, for a page from a foreign origin: one that is neither the
 * server's own nor one of ORIGINS (NULL: none). Before any other write from such a page, the
 * browser sends a preflight, which is refused. It sends a POST without a preflight (the Fetch
 * standard's CORS-safelisted methods). Programs other than browsers send no origin, so their
 * requests are never foreign. */
bool ary_cors_is_foreign(const char *origins, const struct ary_call *call);

/* The handler of OPTIONS, for every target; see struct ary_action. */
enum ary_step ary_cors_options(struct ary_api *api, struct ary_call *call);

#endif
