/* SPDX-License-Identifier: MIT */
/* History: point-in-time reads, the versions of a key, and undo (undo.h). No index of old versions
 * is in memory: a query searches the log. The lines of old values stay in the segments until a
 * compaction moves them to the archive (store/archive/archive.h).
 *
 * Invariants:
 * - A reader holds references to all segments, so concurrent writes and compactions do not change
 *   its results.
 * - If the needed history is gone, the result is FORGOTTEN, never NOT_FOUND. An undo would turn
 *   NOT_FOUND into a delete.
 *
 * Threads: one at a time for each reader. These functions may read the whole log, so a server calls
 * them on the history worker (store/history/worker.h).
 * Memory: that of a scan, and 48 bytes for each requested version. */
#ifndef ARY_STORE_HISTORY_HISTORY_H
#define ARY_STORE_HISTORY_HISTORY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/record.h"
#include "store/store.h"

struct ary_history;

/* A point in time as a client gives it: a revision or a timestamp. */
struct ary_point_in_time {
	bool is_seq;
	uint64_t number; /* a seq, or milliseconds since 1970 */
	bool is_before;	 /* with `is_seq`: just before that revision, and before its batch */
};

/* A resolved point in time: the state at revision `seq`. Values that expire by `time_ms` count as
 * missing. */
struct ary_history_point {
	uint64_t seq;
	uint64_t time_ms;
	/* Not 0 if the clock was set back, so that `time_ms` occurred more than once. The changes
	 * from this seq up to `seq` are then ambiguous: they may have come before or after that
	 * time. */
	uint64_t ambiguous_seq;
	/* if `ambiguous_seq` is set: queries for this time or later are not ambiguous */
	uint64_t unambiguous_ms;
	/* The client has named `seq`. If it has named a time, changes of excepted keys may be
	 * missing between `seq` and that time. */
	bool is_revision;
	/* Not 0 if the change `seq` may have been omitted from the archive. Its time is then
	 * between `time_ms` and this. */
	uint64_t latest_ms;
};

/* Opens a history reader on STORE (borrowed until close). Once *STOPPED is true, all functions
 * return SHUTDOWN soon; STOPPED may be NULL. Returns owned. IO, CORRUPT, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_history_open(struct ary_store *store, const atomic_bool *stopped,
						struct ary_history **out, struct ary_error *err);

/* Makes long searches of HISTORY fail with BUSY once IS_ABANDONED returns true. A NULL IS_ABANDONED
 * removes the callback. It is then also removed from the change streams and values that came from
 * HISTORY, which may outlive HISTORY. */
void ary_history_set_abandon_check(struct ary_history *history, bool (*is_abandoned)(void *context),
				   void *context);

/* Closes and frees HISTORY (NULL is fine). Values that were read from it stay valid. */
void ary_history_close(struct ary_history *history);

/* Returns the history horizon for the keys queried so far: all their changes after this point are
 * known. Its seq is 0 if the history is complete. The result can be later than the archive's own
 * horizon, for three reasons:
 * - An excepted prefix has its own horizon (store/archive/horizons.h).
 * - The history of migrated keys begins when this shard took them over.
 * - For queries by timestamp and for version lists, the history begins with the last restore of a
 *   backup. */
struct ary_history_point ary_history_since(const struct ary_history *history);

/* Sets *OUT to the point just after the last change that is not later than WHEN, a seq or a time.
 * If WHEN is a seq inside a batch, the point includes the whole batch.
 * INVALID if the store has not reached the seq WHEN, or has jumped over it.
 * FORGOTTEN if a backup was restored after the time WHEN, or if the first change after WHEN has a
 * timestamp in the future. Also if the change with the seq WHEN was omitted from the archive, and
 * may have begun a batch.
 * Other errors: CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_resolve(struct ary_history *history,
						   const struct ary_point_in_time *when,
						   struct ary_history_point *out,
						   struct ary_error *err);

/* Point-in-time read: reads the value that KEY had at the point AT, as ary_store_get reads the
 * current one. Fails with:
 * - NOT_FOUND if KEY had no value.
 * - FORGOTTEN if the history for AT is gone, or is ambiguous because the clock was set back.
 * - MOVING or UNPLACED if this shard does not own KEY.
 * - CORRUPT, IO, NO_MEMORY or SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_get(struct ary_history *history, struct ary_bytes key,
					       const struct ary_history_point *at,
					       struct ary_value *out, struct ary_error *err);

/* Called for each version. RECORD is a Set with its value, an Rm or an Expire, and is borrowed
 * during the call. Returns false if out of memory. */
typedef bool (*ary_history_version_visit)(void *context, const struct ary_record *record);

/* Selects a page of the versions of a key. */
struct ary_history_page {
	uint64_t before; /* only versions with a lower seq */
	size_t limit;	 /* at most this many, the newest ones */
	bool has_more;	 /* result: older versions exist beyond this page */
};

/* Calls VISIT for the versions of KEY that PAGE selects, newest first. Fails with MOVING if another
 * shard owns KEY, and with UNPLACED if the owner is unknown. Also fails with NO_MEMORY, CORRUPT, IO
 * or SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_versions(struct ary_history *history,
						    struct ary_bytes key,
						    struct ary_history_page *page,
						    ary_history_version_visit visit, void *context,
						    struct ary_error *err);

#endif
