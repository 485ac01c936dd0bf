/* SPDX-License-Identifier: MIT */
/* The history that a store still has: the changes in its segments and in its archive (the folder
 * `history`).
 *
 * Threads: one. No compaction may run meanwhile. */
#ifndef ARY_TESTS_LIB_STORE_HISTORY_H
#define ARY_TESTS_LIB_STORE_HISTORY_H

#include "log/record.h"
#include "store/archive/table.h"
#include "store/core/state.h"

struct store_history_line {
	struct ary_record record; /* borrows from `line` and `scratch` */
	struct ary_buf line;
	struct ary_buf scratch;
};

struct store_history {
	struct store_history_line **lines; /* Set, Part, Rm and Expire, by seq, each once; owned */
	size_t count;
	size_t capacity;
	size_t moved;	/* the number of lines that came from the archive */
	uint64_t since; /* the history horizon: all changes after this seq are known */
	uint64_t since_ms;
};

/* Reads all changes in the segments and the archive of STORE. Release OUT in any case. */
ARY_MUST_CHECK enum ary_status store_history_read(struct ary_store *store,
						  struct store_history *out, struct ary_error *err);
void store_history_release(struct store_history *known);

/* The line with SEQ, or NULL. */
const struct store_history_line *store_history_find(const struct store_history *known,
						    uint64_t seq);

/* Appends the value of LINE, a Set, to OUT. False: a part of the value is missing. */
ARY_MUST_CHECK bool store_history_value(const struct store_history *known,
					const struct store_history_line *line, struct ary_buf *out);

/* Copies the first MAX entries of the archive table to OUT, oldest first. Returns the number of all
 * entries. Takes the table's lock, because the compaction thread trims the archive even after it
 * has reported a run. */
size_t store_history_files(struct ary_store *store, struct ary_archive_entry *out, size_t max);

#endif
