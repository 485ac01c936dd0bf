/* SPDX-License-Identifier: MIT */
/* Hints: error responses whose detail has the curl command that the client probably meant. */
#ifndef ARY_API_MESSAGE_PROBLEM_HINT_H
#define ARY_API_MESSAGE_PROBLEM_HINT_H

#include "api/api.h"
#include "api/message/problem.h"

/* Makes problem KIND the response to CALL, with the detail "CAUSE; use: COMMAND URL". COMMAND is
 * the curl command to suggest. The URL is that of CALL's key if it has one, /changes for a request
 * to /changes, and otherwise the literal /keys/NAME. Returns RESPOND. */
ARY_COLD enum ary_step ary_problem_hint(struct ary_api *api, struct ary_call *call,
					enum ary_problem_kind kind, const char *cause,
					const char *command);

/* Refuses CALL with 405, because its path does not support its method. */
ARY_COLD enum ary_step ary_problem_hint_method(struct ary_api *api, struct ary_call *call);

/* Refuses CALL with 404, because no route matches its decoded PATH. */
ARY_COLD enum ary_step ary_problem_hint_path(struct ary_api *api, struct ary_call *call,
					     struct ary_bytes path);

#endif
