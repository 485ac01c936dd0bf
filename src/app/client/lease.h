/* SPDX-License-Identifier: MIT */
/* Client of a server's lock with a TTL, a lease (`?lock`). Each function sends one request. The
 * lock's text is JSON with a random ID, so each request may be repeated after a lost response.
 *
 * Threads: one. */
#ifndef ARY_APP_CLIENT_LEASE_H
#define ARY_APP_CLIENT_LEASE_H

#include <stdbool.h>
#include <stdint.h>

#include "app/transfer/transfer.h"
#include "base/bytes.h"
#include "base/status.h"

enum { ARY_LEASE_ID_BYTES = 33 };

/* The caller allocates this, sets the first fields, zeroes the others, and does not move it. */
struct ary_lease {
	struct ary_bytes key; /* borrowed; without or with `.lock` */
	uint64_t ttl_seconds;
	char id[ARY_LEASE_ID_BYTES];	    /* from ary_lease_make_id */
	bool (*should_stop)(void *context); /* as in struct ary_transfer_request */
	void *context;
	/* Set by the functions. The caller may change the timeout of `server`. */
	struct ary_endpoint server;
	struct ary_transfer transfer;
	uint64_t seq; /* the revision of the last acquisition or renewal */
	/* Private. */
	struct ary_buf path;
	size_t key_path_bytes; /* the part of `path` before the query */
};

/* Sets the `id` of LEASE. Fails like ary_random. */
ARY_MUST_CHECK enum ary_status ary_lease_make_id(struct ary_lease *lease, struct ary_error *err);

/* Prepares requests to CONFIG's `running_server`. Close only after OK. Fails like
 * ary_endpoint_open. */
ARY_MUST_CHECK enum ary_status ary_lease_open(const struct ary_config *config,
					      struct ary_lease *lease, struct ary_error *err);
void ary_lease_close(struct ary_lease *lease);

/* Acquires the lock, or renews it. Fails with LOCKED if another client holds it, or if the lock to
 * be renewed is gone. UNSUPPORTED: the server cannot renew locks. CORRUPT: the reply is not from
 * Aryavarth. Others as ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_lease_acquire(struct ary_lease *lease, struct ary_error *err);
ARY_MUST_CHECK enum ary_status ary_lease_renew(struct ary_lease *lease, struct ary_error *err);

/* Releases the lock. Fails with LOCKED if this client did not hold it, or like ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_lease_release(struct ary_lease *lease, struct ary_error *err);

/* Long poll: returns when nobody holds the lock, after SECONDS, or after a failure. */
void ary_lease_await(struct ary_lease *lease, unsigned seconds);

#endif
