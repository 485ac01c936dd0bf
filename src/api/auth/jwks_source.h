/* SPDX-License-Identifier: MIT */
/* The file or URL that a JWK set comes from: what requests and metrics share with the thread that
 * reads or fetches the set.
 *
 * A request whose key is unknown may wait for a fetch. The end of each fetch wakes all waiters. A
 * fetch that began before a request arrived may have missed the new key, so that request may wait
 * again.
 * Threads: any. */
#ifndef ARY_API_AUTH_JWKS_SOURCE_H
#define ARY_API_AUTH_JWKS_SOURCE_H

#include "api/message/call.h"
#include "env/env.h"

enum {
	ARY_JWKS_WAITERS_MAX = 64,
	/* A proxying shard takes a long silence for a failure, and a write's outcome is then
	 * unknown. So its request is refused after this time. */
	ARY_JWKS_PROXIED_WAIT_MS_MAX = 3000,
};

/* Reference-counted. */
struct ary_jwks_source;

struct ary_jwks_state {
	/* The time since the set was last read or fetched. Without a set, the source's own age. */
	uint64_t age_ms;
	struct ary_error failure; /* of the last try; its status is OK if that has not failed */
};

/* Returns a reference. Borrows ENV for its clocks. */
struct ary_jwks_source *ary_jwks_source_create(struct ary_env *env);

/* Takes a reference to SOURCE, and returns SOURCE. */
struct ary_jwks_source *ary_jwks_source_ref(struct ary_jwks_source *source);

/* Drops a reference to SOURCE (NULL is fine). */
void ary_jwks_source_unref(struct ary_jwks_source *source);

struct ary_jwks_state ary_jwks_source_state(struct ary_jwks_source *source);

/* Notes that the set in use was fetched AGE_MS ago, before this process began. */
void ary_jwks_source_set_age(struct ary_jwks_source *source, uint64_t age_ms);

/* Makes the parked CALL wait for a fetch. Sets call->jwks_wait, and wakes CALL: at once if too many
 * wait, or if SOURCE is closed. */
void ary_jwks_source_await(struct ary_jwks_source *source, struct ary_call *call);

/* ---- For the thread that reads or fetches ---- */

/* Notes that a fetch begins. */
void ary_jwks_source_begin(struct ary_jwks_source *source);

/* Notes that a read or a fetch has ended, with FAILURE or with a set that is now in use (NULL). */
void ary_jwks_source_end(struct ary_jwks_source *source, const struct ary_error *failure);

/* Sleeps for TIMEOUT_MS, or until SOURCE is closed. Returns whether a request has asked for a
 * fetch. With UNTIL_WANTED, that also ends the sleep. */
bool ary_jwks_source_sleep(struct ary_jwks_source *source, uint64_t timeout_ms, bool until_wanted);

/* Wakes the waiters whose clients have left, or whose proxying shards soon would. */
void ary_jwks_source_drop_abandoned(struct ary_jwks_source *source);

/* Wakes all waiters, now and from now on. */
void ary_jwks_source_close(struct ary_jwks_source *source);
bool ary_jwks_source_is_closed(struct ary_jwks_source *source);

#endif
