/* SPDX-License-Identifier: MIT */
/* Optimistic concurrency control for writes of one key that depend on the content of a value. The
 * commit thread knows only revisions, and must not read values. So the value is read and checked
 * here, and the write is *pinned*: made conditional on that value's revision (compare-and-swap). If
 * the commit thread finds another revision, the value is read and checked again.
 *
 * Three kinds of writes depend on a value:
 * - If-Unmodified-Since (RFC 9110 section 13.1.4) depends on the modification time of the value.
 * - A PUT over a lock must keep the metadata that marks the value as a lock (log/lock_mark.h).
 * - Fencing: a PUT, an increment or a PATCH of KEY with `?ID=` depends on who holds KEY.lock. The
 *   write forms an atomic batch with a Check of the lock's revision.
 *
 * Threads: any. */
#ifndef ARY_API_KEYS_PIN_H
#define ARY_API_KEYS_PIN_H

#include "api/api.h"

/* Parses the query parameters `ID` and `fence` of CALL, a write that has passed admission. Returns
 * RESPOND if one is invalid, or if out of memory. */
enum ary_step ary_pin_check(struct ary_call *call);

/* Whether the write of CALL needs a pin, because it depends on a stored value (its modification
 * time, or a lock). CALL must then see all earlier writes before it reads that value. */
bool ary_pin_is_needed(struct ary_api *api, const struct ary_call *call);

/* If the write of CALL depends on stored values (a lock, for example), reads them, and makes the
 * write a compare-and-swap on their revisions. The write must be filled in. Returns PARK if the
 * write is ready to launch, or RESPOND if a precondition fails or a value cannot be read. */
enum ary_step ary_pin_begin(struct ary_api *api, struct ary_call *call);

/* Retries the write of CALL if it failed only because a value that it depends on has changed since
 * it was read. If this returns true, the action's `finish` must return: the retry is under way, or
 * CALL has a response. */
bool ary_pin_retry(struct ary_api *api, struct ary_call *call);

/* Returns this node's revision of CALL's key, if CALL has If-Unmodified-Since and that revision
 * fails the preconditions. Otherwise returns 0, also if the value is not in the page cache. */
uint64_t ary_pin_find_modified(struct ary_api *api, struct ary_call *call);

/* Reads the value of KEY, as ary_cold_read_get does. Fails with MOVING or UNPLACED if this shard
 * does not own KEY now, because its local value may then be out of date. */
ARY_MUST_CHECK enum ary_status ary_pin_read(struct ary_api *api, struct ary_call *call,
					    struct ary_bytes key, struct ary_value *out,
					    struct ary_error *err);

/* Sets the metadata of CALL's write to META plus the entry that marks a value as a lock. Returns
 * PARK, or RESPOND if the mark does not fit. */
enum ary_step ary_pin_mark(struct ary_call *call, struct ary_bytes meta);

#endif
