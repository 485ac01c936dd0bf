/* SPDX-License-Identifier: MIT */
#include "store/multiread/prefetch.h"

#include "base/memory/memory.h"
#include "base/number.h"

enum {
	WAVE_BYTES = 1024 * 1024,
	/* Each read takes whole pages. */
	READ_OVERHEAD_BYTES = 4096,
};

struct ary_prefetch ary_prefetch_begin(uint64_t gap_bytes)
{
	return (struct ary_prefetch){
		.gap_bytes = gap_bytes,
		.bytes_left = ary_memory_fit(ARY_MEMORY_PREFETCH, WAVE_BYTES),
		.records_left = ARY_PREFETCH_RECORDS_MAX,
	};
}

void ary_prefetch_end(struct ary_prefetch *prefetch)
{
	struct ary_segment_range *pending = &prefetch->pending;

	if (pending->segment == NULL)
		return;
	ary_file_prefetch(ary_segment_file(pending->segment), pending->offset, pending->bytes);
	ary_segment_unref(pending->segment);
	pending->segment = NULL;
}

bool ary_prefetch_add(struct ary_prefetch *prefetch, struct ary_segment *segment,
		      const struct ary_location *location)
{
	struct ary_segment_range *pending = &prefetch->pending;
	uint64_t end = pending->offset + pending->bytes;

	if (segment != pending->segment || location->offset < end ||
	    location->offset > end + prefetch->gap_bytes) {
		ary_prefetch_end(prefetch);
		*pending =
			(struct ary_segment_range){ary_segment_ref(segment), location->offset, 0};
		end = location->offset;
	}
	uint64_t bytes = ary_min_u64(location->offset + location->size - end, prefetch->bytes_left);

	prefetch->bytes_left =
		ary_less_u64(prefetch->bytes_left,
			     bytes + (pending->bytes == 0 ? READ_OVERHEAD_BYTES : 0));
	pending->bytes += bytes;
	return --prefetch->records_left > 0 && prefetch->bytes_left > 0;
}
