/* SPDX-License-Identifier: MIT */
/* The files in the folder `history`, and what is known of the past.
 *
 * A merge writes the lines that it drops to one file, and makes that durable under its name before
 * it replaces its logs (writer.h). Each file ends with a Seal, which names the file before
 * it. The Seal of the merge names the newest file, and states `since`. So the last merge leads to
 * all files. A file to which it does not lead does not count, and the next compaction removes it.
 *
 * `since` is the highest seq up to which something may be missing. If a merge keeps nothing, that
 * is the last seq that it has taken into account. If a file is removed, by a compaction
 * (retention.h) or by anybody else, it is the first number in its name: all of its lines were
 * replaced up to that seq. A merge by an earlier version does not say what it dropped. Then it is
 * the last seq at the open, or what that merge `needs`.
 *
 * An open does not read the folder. The first function here that needs it does.
 *
 * Threads: any, except for create, note and destroy. */
#ifndef ARY_STORE_ARCHIVE_TABLE_H
#define ARY_STORE_ARCHIVE_TABLE_H

#include "store/core/state.h"

struct ary_inventory;

/* A file in the folder `history` to which a Seal leads. */
struct ary_archive_entry {
	struct ary_archive_ref ref;
	uint64_t created_ms; /* when it was made, by the machine's clock */
	uint64_t end;	     /* of its lines; its Seal follows */
	uint64_t bytes;
	uint64_t log_bytes; /* the size of all logs before that merge */
	bool has_all_lines; /* proved, as long as the file has `bytes`; see check.h */
};

/* Makes a table that is not loaded yet. Returns owned. */
struct ary_archive_table *ary_archive_table_create(void);
void ary_archive_table_destroy(struct ary_archive_table *table);

/* Notes which Seal says what is known. For the open, after the logs were read. */
void ary_archive_table_find_root(struct ary_store *store, const struct ary_inventory *inventory);

/* Opens the folder of the store in PATH. NOT_FOUND: it is missing, and CREATE is false. IO,
 * NO_SPACE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_dir_open(struct ary_env *env, const char *path,
						    bool create, struct ary_dir **out,
						    struct ary_error *err);

/* As above, for a store that is open. *OUT is borrowed until its close. */
ARY_MUST_CHECK enum ary_status ary_archive_dir(struct ary_store *store, bool create,
					       struct ary_dir **out, struct ary_error *err);

#endif
