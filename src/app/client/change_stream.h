/* SPDX-License-Identifier: MIT */
/* Client of a server's change feed (GET /changes), which sends one line of JSON per change. A
 * complete reply ends with a Mark line, which says up to which revision the client has all changes.
 *
 * Threads: one. Limits: a line has at most ARY_RECORD_LINE_BYTES_MAX bytes. A line of a history
 * query may have twice as many, for the two values of a diff. */
#ifndef ARY_APP_CLIENT_CHANGE_STREAM_H
#define ARY_APP_CLIENT_CHANGE_STREAM_H

#include <stdbool.h>
#include <stdint.h>

#include "app/transfer/transfer.h"
#include "app/command.h"
#include "base/bytes.h"
#include "base/status.h"
#include "change/change.h"

/* A special value for `after` in struct ary_change_query: asks only for the changes that are made
 * after the request. */
#define ARY_CHANGE_NOW UINT64_MAX

/* Called for each LINE, newline included. Returns false to stop the stream. */
typedef bool (*ary_change_visit)(void *context, struct ary_bytes line);

/* Which changes to ask for. */
struct ary_change_query {
	struct ary_bytes prefix; /* borrowed */
	/* get the changes after this revision; 0: all changes; ARY_CHANGE_NOW: only future ones */
	uint64_t after;
	uint64_t store_id; /* ID of the store that `after` belongs to; 0: any */
	/* That of the Mark with the revision `after`; 0: any. An older server does not check it. */
	uint64_t timeline;
	bool follow; /* watch: keep streaming new changes */
	/* Polled about once a second; returns true to cancel the request. May be NULL. */
	bool (*should_stop)(void);
	/* NULL for an ordinary change feed. For a history query, the name of its query parameter:
	 * "undo", "diff" or "at", with `when` as the value. A history query uses only `prefix` of
	 * the fields above. */
	const char *history_param;
	struct ary_bytes when; /* borrowed */
	const char *more; /* further parameters of a history query, each after an &; may be NULL */
	const char *feature; /* what the query needs that an older server may lack; may be NULL */
};

/* A connection to a server's change feed. The caller allocates this and does not move it. */
struct ary_change_stream {
	struct ary_endpoint server;
	struct ary_transfer transfer;
	struct ary_change mark;	 /* the last line, after a request has succeeded */
	bool is_after_heartbeat; /* the last line was empty */
	bool broke_off;		 /* the reply has ended before its Mark, and not by a timeout */
	/* Private. */
	struct ary_buf path;
	struct ary_buf pending; /* the start of a line whose newline has not arrived yet */
	ary_change_visit visit;
	void *context;
	bool (*should_stop)(void);
	bool is_history; /* the request is a history query */
	bool is_watch;
	bool is_after_reset;	 /* the last line was a Reset */
	unsigned restarts;	 /* how often a Reset has discarded lines of this reply */
	uint64_t lines;		 /* lines received in this reply */
	bool complete;		 /* the last line was a Mark */
	enum ary_status stopped; /* why this client aborted the reply; OK: it did not */
};

/* Prepares requests to the server URL. Close OUT only after OK. Fails like ary_endpoint_open. */
ARY_MUST_CHECK enum ary_status ary_change_stream_open(const struct ary_config *config,
						      const char *url, uint64_t timeout_ms,
						      struct ary_change_stream *out,
						      struct ary_error *err);

/* As ary_change_stream_open, with a copy of SERVER: its addresses, credentials and shard ID. */
ARY_MUST_CHECK enum ary_status ary_change_stream_open_at(const struct ary_endpoint *server,
							 struct ary_change_stream *out,
							 struct ary_error *err);

/* Requests the changes that QUERY selects, and calls VISIT (may be NULL) for each line. Returns OK
 * if the reply ended properly, with a Mark line. CANCELLED if VISIT or `should_stop` stopped the
 * reply. CORRUPT if the reply is not from Aryavarth. CONFLICT if the server's store ID is not that
 * of QUERY. IO if the reply broke off. FORGOTTEN if Resets keep restarting a reply that is no
 * watch. Other errors are those of ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_change_stream_get(struct ary_change_stream *changes,
						     const struct ary_change_query *query,
						     ary_change_visit visit, void *context,
						     struct ary_error *err);

void ary_change_stream_close(struct ary_change_stream *changes);

/* Warns of each excepted prefix that the last reply names. Returns whether there was any. */
bool ary_change_stream_warn_excepted(const struct ary_change_stream *changes);

/* Opens a stream to CONFIG's store, runs QUERY, and closes the stream. Prints any error. If VISIT
 * returns false, fails without a message. Warns if the reply left out keys that the token may not
 * read, or that other shards own. After a success, *MARK_OUT (may be NULL) has the final Mark. */
enum ary_exit ary_change_stream_read(const struct ary_config *config,
				     const struct ary_change_query *query, ary_change_visit visit,
				     void *context, struct ary_change *mark_out);

#endif
