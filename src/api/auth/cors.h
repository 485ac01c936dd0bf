/* SPDX-License-Identifier: MIT */
/* CORS: cross-origin requests, as the Fetch standard defines them. Off unless origins are
 * configured. */
#ifndef ARY_API_AUTH_CORS_H
#define ARY_API_AUTH_CORS_H

#include "api/message/call.h"

/* Whether TEXT is a valid setting for allowed origins: "*", empty, or a comma-separated list.
 * Origins are in lower case, as browsers send them, and may end with a slash. "null" is an origin,
 * too. */
bool ary_cors_are_origins(const char *text);

/* Adds the CORS headers to CALL's response, so that pages from ORIGINS ("*", or a comma-separated
 * list) may read it. */
void ary_cors_apply(struct ary_api *api, const char *origins, struct ary_call *call);

/* Returns a small number that is the same for all GETs that get the same CORS headers. 0: CALL has
 * no origin that ORIGINS (NULL: none) allows. */
uint32_t ary_cors_variant(const char *origins, const struct ary_call *call);

/* CSRF check: whether a browser sends CALL, a POST, for a page whose origin is neither the server's
 * own nor in ORIGINS (NULL: none). Only POST needs this check, because it is a CORS-safelisted
 * method. Before any other write from such a page, the browser sends a preflight, which fails.
 * Clients other than browsers send no origin, so their requests are never foreign. */
bool ary_cors_is_foreign(const char *origins, const struct ary_call *call);

/* The handler of OPTIONS, for every target; see struct ary_action. */
enum ary_step ary_cors_options(struct ary_api *api, struct ary_call *call);

#endif
