/* SPDX-License-Identifier: MIT */
/* Disk space: measures it, and shares it among writes, merges and history. This file has the
 * figures. room.h admits writes, and headroom.h keeps a tenth of the volume free.
 *
 * Invariants:
 * - A segment is a small fraction of the capacity, and values leave a reserve that has room for
 *   deletes and for a merge of the largest segment. So deletes always lead out of a full disk.
 * - History yields only when its space is needed, oldest first, and only if that helps.
 *
 * Threads: the commit thread's, except where a function says otherwise. While that thread does not
 * run: the thread that opens or closes the store. */
#ifndef ARY_STORE_SPACE_SPACE_H
#define ARY_STORE_SPACE_SPACE_H

#include "store/core/state.h"

/* Returns owned; the caller frees it with free(). */
struct ary_space *ary_space_create(const struct ary_store_options *options);

/* Refreshes the cached figures, unless they are still fresh at NOW_NS. */
void ary_space_refresh(struct ary_store *store, uint64_t now_ns);

/* Refreshes the cached figures, however fresh they are. Misses no free space that the file system
 * reports. */
void ary_space_measure(struct ary_store *store);

/* Refreshes the cached figures by an exact count, which is slow on some file systems. */
void ary_space_recount(struct ary_store *store);

/* An exact count that does not delay writes. The compactor's thread calls ary_space_precount before
 * a job of the commit thread. That job calls ary_space_take_precount, which refreshes the cached
 * figures, and counts again only if space is short. */
void ary_space_precount(struct ary_store *store);
void ary_space_take_precount(struct ary_store *store);

/* Counts BYTES that were appended to the log. */
void ary_space_note_appended(struct ary_store *store, uint64_t bytes);

/* The *capacity* is the space that other programs leave: the free space, the log and the
 * archive. */
uint64_t ary_space_capacity_bytes(const struct ary_store *store);

/* Returns the size that the capacity allows a segment. */
uint64_t ary_space_segment_bytes(const struct ary_store *store);

/* Whether the reserve does not provide for a merge that copies KEPT_BYTES. Such a segment was
 * written by an earlier release, or when the capacity was larger. */
bool ary_space_is_oversized(const struct ary_store *store, uint64_t kept_bytes);

/* Returns how much free space values had to leave at the last measurement. Threads: any. */
uint64_t ary_space_reserve_bytes(const struct ary_store *store);

/* Returns the free space that the file system last reported; 0: unknown. Threads: any. */
uint64_t ary_space_reported_bytes(const struct ary_store *store);

/* Return how much of the free space values may use, and how much a merge may use. */
uint64_t ary_space_usable_bytes(const struct ary_store *store);
uint64_t ary_space_mergeable_bytes(const struct ary_store *store);

/* Sets BYTES aside for the merge that begins. Writes that would need them stall until
 * ary_space_end_claim. So do writes that need GAIN_BYTES, the most that the merge may free. */
void ary_space_claim(struct ary_store *store, uint64_t bytes, uint64_t gain_bytes);
void ary_space_end_claim(struct ary_store *store);

/* Notes that a merge drops STALE_BYTES, of which OMITTED_BYTES are not history, such as the values
 * of excepted keys. */
void ary_space_note_omitted(struct ary_store *store, uint64_t stale_bytes, uint64_t omitted_bytes);

#endif
