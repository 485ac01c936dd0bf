/* SPDX-License-Identifier: MIT */
/* A thread that runs beside the copy of a move. It prints the progress to standard error each
 * second, and renews the source's hold on writes. The hold is a lease: it lapses if the command
 * dies. */
#ifndef ARY_APP_MOVE_MONITOR_H
#define ARY_APP_MOVE_MONITOR_H

#include "app/client/copy_changes.h"
#include "app/client/shard.h"
#include "env/thread.h"

/* How long the source refuses writes after a handover that has found the copy behind. */
enum { ARY_MONITOR_HOLD_MS = 2000 };

/* The caller allocates this, and does not move it. */
struct ary_monitor {
	/* For the caller to set at any time. */
	atomic_uint round;		/* of the copy, from 1 */
	_Atomic uint64_t hold_until_ms; /* monotonic; the hold is renewed to last until then */
	/* Private. */
	const struct ary_copy *copy;
	struct ary_placement renewal;
	struct ary_shard_client source; /* has only `server` and `transfer` */
	uint64_t keys;			/* with the prefix; UINT64_MAX: not counted yet */
	struct ary_thread thread;
	struct ary_mutex lock;
	struct ary_cond changed;
	atomic_bool is_stopped;
};

/* Starts MONITOR for COPY, whose handover is the step HANDOVER. Borrows COPY and the strings of
 * HANDOVER until it is stopped. Stop MONITOR only after OK. Fails with NO_MEMORY or BUSY. */
ARY_MUST_CHECK enum ary_status ary_monitor_start(struct ary_monitor *monitor,
						 const struct ary_copy *copy,
						 struct ary_placement handover,
						 struct ary_error *err);

void ary_monitor_stop(struct ary_monitor *monitor);

#endif
