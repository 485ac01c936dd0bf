/* SPDX-License-Identifier: MIT */
#include "store/feed/feed_large.h"

#include <inttypes.h>

#include "store/core/state.h"

bool ary_feed_large_has_value(const struct ary_feed_large *large)
{
	return large->upload != NULL || large->pinned != NULL;
}

void ary_feed_large_end(struct ary_feed_large *large)
{
	if (large->upload != NULL)
		ary_parts_unref(large->upload);
	ary_pinned_value_destroy(large->pinned);
	large->upload = NULL;
	large->pinned = NULL;
	large->is_fetched = false;
}

void ary_feed_large_free_buffers(struct ary_feed_large *large)
{
	large->is_fetched = false;
	ary_buf_release(&large->line);
	ary_buf_release(&large->scratch);
	if (!ary_feed_large_has_value(large))
		ary_buf_release(&large->set);
}

enum ary_status ary_feed_large_read_part(struct ary_feed_large *large, bool may_block,
					 struct ary_error *err)
{
	struct ary_location location;
	struct ary_segment *segment;
	struct ary_record *record = &large->record;
	/* This cannot normally fail: all parts exist as long as the feed holds the value. */
	if (large->pinned != NULL
		    ? !ary_pinned_value_open(large->pinned, large->part, &location, &segment)
		    : !ary_parts_open(large->upload, large->part, &location, &segment))
		return ary_fail(err, ARY_CORRUPT, "part %" PRIu64 " of a value is missing",
				large->part);
	enum ary_status status =
		ary_store_read_line(segment, &location, may_block, &large->line, err);
	if (status == ARY_OK)
		status = ary_record_decode_head(ary_buf_view(&large->line), &large->scratch, record,
						err);
	if (status == ARY_OK &&
	    (record->op != ARY_OP_PART || record->upload != large->large.upload ||
	     record->part != large->part))
		status = ary_fail(err, ARY_CORRUPT, "the line is not the expected part");
	if (status != ARY_OK)
		status = ary_error_wrap(err, status, "%" PRIu64 ".log, offset %" PRIu64,
					ary_segment_number(segment), location.offset);
	ary_segment_unref(segment);
	return status;
}
