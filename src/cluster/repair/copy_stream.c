/* SPDX-License-Identifier: MIT */
#include "cluster/repair/copy_stream.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "base/number.h"
#include "log/filename.h"
#include "log/segment.h"

enum { HELD_BYTES_MAX = ARY_COPY_HELD_BLOCKS_MAX * ARY_COPY_BLOCK_BYTES };

/* ---- Frames and blocks ---- */

static enum ary_status fail_unexpected(struct ary_copy_stream *stream)
{
	return ary_fail(stream->err, ARY_CORRUPT, "the other node has sent an unexpected frame");
}

enum ary_status ary_copy_stream_send_numbers(struct ary_copy_stream *stream,
					     enum ary_frame_kind kind, const uint64_t *numbers,
					     size_t count)
{
	struct ary_buf frame = {0};
	enum ary_status status =
		ary_wire_put_numbers(&frame, kind, numbers, count)
			? ary_link_send(stream->link, frame.data, frame.size, stream->err)
			: ary_fail(stream->err, ARY_NO_MEMORY, "no memory to copy the store");

	ary_buf_release(&frame);
	return status;
}

enum ary_status ary_copy_stream_send_frame(struct ary_copy_stream *stream, enum ary_frame_kind kind,
					   uint64_t first, uint64_t second)
{
	const uint64_t numbers[] = {first, second};

	return ary_copy_stream_send_numbers(stream, kind, numbers, 2);
}

enum ary_status ary_copy_stream_receive_frame(struct ary_copy_stream *stream,
					      struct ary_copy_frame *out)
{
	enum { BODY_BYTES = 16 };
	uint8_t bytes[ARY_FRAME_HEAD_BYTES + BODY_BYTES];
	enum ary_status status = ary_link_receive(stream->link, bytes, sizeof(bytes), stream->err);

	if (status != ARY_OK)
		return status;
	struct ary_frame_head head = ary_frame_read_head(bytes);
	struct ary_wire wire = {.rest = {bytes + ARY_FRAME_HEAD_BYTES, BODY_BYTES}};
	out->kind = (enum ary_frame_kind)head.kind;
	out->first = ary_wire_number(&wire);
	out->second = ary_wire_number(&wire);
	return head.size == BODY_BYTES ? ARY_OK : fail_unexpected(stream);
}

/* Returns the size of the block at OFFSET, in a range that ends at END. */
static size_t block_bytes(uint64_t offset, uint64_t end)
{
	return (size_t)ary_min_u64(end - offset, ARY_COPY_BLOCK_BYTES);
}

static enum ary_status read_block(struct ary_copy_stream *stream, struct ary_file *file,
				  uint64_t offset, size_t size)
{
	size_t got;
	enum ary_status status =
		ary_file_read_at(file, offset, stream->block, size, &got, stream->err);

	return status == ARY_OK && got < size
		       ? ary_fail(stream->err, ARY_IO, "a segment has become shorter")
		       : status;
}

/* ---- The sender ---- */

/* Receives the checksums of the BYTES that follow the *CONFIRMED bytes of SEGMENT. Advances
 * *CONFIRMED to the first block that differs. SEGMENT is NULL if the sender lacks it. */
static enum ary_status compare_blocks(struct ary_copy_stream *stream,
				      const struct ary_pinned_segment *segment, uint64_t bytes,
				      uint64_t *confirmed)
{
	uint64_t end = *confirmed + bytes;

	for (uint64_t offset = *confirmed; offset < end; offset += ARY_COPY_BLOCK_BYTES) {
		uint8_t theirs[ARY_SHA256_BYTES], ours[ARY_SHA256_BYTES];
		size_t size = block_bytes(offset, end);
		enum ary_status status =
			ary_link_receive(stream->link, theirs, sizeof(theirs), stream->err);

		if (status != ARY_OK)
			return status;
		if (segment == NULL || offset > *confirmed || offset + size > segment->bytes)
			continue;
		status = read_block(stream, segment->file, offset, size);
		if (status != ARY_OK)
			return status;
		ary_sha256((struct ary_bytes){stream->block, size}, ours);
		if (memcmp(ours, theirs, sizeof(ours)) == 0)
			*confirmed += size;
	}
	return ARY_OK;
}

/* Answers each COPY_HELD. CONFIRMED has a number for each segment of LOGS, and one more, which
 * stays 0, for all other segments. */
