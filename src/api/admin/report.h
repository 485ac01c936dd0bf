/* SPDX-License-Identifier: MIT */
/* Writes and parses the JSON of reports and listings. The server writes it, and the client commands
 * parse it. Both sides are here, so that the member names are defined in one place.
 *
 * The parsers do not trust their input: a number that is missing, or has another type, counts as 0.
 * Threads: any. Limits: the caller must limit the size of the input. */
#ifndef ARY_API_ADMIN_REPORT_H
#define ARY_API_ADMIN_REPORT_H

#include <stdbool.h>

#include "api/message/response.h"
#include "api/reply/reply.h"
#include "base/bytes.h"
#include "base/status.h"
#include "cluster/cluster.h"
#include "store/store.h"

/* The statistics that only a server has. */
struct ary_report_server {
	uint64_t flight_bytes; /* what requests in flight hold */
	bool has_history;      /* the client has asked whether history was dropped early */
	bool has_memory;
	bool has_traffic;
	json_t *traffic; /* see api/admin/traffic.h; NULL with `has_traffic`: memory ran out */
	bool has_issuers;
	json_t *jwt; /* see api/auth/describe.h; NULL with `has_issuers`: memory ran out */
};

/* Writes STATS and the program's VERSION as the JSON body of RESPONSE. SERVER is NULL if the caller
 * is not a server. Takes its `traffic` and `jwt`. */
void ary_report_write_stats(struct ary_response *response, const char *version,
			    const struct ary_stats *stats, const struct ary_report_server *server);

/* Makes RESPONSE a reply with the HTTP status STATUS, and with REPORT as its body. */
void ary_report_write_compaction(struct ary_response *response, unsigned status,
				 const struct ary_compaction_report *report);

/* Returns the role of member PEER: "leader", "follower", "copy" (a learner), "joining" (still
 * copying or catching up) or "removed". REMOVED is empty, or the address of a node that has just
 * been removed. STATE may still list that node, like one that is joining. */
const char *ary_report_role(const struct ary_cluster_state *state, size_t peer,
			    struct ary_bytes removed);

/* Returns how many records member PEER is behind the leader; -1: unknown. */
int64_t ary_report_lag(const struct ary_cluster_state *state, size_t peer);

/* Whether MEMBER is connected, and its clock skew is large enough for a warning. */
bool ary_report_has_clock_skew(const struct ary_cluster_member *member);

/* What each member has only on request: `copying`, and `room`. */
enum ary_report_detail { ARY_REPORT_PROGRESS = 1, ARY_REPORT_ROOM = 2 };

/* Writes the cluster's STATE as the JSON body of RESPONSE. For REMOVED, see ary_report_role.
 * DETAILS has bits of enum ary_report_detail. */
void ary_report_write_cluster(struct ary_response *response, const struct ary_cluster_state *state,
			      struct ary_bytes removed, unsigned details);

/* Reads the response to POST or GET /compact. CORRUPT if REPLY is not a JSON object, or has no
 * state. */
ARY_MUST_CHECK enum ary_status ary_report_read_compaction(const struct ary_reply *reply,
							  struct ary_compaction_report *out,
							  struct ary_error *err);

/* Reads the response to GET /stats. CORRUPT if REPLY is not a JSON object, or has no key count. */
ARY_MUST_CHECK enum ary_status ary_report_read_stats(const struct ary_reply *reply,
						     struct ary_stats *out, struct ary_error *err);

/* Reads the response to GET /cluster: the members and their progress, the leader, and the node
 * that answered. `leader` and `self` are SIZE_MAX if REPLY does not name them. CORRUPT if REPLY is
 * not a JSON object, or has no members. */
ARY_MUST_CHECK enum ary_status ary_report_read_cluster(const struct ary_reply *reply,
						       struct ary_cluster_state *out,
						       struct ary_error *err);

/* Parses BODY, a page of GET /keys as application/x-ndjson, and calls VISIT for each key. Empties
 * *NEXT_OUT, and then stores the token of the next page in it, unless this is the last page.
 * CORRUPT if a line does not belong in a page, or the last line is missing. CANCELLED if VISIT
 * returned false. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_report_read_page(struct ary_bytes body, ary_store_visit visit,
						    void *context, struct ary_buf *next_out,
						    struct ary_error *err);

/* Parses BODY, a page of GET /keys/KEY?history, and appends a line to OUT for each version.
 * *NEXT_OUT gets the token of the next page, and is empty after the last page. Fails with CORRUPT
 * if BODY is not such a page, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_report_read_versions(struct ary_bytes body, struct ary_buf *out,
							struct ary_buf *next_out,
							struct ary_error *err);

#endif
