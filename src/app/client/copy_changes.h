/* SPDX-License-Identifier: MIT */
/* Copies the changes below a prefix from one server to another while they arrive. One thread reads
 * them, and the caller's sends them. Between the two there are some MiB at most. */
#ifndef ARY_APP_CLIENT_COPY_CHANGES_H
#define ARY_APP_CLIENT_COPY_CHANGES_H

#include "app/client/transfer.h"

struct ary_copy {
	const struct ary_config *config; /* for TLS */
	const struct ary_endpoint *from; /* the server that has the changes */
	struct ary_bytes prefix;
	uint64_t after; /* copy what changed after this; ARY_SEQ_MAX: everything, in
				    * place of what is there */
	const struct ary_endpoint *to;
	const char *path; /* the target of the POST that gets the lines */
	/* The result. */
	uint64_t upto; /* the copy has all changes up to this seq */
	uint64_t sets; /* lines that set a value */
};

/* Carries out COPY, whose first fields the caller has set. Fails as ary_transfer_run. DENIED: the
 * token may not read all keys below the prefix, so the copy is not complete. */
ARY_MUST_CHECK enum ary_status ary_copy_changes(struct ary_copy *copy, struct ary_error *err);

#endif
