/* SPDX-License-Identifier: MIT */
/* The history reader's internals, shared by the files of this folder. */
#ifndef ARY_STORE_HISTORY_HISTORY_PRIVATE_H
#define ARY_STORE_HISTORY_HISTORY_PRIVATE_H

#include "store/history/history.h"
#include "store/history/sources.h"

struct ary_placements;

struct ary_history {
	struct ary_store *store;
	struct ary_history_files *files; /* the segments and archive files; holds a reference */
	/* a history horizon only for the queries on this struct; it counts if it is later than the
	 * archive's horizon */
	struct ary_history_point since;
};

/* Raises the horizon of HISTORY to that of HORIZON, if that is later. */
void ary_history_raise_since(struct ary_history *history, struct ary_horizon horizon);

/* Sets *OUT to the seq that the revision WHEN names, without a check that the store has had it.
 * Fails as ary_history_search_seq. */
ARY_MUST_CHECK enum ary_status ary_history_revision(struct ary_history *history,
						    const struct ary_point_in_time *when,
						    uint64_t *out, struct ary_error *err);

/* Whether a query for a prefix leaves KEY out: by PLACEMENTS another shard owns KEY, or KEY holds
 * the placement map or the restore flag. An undo does not reverse a migration, nor the changes that
 * the migration made to the migrated keys. */
bool ary_history_is_foreign(struct ary_store *store, const struct ary_placements *placements,
			    struct ary_bytes key);

/* Raises the horizon of HISTORY to SEQ, the seq at which the queried keys migrated here from
 * another shard. This shard does not have their earlier history. Pass 0 if they did not migrate.
 * May fail with CORRUPT, IO, NO_MEMORY or SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_begin_at(struct ary_history *history, uint64_t seq,
						    struct ary_error *err);

/* Raises the horizon of HISTORY to that of the excepted prefixes of KEY. Returns the seq of their
 * horizon, or 0. */
uint64_t ary_history_begin_at_prefix(struct ary_history *history, struct ary_bytes key);

/* Fails a query with FORGOTTEN because its time is before the horizon of an excepted prefix. */
ARY_MUST_CHECK enum ary_status ary_history_refuse_excepted(struct ary_error *err);

/* Returns the last seq that was certainly written at or before the point in time AT. It is below
 * `at->seq` if the clock was set back, so that the last changes may have come after AT. */
static inline uint64_t ary_history_unambiguous_seq(const struct ary_history_point *at)
{
	return at->ambiguous_seq > 0 ? at->ambiguous_seq - 1 : at->seq;
}

/* Fails a query with FORGOTTEN because the clock was set back, so that the time of AT occurred more
 * than once. Call this if the result depends on changes that may have come before or after AT. */
ARY_MUST_CHECK enum ary_status ary_history_refuse_ambiguous(struct ary_history *history,
							    const struct ary_history_point *at,
							    struct ary_error *err);

/* Reads from FILES the value that KEY had at the point in time AT. Does not check which shard owns
 * KEY now. Fails with NOT_FOUND if KEY had no value. May also fail with FORGOTTEN, CORRUPT, IO,
 * NO_MEMORY or SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_read(struct ary_history_files *files,
						struct ary_bytes key,
						const struct ary_history_point *at,
						struct ary_value *out, struct ary_error *err);

/* Fails with FORGOTTEN if the store had the restore flag at AT, and then raises the history horizon
 * to the end of the last restore. Also fails as ary_history_read. */
ARY_MUST_CHECK enum ary_status ary_history_check_restored(struct ary_history *history,
							  const struct ary_history_point *at,
							  struct ary_error *err);

#endif
