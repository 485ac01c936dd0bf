/* SPDX-License-Identifier: MIT */
/* A transfer: one blocking HTTP request and its reply, on a libcurl handle.
 *
 * A write is sent at most once. If a keep-alive connection turns out to be dead, libcurl would
 * resend the write, although the server may have applied it. A transfer reports an unknown outcome
 * instead. A connection that is closed before the request begins is not used.
 *
 * Failover: if the endpoint has several addresses, a request that fails at one is sent to the next,
 * to each at most once. A read goes on after no reply, or after a server error (5xx). A write
 * goes on only if it was never sent, or if Aryavarth replies that it has stored nothing. No request
 * goes on once its source or its sink has been called.
 *
 * History: a read also goes on after 410 `past-not-kept` from a node of a cluster. That node has
 * not failed. If no other node answers the read, the first 410 is its error.
 *
 * Overload: a read that gets 503 `overloaded` is sent again, until `timeout_ms` has passed.
 *
 * Pings: a frozen node accepts connections, and a slow request looks like one. So if there are
 * several addresses, one that has been silent for 5 seconds gets GET /livez, before a request and
 * during it. Without any reply in 3 seconds, the address has failed. Otherwise the request has the
 * whole timeout. If no address replies, the first silent one gets the whole timeout for its ping.
 *
 * Timeouts: the endpoint's `timeout_ms` limits the whole request. If a body is streamed (from a
 * source callback, or to a sink callback) or is long, `timeout_ms` limits the time without progress
 * instead. Time spent in these callbacks does not count. A cluster on slow links may need a minute
 * to commit such a body. So unless the user has set --timeout-ms, such a write goes on for up to
 * two minutes without progress, while the node answers pings. A request that is silent while it
 * works can have its progress found out by other means (`has_advanced`).
 *
 * Threads: one for each transfer.
 * Limits: at most 64 KiB of a reply are buffered; a reply that goes to a sink has no limit. */
#ifndef ARY_APP_TRANSFER_TRANSFER_H
#define ARY_APP_TRANSFER_TRANSFER_H

#include <curl/curl.h>
#include <stdbool.h>
#include <stdint.h>

#include "api/message/call.h"
#include "api/reply/reply.h"
#include "app/transfer/credentials.h"
#include "app/transfer/endpoint.h"
#include "base/bytes.h"
#include "base/status.h"

/* Receives the body of a 200 reply, chunk by chunk. Returns false to abort the transfer. */
typedef bool (*ary_transfer_sink)(void *context, struct ary_bytes bytes);

/* The sink that appends the whole body to CONTEXT, a struct ary_buf. */
static inline bool ary_transfer_append(void *context, struct ary_bytes bytes)
{
	return ary_buf_append(context, bytes);
}

/* Supplies a streamed request body: writes at most SIZE bytes to OUT, and sets *SIZE_OUT to their
 * number; 0 ends the body. Returns false if the bytes cannot be read, which aborts the request. */
typedef bool (*ary_transfer_source)(void *context, void *out, size_t size, size_t *size_out);

/* What to send. Everything is borrowed until the transfer ends. */
struct ary_transfer_request {
	enum ary_method method;	    /* GET, PUT, DELETE or POST */
	const char *path;	    /* appended to the base URL; percent-encoded */
	struct ary_bytes body;	    /* not of a GET */
	ary_transfer_source source; /* streams more body after `body`; may be NULL */
	void *source_context;
	struct ary_bytes type;	/* Content-Type of the body; empty: none */
	const char *fields[2];	/* more header lines; may be NULL */
	ary_transfer_sink sink; /* may be NULL */
	void *sink_context;
	/* Polled about once a second with `sink_context`. Returns true to abort the transfer. May
	 * be NULL. */
	bool (*should_stop)(void *context);
	/* With `is_slow`: polled with `sink_context` after each third of the timeout in silence.
	 * Returns whether the server has made progress with the request. May be NULL. */
	bool (*has_advanced)(void *context);
	/* no failover: the request is about the node that has got the last request */
	bool is_pinned;
	bool is_slow; /* pings prolong this write, whatever its size and its timeout */
};

/* A libcurl handle and the result of its last request. The caller allocates this, zeroed, and does
 * not move it during a transfer. */
