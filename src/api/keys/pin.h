/* SPDX-License-Identifier: MIT */
/* Writes of one key that depend on what a value holds. The commit thread knows only the revisions
 * of values, and must not read. So this is optimistic concurrency control: the value is read and
 * judged here, and the write is pinned to its revision. If the commit thread finds another
 * revision, the value is read and judged again.
 *
 * - If-Unmodified-Since (RFC 9110 section 13.1.4) depends on the time of the value.
 * - A PUT over a lock keeps the mark of the lock (log/lock_mark.h).
 * - Fencing: `PUT /keys/KEY?ID=` depends on who holds KEY.lock. The write is a batch with a Check
 *   of the lock, so both are one decision.
 *
 * Threads: any. */
#ifndef ARY_API_KEYS_PIN_H
#define ARY_API_KEYS_PIN_H

#include "api/api.h"

/* Notes the parameters ID and fence of CALL, an admitted PUT. RESPOND: one is not valid, or no
 * memory. */
enum ary_step ary_pin_check(struct ary_call *call);

/* Whether the write of CALL depends on a value, so that CALL must see all earlier writes. */
bool ary_pin_is_needed(struct ary_api *api, const struct ary_call *call);

/* Pins the write of CALL, which is filled, if that is needed. PARK: it can be launched. RESPOND: a
 * condition does not hold, or the value cannot be read. */
enum ary_step ary_pin_begin(struct ary_api *api, struct ary_call *call);

/* Whether the write of CALL was refused only because a pinned value had changed. Then `finish`
 * must return: the write is pinned anew, or CALL has a response. */
bool ary_pin_retry(struct ary_api *api, struct ary_call *call);

/* As ary_cold_read_get. MOVING, UNPLACED: another shard owns KEY by now, so what this store has or
 * lacks says nothing. */
ARY_MUST_CHECK enum ary_status ary_pin_read(struct ary_api *api, const struct ary_call *call,
					    struct ary_bytes key, struct ary_value *out,
					    struct ary_error *err);

/* Lets WRITE happen only if its key has the revision *SEQ (borrowed by WRITE); 0: no value. */
void ary_pin_to(struct ary_write *write, const uint64_t *seq);

/* Gives the write of CALL the metadata META with the mark of a lock. PARK. RESPOND: there is no
 * room for the mark. */
enum ary_step ary_pin_mark(struct ary_call *call, struct ary_bytes meta);

#endif
