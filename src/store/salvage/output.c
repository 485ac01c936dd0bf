/* SPDX-License-Identifier: MIT */
#include "store/salvage/output.h"

#include "log/placement_map.h"
#include "log/record.h"

enum { BUFFER_BYTES = 1 << 20 };

static enum ary_status flush(struct ary_salvage_output *output, struct ary_error *err)
{
	enum ary_status status =
		ary_segment_append(output->segment, ary_buf_view(&output->buffer), err);
	output->buffer.size = 0;
	return status;
}

static enum ary_status put_record(struct ary_salvage_output *output,
				  const struct ary_record *record, struct ary_error *err)
{
	enum ary_status status = ary_record_encode(record, &output->buffer, err);
	if (status != ARY_OK)
		return status;
	output->lines++;
	output->seq = record->seq;
	return ARY_OK;
}

/* Begins segment NUMBER with a first line that has SEQ. That line lacks the field `cleaned`, which
 * would promise that the segment has no overwritten or deleted values. */
static enum ary_status begin_segment(struct ary_salvage_output *output, uint64_t number,
				     uint64_t seq, struct ary_error *err)
{
	const struct ary_record record = {
		.seq = seq,
		.time_ms = output->latest_ms,
		.op = number == 0 ? ARY_OP_BASE : ARY_OP_MERGE,
		.version = output->version,
		.log = number,
		.base = number,
	};
	enum ary_status status =
		ary_segment_create(output->dir, number, false, 0, &output->segment, err);
	output->lines = 0;
	output->needs_rotation = false;
	return status == ARY_OK ? put_record(output, &record, err) : status;
}

/* Ends the current segment with a Seal that has SEQ, and syncs it. The Seal states that tombstones
 * up to PURGED_SEQ are purged. */
static enum ary_status seal_segment(struct ary_salvage_output *output, uint64_t seq,
				    uint64_t purged_seq, struct ary_error *err)
{
	enum ary_status status = flush(output, err);
	if (status == ARY_OK)
		status = ary_segment_sync(output->segment, err);
	if (status != ARY_OK)
		return status;
	struct ary_record seal = ary_segment_seal(output->segment, output->lines, purged_seq);
	seal.seq = seq;
	seal.time_ms = output->last_ms;
	status = put_record(output, &seal, err);
	if (status == ARY_OK)
		status = flush(output, err);
	return status == ARY_OK ? ary_segment_sync(output->segment, err) : status;
}

/* Ends the current segment, and begins the next one. The Seal and the new first line get the two
 * seqs after that of the last line. */
static enum ary_status rotate(struct ary_salvage_output *output, struct ary_error *err)
{
	uint64_t number = ary_segment_number(output->segment) + 1;
	uint64_t seq = output->seq;
	enum ary_status status;
	if (number > 1) {
		status = seal_segment(output, seq + 1, 0, err);
		ary_segment_unref(output->segment);
	} else {
		status = flush(output, err);
		output->first = output->segment;
		output->first_lines = output->lines;
		output->first_seq = seq;
	}
	output->segment = NULL;
	return status == ARY_OK ? begin_segment(output, number, seq + 2, err) : status;
}

enum ary_status ary_salvage_output_begin(struct ary_salvage_output *output, struct ary_error *err)
{
	enum ary_status status = begin_segment(output, 0, 1, err);
	/* Flushes at once: an empty 0.log would look like a new, undamaged store. */
	return status == ARY_OK ? flush(output, err) : status;
}

enum ary_status ary_salvage_output_add(struct ary_salvage_output *output, struct ary_bytes line,
				       uint64_t seq, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	if (ary_segment_bytes(output->segment) + output->buffer.size >= output->rotate_bytes &&
	    seq > output->seq + 2)
		status = rotate(output, err);
	if (status != ARY_OK)
		return status;
	if (!ary_buf_append(&output->buffer, line))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a segment");
	output->lines++;
	output->seq = seq;
	return output->buffer.size >= BUFFER_BYTES ? flush(output, err) : ARY_OK;
}

enum ary_status ary_salvage_output_drop_placement(struct ary_salvage_output *output, uint64_t seq,
						  struct ary_error *err)
{
	const struct ary_record removal = {
		.seq = seq > output->seq ? seq : output->seq + 1,
		.time_ms = output->last_ms,
		.op = ARY_OP_RM,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
	};
	output->version = ARY_FORMAT_VERSION_SHARDED;
	output->needs_rotation = true;
	return put_record(output, &removal, err);
}

enum ary_status ary_salvage_output_finish(struct ary_salvage_output *output, uint64_t seq,
					  struct ary_error *err)
{
	/* The Mark record preserves the store's latest timestamp, because the line with that
	 * timestamp may not have been copied. */
	const struct ary_record mark = {
		.seq = seq - 1,
		.time_ms = output->latest_ms,
		.op = ARY_OP_MARK,
	};
	const struct ary_record map = {
		.seq = seq - 2,
		.time_ms = output->last_ms,
		.op = ARY_OP_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.value = ary_buf_view(&output->map),
		.attributes = {.type = ary_bytes_of("application/json")},
	};
	enum ary_status status = output->needs_rotation ? rotate(output, err) : ARY_OK;
	if (status == ARY_OK && map.value.size > 0)
		status = put_record(output, &map, err);
	if (status == ARY_OK)
		status = put_record(output, &mark, err);
	/* Set the purged seq to SEQ, so that every change feed is reset. Watchers of the damaged
	 * store may have seen changes that are now lost. */
	if (status == ARY_OK)
		status = seal_segment(output, seq, seq, err);
	if (status != ARY_OK || output->first == NULL)
		return status;
	ary_segment_unref(output->segment);
	output->segment = output->first;
	output->first = NULL;
	output->lines = output->first_lines;
	return seal_segment(output, output->first_seq + 1, 0, err);
}

void ary_salvage_output_release(struct ary_salvage_output *output)
{
	ary_buf_release(&output->map);
	ary_segment_unref(output->first);
	ary_segment_unref(output->segment);
	ary_buf_release(&output->buffer);
}
