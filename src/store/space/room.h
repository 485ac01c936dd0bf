/* SPDX-License-Identifier: MIT */
/* Admission by disk space, with write stalls. If the free space is not enough for a write:
 *
 * 1. The oldest archive files are removed, if that is enough. But the write stalls instead while a
 *    compaction frees the space at no cost of history.
 * 2. Otherwise the write stalls until merges have made room, if they can.
 * 3. Otherwise a value is refused, and nothing is dropped. The disk then counts as full.
 *
 * Values leave the whole reserve (space.h). Deletes, the steps of a migration and a follower's
 * entries leave only the room for a merge, and use even that if nothing can be freed.
 *
 * Threads: the commit thread's. */
#ifndef ARY_STORE_SPACE_ROOM_H
#define ARY_STORE_SPACE_ROOM_H

#include "store/space/space.h"

/* After a write was refused for lack of space, the free space is checked again after this long. */
enum { ARY_ROOM_PROBE_MS = 1000 };

/* Checks that room can be made for BYTES of values. Otherwise marks the disk as full, and fails
 * with NO_SPACE. */
ARY_MUST_CHECK enum ary_status ary_room_check(struct ary_store *store, uint64_t bytes,
					      struct ary_error *err);

/* As ary_room_check, for the BYTES that an upload has announced. A refusal changes nothing, because
 * any client can announce any size. */
ARY_MUST_CHECK enum ary_status ary_room_check_upload(struct ary_store *store, uint64_t bytes,
						     struct ary_error *err);

/* Makes room for a group of BYTES, as far as possible. HAS_VALUES: the group must leave the whole
 * reserve.
 * WOULD_BLOCK: the group must stall, and try again at ary_room_retry_ns.
 * BUSY: writes have stalled for `stall_ms`, and no merge has ended meanwhile. */
ARY_MUST_CHECK enum ary_status ary_room_make(struct ary_store *store, uint64_t bytes,
					     bool has_values, struct ary_error *err);
uint64_t ary_room_retry_ns(const struct ary_store *store);

/* Makes room for BYTES of the leader's entries. Returns whether a follower may append them now. If
 * no room can be made, marks the disk as full. */
bool ary_room_make_for_entries(struct ary_store *store, uint64_t bytes);

/* Call this when the system has refused an append for lack of space. Returns whether history has
 * yielded, so that another attempt may succeed. MAY_USE_RESERVE: for a delete or a Seal. */
bool ary_room_make_after_failure(struct ary_store *store, bool may_use_reserve);

/* Returns how many bytes compaction must free for stalled or refused writes. 0: none. */
uint64_t ary_room_lacking_bytes(struct ary_store *store);

/* Lets stalled writes try again, because a compaction has ended. */
void ary_room_note_compacted(struct ary_store *store);

/* Whether a short value could be written now; on a follower, the entries that it has refused. If
 * not, marks the disk as full. */
bool ary_room_is_left(struct ary_store *store);

/* Marks the disk as full, because a write was refused for lack of space, or would be. */
void ary_room_set_disk_full(struct ary_store *store);

/* Checks whether a disk that is marked as full has room again, and clears the mark if so. */
void ary_room_probe(struct ary_store *store);

#endif