static enum ary_status confirm_held(struct ary_copy_stream *stream,
				    const struct ary_log_cursor *logs, uint64_t *confirmed)
{
	struct ary_copy_frame held;
	enum ary_status status;
	uint64_t sum = 0;

	while ((status = ary_copy_stream_receive_frame(stream, &held)) == ARY_OK) {
		size_t i = 0;

		if (held.kind != ARY_FRAME_COPY_HELD || held.second > HELD_BYTES_MAX)
			return fail_unexpected(stream);
		if (held.second == 0)
			return held.first == sum ? ARY_OK : fail_unexpected(stream);
		while (i < logs->count &&
		       ary_segment_number(logs->segments[i].segment) != held.first)
			i++;
		uint64_t before = confirmed[i];
		status = compare_blocks(stream, i < logs->count ? &logs->segments[i] : NULL,
					held.second, &confirmed[i]);
		sum += confirmed[i] - before;
		if (status == ARY_OK)
			status = ary_copy_stream_send_frame(stream, ARY_FRAME_COPY_CONFIRMED,
							    held.first, confirmed[i]);
		if (status != ARY_OK)
			break;
	}
	return status;
}

static enum ary_status send_segment(struct ary_copy_stream *stream,
				    const struct ary_pinned_segment *segment, uint64_t offset)
{
	enum ary_status status = ary_copy_stream_send_frame(stream, ARY_FRAME_FILE,
							    ary_segment_number(segment->segment),
							    segment->bytes);

	while (status == ARY_OK && offset < segment->bytes) {
		size_t size = block_bytes(offset, segment->bytes);

		status = read_block(stream, segment->file, offset, size);
		if (status == ARY_OK)
			status = ary_link_send(stream->link, stream->block, size, stream->err);
		offset += size;
	}
	return status;
}

enum ary_status ary_copy_stream_send(struct ary_copy_stream *stream,
				     const struct ary_log_cursor *logs, bool can_resume,
				     uint64_t cluster)
{
	uint64_t *confirmed = ary_try_alloc_zeroed((logs->count + 1) * sizeof(*confirmed));
	uint64_t total_bytes = 0;
	enum ary_status status = ARY_OK;

	if (confirmed == NULL)
		return ary_fail(stream->err, ARY_NO_MEMORY, "no memory to send the store");
	for (size_t i = 0; i < logs->count; i++)
		total_bytes += logs->segments[i].bytes;
	if (can_resume)
		status = ary_copy_stream_send_frame(stream, ARY_FRAME_COPY_PLAN, total_bytes, 0);
	if (can_resume && status == ARY_OK)
		status = confirm_held(stream, logs, confirmed);
	for (size_t i = 0; status == ARY_OK && i < logs->count; i++) {
		if (logs->segments[i].bytes > 0)
			status = send_segment(stream, &logs->segments[i], confirmed[i]);
	}
	free(confirmed);
	return status == ARY_OK
		       ? ary_copy_stream_send_frame(stream, ARY_FRAME_COPY_DONE, cluster, 0)
		       : status;
}

/* ---- The receiver ---- */

/* Sends the checksums of FILE, segment NUMBER, from *KEPT to END. Advances *KEPT over the bytes
 * that the sender confirms. */
static enum ary_status offer_blocks(struct ary_copy_stream *stream, struct ary_file *file,
				    uint64_t number, uint64_t end, uint64_t *kept)
{
	struct ary_copy_frame reply;
	enum ary_status status =
		ary_copy_stream_send_frame(stream, ARY_FRAME_COPY_HELD, number, end - *kept);

	for (uint64_t at = *kept; status == ARY_OK && at < end; at += ARY_COPY_BLOCK_BYTES) {
		uint8_t digest[ARY_SHA256_BYTES] = {0};
		size_t size = block_bytes(at, end);

		/* An unreadable block matches nothing, so it is copied again. */
		if (read_block(stream, file, at, size) == ARY_OK)
			ary_sha256((struct ary_bytes){stream->block, size}, digest);
		status = ary_link_send(stream->link, digest, sizeof(digest), stream->err);
	}
	if (status == ARY_OK)
		status = ary_copy_stream_receive_frame(stream, &reply);
	if (status != ARY_OK)
		return status;
	if (reply.kind != ARY_FRAME_COPY_CONFIRMED || reply.first != number ||
	    reply.second < *kept || reply.second > end)
		return fail_unexpected(stream);
	stream->kept_bytes += reply.second - *kept;
	stream->on_progress(stream->context);
	*kept = reply.second;
	return ARY_OK;
}

