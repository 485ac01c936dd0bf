/* SPDX-License-Identifier: MIT */
/* The history reader's internals, shared by history.c, undo.c and jumps.c. */
#ifndef ARY_STORE_HISTORY_HISTORY_PRIVATE_H
#define ARY_STORE_HISTORY_HISTORY_PRIVATE_H

#include "store/history/history.h"
#include "store/history/sources.h"

struct ary_history {
	struct ary_store *store;
	struct ary_history_files *files; /* one reference */
	/* this reader's own history horizon; applies if it is above the archive's */
	struct ary_history_point since;
};

/* Raises the horizon of HISTORY to SEQ, the change with which the queried keys migrated from
 * another shard. Their earlier history is not known here. SEQ is 0 if they did not migrate.
 * CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_begin_at(struct ary_history *history, uint64_t seq,
						    struct ary_error *err);

/* Returns the last seq that certainly belongs to the state at AT, even if the clock was set
 * back. */
static inline uint64_t ary_history_unambiguous_seq(const struct ary_history_point *at)
{
	return at->ambiguous_seq > 0 ? at->ambiguous_seq - 1 : at->seq;
}

/* Returns FORGOTTEN, for a query whose result depends on changes that are ambiguous at AT. */
ARY_MUST_CHECK enum ary_status ary_history_refuse_ambiguous(struct ary_history *history,
							    const struct ary_history_point *at,
							    struct ary_error *err);

/* Reads from FILES the value that KEY had at the point AT, whichever shard owns KEY now. NOT_FOUND
 * if KEY had no value. FORGOTTEN, CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_read(struct ary_history_files *files,
						struct ary_bytes key,
						const struct ary_history_point *at,
						struct ary_value *out, struct ary_error *err);

#endif
