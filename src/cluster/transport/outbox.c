/* SPDX-License-Identifier: MIT */
#include "cluster/transport/outbox.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/memory/memory.h"
#include "base/number.h"

enum {
	/* After its frames were sent, an outbox's buffer is freed if it is above this size, or
	 * above its cap. Each peer has two outboxes. */
	BUFFER_RETAINED_BYTES = 1 << 20,
	TAIL_CHUNK_BYTES = 64 * 1024,
};

struct ary_shared_frames *ary_shared_frames_create(struct ary_buf *frames)
{
	struct ary_shared_frames *shared = ARY_NEW(struct ary_shared_frames);

	atomic_init(&shared->refs, 1);
	shared->frames = *frames;
	*frames = (struct ary_buf){0};
	return shared;
}

void ary_shared_frames_unref(struct ary_shared_frames *shared)
{
	if (shared == NULL || atomic_fetch_sub(&shared->refs, 1) > 1)
		return;
	ary_buf_release(&shared->frames);
	ary_segment_unref(shared->tail.segment);
	free(shared);
}

bool ary_outbox_put(struct ary_outbox *outbox, struct ary_bytes frames)
{
	if (!ary_buf_append(&outbox->bytes, frames))
		return false;
	outbox->size += frames.size;
	return true;
}

bool ary_outbox_put_shared(struct ary_outbox *outbox, struct ary_shared_frames *shared)
{
	bool has_slot = outbox->shared_count < ARY_OUTBOX_SHARED_MAX;

	if (shared->tail.bytes == 0 &&
	    (shared->frames.size < ARY_SHARED_FRAMES_BYTES_MIN || !has_slot))
		return ary_outbox_put(outbox, ary_buf_view(&shared->frames));
	if (!has_slot)
		return false;
	atomic_fetch_add(&shared->refs, 1);
	outbox->shared[outbox->shared_count].ref = shared;
	outbox->shared[outbox->shared_count].at = outbox->bytes.size;
	outbox->shared_count++;
	outbox->size += shared->frames.size;
	return true;
}

static enum ary_status send_tail(const struct ary_shared_frames *shared, struct ary_link *link,
				 struct ary_error *err)
{
	const struct ary_segment_range *tail = &shared->tail;
	struct ary_buf chunk = {0};
	enum ary_status status = ARY_OK;

	for (uint64_t at = 0; status == ARY_OK && at < tail->bytes; at += TAIL_CHUNK_BYTES) {
		uint32_t size = (uint32_t)ary_min_u64(tail->bytes - at, TAIL_CHUNK_BYTES);

		status = ary_segment_read_line(tail->segment, tail->offset + at, size, &chunk, err);
		/* Check after the read: a new leader's entries must not go out under our term. */
		if (atomic_load(shared->log_generation) != shared->tail_generation)
			status = ary_fail(err, ARY_CANCELLED, "the log was truncated");
		if (status == ARY_OK)
			status = ary_link_send(link, chunk.data, size, err);
	}
	ary_buf_release(&chunk);
	return status;
}

enum ary_status ary_outbox_send(const struct ary_outbox *outbox, struct ary_link *link,
				struct ary_error *err)
{
	const uint8_t *bytes = outbox->bytes.data;
	enum ary_status status = ARY_OK;
	size_t sent = 0;

	for (size_t i = 0; status == ARY_OK && i < outbox->shared_count; i++) {
		const struct ary_shared_frames *shared = outbox->shared[i].ref;
		size_t at = outbox->shared[i].at;

		if (at > sent)
			status = ary_link_send(link, bytes + sent, at - sent, err);
		if (status == ARY_OK)
			status = ary_link_send(link, shared->frames.data, shared->frames.size, err);
		if (status == ARY_OK && shared->tail.bytes > 0)
			status = send_tail(shared, link, err);
		sent = at;
	}
	return status == ARY_OK && outbox->bytes.size > sent
		       ? ary_link_send(link, bytes + sent, outbox->bytes.size - sent, err)
		       : status;
}

void ary_outbox_clear(struct ary_outbox *outbox)
{
	while (outbox->shared_count > 0)
		ary_shared_frames_unref(outbox->shared[--outbox->shared_count].ref);
	if (outbox->bytes.capacity > ary_memory_fit(ARY_MEMORY_PEER_OUTBOX, BUFFER_RETAINED_BYTES))
		ary_buf_release(&outbox->bytes);
	outbox->bytes.size = 0;
	outbox->size = 0;
}

void ary_outbox_release(struct ary_outbox *outbox)
{
	ary_outbox_clear(outbox);
	ary_buf_release(&outbox->bytes);
}
