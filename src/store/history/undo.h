/* SPDX-License-Identifier: MIT */
/* Undo, point-in-time export and diff. An undo is the list of changes that lead back to an earlier
 * state. An export is that whole state. Both are written as lines that `POST /changes` accepts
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
 * A diff has a line for each key whose value differs between two states, in key order. Unlike an
 * undo, it includes locks, and old values whose TTL is over by now.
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
#include "store/history/lookup.h"

struct ary_history_changes;

enum ary_history_changes_kind { ARY_HISTORY_EXPORT, ARY_HISTORY_UNDO, ARY_HISTORY_DIFF };

struct ary_history_changes_options {
	enum ary_history_changes_kind kind;
	struct ary_point_in_time when;
	struct ary_history_keys keys; /* borrows until ary_history_changes_close */
	uint64_t keys_max;  /* the most changed keys to hold in memory at once; 0 means a million */
	uint64_t bytes_max; /* the most memory for them, with room for a key; 0: no limit */
	/* limits the memory that the changed keys take; borrowed until the close. NULL: no limit */
	struct ary_budget *budget;
	/* memory that they may take even if `budget` refuses, with room for a key; 0: none */
	uint64_t bytes_min;
	bool only_deleted; /* for an undo: leave out the keys that have a value now */
	/* For a diff: */
	bool has_until;
	struct ary_point_in_time until; /* compare with this state, not with the present one */
	/* Appends the line for KEY to OUT. BEFORE or AFTER may be NULL. False: out of memory. */
	bool (*put_diff)(struct ary_bytes key, const struct ary_value *before,
			 const struct ary_value *after, bool with_values, struct ary_buf *out);
	bool with_values;
	/* For an undo or a diff: */
	/* Pagination: end after one range of keys. If there are more, the final Mark line has a
	 * cursor, to pass as `next`. */
	bool is_page;
	/* The cursor from the previous page; empty for the first page. It replaces the options
	 * `when` and `until`. Borrowed until ary_history_changes_open returns. */
	struct ary_bytes next;
};

/* Opens the undo, export or diff that OPTIONS describe. Returns owned. The result may outlive
 * HISTORY. FORGOTTEN if the history for that point in time is incomplete. INVALID for a malformed
 * cursor `next`, and if `until` is before `when`. Also fails as ary_history_resolve. */
ARY_MUST_CHECK enum ary_status ary_history_changes_open(
	struct ary_history *history, const struct ary_history_changes_options *options,
	struct ary_history_changes **out, struct ary_error *err);

/* Returns the excepted prefixes that CHANGES leaves out, borrowed until the close. Each has keys
 * that match the option `keys`. */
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
