/* SPDX-License-Identifier: MIT */
/* Streams the changes under a prefix from one server to another. A reader thread receives the
 * changes, and the caller's thread sends them. The buffer between the two threads holds a few MiB
 * at most. */
#ifndef ARY_APP_CLIENT_COPY_CHANGES_H
#define ARY_APP_CLIENT_COPY_CHANGES_H

#include <stdatomic.h>

#include "app/transfer/transfer.h"

struct ary_copy {
	const struct ary_endpoint *from; /* the source server */
	struct ary_bytes prefix;
	/* Copy the changes after this revision. ARY_SEQ_MAX: copy everything, and replace what the
	 * target has. */
	uint64_t after;
	/* The timeline of `after`; 0: unknown. If the source has another one, it sends everything.
	 * ary_copy_changes sets this to the timeline of `upto`. */
	uint64_t timeline;
	struct ary_endpoint *to;
	const char *path; /* request path of the POST to the server `to` */
	/* Results of ary_copy_changes, which another thread may read meanwhile. The counts add up
	 * over several runs. */
	_Atomic uint64_t upto;	/* after OK, the copy has all changes up to this seq */
	_Atomic uint64_t sets;	/* Set lines read */
	_Atomic uint64_t bytes; /* bytes sent */
};

/* Runs COPY. The caller has set all fields except the results. Fails like ary_transfer_run. Fails
 * with DENIED if the token may not read all keys under the prefix, because the copy is incomplete
 * then. */
ARY_MUST_CHECK enum ary_status ary_copy_changes(struct ary_copy *copy, struct ary_error *err);

/* Sets *OUT to the timeline of the latest revision of COPY's target. 0: the target states none.
 * Fails like ary_change_stream_get. */
ARY_MUST_CHECK enum ary_status ary_copy_target_timeline(const struct ary_copy *copy, uint64_t *out,
							struct ary_error *err);

#endif
