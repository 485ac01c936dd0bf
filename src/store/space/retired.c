/* SPDX-License-Identifier: MIT */
#include "store/space/retired.h"

#include "store/space/space_private.h"

enum sweep { CLOSE_UNUSED, REVOKE, CLOSE_ALL };

/* The holder may be closing a large file, so the watchdog must see the wait as a disk call. */
static void lock(struct ary_space *space) ARY_ACQUIRES(&space->retired_lock)
{
	ary_disk_calls_enter("close");
	ary_mutex_lock(&space->retired_lock);
	(void)ary_disk_calls_leave(ARY_OK);
}

/* Returns whether segments are left. */
static bool sweep(struct ary_space *space, enum sweep how)
{
	lock(space);
	struct ary_segment **segments = (void *)space->retired.data;
	size_t count = space->retired.size / sizeof(struct ary_segment *);
	size_t kept = 0;
	uint64_t bytes = 0;
	for (size_t i = 0; i < count; i++) {
		if (how == REVOKE)
			ary_segment_revoke(segments[i]);
		bool is_pinned = ary_segment_is_pinned(segments[i]);
		bool is_read = is_pinned && !ary_segment_is_revoked(segments[i]);
		if (how == CLOSE_ALL || (!is_read && !ary_segment_has_other_refs(segments[i]))) {
			ary_segment_unref(segments[i]);
			continue;
		}
		bytes += is_pinned ? ary_segment_bytes(segments[i]) : 0;
		segments[kept++] = segments[i];
	}
	space->retired.size = kept * sizeof(struct ary_segment *);
	if (kept == 0)
		ary_buf_release(&space->retired);
	space->retired_bytes = bytes;
	ary_mutex_unlock(&space->retired_lock);
	return kept > 0;
}

/* Without memory for the list, pinned readers are cut off, and the last other one closes the
 * file. */
void ary_retired_add(struct ary_store *store, struct ary_segment *segment)
{
	struct ary_space *space = store->space;
	const struct ary_bytes item = {(const uint8_t *)&segment, sizeof(struct ary_segment *)};
	bool is_pinned = ary_segment_is_pinned(segment);
	bool is_kept = is_pinned || (ary_segment_bytes(segment) > ARY_FREE_STEP_BYTES &&
				     ary_segment_has_other_refs(segment));
	lock(space);
	is_kept = is_kept && ary_buf_append(&space->retired, item);
	space->retired_bytes += is_kept && is_pinned ? ary_segment_bytes(segment) : 0;
	ary_mutex_unlock(&space->retired_lock);
	if (!is_kept)
		ary_segment_unref(segment);
}

bool ary_retired_close_unused(struct ary_store *store)
{
	return sweep(store->space, CLOSE_UNUSED);
}

void ary_retired_revoke(struct ary_store *store)
{
	(void)sweep(store->space, REVOKE);
}

uint64_t ary_retired_bytes(const struct ary_store *store)
{
	return store->space->retired_bytes;
}

void ary_retired_release(struct ary_store *store)
{
	(void)sweep(store->space, CLOSE_ALL);
}
