/* SPDX-License-Identifier: MIT */
/* The queue of frames that wait to be sent to one peer. Large frames for several peers are not
 * copied: the outboxes share them by reference count. Entries that do not fit in memory are
 * streamed from the log while they are sent.
 *
 * Threads: one at a time for an outbox, any for shared frames. */
#ifndef ARY_CLUSTER_TRANSPORT_OUTBOX_H
#define ARY_CLUSTER_TRANSPORT_OUTBOX_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "log/segment.h"
#include "net/psk_link.h"

/* A reference-counted, immutable buffer of whole frames. */
struct ary_shared_frames {
	_Atomic unsigned refs;
	struct ary_buf frames;
	struct ary_segment_range tail; /* the end of the last frame, if that is not in `frames` */
	/* `tail` is valid while *`log_generation` (borrowed) equals `tail_generation`. */
	const _Atomic uint64_t *log_generation;
	uint64_t tail_generation;
};

/* Shared frames below this size are copied into the outbox, which costs less than a separate
 * send. */
enum { ARY_SHARED_FRAMES_BYTES_MIN = 16 * 1024 };

/* Moves the bytes of FRAMES into a new reference-counted buffer, which the outboxes of several
 * peers can share. FRAMES is empty afterwards. Returns owned. */
struct ary_shared_frames *ary_shared_frames_create(struct ary_buf *frames);
/* Drops one reference to SHARED (NULL is fine). */
void ary_shared_frames_unref(struct ary_shared_frames *shared);

enum { ARY_OUTBOX_SHARED_MAX = 64 };

/* An all-zero outbox is valid and empty. */
struct ary_outbox {
	size_t size;	      /* all queued bytes in memory, shared frames included */
	struct ary_buf bytes; /* the queued frames that are for this peer only, or were copied in */
	struct {
		/* a reference to frames that several peers get; owned */
		struct ary_shared_frames *ref;
		size_t at; /* `ref` is sent after this many of `bytes` */
	} shared[ARY_OUTBOX_SHARED_MAX];
	size_t shared_count;
};

/* These two functions append frames to OUTBOX. They return false, and change nothing, if out of
 * memory or, for frames with a `tail`, out of slots. */
ARY_MUST_CHECK bool ary_outbox_put(struct ary_outbox *outbox, struct ary_bytes frames);
ARY_MUST_CHECK bool ary_outbox_put_shared(struct ary_outbox *outbox,
					  struct ary_shared_frames *shared);

/* Sends all queued frames on LINK, in order. CANCELLED: the log was truncated under a `tail`. After
 * any failure a frame may be incomplete, so close LINK. */
ARY_MUST_CHECK enum ary_status ary_outbox_send(const struct ary_outbox *outbox,
					       struct ary_link *link, struct ary_error *err);

/* Empties OUTBOX, and retains a small buffer for reuse. */
void ary_outbox_clear(struct ary_outbox *outbox);

void ary_outbox_release(struct ary_outbox *outbox);

#endif
