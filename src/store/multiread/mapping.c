/* SPDX-License-Identifier: MIT */
#include "store/multiread/mapping.h"

#include "base/memory/memory.h"
#include "base/number.h"
#include "store/core/log_cursor.h"
#include "store/core/state.h"

bool ary_mapping_is_allowed(const struct ary_store *store)
{
	return atomic_load(&store->segments.bytes) <
	       ary_min_u64(store->options.map_bytes_max, ary_memory_map_bytes());
}

bool ary_mapping_needs_trim(const struct ary_store *store)
{
	return atomic_load(&store->has_mapped) && !ary_mapping_is_allowed(store);
}

void ary_mapping_trim(struct ary_store *store)
{
	struct ary_log_cursor all = {.count = 0};
	uint64_t seq;

	if (!ary_mapping_needs_trim(store) ||
	    ary_log_cursor_pin(store, 0, ARY_CURSOR_ALL_SEGMENTS, &all, &seq, NULL) != ARY_OK)
		return;
	atomic_store(&store->has_mapped, false);
	for (size_t i = 0; i < all.count; i++)
		ary_file_unmap_pages(ary_segment_file(all.segments[i].segment));
	ary_log_cursor_release(&all);
}
