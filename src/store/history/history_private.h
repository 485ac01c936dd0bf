/* SPDX-License-Identifier: MIT */
/* What history.c, undo.c and jumps.c share. */
#ifndef ARY_STORE_HISTORY_HISTORY_PRIVATE_H
#define ARY_STORE_HISTORY_HISTORY_PRIVATE_H

#include "store/history/history.h"
#include "store/history/sources.h"

struct ary_history {
	struct ary_store *store;
	struct ary_history_files *files; /* one use */
	struct ary_history_point since;	 /* counts if it is after that of the files */
};

/* The keys that are asked for came from another store with the change SEQ; 0: they did not. Nothing
 * is known of them before that. CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_begin_at(struct ary_history *history, uint64_t seq,
						    struct ary_error *err);

/* The last seq that is before AT without doubt. */
static inline uint64_t ary_history_unambiguous_seq(const struct ary_history_point *at)
{
	return at->ambiguous_seq > 0 ? at->ambiguous_seq - 1 : at->seq;
}

/* Returns FORGOTTEN, because the answer depends on changes that are in doubt AT a moment. */
ARY_MUST_CHECK enum ary_status ary_history_refuse_ambiguous(struct ary_history *history,
							    const struct ary_history_point *at,
							    struct ary_error *err);

/* Reads from FILES the value that KEY had AT a moment, wherever the key lives now. NOT_FOUND: it
 * had none. FORGOTTEN, CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_read(struct ary_history_files *files,
						struct ary_bytes key,
						const struct ary_history_point *at,
						struct ary_value *out, struct ary_error *err);

#endif
