/* SPDX-License-Identifier: MIT */
/* Retention policy of the archive. Removes whole files, oldest first, when they are too old or the
 * archive exceeds its size limit. On a full disk it removes all files.
 *
 * Threads: the compaction thread's, except for ary_archive_remove. */
#ifndef ARY_STORE_ARCHIVE_RETENTION_H
#define ARY_STORE_ARCHIVE_RETENTION_H

#include "store/archive/early_drop.h"
#include "store/core/state.h"

/* Removes archive files that are too old, or for which there is no room. A failed removal is
 * logged; the file then only takes space. */
void ary_archive_trim(struct ary_store *store);

/* As ary_archive_trim, but also makes room for a merge that writes ARCHIVE_BYTES to the archive and
 * SEGMENT_BYTES to its new segment. Returns false if ARCHIVE_BYTES would not fit even into an empty
 * archive. The existing files then stay, and *REASON_OUT names the limit. */
bool ary_archive_trim_for_merge(struct ary_store *store, uint64_t archive_bytes,
				uint64_t segment_bytes, enum ary_early_drop_reason *reason_out);

/* Removes all archive files, durably. Fails with IO. A caller that only wants to free disk space
 * may ignore the result. */
enum ary_status ary_archive_clear(struct ary_store *store, struct ary_error *err);

/* Returns the milliseconds until the oldest archive file expires. UINT64_MAX: there is no file. */
uint64_t ary_archive_next_expiry_ms(struct ary_store *store);

/* Removes all archive files of the closed store in PATH. Call this before the store's segments are
 * replaced by those of another node. Fails with IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_archive_remove(struct ary_env *env, const char *path,
						  struct ary_error *err);

#endif
