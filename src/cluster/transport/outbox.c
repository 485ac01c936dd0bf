/* SPDX-License-Identifier: MIT */
#include "cluster/transport/outbox.h"

#include <stdlib.h>

#include "base/alloc.h"

enum {
	/* It costs less to copy smaller parcels than to send them alone. */
	PARCEL_BYTES_MIN = 16 * 1024,
	/* Larger buffers are not kept after they were sent. */
	BUFFER_KEPT_BYTES = 1 << 20,
};

struct ary_parcel *ary_parcel_create(struct ary_buf *frames)
{
	struct ary_parcel *parcel = ARY_NEW(struct ary_parcel);

	atomic_init(&parcel->refs, 1);
	parcel->frames = *frames;
	*frames = (struct ary_buf){0};
	return parcel;
}

void ary_parcel_unref(struct ary_parcel *parcel)
{
	if (parcel == NULL || atomic_fetch_sub(&parcel->refs, 1) > 1)
		return;
	ary_buf_release(&parcel->frames);
	free(parcel);
}

bool ary_outbox_put(struct ary_outbox *outbox, struct ary_bytes frames)
{
	if (!ary_buf_append(&outbox->bytes, frames))
		return false;
	outbox->size += frames.size;
	return true;
}

bool ary_outbox_put_parcel(struct ary_outbox *outbox, struct ary_parcel *parcel)
{
	if (parcel->frames.size < PARCEL_BYTES_MIN ||
	    outbox->parcel_count == ARY_OUTBOX_PARCELS_MAX)
		return ary_outbox_put(outbox, ary_buf_view(&parcel->frames));
	atomic_fetch_add(&parcel->refs, 1);
	outbox->parcels[outbox->parcel_count].parcel = parcel;
	outbox->parcels[outbox->parcel_count].at = outbox->bytes.size;
	outbox->parcel_count++;
	outbox->size += parcel->frames.size;
	return true;
}

enum ary_status ary_outbox_send(const struct ary_outbox *outbox, struct ary_link *link,
				struct ary_error *err)
{
	const uint8_t *bytes = outbox->bytes.data;
	enum ary_status status = ARY_OK;
	size_t sent = 0;

	for (size_t i = 0; status == ARY_OK && i < outbox->parcel_count; i++) {
		const struct ary_buf *frames = &outbox->parcels[i].parcel->frames;
		size_t at = outbox->parcels[i].at;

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
	while (outbox->parcel_count > 0)
		ary_parcel_unref(outbox->parcels[--outbox->parcel_count].parcel);
	if (outbox->bytes.capacity > BUFFER_KEPT_BYTES)
		ary_buf_release(&outbox->bytes);
	outbox->bytes.size = 0;
	outbox->size = 0;
}

void ary_outbox_release(struct ary_outbox *outbox)
{
	ary_outbox_clear(outbox);
	ary_buf_release(&outbox->bytes);
}
