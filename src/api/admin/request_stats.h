/* SPDX-License-Identifier: MIT */
/* Counts the requests that one thread of http has answered, and how long they took.
 *
 * Each thread has an object of its own, so that a request pays for ordinary additions only. GET
 * /metrics sums them up.
 * Threads: count and set_connections belong to the thread of the object; any thread may read. */
#ifndef ARY_API_ADMIN_REQUEST_STATS_H
#define ARY_API_ADMIN_REQUEST_STATS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "api/api.h"
#include "base/histogram.h"

struct ary_request_stats;

/* How a request ended. */
struct ary_outcome {
	unsigned status;
	uint64_t bytes;	      /* of the body that is sent; ARY_BODY_SIZE_UNKNOWN: a stream */
	uint64_t duration_ns; /* from the arrival of the whole request until its reply was ready */
	bool is_partial;      /* it never arrived as a whole, so it has no duration */
	const char *client;   /* its numeric address; NULL or empty: unknown */
};

/* The status of a request whose client went before there was a reply. nginx uses it, too. */
enum { ARY_STATUS_CLIENT_GONE = 499 };

/* Adds an object for another thread. Returns borrowed until API is destroyed. */
struct ary_request_stats *ary_request_stats_add_thread(struct ary_api *api);

/* Counts CALL, which has ended with OUTCOME. */
void ary_request_stats_count(struct ary_request_stats *stats, const struct ary_call *call,
			     const struct ary_outcome *outcome);

/* Notes how many connections the thread has now. */
void ary_request_stats_set_connections(struct ary_request_stats *stats, uint64_t connections);

/* ---- For api/admin/metrics.c ---- */

/* The sum over all threads, beginning with FIRST. */
uint64_t ary_request_stats_connections(const struct ary_request_stats *first);

/* Adds what all threads, beginning with FIRST, have counted to OUT, which only the caller uses. */
void ary_request_stats_durations(const struct ary_request_stats *first, struct ary_histogram *out);

/* Called for each combination of a route (NULL: none was found), a method and a status. */
typedef void (*ary_request_stats_visit)(void *context, const struct ary_route *route,
					enum ary_method method, unsigned status, uint64_t count);

void ary_request_stats_each(const struct ary_request_stats *first, ary_request_stats_visit visit,
			    void *context);

/* Frees all objects from FIRST on. */
void ary_request_stats_destroy(struct ary_request_stats *first);

#endif
