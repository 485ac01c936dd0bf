/* SPDX-License-Identifier: MIT */
/* What a store still knows of the past: the changes in its logs and in its folder `history`.
 *
 * Threads: one. No compaction may run meanwhile. */
#ifndef ARY_TESTS_LIB_STORE_HISTORY_H
#define ARY_TESTS_LIB_STORE_HISTORY_H

#include "log/record.h"
#include "store/archive/table.h"
#include "store/core/state.h"

struct known_line {
	struct ary_record record; /* borrows from the other two */
	struct ary_buf line;
	struct ary_buf scratch;
};

struct known {
	struct known_line **lines; /* Set, Part, Rm and Expire, by seq, each once; owned */
	size_t count;
	size_t capacity;
	size_t moved;	/* so many came from `history` */
	uint64_t since; /* as struct ary_history */
	uint64_t since_ms;
};

/* Reads all of STORE. Release OUT in any case. */
ARY_MUST_CHECK enum ary_status known_read(struct ary_store *store, struct known *out,
					  struct ary_error *err);
void known_release(struct known *known);

/* The line with SEQ, or NULL. */
const struct known_line *known_find(const struct known *known, uint64_t seq);

/* Appends the value that LINE, a Set, gives to its key. False: a part of it is missing. */
ARY_MUST_CHECK bool known_value(const struct known *known, const struct known_line *line,
				struct ary_buf *out);

/* Copies the first MAX entries of the table of files in `history` to OUT, the oldest first. Returns
 * how many the table has. The compaction thread may use the table meanwhile: it trims the folder
 * also after it has reported a run. */
size_t known_files(struct ary_store *store, struct ary_history_entry *out, size_t max);

#endif
