/* SPDX-License-Identifier: MIT */
#include "store/core/listed.h"

#include <inttypes.h>

#include "log/record.h"
#include "store/core/state.h"

bool ary_listed_ref_segment(struct ary_store *store, struct ary_bytes key, struct ary_entry *entry,
			    struct ary_segment **segment)
{
	/* If the segment is gone, a compaction has merged it. The index got the new location before
	 * that, so a retry finds it. */
	for (;;) {
		*segment = ary_segment_table_ref(&store->segments, entry->location.slot);
		if (*segment != NULL)
			return true;
		if (!ary_index_get(store->index, key, entry))
			return false;
	}
}

enum ary_status ary_listed_read(struct ary_segment *segment, struct ary_bytes key,
				const struct ary_entry *entry, bool may_block,
				struct ary_value *value, struct ary_error *err)
{
	enum ary_status status =
		ary_store_read_line(segment, &entry->location, may_block, &value->line, err);
	if (status != ARY_OK)
		return status;
	struct ary_record record;
	status = ary_record_decode(ary_buf_view(&value->line), &value->scratch, &record, err);
	if (status == ARY_OK && (record.op != ARY_OP_SET || record.seq != entry->seq ||
				 !ary_bytes_equal(record.key, key)))
		status = ary_fail(err, ARY_CORRUPT, "the line belongs to another write");
	if (status != ARY_OK)
		return ary_error_wrap(err, status,
				      "%" PRIu64 ".log, offset %" PRIu64 ", seq %" PRIu64,
				      ary_segment_number(segment), entry->location.offset,
				      entry->seq);
	ary_value_from_record(value, &record);
	return ARY_OK;
}
