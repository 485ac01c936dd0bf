/* SPDX-License-Identifier: MIT */
/* An *oversized* segment keeps more than the reserve lets a merge copy. It was written by an
 * earlier release, or when the capacity was larger. The format cannot split it, so it only shrinks
 * by being merged, again and again.
 *
 * As long as its merge fits, writes do not take that space if merges can free other space for them
 * (admission.c). If merges cannot, the write wins. */
#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "store/space/retired.h"
#include "store/space/space_private.h"

/* An upper bound, which never grows. */
static uint64_t kept_bytes_of(const struct ary_segment_entry *entry)
{
	return ary_less_u64(entry->bytes, ary_segment_entry_dead_bytes(entry));
}

static uint64_t merge_bytes_max(const struct ary_store *store)
{
	return ary_space_free_bytes(store, ARY_SPACE_FOR_MERGES) + store->archived_bytes +
	       ary_retired_bytes(store);
}

struct ary_space_oversized ary_space_find_oversized(const struct ary_store *store)
{
	struct ary_space_oversized found = {.largest_bytes = 0};
	uint64_t bytes_max = merge_bytes_max(store);
	/* Without a reserve, nothing is kept for any merge. */
	if (ary_space_reserve(store, ARY_SPACE_FOR_DELETES, 0) == 0)
		return found;
	for (size_t i = 0; i < store->segments.count; i++) {
		const struct ary_segment_entry *entry = store->segments.ordered[i];
		uint64_t bytes = entry->bytes;
		uint64_t kept_bytes = kept_bytes_of(entry);
		if (!ary_space_is_oversized(store, kept_bytes))
			continue;
		found.largest_bytes = ary_max_u64(found.largest_bytes, kept_bytes);
		if (kept_bytes <= bytes_max)
			found.fitting_bytes = ary_max_u64(found.fitting_bytes, kept_bytes);
		else if (found.next_bytes == 0 || kept_bytes < found.next_bytes)
			found.next_bytes = kept_bytes;
		if (bytes - kept_bytes >= bytes / 100 * store->options.compact_percent)
			found.due_bytes = ary_max_u64(found.due_bytes, bytes);
	}
	return found;
}

void ary_space_check_oversized(struct ary_store *store)
{
	uint64_t free_bytes;
	if (!ary_space_read(store, &free_bytes) ||
	    free_bytes >= store->space->largest_bytes + store->options.disk_reserve_bytes)
		return;
	(void)store->callbacks.count_archive(store);
	ary_space_measure(store);
	uint64_t kept_bytes = store->space->oversized.largest_bytes;
	uint64_t bytes = merge_bytes_max(store);
	bytes += store->callbacks.count_reclaimable(store, bytes);
	/* The option's reserve on top lets overwrites go on between the merges. */
	if (kept_bytes > bytes)
		ary_diag(ARY_DIAG_WARN, "segment_too_large",
			 "segment_bytes=%" PRIu64 " lacking_bytes=%" PRIu64
			 " hint=\"a segment cannot be compacted, so overwrites will fill the disk; "
			 "free lacking_bytes, or enlarge the volume by as much\"",
			 kept_bytes, kept_bytes - bytes + store->options.disk_reserve_bytes);
}
