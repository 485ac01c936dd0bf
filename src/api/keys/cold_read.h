/* SPDX-License-Identifier: MIT */
/* Cold reads: a handler that needs a value that is not in the page cache runs on a reader thread.
 *
 * A handler reads with ary_cold_read_get. On an event loop, that may return WOULD_BLOCK. The
 * handler then returns ary_cold_read_defer with a function that repeats its work. The call is
 * parked, and that function runs on a reader thread (store/core/read_pool.h), where the read waits
 * for the disk. So the call makes progress even if the page cache retains nothing. The function
 * checks expiry, preconditions and placement after the read, as on the event loop.
 *
 * Threads: one at a time for each call. */
#ifndef ARY_API_KEYS_COLD_READ_H
#define ARY_API_KEYS_COLD_READ_H

#include "api/api.h"

/* As ary_store_get, but fails with WOULD_BLOCK on a page cache miss while CALL is on an event
 * loop. BUSY: there is no memory for the record now. */
ARY_MUST_CHECK enum ary_status ary_cold_read_get(struct ary_store *store, struct ary_call *call,
						 struct ary_bytes key, struct ary_value *out,
						 struct ary_error *err);

/* Defers CALL to a reader thread, which continues it by calling RESUME. Returns PARK. RESUME must
 * either set the response of CALL, or prepare CALL for the `launch` callback of its action. If the
 * client's permissions change while RESUME composes a response, RESUME is called again. If CALL is
 * deferred already, RESUME replaces the earlier function. */
enum ary_step ary_cold_read_defer(struct ary_call *call, enum ary_read_class class,
				  enum ary_step (*resume)(struct ary_api *api,
							  struct ary_call *call));

/* Whether CALL is queued for a reader thread or runs on one, and is not back on its event loop
 * yet. */
static inline bool ary_cold_read_is_deferred(const struct ary_call *call)
{
	return call->cold.resume != NULL;
}

/* While a call waits for a cold read, these two run instead of the `launch` and `finish` of the
 * call's action. */
void ary_cold_read_launch(struct ary_api *api, struct ary_call *call);
void ary_cold_read_finish(struct ary_api *api, struct ary_call *call);

/* Frees the slot of CALL, which must have one, and its charge. */
void ary_cold_read_release(struct ary_call *call);

#endif
