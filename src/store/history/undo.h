/* SPDX-License-Identifier: MIT */
/* Writes the way back to an earlier state, or that whole state, as lines that `POST /changes` takes
 * (change/change.h).
 *
 * The way back has a line for each key that is not as it was: a Set with the value of that time, or
 * an Rm. `if_seq` in it is the change that the key had when the reading began, or 0 if it had no
 * value. So a line does nothing if somebody has written its key since. Locks (log/lock_mark.h)
 * are left out.
 *
 * The whole state is read in two steps, while others write. First come the values that have not
 * changed since that time, in the order of the log. Then come those of the keys that have changed
 * by now. A key that is written in between may come twice, with the same value.
 *
 * Keys that live in another store are left out, and so is the value that says where they live.
 *
 * Threads: one at a time. Memory: a line, and that of changed_keys.h. If more keys have changed
 * than that can hold, their changes are read once more for each such part. */
#ifndef ARY_STORE_HISTORY_UNDO_H
#define ARY_STORE_HISTORY_UNDO_H

#include "base/budget.h"
#include "base/bytes.h"
#include "base/prefix_set.h"
#include "base/status.h"
#include "store/history/history.h"

struct ary_history_changes;

struct ary_history_changes_options {
	struct ary_point_in_time when;
	bool is_undo;			 /* only the way back */
	struct ary_bytes prefix;	 /* of the keys; borrowed until the close */
	const struct ary_prefixes *only; /* the keys that the reader may know; borrowed until the
					  * close. NULL: all */
	uint64_t keys_max;		 /* in memory at once; 0: a million */
	struct ary_budget *budget;	 /* for these keys; borrowed until the close. NULL: none */
	/* Only of an undo: */
	bool is_page;	       /* it ends after `keys_max` keys. If there are more, its
					  * Mark has `next` */
	struct ary_bytes next; /* of the page before, instead of `when`; borrowed until
					  * the open returns. Empty: there is none */
};

/* Begins to write what OPTIONS ask for. Returns owned. It may outlive HISTORY. FORGOTTEN: not
 * everything is known about that time. Others as ary_history_resolve; INVALID also for a wrong
 * `next`. */
ARY_MUST_CHECK enum ary_status ary_history_changes_open(
	struct ary_history *history, const struct ary_history_changes_options *options,
	struct ary_history_changes **out, struct ary_error *err);

/* Takes CHANGES (NULL is fine). */
void ary_history_changes_close(struct ary_history_changes *changes);

/* Appends the next lines to OUT, some ten thousand bytes or one long line. There may be none yet.
 * *IS_END_OUT: these are the last ones, and end with a Mark. CORRUPT, IO, NO_MEMORY, SHUTDOWN.
 * FORGOTTEN: a compaction has dropped too much meanwhile. After a failure, CHANGES can only be
 * closed. */
ARY_MUST_CHECK enum ary_status ary_history_changes_next(struct ary_history_changes *changes,
							struct ary_buf *out, bool *is_end_out,
							struct ary_error *err);

#endif
