/* SPDX-License-Identifier: MIT */
/* Retention policy of the archive. Removes whole files, oldest first, when they are too old, the
 * archive exceeds its size limit, or their space is needed (store/space/space.h).
 *
 * Threads: the compaction thread's, except where a function says otherwise. */
#ifndef ARY_STORE_ARCHIVE_RETENTION_H
#define ARY_STORE_ARCHIVE_RETENTION_H

#include "store/archive/early_drop.h"
#include "store/core/state.h"

/* Removes the archive files that are too old, beyond the size limit, or owed to the reserve
 * (store/space/history_reserve.c). A failed removal is logged; the file then only takes space. */
void ary_archive_trim(struct ary_store *store);

/* As ary_archive_trim, for a merge that adds ARCHIVE_BYTES. Returns false if those alone exceed the
 * size limit. No file is removed for their sake then. */
bool ary_archive_trim_for_merge(struct ary_store *store, uint64_t archive_bytes);

/* Returns how many bytes the archive can yield. First removes the files that a crash has left over.
 * Threads: any. */
uint64_t ary_archive_count_bytes(struct ary_store *store);

/* Removes the oldest files that have BYTES together, as an early drop. Returns whether it has
 * removed any: an archive of fewer bytes stays whole. Threads: any. */
bool ary_archive_yield(struct ary_store *store, uint64_t bytes);

/* Removes all archive files, durably. Fails with IO. A caller that only wants to free disk space
 * may ignore the result. */
enum ary_status ary_archive_clear(struct ary_store *store, struct ary_error *err);

/* Returns when the oldest archive file expires. UINT64_MAX: there is no file. Threads: any. */
uint64_t ary_archive_expiry_ms(struct ary_store *store);

/* Removes all archive files of the closed store in PATH. Call this before the store's segments are
 * replaced by those of another node. Fails with IO or NO_MEMORY. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_archive_remove(struct ary_env *env, const char *path,
						  struct ary_error *err);

#endif