/* Truncates the file NAME of segment NUMBER to its confirmed bytes. Removes it if it has none. */
static enum ary_status keep_confirmed(struct ary_copy_stream *stream, const char *name,
				      uint64_t number)
{
	struct ary_file *file;
	uint64_t size = 0, offered = 0, kept = 0;
	enum ary_status status =
		ary_file_open(stream->logs, name, ARY_OPEN_WRITE, &file, stream->err);

	if (status != ARY_OK)
		return ary_dir_unlink(stream->logs, name, stream->err);
	status = ary_file_size(file, &size, stream->err);
	while (status == ARY_OK && kept == offered && offered < size) {
		offered = ary_min_u64(size, offered + HELD_BYTES_MAX);
		status = offer_blocks(stream, file, number, offered, &kept);
	}
	if (status == ARY_OK && kept > 0 && kept < size)
		status = ary_file_truncate(file, kept, stream->err);
	ary_file_close(file, NULL);
	return status == ARY_OK && kept == 0 ? ary_dir_unlink(stream->logs, name, stream->err)
					     : status;
}

struct offer {
	struct ary_copy_stream *stream;
	enum ary_status status;
};

static bool offer_file(void *context, const char *name)
{
	struct offer *offer = context;
	uint64_t number;

	if (ary_filename_parse(name, &number) == ARY_FILENAME_SEGMENT)
		offer->status = keep_confirmed(offer->stream, name, number);
	return offer->status == ARY_OK;
}

static enum ary_status offer_held(struct ary_copy_stream *stream)
{
	struct offer offer = {.stream = stream};
	enum ary_status status = ary_dir_list(stream->logs, offer_file, &offer, stream->err);

	if (status == ARY_OK)
		status = offer.status;
	return status == ARY_OK ? ary_copy_stream_send_frame(stream, ARY_FRAME_COPY_HELD,
							     stream->kept_bytes, 0)
				: status;
}

/* Appends to FILE until it has BYTES, and syncs it. Sets *IS_CUT if the link fails. */
static enum ary_status receive_rest(struct ary_copy_stream *stream, struct ary_file *file,
				    uint64_t bytes, bool *is_cut)
{
	uint64_t offset = 0;
	enum ary_status status = ary_file_size(file, &offset, stream->err);

	if (status == ARY_OK && offset > bytes)
		return fail_unexpected(stream);
	while (status == ARY_OK && offset < bytes) {
		size_t size = block_bytes(offset, bytes);

		status = ary_link_receive(stream->link, stream->block, size, stream->err);
		*is_cut = status != ARY_OK;
		if (status == ARY_OK)
			status = ary_file_write_bulk(file, offset,
						     (struct ary_bytes){stream->block, size},
						     stream->err);
		if (status != ARY_OK)
			return status;
		offset += size;
		stream->received_bytes += size;
		stream->on_progress(stream->context);
	}
	return status == ARY_OK ? ary_file_sync(file, stream->err) : status;
}

static enum ary_status receive_segment(struct ary_copy_stream *stream, uint64_t number,
				       uint64_t bytes)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_file *file;
	bool is_cut = false;

	if (number > ARY_SEQ_MAX)
		return fail_unexpected(stream);
	ary_filename_segment(number, name);
	enum ary_status status =
		ary_file_open(stream->logs, name, ARY_OPEN_CREATE_NEW, &file, stream->err);
	if (status == ARY_EXISTS)
		status = ary_file_open(stream->logs, name, ARY_OPEN_WRITE, &file, stream->err);
	if (status != ARY_OK)
		return status;
	status = receive_rest(stream, file, bytes, &is_cut);
	enum ary_status closed = ary_file_close(file, status == ARY_OK ? stream->err : NULL);
	/* After a failed write or sync, the page cache may have bytes that will never reach the
	 * disk. Their checksums would match, so the next attempt must not find the file. */
	if ((status != ARY_OK && !is_cut) || closed != ARY_OK)
		(void)ary_dir_unlink_if_there(stream->logs, name, NULL);
	return status == ARY_OK ? closed : status;
}

enum ary_status ary_copy_stream_receive(struct ary_copy_stream *stream, struct ary_copy_frame frame,
					uint64_t *cluster_out)
{
	enum ary_status status = ARY_OK;

	if (frame.kind == ARY_FRAME_COPY_PLAN) {
		stream->total_bytes = frame.first;
		stream->on_progress(stream->context);
		status = offer_held(stream);
		if (status == ARY_OK)
			status = ary_copy_stream_receive_frame(stream, &frame);
	}
	while (status == ARY_OK && frame.kind == ARY_FRAME_FILE) {
		status = receive_segment(stream, frame.first, frame.second);
		if (status == ARY_OK)
			status = ary_copy_stream_receive_frame(stream, &frame);
	}
	if (status != ARY_OK)
		return status;
	uint64_t bytes = stream->kept_bytes + stream->received_bytes;
	if (frame.kind != ARY_FRAME_COPY_DONE ||
	    (stream->total_bytes != 0 && bytes != stream->total_bytes))
		return fail_unexpected(stream);
	*cluster_out = frame.first;
	return ary_dir_sync_if_able(stream->logs, stream->err);
}
