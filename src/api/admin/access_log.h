/* SPDX-License-Identifier: MIT */
/* A line for each request (--access-log), in the form of all messages of the server (base/diag.h).
 *
 * The lines of one turn of a loop are written together, because a write costs more than a line.
 * They hold no values and no header fields except the request id. Of the query they hold only the
 * parameters that the API knows, because a client may have put a password into any other.
 * Threads: each object belongs to one. */
#ifndef ARY_API_ADMIN_ACCESS_LOG_H
#define ARY_API_ADMIN_ACCESS_LOG_H

#include <stddef.h>

#include "api/admin/request_stats.h"
#include "api/message/call.h"

/* A pipe takes this much at once, so that the lines of several threads never mix. */
enum { ARY_ACCESS_LOG_BYTES = 4096 };

/* All zero: empty. */
struct ary_access_log {
	size_t size;
	char text[ARY_ACCESS_LOG_BYTES];
};

/* Adds the line of CALL, which has ended with OUTCOME. */
void ary_access_log_add(struct ary_access_log *log, const struct ary_call *call,
			const struct ary_outcome *outcome);

/* Writes a line for the client with the numeric address CLIENT (empty: unknown), who was refused
 * before there was a request. */
void ary_access_log_refusal(const char *client, const char *reason);

/* Writes the lines that were added. */
void ary_access_log_flush(struct ary_access_log *log);

#endif
