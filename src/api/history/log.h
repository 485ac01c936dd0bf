/* SPDX-License-Identifier: MIT */
/* GET /history: a page of the log of a prefix (store/history/prefix_log.h). */
#ifndef ARY_API_HISTORY_LOG_H
#define ARY_API_HISTORY_LOG_H

#include "api/api.h"

/* The handlers; see struct ary_action. */
enum ary_step ary_history_log_begin(struct ary_api *api, struct ary_call *call);
void ary_history_log_finish(struct ary_api *api, struct ary_call *call);

#endif
