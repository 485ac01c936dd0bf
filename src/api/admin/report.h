/* SPDX-License-Identifier: MIT */
/* The JSON of reports and listings, which servers write and the commands of clients read. Both
 * sides are here, so that the names of members are known in one place.
 *
 * Readers do not trust the input: a number that is missing, or has another type, counts as 0.
 * Threads: any. Limits: none of its own; the caller limits the bytes. */
#ifndef ARY_API_ADMIN_REPORT_H
#define ARY_API_ADMIN_REPORT_H

#include <stdbool.h>

#include "api/message/response.h"
#include "base/bytes.h"
#include "base/status.h"
#include "cluster/cluster.h"
#include "store/store.h"

/* Makes STATS the body of RESPONSE, with the VERSION of the program. FLIGHT_BYTES is a figure that
 * only a server has: the bytes that its requests hold. NULL: this is not a server. */
void ary_report_write_stats(struct ary_response *response, const char *version,
			    const struct ary_stats *stats, const uint64_t *flight_bytes);

/* Makes REPORT the body of RESPONSE, whose status is STATUS. */
void ary_report_write_compaction(struct ary_response *response, unsigned status,
				 const struct ary_compaction_report *report);

/* The role of the member at PEER: leader, follower, or copy, or joining while it catches
 * up. */
const char *ary_report_role(const struct ary_cluster_state *state, size_t peer);

/* How many records the machine at PEER lacks; -1: that is not known. */
int64_t ary_report_lag(const struct ary_cluster_state *state, size_t peer);

/* Whether MEMBER is there, and its clock differs so much that somebody should know it. */
bool ary_report_has_clock_skew(const struct ary_cluster_member *member);

/* Makes STATE the body of RESPONSE. */
void ary_report_write_cluster(struct ary_response *response, const struct ary_cluster_state *state);

/* Finds out why a request failed, from the HTTP status and the body of the response. Fills ERR with
 * the title and the detail of the problem, or with the HTTP status if there is no title. Returns
 * the status of the failure, never OK:
 * - a problem of this server: as ary_problem_status
 * - any other 503: BUSY
 * - any other 5xx, if IS_WRITE: UNCERTAIN, because a proxy may have lost only the response
 * - anything else: IO */
enum ary_status ary_report_read_failure(unsigned http_status, struct ary_bytes body, bool is_write,
					struct ary_error *err);

/* The line that BODY, a problem, is about; 0: none. */
uint64_t ary_report_failed_line(struct ary_bytes body);

/* Whether BODY says what became of lines that were sent to POST /changes. *CONFLICTS_OUT: how many
 * of them changed nothing, because of their `if_seq`. */
bool ary_report_is_import(struct ary_bytes body, uint64_t *conflicts_out);

/* Reads the report in a response to POST or GET /compact. CORRUPT: BODY is not a JSON object, or
 * has no state. */
ARY_MUST_CHECK enum ary_status ary_report_read_compaction(struct ary_bytes body,
							  struct ary_compaction_report *out,
							  struct ary_error *err);

/* Reads the figures of GET /stats. CORRUPT: BODY is not a JSON object, or has no number of keys. */
ARY_MUST_CHECK enum ary_status ary_report_read_stats(struct ary_bytes body, struct ary_stats *out,
						     struct ary_error *err);

/* Reads who and how far the machines of GET /cluster are, the leader, and which one has answered
 * (SIZE_MAX: it does not say). CORRUPT: BODY is not a JSON object, or has no machines. */
ARY_MUST_CHECK enum ary_status ary_report_read_cluster(struct ary_bytes body,
						       struct ary_cluster_state *out,
						       struct ary_error *err);

/* Reads BODY, a page of GET /keys as application/x-ndjson, and calls VISIT for each key. *NEXT_OUT
 * is emptied first. Then it gets the token of the next page, or stays empty if this is the last
 * page. CORRUPT: a line does not belong in a page, or the last line is missing. CANCELLED: VISIT
 * returned false. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_report_read_page(struct ary_bytes body, ary_store_visit visit,
						    void *context, struct ary_buf *next_out,
						    struct ary_error *err);

/* Reads BODY, a page of GET /keys/KEY?history, and appends a line to OUT for each version.
 * *NEXT_OUT is as for ary_report_read_page. CORRUPT: BODY is no such page. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_report_read_versions(struct ary_bytes body, struct ary_buf *out,
							struct ary_buf *next_out,
							struct ary_error *err);

#endif
