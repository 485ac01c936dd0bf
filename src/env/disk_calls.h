/* SPDX-License-Identifier: MIT */
/* Lets a watchdog see whether another thread is inside a call that may wait for the disk. The
 * functions of env/env.h mark their calls. Marking reads no clock and takes no lock. */
#ifndef ARY_ENV_DISK_CALLS_H
#define ARY_ENV_DISK_CALLS_H

#include <stdatomic.h>
#include <stdint.h>

#include "base/status.h"

/* The disk calls of one thread. Only that thread writes the fields. Read `returned` first: if
 * `name` is set afterwards, `returned` changes before the thread goes on. */
struct ary_disk_calls {
	_Atomic uint64_t returned;  /* how many calls have returned */
	_Atomic(const char *) name; /* of the call in progress; NULL: none */
};

/* Publishes the calls of this thread in CALLS, borrowed until it is replaced. NULL: nowhere. */
void ary_disk_calls_publish(struct ary_disk_calls *calls);

/* Marks the beginning of a call. NAME is a string literal. */
void ary_disk_calls_enter(const char *name);

/* Marks the end of the call, and returns its STATUS. */
enum ary_status ary_disk_calls_leave(enum ary_status status);

#endif
