/* SPDX-License-Identifier: MIT */
/* The state of an undo, export or diff, shared by undo.c, export.c and diff.c. */
#ifndef ARY_STORE_HISTORY_UNDO_PRIVATE_H
#define ARY_STORE_HISTORY_UNDO_PRIVATE_H

#include "change/change.h"
#include "store/history/changed_keys.h"
#include "store/history/undo.h"

struct ary_history_changes {
	struct ary_store *store;
	/* the segments and archive files that existed when this query began; holds a reference */
	struct ary_history_files *files;
	/* a reference to the placement map as it was when the query began; or NULL */
	struct ary_placements *placements;
	struct ary_history_changes_options options;
	struct ary_history_point at;
	/* The state that `at` is compared with: `until`, or that when the query began. Both phases
	 * of an undo judge expiry by its time. */
	struct ary_history_point now;
	struct ary_prefixes excepted; /* the prefixes that are left out, for lack of history */
	/* For an export: reads the values that have not changed since the point in time. NULL once
	 * all are read, and for an undo. */
	struct ary_feed *feed;
	/* the log and archive files with the changes made since this export began; one reference,
	 * or NULL */
	struct ary_history_files *later;
	struct ary_changed_keys keys; /* the keys that have changed since `at` */
	bool has_keys;		      /* `keys` is filled */
	struct ary_buf key;	      /* the key that was output last */
	bool is_second_phase;
	/* A large value whose parts are being written to the output. */
	struct ary_value value;
	bool has_value;
	uint64_t value_at; /* how many bytes of `value` are written so far */
	uint64_t part;
	struct ary_change set; /* the Set that follows the parts; borrows from `value` and `key` */
	struct ary_buf scratch;
};

/* Whether a value that expires at EXPIRES_MS exists at TIME_MS. */
static inline bool ary_history_exists(uint64_t expires_ms, uint64_t time_ms)
{
	return expires_ms == 0 || expires_ms > time_ms;
}

/* Appends the line of CHANGE to OUT. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_history_put_line(const struct ary_change *change,
						    struct ary_buf *out, struct ary_error *err);

/* Reads from FILES the value that ENTRY points to. NOT_FOUND if ENTRY is a tombstone, or if the
 * value has expired by TIME_MS. Also fails as ary_history_value_read. */
ARY_MUST_CHECK enum ary_status ary_history_read_entry(struct ary_history_files *files,
						      const struct ary_entry *entry,
						      uint64_t time_ms, struct ary_value *out,
						      struct ary_error *err);

/* ---- export.c ---- */

/* Opens `feed`. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_history_export_begin(struct ary_history_changes *changes,
							struct ary_error *err);

/* Appends to OUT the next value that has not changed since the point in time, if any. Closes `feed`
 * after the last. The feed may start over, and then repeats values. */
ARY_MUST_CHECK enum ary_status ary_history_export_step(struct ary_history_changes *changes,
						       struct ary_buf *out, struct ary_error *err);

/* Adds to `keys` those that have changed since the export began. */
ARY_MUST_CHECK enum ary_status ary_history_export_add_later(struct ary_history_changes *changes,
							    struct ary_error *err);

/* Appends a line that sets the placement map to "unknown", to end the export of a shard. A store
 * that is restored from this export must not claim to own all keys. False: out of memory. */
ARY_MUST_CHECK bool ary_history_export_put_unknown_placement(struct ary_buf *out);

/* ---- diff.c ---- */

/* Appends the line for `key`, whose last change is NOW, unless its value is the same as then. */
ARY_MUST_CHECK enum ary_status ary_history_diff_key(struct ary_history_changes *changes,
						    const struct ary_entry *now,
						    struct ary_buf *out, struct ary_error *err);

#endif
