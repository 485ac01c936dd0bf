/* SPDX-License-Identifier: MIT */
#include "cluster/transport/frame_body.h"

#include "base/number.h"

enum { SKIP_BYTES = 4096 };

size_t ary_frame_body_size(const struct ary_frame_body *body)
{
	return body->start.size + body->unread_bytes;
}

bool ary_frame_body_is_stale(const struct ary_frame_body *body)
{
	return body->is_superseded != NULL && atomic_load(body->is_superseded);
}

bool ary_frame_body_read(struct ary_frame_body *body, struct ary_buf *out)
{
	if (!ary_buf_reserve(out, ary_frame_body_size(body)) || !ary_buf_append(out, body->start))
		return false;
	if (body->unread_bytes > 0 &&
	    ary_link_receive(body->link, out->data + out->size, body->unread_bytes, NULL) != ARY_OK)
		return false;
	out->size += body->unread_bytes;
	body->unread_bytes = 0;
	return !ary_frame_body_is_stale(body);
}

bool ary_frame_body_skip(struct ary_frame_body *body)
{
	while (body->unread_bytes > 0) {
		uint8_t bytes[SKIP_BYTES];
		size_t size = (size_t)ary_min_u64(body->unread_bytes, sizeof(bytes));

		if (ary_link_receive(body->link, bytes, size, NULL) != ARY_OK)
			return false;
		body->unread_bytes -= size;
	}
	return true;
}
