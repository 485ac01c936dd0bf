/* SPDX-License-Identifier: MIT */
/* GET /changes with `?undo=` sends the way back to an earlier state, and with `?at=` that whole
 * state. The thread of the past makes one piece of the body at a time, whenever the client has
 * taken the one before. */
#ifndef ARY_API_HISTORY_UNDO_H
#define ARY_API_HISTORY_UNDO_H

#include "api/api.h"

/* RESPOND: CALL, a GET of /changes, has the parameter limit or next without undo. */
enum ary_step ary_undo_check_selectors(struct ary_call *call);

/* Handlers of both `?undo=` and `?at=`; see struct ary_action. */
enum ary_step ary_undo_begin(struct ary_api *api, struct ary_call *call);
void ary_undo_finish(struct ary_api *api, struct ary_call *call);

#endif
