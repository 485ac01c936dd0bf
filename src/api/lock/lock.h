/* SPDX-License-Identifier: MIT */
/* Locks: `PUT /keys/KEY?lock` takes the lock of KEY, and `DELETE /keys/KEY?lock` gives it back.
 * `PUT /keys/KEY?lock&renew&ttl=` gives its holder a new TTL.
 *
 * The lock is the value of the key KEY.lock: a text that says who has it. So KEY itself is neither
 * read nor changed, and a lock can expire, be read, listed and followed like any other value. If
 * KEY ends with `.lock`, it is the lock. A mark in its metadata tells a lock from an ordinary value
 * (log/lock_mark.h).
 *
 * This is what Terraform needs to lock its state: 200 if it worked, and otherwise 423 with the text
 * of the one who has the lock. */
#ifndef ARY_API_LOCK_LOCK_H
#define ARY_API_LOCK_LOCK_H

#include "api/api.h"

/* Checks the parameters fence, lock and renew of CALL, a request for a key. If CALL is for the lock
 * of that key, makes the lock's key the key of CALL. RESPOND: a parameter is wrong, or memory ran
 * out. */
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

#endif
