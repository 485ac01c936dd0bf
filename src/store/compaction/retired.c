/* SPDX-License-Identifier: MIT */
#include "store/compaction/retired.h"

static struct ary_segment **segments_of(const struct ary_retired *retired, size_t *count_out)
{
	*count_out = retired->segments.size / sizeof(struct ary_segment *);
	return (void *)retired->segments.data;
}

/* Without memory for the list, the last reader closes the segment. */
void ary_retired_add(struct ary_retired *retired, struct ary_segment *segment)
{
	const struct ary_bytes item = {(const uint8_t *)&segment, sizeof(struct ary_segment *)};
	if (ary_segment_bytes(segment) <= ARY_FREE_STEP_BYTES ||
	    !ary_segment_has_other_refs(segment) || !ary_buf_append(&retired->segments, item))
		ary_segment_unref(segment);
}

void ary_retired_close_unused(struct ary_retired *retired)
{
	size_t count, kept = 0;
	struct ary_segment **segments = segments_of(retired, &count);
	for (size_t i = 0; i < count; i++) {
		if (ary_segment_has_other_refs(segments[i]))
			segments[kept++] = segments[i];
		else
			ary_segment_unref(segments[i]);
	}
	retired->segments.size = kept * sizeof(struct ary_segment *);
}

void ary_retired_release(struct ary_retired *retired)
{
	size_t count;
	struct ary_segment **segments = segments_of(retired, &count);
	for (size_t i = 0; i < count; i++)
		ary_segment_unref(segments[i]);
	ary_buf_release(&retired->segments);
}