struct ary_transfer {
	CURL *curl;
	const struct ary_endpoint *server;
	struct ary_transfer_request request;
	/* The reply. */
	unsigned status;	      /* HTTP status; 0: no reply */
	uint64_t retry_after_seconds; /* from Retry-After; 0: none */
	/* the start of the reply body, unless the request's `sink` callback got the body */
	struct ary_buf body;
	struct ary_reply reply; /* `body`, parsed */
	uint64_t sink_bytes;
	/* the callback that supplies the request body failed, so a PUT stored nothing */
	bool source_failed;
	bool was_stopped;     /* the request's `should_stop` has returned true */
	bool was_reset;	      /* receiving failed, as it does after a TCP reset */
	bool has_stalled;     /* the inactivity timeout has ended the request */
	bool has_node_failed; /* the node has failed, not the request: another might do better */
	/* Private. */
	struct ary_credentials credentials;
	CURLcode result;
	uint64_t progress_bytes; /* sent plus received, at the last progress check */
	/* The inactivity timeout counts from this time: when bytes last moved, or when a callback
	 * last returned. */
	uint64_t progress_ms;
	uint64_t ping_ms;     /* the timeout of the pings during this attempt; 0: there are none */
	uint64_t pinged_ms;   /* when the last of them ended; 0: none has */
	uint64_t polled_ms;   /* when the request's `has_advanced` last returned */
	bool has_missed_ping; /* it got no reply, and no byte has moved since */
	bool is_frozen;	      /* a missed ping has ended the attempt */
	bool is_unresolved;   /* the attempt has timed out in its DNS lookup */
	struct ary_transfer *pinger; /* owned; sends those pings. May be NULL */
	bool has_streamed;	     /* the request's source or sink has been called */
	struct curl_slist *fields;
	unsigned times_sent;
	int stand_in;	  /* a socket that waits to be replaced by the endpoint's; -1: none */
	size_t body_sent; /* bytes of `request.body` sent so far; used only with `request.source` */
	bool is_truncated; /* the reply was too long for `body` */
	char reason[CURL_ERROR_SIZE];
};

/* Sends REQUEST to SERVER (borrowed until release) and waits for the reply. Returns:
 * - OK for a success reply.
 * - For an error reply, the status that ary_reply_failure derives from it.
 * - UNCERTAIN or IO if there is no reply, or one that Aryavarth never sends. UNCERTAIN means that a
 *   write may have been applied.
 * - NO_MEMORY, which means that nothing was sent.
 * The text of ERR names the server's address. If no connection could be made, or no reply came in
 * time, `os_errno` of ERR says so. A failover changes the current address of SERVER. */
ARY_MUST_CHECK enum ary_status ary_transfer_run(struct ary_transfer *transfer,
						struct ary_endpoint *server,
						const struct ary_transfer_request *request,
						struct ary_error *err);

/* Returns how long a request may wait for frozen addresses of SERVER before it is sent. */
uint64_t ary_transfer_failover_ms(const struct ary_endpoint *server);

/* Whether the reply is recognizably from Aryavarth. A value is recognized by its numeric ETag or
 * our Content-Security-Policy, and an error by its problem type. For a GET, the result is valid as
 * soon as the sink gets its first byte. */
bool ary_transfer_is_ours(const struct ary_transfer *transfer);

/* Whether the connection was closed or reset before the end of the reply. */
bool ary_transfer_broke_off(const struct ary_transfer *transfer);

/* Returns the revision in the reply's ETag; 0: there is none. */
uint64_t ary_transfer_etag(const struct ary_transfer *transfer);

/* Whether the reply is from a node of a cluster. */
bool ary_transfer_is_from_cluster(const struct ary_transfer *transfer);

/* The header NAME of the reply, or "". Returns borrowed until the next request. */
const char *ary_transfer_header(const struct ary_transfer *transfer, const char *name);

#define ARY_OTHER_SERVER "another web server answers at this address, not Aryavarth"

/* If a failed request was answered by some other web server, not by Aryavarth, appends that fact to
 * ERR and returns true. */
bool ary_transfer_note_foreign(const struct ary_transfer *transfer, struct ary_error *err);

void ary_transfer_release(struct ary_transfer *transfer);

#endif
