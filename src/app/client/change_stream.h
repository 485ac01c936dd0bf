/* SPDX-License-Identifier: MIT */
/* The changes of a server, as GET /changes sends them: a line of JSON for each.
 *
 * Threads: one. Limits: a line has at most ARY_RECORD_LINE_BYTES_MAX bytes. */
#ifndef ARY_APP_CLIENT_CHANGE_STREAM_H
#define ARY_APP_CLIENT_CHANGE_STREAM_H

#include <stdbool.h>
#include <stdint.h>

#include "app/client/transfer.h"
#include "app/command.h"
#include "base/bytes.h"
#include "base/status.h"

/* Instead of a number: only changes that come after the request. */
#define ARY_CHANGE_NOW UINT64_MAX

/* Gets a LINE, newline included. False: no more lines are wanted. */
typedef bool (*ary_change_visit)(void *context, struct ary_bytes line);

/* Which changes to ask for. */
struct ary_change_query {
	struct ary_bytes prefix; /* borrowed */
	uint64_t after;		 /* number of the last change that is known; 0: all; or NOW */
	uint64_t store_id;	 /* number of the store that it is from; 0: any */
	bool follow;		 /* the reply has no end */
	/* called about once a second: whether no more are wanted; may be NULL */
	bool (*should_stop)(void);
	/* `undo` or `at`: asks for lines about the moment `when` instead; only `prefix` counts
	 * then. NULL: for changes */
	const char *history_param;
	struct ary_bytes when; /* borrowed */
};

/* A server and a connection to it. The caller allocates this and does not move it. */
struct ary_change_stream {
	struct ary_endpoint server;
	struct ary_transfer transfer;
	/* Private. */
	struct ary_buf path;
	struct ary_buf pending; /* the beginning of a line whose end has not arrived */
	ary_change_visit visit;
	void *context;
	bool (*should_stop)(void);
	bool is_history;	 /* the query is about the past */
	uint64_t lines;		 /* of this reply */
	bool complete;		 /* the last line was a Mark */
	bool is_partial;	 /* it said that some keys are missing */
	bool has_elsewhere;	 /* it said that other shards own some keys */
	enum ary_status stopped; /* why this side has ended the reply; OK: it has not */
};

/* Prepares requests to the server URL. Close OUT after OK only. Errors as ary_endpoint_open. */
ARY_MUST_CHECK enum ary_status ary_change_stream_open(const struct ary_config *config,
						      const char *url, uint64_t timeout_ms,
						      struct ary_change_stream *out,
						      struct ary_error *err);

/* Asks for the changes of QUERY and calls VISIT for each line. OK: the reply has ended behind a
 * Mark, as it should. CANCELLED: no more were wanted. CORRUPT: this is no reply of Aryavarth.
 * CONFLICT: the server has another store than that of QUERY.
 * IO: it broke off. Other errors as ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_change_stream_get(struct ary_change_stream *changes,
						     const struct ary_change_query *query,
						     ary_change_visit visit, void *context,
						     struct ary_error *err);

void ary_change_stream_close(struct ary_change_stream *changes);

/* Does all of that for one request to CONFIG's server. Prints errors, except one that made VISIT
 * return false, and warns if the reply left out keys that the token may not read, or that
 * other shards own. */
enum ary_exit ary_change_stream_read(const struct ary_config *config,
				     const struct ary_change_query *query, ary_change_visit visit,
				     void *context);

#endif
