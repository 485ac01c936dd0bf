/* SPDX-License-Identifier: MIT */
/* Undo and point-in-time export. An undo is the list of changes that lead back to an earlier state.
 * An export is that whole state. Both are written as lines that `POST /changes` accepts
 * (change/change.h).
 *
 * An undo has a line for each key that differs from the earlier state: a Set with the old value, or
 * an Rm. Each line is a compare-and-swap: its `if_seq` is the key's revision when the reading
 * began, or 0 if the key had no value. So a line does nothing if its key was written since, unless
 * the key was created and deleted again. Locks (log/lock_mark.h) are left out.
 *
 * An undo, or a page of it, has two phases, each in key order. The second has the Sets that may
 * need more memory or quota: of a missing key, with a TTL, or of a large value. So the other lines
 * have made room for them.
 *
 * An export reads the whole state in two phases, while writes continue. First come the values that
 * have not changed since the point in time, in log order. Then come the old values of the keys that
 * have changed by now. A key that is written in between may come twice, with the same value.
 *
 * Keys that another shard owns are left out, and so is the placement map. So are the excepted
 * prefixes whose history begins after the point in time; the Mark then has `partial`.
 *
 * Threads: one at a time. Memory: a line, and that of changed_keys.h. If the changed keys do not
 * fit into that memory, they are split into ranges, and the changes are read again for each
 * range of each phase. */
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
	bool is_undo; /* true: an undo; false: export the whole state */
	/* only keys with this prefix; borrowed until ary_history_changes_close */
	struct ary_bytes prefix;
	/* prefix filter: the keys that the client may read; borrowed until the close. NULL: all */
	const struct ary_prefixes *only;
	uint64_t keys_max;  /* the most changed keys to hold in memory at once; 0 means a million */
	uint64_t bytes_max; /* the most memory for them, with room for a key; 0: no limit */
	/* limits the memory that the changed keys take; borrowed until the close. NULL: no limit */
	struct ary_budget *budget;
	/* memory that they may take even if `budget` refuses, with room for a key; 0: none */
	uint64_t bytes_min;
	/* Only for an undo: */
	/* Pagination: end after one range of keys. If there are more, the final Mark line has a
	 * cursor, to pass as `next`. */
	bool is_page;
	/* The cursor from the previous page; empty for the first page. It replaces the option
	 * `when`. Borrowed until ary_history_changes_open returns. */
	struct ary_bytes next;
};

/* Opens the undo or export that OPTIONS describe. Returns owned. The result may outlive HISTORY.
 * FORGOTTEN if the history for that point in time is incomplete. INVALID for a malformed cursor
 * `next`. Also fails as ary_history_resolve. */
ARY_MUST_CHECK enum ary_status ary_history_changes_open(
	struct ary_history *history, const struct ary_history_changes_options *options,
	struct ary_history_changes **out, struct ary_error *err);

/* Returns the excepted prefixes that CHANGES leaves out, borrowed until the close. Each has keys
 * that match the option `only`. */
const struct ary_prefixes *ary_history_changes_excepted(const struct ary_history_changes *changes);

/* Takes CHANGES (NULL is fine). */
void ary_history_changes_close(struct ary_history_changes *changes);

/* As ary_history_set_abandon_check, for CHANGES that have outlived their history. */
void ary_history_changes_set_abandon_check(struct ary_history_changes *changes,
					   bool (*is_abandoned)(void *context), void *context);

/* Appends the next lines to OUT, until OUT has about 256 KiB. A call may append less, or nothing.
 * Sets *IS_END_OUT if these lines are the last; they end with a Mark then. FORGOTTEN if a
 * compaction has dropped needed history meanwhile. CORRUPT, IO, NO_MEMORY, SHUTDOWN. After a
 * failure, CHANGES can only be closed. */
ARY_MUST_CHECK enum ary_status ary_history_changes_next(struct ary_history_changes *changes,
							struct ary_buf *out, bool *is_end_out,
							struct ary_error *err);

#endif
