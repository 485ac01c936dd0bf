/* SPDX-License-Identifier: MIT */
/* Reads what a store was at an earlier moment. The logs have the lines of old values until a
 * compaction moves them to the folder `history` (store/archive/archive.h).
 *
 * A reader holds all logs, so what it finds does not change while others write and compactions
 * run. What is no longer there is not known. Then the answer is FORGOTTEN, and never
 * "nothing": an undo would make a removal of it.
 *
 * Threads: one at a time for each reader. These functions may read all logs, so a server calls them
 * on a thread of their own (store/history/worker.h).
 * Memory: that of a scan, and 24 bytes for each version that is wanted. */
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

/* A moment as people name it. */
struct ary_point_in_time {
	bool is_seq;
	uint64_t number; /* the seq of a change, or milliseconds since 1970 */
};

/* The state after the change `seq`. Values that expire by `time_ms` are gone. */
struct ary_history_point {
	uint64_t seq;
	uint64_t time_ms;
	/* The clock was set back, so that `time_ms` came more than once. It is not known whether
	 * the changes from this seq up to `seq` came before that time. 0: there are none. */
	uint64_t ambiguous_seq;
	uint64_t unambiguous_ms; /* from this time on, these changes are not in doubt */
};

/* Begins to read the past of STORE (borrowed until close). Once *STOPPED is true, all functions
 * return SHUTDOWN soon; NULL: that never happens. Returns owned. IO, CORRUPT, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_history_open(struct ary_store *store, const atomic_bool *stopped,
						struct ary_history **out, struct ary_error *err);

/* Lets long searches of HISTORY end with BUSY once IS_ABANDONED returns true. NULL ends that, also
 * for changes and values that outlive HISTORY. */
void ary_history_set_abandon_check(struct ary_history *history, bool (*is_abandoned)(void *context),
				   void *context);

/* Takes HISTORY (NULL is fine). Values that were read from it stay. */
void ary_history_close(struct ary_history *history);

/* The moment since which everything is known of the keys that HISTORY was asked for. Its seq is 0
 * if that is the beginning of the store. The past of keys that have moved here from another store
 * begins when this one took them over. For times and for versions, the past begins with the last
 * restore. */
struct ary_history_point ary_history_since(const struct ary_history *history);

/* Finds the state after the last change that is not later than WHEN. The number of a change inside
 * a batch means the whole batch. INVALID: the store has not reached that number, or has jumped over
 * it. FORGOTTEN: a backup was restored after that time, or the next change is from the future.
 * CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_resolve(struct ary_history *history,
						   const struct ary_point_in_time *when,
						   struct ary_history_point *out,
						   struct ary_error *err);

/* Reads the value that KEY had AT a moment, as ary_store_get reads the present one.
 * NOT_FOUND: it had none. FORGOTTEN: that is not known, or in doubt. MOVING, UNPLACED: the key does
 * not live here. CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_get(struct ary_history *history, struct ary_bytes key,
					       const struct ary_history_point *at,
					       struct ary_value *out, struct ary_error *err);

/* Gets a Set, Rm or Expire, with its value. Borrows until it returns. False: out of memory. */
typedef bool (*ary_history_version_visit)(void *context, const struct ary_record *record);

/* Which changes of a key are wanted. */
struct ary_history_page {
	uint64_t before; /* those with lower seqs */
	size_t limit;	 /* the newest ones of these */
	bool has_more;	 /* the result: there are more */
};

/* Gives VISIT the changes of KEY that PAGE asks for, the newest first. MOVING, UNPLACED,
 * NO_MEMORY, CORRUPT, IO, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_versions(struct ary_history *history,
						    struct ary_bytes key,
						    struct ary_history_page *page,
						    ary_history_version_visit visit, void *context,
						    struct ary_error *err);

#endif
