/* SPDX-License-Identifier: MIT */
/* The option --await-data. A server that starts without its disk has a blank store, which would
 * claim all keys: it would answer 404 for them, and take writes that a restore then hides. With the
 * option, it refuses requests for keys until its log has a write, a placement or a restore.
 *
 * A store with the restore flag (change/restoring.h) awaits data too, even without the option.
 *
 * The server enforces this, not the store. Each node of a cluster decides by its own log.
 *
 * Threads: any. The store must be open. */
#ifndef ARY_API_MESSAGE_AWAIT_DATA_H
#define ARY_API_MESSAGE_AWAIT_DATA_H

#include "api/api.h"
#include "change/change.h"

#define ARY_AWAIT_DATA_HINT \
	"the store is new, and --await-data is set; mount the right disk, run aryavarth restore, " \
	"or move a prefix here"

/* Whether the server awaits data now. */
bool ary_await_data_is_due(struct ary_api *api);

/* Returns why the server awaits data, and what to do. */
const char *ary_await_data_hint(struct ary_api *api);

/* As ary_await_data_is_due, but false for a shard that answers `place-unknown` instead. */
bool ary_await_data_refuses_keys(struct ary_api *api);

/* Whether ary_await_data_refuses_keys, and CALL is for keys. CALL must have its action. */
bool ary_await_data_applies(struct ary_api *api, const struct ary_call *call);

/* Refuses CALL if ary_await_data_applies. POST /changes passes, because it may be a restore: its
 * handler checks the lines. Returns GO_ON or RESPOND. */
enum ary_step ary_await_data_check(struct ary_api *api, struct ary_call *call);

/* Responds to CALL with 503 `awaiting-data`. */
enum ary_step ary_await_data_refuse(struct ary_api *api, struct ary_call *call);

/* Whether LINE, of an import, begins a restore: it is from a backup, or is a shard's map. */
bool ary_await_data_is_ended_by(const struct ary_change *line);

/* Whether LINE may come before the line that begins a restore. ALLOWS_ALL: its sender may write all
 * keys. */
bool ary_await_data_admits(struct ary_api *api, const struct ary_change *line, bool allows_all);

#endif
