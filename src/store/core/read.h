/* SPDX-License-Identifier: MIT */
/* The read of a GET on an event loop. It reuses what earlier reads have left: a cached reply, or
 * else their buffers. So a warm read of a small value allocates nothing.
 *
 * Threads: any. */
#ifndef ARY_STORE_CORE_READ_H
#define ARY_STORE_CORE_READ_H

#include "store/store.h"

/* The most memory that a struct ary_read_buffers keeps. */
enum { ARY_READ_BUFFERS_BYTES_MAX = 4096 };

/* The owned buffers of a released value, for the next read. All zero: there are none. */
struct ary_read_buffers {
	struct ary_buf line;
	struct ary_buf scratch;
};

struct ary_read_reuse {
	/* Says whether the caller has cached the value already. If so, nothing is read, and the
	 * result has only the seq. Not called for a value with a TTL. May be NULL. */
	ary_store_holds holds;
	void *context;
	struct ary_read_buffers *buffers; /* the value takes them; may be NULL */
};

/* As ary_store_get_cached, with what REUSE offers. */
ARY_MUST_CHECK enum ary_status ary_read_reusing(struct ary_store *store, struct ary_bytes key,
						const struct ary_read_reuse *reuse,
						struct ary_value *out, struct ary_error *err);

/* Moves the buffers of VALUE to BUFFERS, if they are small and BUFFERS has none. VALUE may only be
 * released afterwards. */
void ary_read_buffers_keep(struct ary_read_buffers *buffers, struct ary_value *value);

void ary_read_buffers_release(struct ary_read_buffers *buffers);

#endif
