/* SPDX-License-Identifier: MIT */
/* Advisory locks with an optional TTL (leases), built on compare-and-swap. `PUT /keys/KEY?lock`
 * acquires the lock of KEY, and `DELETE /keys/KEY?lock` releases it. `PUT
 * /keys/KEY?lock&renew&ttl=` gives its holder a new TTL.
 *
 * The lock is the value of the key KEY.lock: a text that names the holder. So KEY itself is neither
 * read nor changed, and a lock can expire, be read, listed and watched like any other value. If KEY
 * ends with `.lock`, it is the lock itself. A mark in the metadata tells a lock from an ordinary
 * value (log/lock_mark.h).
 *
 * Invariant: each write of these handlers is conditional on the lock being free, or on the revision
 * whose holder was checked (api/keys/pin.h).
 *
 * In a cluster, a renewal or release first goes to the leader as one update
 * (store/update/update.h). So the holder does not wait for a node that lags. If that update fails,
 * or the leader is too old for it, this node reads the lock after a ReadIndex, and decides itself.
 *
 * The responses are those of Terraform's state locking: 200 on success, or 423 with the holder's
 * text. */
#ifndef ARY_API_LOCK_LOCK_H
#define ARY_API_LOCK_LOCK_H

#include "api/api.h"

/* Checks the query parameters `fence`, `lock` and `renew` of CALL, a request for a key. If CALL is
 * for the lock of that key, sets `call->key` to the key under which the lock is stored. Returns
 * RESPOND if a parameter is invalid, or if out of memory. */
enum ary_step ary_lock_check_selectors(struct ary_call *call);

/* Handlers; see struct ary_action. */
enum ary_step ary_lock_check_acquire(struct ary_api *api, struct ary_call *call);
enum ary_step ary_lock_acquire(struct ary_api *api, struct ary_call *call);
void ary_lock_finish_acquire(struct ary_api *api, struct ary_call *call);

enum ary_step ary_lock_check_renew(struct ary_api *api, struct ary_call *call);
enum ary_step ary_lock_renew(struct ary_api *api, struct ary_call *call);
void ary_lock_finish_renew(struct ary_api *api, struct ary_call *call);

enum ary_step ary_lock_check_release(struct ary_api *api, struct ary_call *call);
enum ary_step ary_lock_release(struct ary_api *api, struct ary_call *call);
void ary_lock_finish_release(struct ary_api *api, struct ary_call *call);

/* The `launch` of a renewal and of a release. */
void ary_lock_launch(struct ary_api *api, struct ary_call *call);

#endif
