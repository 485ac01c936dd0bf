/* SPDX-License-Identifier: MIT */
#include "cluster/transport/outbox.h"

#include <stdlib.h>

#include "base/alloc.h"

enum {
	/* Shared frames below this size are copied into the outbox, which costs less than a
	 * separate send. */
	SHARED_BYTES_MIN = 16 * 1024,
	/* An outbox's buffer above this size is freed after its frames were sent. */
	BUFFER_RETAINED_BYTES = 1 << 20,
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
	if (shared->frames.size < SHARED_BYTES_MIN || outbox->shared_count == ARY_OUTBOX_SHARED_MAX)
		return ary_outbox_put(outbox, ary_buf_view(&shared->frames));
	atomic_fetch_add(&shared->refs, 1);
	outbox->shared[outbox->shared_count].ref = shared;
	outbox->shared[outbox->shared_count].at = outbox->bytes.size;
	outbox->shared_count++;
	outbox->size += shared->frames.size;
	return true;
}

enum ary_status ary_outbox_send(const struct ary_outbox *outbox, struct ary_link *link,
				struct ary_error *err)
{
	const uint8_t *bytes = outbox->bytes.data;
	enum ary_status status = ARY_OK;
	size_t sent = 0;

	for (size_t i = 0; status == ARY_OK && i < outbox->shared_count; i++) {
		const struct ary_buf *frames = &outbox->shared[i].ref->frames;
		size_t at = outbox->shared[i].at;

		if (at > sent)
			status = ary_link_send(link, bytes + sent, at - sent, err);
		if (status == ARY_OK)
			status = ary_link_send(link, frames->data, frames->size, err);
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
	if (outbox->bytes.capacity > BUFFER_RETAINED_BYTES)
		ary_buf_release(&outbox->bytes);
	outbox->bytes.size = 0;
	outbox->size = 0;
}

void ary_outbox_release(struct ary_outbox *outbox)
{
	ary_outbox_clear(outbox);
	ary_buf_release(&outbox->bytes);
}
