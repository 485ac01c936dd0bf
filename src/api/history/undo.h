/* SPDX-License-Identifier: MIT */
/* Undo: GET /changes?undo=TIME streams the changes that would restore the state at TIME. GET
 * /changes?at=TIME streams that whole state, and GET /changes?diff=TIME what differs from it.
 * Backpressure: the history thread produces the next
 * chunk of the body only when the client has taken the previous one.
 *
 * Heartbeats: a chunk may take minutes. Meanwhile the history thread wakes the event loop now and
 * then, which sends an empty line. The first heartbeat begins the response with 200, so it comes
 * only after the point in time was accepted. A later failure aborts the body before its Mark.
 *
 * A user's undo or export works in passes. A pass holds the user's share of memory divided by
 * --user-streams, but at least 1 MiB. Users take turns on the history thread, a pass each. */
#ifndef ARY_API_HISTORY_UNDO_H
#define ARY_API_HISTORY_UNDO_H

#include "api/api.h"

/* The response header that names the excepted prefixes which an undo or export leaves out. They are
 * percent-encoded, and separated by commas. */
#define ARY_UNDO_EXCEPT_HEADER "Aryavarth-History-Except"

/* Refuses CALL, a GET of /changes, if it has a parameter of `?undo` or `?diff` without that.
 * Returns RESPOND then, and GO_ON otherwise. */
enum ary_step ary_undo_check_selectors(struct ary_call *call);

/* Handlers of `?undo=`, `?at=` and `?diff=`; see struct ary_action. */
enum ary_step ary_undo_begin(struct ary_api *api, struct ary_call *call);
void ary_undo_finish(struct ary_api *api, struct ary_call *call);

#endif
