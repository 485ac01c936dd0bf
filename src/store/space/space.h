/* SPDX-License-Identifier: MIT */
/* Disk space: measures it, and shares it among writes, merges and history. level.h has the policy,
 * and admission.h applies it to writes. Amounts have four names (GLOSSARY.md): the *free* space,
 * the *capacity*, a *reserve*, and what is *reclaimable*.
 *
 * Invariants:
 * - A segment is a small fraction of the capacity, and values leave a reserve that is enough for
 *   deletes and for a merge of the largest segment. So deletes always lead out of a full disk.
 * - History yields only when its space is needed, oldest first, and only if that helps.
 *
 * Threads: the commit thread's, except where a function says otherwise. While that thread does not
 * run: the thread that opens or closes the store. */
#ifndef ARY_STORE_SPACE_SPACE_H
#define ARY_STORE_SPACE_SPACE_H

#include "store/core/state.h"
#include "store/space/level.h"

/* Who takes disk space. Each leaves a reserve for those after it. */
enum ary_space_user {
	ARY_SPACE_FOR_VALUES,
	ARY_SPACE_FOR_DELETES,
	ARY_SPACE_FOR_MERGES, /* they leave a little for Seals, and for the file system itself */
};

/* Returns owned. */
struct ary_space *ary_space_create(void);
void ary_space_destroy(struct ary_space *space);

/* Call this when the segments are known, and the compactor runs. */
void ary_space_open(struct ary_store *store);

/* The level as of the last write. Threads: any. */
enum ary_space_level ary_space_level(const struct ary_store *store);

/* As ary_dir_space for the store's disk, but with the ballast and within the quota (quota.h).
 * Returns whether the free space is known. Threads: any. */
bool ary_space_read(const struct ary_store *store, uint64_t *free_bytes_out);

/* Refreshes the cached figures, unless they are still fresh at NOW_NS. */
void ary_space_refresh(struct ary_store *store, uint64_t now_ns);

/* Refreshes the cached figures by an exact count, which is slow on some file systems. */
void ary_space_recount(struct ary_store *store);

/* An exact count that does not delay writes. The compactor's thread calls ary_space_precount before
 * a job of the commit thread. That job calls ary_space_take_precount, which refreshes the cached
 * figures, and counts again only if space is short. */
void ary_space_precount(struct ary_store *store);
void ary_space_take_precount(struct ary_store *store);

/* Counts BYTES that were appended to the log. The second returns their sum since the open. */
void ary_space_note_appended(struct ary_store *store, uint64_t bytes);
uint64_t ary_space_appended_bytes(const struct ary_store *store);

/* As of the last measurement: the capacity, the size that it allows a segment, the reserve that
 * values leave, and the free space that the file system reports (0: unknown). Threads: any. */
uint64_t ary_space_capacity_bytes(const struct ary_store *store);
uint64_t ary_space_segment_bytes(const struct ary_store *store);
uint64_t ary_space_reserve_bytes(const struct ary_store *store);
uint64_t ary_space_reported_bytes(const struct ary_store *store);

/* Returns the size at which the active segment is sealed, and which merges aim at. A small store
 * has small segments, because its ballast must be enough for a merge. Threads: any. */
uint64_t ary_space_rotate_bytes(const struct ary_store *store);

/* Returns the free space less the reserve that USER leaves. */
uint64_t ary_space_free_bytes(const struct ary_store *store, enum ary_space_user user);

/* Sets BYTES aside for the merge that begins. Writes that would need them stall until
 * ary_space_end_claim. So do writes that need GAIN_BYTES, the most that the merge may free. */
void ary_space_claim(struct ary_store *store, uint64_t bytes, uint64_t gain_bytes);
void ary_space_end_claim(struct ary_store *store);

/* Notes that a merge drops STALE_BYTES, of which HISTORY_BYTES are history. */
void ary_space_note_merge(struct ary_store *store, uint64_t stale_bytes, uint64_t history_bytes);

/* The reserve that history leaves (history_reserve.c) is this fraction of the volume. */
enum { ARY_HISTORY_RESERVE_DIVISOR = 10 };

/* Counts BYTES of values that were appended. Wakes the compaction thread if history must yield. */
void ary_space_note_values(struct ary_store *store, uint64_t bytes);

/* Returns how many bytes the archive must yield now, and counts them as paid. Threads: the
 * compaction thread's, while no merge takes space. */
uint64_t ary_space_take_debt(struct ary_store *store);

#endif
