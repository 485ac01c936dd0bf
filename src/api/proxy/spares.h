/* SPDX-License-Identifier: MIT */
/* A free list of upstream requests, with their buffers, so that a new request needs no allocation.
 * An upstream client embeds each request at the start of a struct of its own.
 * Threads: any.
 * Limits: ARY_SPARES_MAX requests, whose buffers have at most ARY_SPARE_BYTES_MAX bytes each. */
#ifndef ARY_API_PROXY_SPARES_H
#define ARY_API_PROXY_SPARES_H

#include "api/proxy/upstream.h"
#include "env/thread.h"

enum { ARY_SPARES_MAX = 128, ARY_SPARE_BYTES_MAX = 2048 };

struct ary_spares {
	size_t size;	       /* of the struct that embeds a request */
	struct ary_mutex lock; /* guards the rest */
	size_t count;
	struct ary_upstream_request *requests[ARY_SPARES_MAX];
};

void ary_spares_init(struct ary_spares *spares, size_t size);
void ary_spares_release(struct ary_spares *spares);

/* Returns an owned request whose buffers are empty. All else in its struct is zero. NULL: out of
 * memory. */
ARY_MUST_CHECK struct ary_upstream_request *ary_spares_get(struct ary_spares *spares);

/* Takes REQUEST, which came from ary_spares_get. */
void ary_spares_put(struct ary_spares *spares, struct ary_upstream_request *request);

#endif
