/* SPDX-License-Identifier: MIT */
/* Admission by disk space, with write stalls. A write gets the level (level.h) for its own size:
 *
 * TIGHT    The oldest archive files are removed. But the write waits instead while a compaction
 *          frees the space at no cost of history.
 * STALLED  The write waits until merges have freed the space. Slow readers that would keep
 *          that space are cut off.
 * FULL     A value is refused, and no history is dropped. Deletes, the steps of a migration and a
 *          follower's entries use the reserve.
 *
 * Threads: the commit thread's, except where a function says otherwise. */
#ifndef ARY_STORE_SPACE_ADMISSION_H
#define ARY_STORE_SPACE_ADMISSION_H

#include "store/space/space.h"

/* Return the level that a short value would get now, and change nothing. The first measures, on
 * any thread. The second takes the cached figures; on a follower, it asks for the entries that the
 * follower has refused. */
enum ary_space_level ary_space_ask(struct ary_store *store);
enum ary_space_level ary_space_ask_cached(struct ary_store *store);

/* Fills in the disk of ROOM from the cached figures. Sets its `stop` if ary_space_ask_cached says
 * that a follower is full. */
void ary_space_measure_room(struct ary_store *store, struct ary_room *room);

/* Checks that BYTES of values are worth an attempt. Otherwise notes a refusal: NO_SPACE. */
ARY_MUST_CHECK enum ary_status ary_space_check(struct ary_store *store, uint64_t bytes,
					       struct ary_error *err);

/* As ary_space_check, for the BYTES that an upload has announced. A refusal changes nothing,
 * because any client can announce any size. */
ARY_MUST_CHECK enum ary_status ary_space_check_upload(struct ary_store *store, uint64_t bytes,
						      struct ary_error *err);

/* Frees the space for a group of BYTES, as far as possible.
 * WOULD_BLOCK: the group must stall, and try again at ary_space_retry_ns.
 * NO_SPACE: values have met a disk quota; see ary_space_reclaim_after_failure.
 * BUSY: writes have stalled for `stall_ms`, and no merge has ended meanwhile. */
ARY_MUST_CHECK enum ary_status ary_space_admit(struct ary_store *store, uint64_t bytes,
					       bool has_values, struct ary_error *err);
uint64_t ary_space_retry_ns(const struct ary_store *store);

/* As ary_space_admit, for the leader's entries. Returns whether a follower may append them now. */
bool ary_space_admit_entries(struct ary_store *store, uint64_t bytes);

/* Call this when the system has refused an append for lack of space. Returns whether another
 * attempt may succeed, of at most ARY_SPACE_RETRIES_MAX. MAY_USE_RESERVE: for a delete or a
 * Seal. */
bool ary_space_reclaim_after_failure(struct ary_store *store, bool may_use_reserve);
enum { ARY_SPACE_RETRIES_MAX = 8 };

/* Returns how much of the archive is reclaimable. */
uint64_t ary_space_count_history(struct ary_store *store);

/* Call this when writes at LEVEL need the space that slow readers hold (retired.h). */
void ary_space_revoke_pins(struct ary_store *store, enum ary_space_level level);

/* Returns how many bytes merges must free for stalled or refused writes. 0: none. */
uint64_t ary_space_lacking_bytes(struct ary_store *store);

/* The events that change the level: a compaction has ended, a write was refused for lack of space,
 * and a value was stored. */
void ary_space_note_compacted(struct ary_store *store);
void ary_space_note_refusal(struct ary_store *store);
void ary_space_note_stored(struct ary_store *store);

/* After a refusal, and at the end of a quota, ary_space_review is due every ARY_SPACE_FULL_MS. */
bool ary_space_needs_review(const struct ary_store *store);
void ary_space_review(struct ary_store *store);

#endif
