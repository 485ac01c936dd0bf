/* SPDX-License-Identifier: MIT */
/* The body of a frame that is arriving. Only its start is read in advance. So the receiver can wait
 * for memory, read the rest straight into its final buffer, or skip it.
 *
 * Threads: the one that receives on the link. */
#ifndef ARY_CLUSTER_TRANSPORT_FRAME_BODY_H
#define ARY_CLUSTER_TRANSPORT_FRAME_BODY_H

#include <stdatomic.h>

#include "base/bytes.h"
#include "cluster/transport/wire.h"
#include "net/psk_link.h"

enum { ARY_FRAME_BODY_START_BYTES = 64 * 1024 };

struct ary_frame_body {
	/* The first ARY_FRAME_BODY_START_BYTES at most; borrowed. The receiver may remove the bytes
	 * that it has parsed. */
	struct ary_bytes start;
	size_t unread_bytes; /* how many more bytes follow on `link` */
	struct ary_link *link;
	/* Becomes true when the sender has a newer connection; borrowed. NULL: the frame is valid
	 * even then. */
	const _Atomic bool *is_superseded;
	enum ary_channel channel;
};

size_t ary_frame_body_size(const struct ary_frame_body *body);

/* Whether a newer connection has overtaken the frame, which must then be dropped. */
bool ary_frame_body_is_stale(const struct ary_frame_body *body);

/* Appends all of BODY to OUT. False: no memory, the link has broken, or BODY has become stale.
 * Drop the frame then. */
ARY_MUST_CHECK bool ary_frame_body_read(struct ary_frame_body *body, struct ary_buf *out);

/* Discards the unread bytes of BODY. False: the link has broken. */
ARY_MUST_CHECK bool ary_frame_body_skip(struct ary_frame_body *body);

#endif
