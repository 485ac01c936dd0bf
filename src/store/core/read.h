/* SPDX-License-Identifier: MIT */
/* Warm reads: the read of a GET on an event loop, from the page cache. It reuses what earlier reads
 * have left: a cached value, or else their buffers.
 *
 * Each read verifies a checksum and decodes JSON, which rules out sendfile. The kernel's two
 * copies cost more than the decoding. A GET does not use mmap either: a page fault would block an
 * event loop, and may make 2 MiB resident for one short read.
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
	/* Returns the caller's copy of the value with SEQ, or NULL. The copy owns no buffer. Unless
	 * the value has expired, nothing is read, and the result borrows from the copy. May be
	 * NULL. */
	const struct ary_value *(*find)(void *context, uint64_t seq);
	void *context;
	struct ary_read_buffers *buffers; /* the value takes them; may be NULL */
};

/* As ary_store_get, but for event loops: fails with WOULD_BLOCK if the record is not in the page
 * cache. With what REUSE offers, a small value needs no allocation. */
ARY_MUST_CHECK enum ary_status ary_read_reuse_get(struct ary_store *store, struct ary_bytes key,
						  const struct ary_read_reuse *reuse,
						  struct ary_value *out, struct ary_error *err);

/* Whether ary_read_reuse_get has taken VALUE from `find`. */
static inline bool ary_read_reuse_is_borrowed(const struct ary_value *value)
{
	return value->line.data == NULL;
}

/* Moves the buffers of VALUE to BUFFERS, if they are small and BUFFERS has none. VALUE may only be
 * released afterwards. */
void ary_read_buffers_keep(struct ary_read_buffers *buffers, struct ary_value *value);

void ary_read_buffers_release(struct ary_read_buffers *buffers);

#endif
