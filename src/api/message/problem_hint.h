/* SPDX-License-Identifier: MIT */
/* Problems whose detail has the command that does what the client wanted. */
#ifndef ARY_API_MESSAGE_PROBLEM_HINT_H
#define ARY_API_MESSAGE_PROBLEM_HINT_H

#include "api/api.h"
#include "api/message/problem.h"

/* Makes problem KIND the response to CALL. The detail is CAUSE, and then COMMAND with the URL that
 * it needs: that of CALL's key, or of /changes, or else one with NAME for the key that is missing.
 * Returns RESPOND. */
ARY_COLD enum ary_step ary_problem_hint(struct ary_api *api, struct ary_call *call,
					enum ary_problem_kind kind, const char *cause,
					const char *command);

/* Refuses the method of CALL (405), which its path does not support. */
ARY_COLD enum ary_step ary_problem_hint_method(struct ary_api *api, struct ary_call *call);

/* Refuses CALL (404), because this server does not have its decoded PATH. */
ARY_COLD enum ary_step ary_problem_hint_path(struct ary_api *api, struct ary_call *call,
					     struct ary_bytes path);

#endif
