/* SPDX-License-Identifier: MIT */
/* What waits to be sent to another machine. Large frames that go to several machines are parcels,
 * of which all have the same copy.
 *
 * Threads: one at a time for an outbox, any for a parcel. */
#ifndef ARY_CLUSTER_TRANSPORT_OUTBOX_H
#define ARY_CLUSTER_TRANSPORT_OUTBOX_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "net/psk_link.h"

/* Whole frames, which do not change any more. */
struct ary_shared_frames {
	_Atomic unsigned refs;
	struct ary_buf frames;
};

/* Returns owned: a parcel with FRAMES (taken), which are empty then. */
struct ary_shared_frames *ary_shared_frames_create(struct ary_buf *frames);
/* Takes PARCEL (NULL is fine). */
void ary_shared_frames_unref(struct ary_shared_frames *shared);

enum { ARY_OUTBOX_SHARED_MAX = 64 };

/* All zero: empty. */
struct ary_outbox {
	size_t size;	      /* of all that waits */
	struct ary_buf bytes; /* all but the parcels */
	struct {
		struct ary_shared_frames *ref; /* owned */
		size_t at;		       /* so many of `bytes` come before it */
	} shared[ARY_OUTBOX_SHARED_MAX];
	size_t shared_count;
};

/* Add frames at the end. False: no memory; nothing has changed. */
ARY_MUST_CHECK bool ary_outbox_put(struct ary_outbox *outbox, struct ary_bytes frames);
ARY_MUST_CHECK bool ary_outbox_put_shared(struct ary_outbox *outbox,
					  struct ary_shared_frames *shared);

/* Sends all that waits. */
ARY_MUST_CHECK enum ary_status ary_outbox_send(const struct ary_outbox *outbox,
					       struct ary_link *link, struct ary_error *err);

/* Empties OUTBOX, and keeps a little memory for what comes next. */
void ary_outbox_clear(struct ary_outbox *outbox);

void ary_outbox_release(struct ary_outbox *outbox);

#endif
