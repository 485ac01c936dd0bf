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

/* If CALL, a request for a key, is for its lock, makes that key the one of CALL, and gives CALL the
 * action for it. Call this before any check that depends on either. GO_ON. RESPOND: no memory. */
enum ary_step ary_lock_choose(struct ary_call *call);

#endif
