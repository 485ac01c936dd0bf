/* SPDX-License-Identifier: MIT */
#include "store/compaction/catch_up.h"

#include "base/number.h"
#include "store/commit/append.h"
#include "store/core/hooks.h"
#include "store/core/state.h"

/* Compaction skips at least this many bytes at the end of the log. */
static const uint64_t SKIPPED_BYTES_MIN = UINT64_C(256) << 20;

size_t ary_catch_up_skip_recent(const struct ary_picker_segment *segments, size_t count,
				uint64_t free_bytes, uint64_t bytes_min)
{
	uint64_t skipped_max = 0;
	uint64_t skipped = 0;
	for (size_t i = 0; i < count; i++)
		skipped_max += segments[i].live;
	skipped_max = ary_max_u64(ary_min_u64(skipped_max, free_bytes), bytes_min);
	while (count > 0 && skipped < skipped_max && !segments[count - 1].merged)
		skipped += segments[--count].bytes;
	return count;
}

size_t ary_catch_up_spare(struct ary_store *store, const struct ary_picker_segment *segments,
			  size_t count, bool spares_nothing)
{
	if (!store->is_replicated)
		return count;
	if (count > 0 && !ary_raft_log_is_committed(store))
		count--;
	if (spares_nothing)
		return count;
	ary_append_refresh_space(store, ary_monotonic_ns(store->options.env));
	return ary_catch_up_skip_recent(segments, count, store->committer.space_free_bytes,
					SKIPPED_BYTES_MIN);
}
