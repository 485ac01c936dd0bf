/* SPDX-License-Identifier: MIT */
/* Decides which files of the folder `history` go: whole ones, the oldest first, when they are too
 * old or have too many bytes together. On a full disk all of them go.
 *
 * Threads: the compaction thread's, except for ary_archive_remove. */
#ifndef ARY_STORE_ARCHIVE_RETENTION_H
#define ARY_STORE_ARCHIVE_RETENTION_H

#include "store/archive/early_drop.h"
#include "store/core/state.h"

/* Removes files that are too old, or for which there is no room. A file that cannot be removed is
 * reported, and only takes space. */
void ary_archive_trim(struct ary_store *store);

/* The same before a merge that writes ARCHIVE_BYTES bytes to the folder, and SEGMENT_BYTES bytes to
 * its new log. False: even without all other files there is no room for ARCHIVE_BYTES. Then these
 * stay as they are, and *REASON_OUT says which limit is in the way. */
bool ary_archive_trim_for_merge(struct ary_store *store, uint64_t archive_bytes,
				uint64_t segment_bytes, enum ary_early_drop_reason *reason_out);

/* Removes all files, durably. IO. Whoever only needs the space may ignore the result. */
enum ary_status ary_archive_clear(struct ary_store *store, struct ary_error *err);

/* Milliseconds until a file will be too old. UINT64_MAX: there is none. */
uint64_t ary_archive_next_expiry_ms(struct ary_store *store);

/* Removes all files of the store in PATH, which is not open: its logs are to be replaced by those
 * of another machine. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_remove(struct ary_env *env, const char *path,
						  struct ary_error *err);

#endif
