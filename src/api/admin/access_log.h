/* SPDX-License-Identifier: MIT */
/* The access log (--access-log): one line per request, in the format of all log messages
 * (base/diag.h).
 *
 * The lines of one event loop iteration are buffered and written together, because a write costs
 * more than formatting a line. Lines contain no values, and no headers except the request id. They
 * contain only the query parameters that the API knows, because a client may have put a password
 * into any other.
 * Threads: each object belongs to one thread. */
#ifndef ARY_API_ADMIN_ACCESS_LOG_H
#define ARY_API_ADMIN_ACCESS_LOG_H

#include <stddef.h>

#include "api/admin/request_stats.h"
#include "api/message/call.h"

/* A write of up to this size to a pipe is atomic, so the lines of several threads never mix. */
enum { ARY_ACCESS_LOG_BYTES = 4096 };

/* A buffer of lines. All zero: empty. */
struct ary_access_log {
	size_t size;
	char text[ARY_ACCESS_LOG_BYTES];
};

/* Appends to LOG the access log line for CALL, which has ended with OUTCOME. */
void ary_access_log_add(struct ary_access_log *log, const struct ary_call *call,
			const struct ary_outcome *outcome);

/* Writes a line for a client that was refused before it sent a request. CLIENT is its numeric
 * address (empty: unknown). */
void ary_access_log_refusal(const char *client, const char *reason);

/* Writes the buffered lines. */
void ary_access_log_flush(struct ary_access_log *log);

#endif
