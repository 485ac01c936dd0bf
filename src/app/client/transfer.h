/* SPDX-License-Identifier: MIT */
/* One HTTP request to a server and its reply, on a libcurl handle. In src/, only app may include
 * <curl/curl.h>.
 *
 * A write is sent at most once. If a kept connection turns out to be dead, libcurl would send the
 * write again, although nobody knows whether the server has carried it out. A transfer reports that
 * the outcome is unknown instead.
 *
 * Timeouts: the server's `timeout_ms` limits a whole request. If the request has a source, a sink
 * or a long body, it limits the longest time without progress instead. The time that the source and
 * the sink take does not count.
 *
 * Threads: one for each transfer.
 * Limits: 64 KiB of a reply are kept; what goes to a sink has no limit. */
#ifndef ARY_APP_CLIENT_TRANSFER_H
#define ARY_APP_CLIENT_TRANSFER_H

#include <curl/curl.h>
#include <stdbool.h>
#include <stdint.h>

#include "api/message/call.h"
#include "app/options/config.h"
#include "app/options/server_url.h"
#include "base/bytes.h"
#include "base/status.h"

/* The server that gets the requests. */
struct ary_endpoint {
	struct ary_server_url url;
	uint64_t timeout_ms;		 /* of one request */
	const struct ary_config *config; /* for TLS */
	bool direct;			 /* do not use the proxies that the environment names */
};

/* Prepares libcurl and fills OUT; `direct` is false until the caller sets it. CONFIG (borrowed
 * until close) has the files for TLS. Close OUT after OK only. INVALID: as ary_server_url_parse.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_endpoint_open(const struct ary_config *config, const char *url,
						 uint64_t timeout_ms, struct ary_endpoint *out,
						 struct ary_error *err);
void ary_endpoint_close(struct ary_endpoint *server);

/* Gets the body of a 200 reply as it arrives, piece by piece. False: no more of it is wanted. */
typedef bool (*ary_transfer_sink)(void *context, struct ary_bytes bytes);

/* Writes the next bytes of a body to OUT, at most SIZE of them, and sets *SIZE_OUT to their number;
 * 0 is the end of the body. False: the bytes cannot be read, and the request is aborted. */
typedef bool (*ary_transfer_source)(void *context, void *out, size_t size, size_t *size_out);

/* What to send. Everything is borrowed until the transfer ends. */
struct ary_transfer_request {
	enum ary_method method;	    /* GET, PUT, DELETE or POST */
	const char *path;	    /* what follows the server's base, encoded */
	struct ary_bytes body;	    /* of a PUT */
	ary_transfer_source source; /* gives the rest of the body, of any length; may be NULL */
	void *source_context;
	struct ary_bytes type;	/* Content-Type of the body; empty: none */
	const char *fields[2];	/* more header lines; may be NULL */
	ary_transfer_sink sink; /* may be NULL */
	void *sink_context;
	/* called about once a second, only with a sink: whether to end the transfer; gets
	 * `sink_context`; may be NULL */
	bool (*should_stop)(void *context);
};

/* The caller allocates this, all zero at the start, and does not move it during a transfer. */
struct ary_transfer {
	CURL *curl;
	const struct ary_endpoint *server;
	struct ary_transfer_request request;
	/* The reply. */
	unsigned status;	      /* 0: there is none */
	uint64_t retry_after_seconds; /* from Retry-After; 0: none */
	struct ary_buf body;	      /* its beginning, without what went to a sink */
	uint64_t sink_bytes;
	bool source_failed; /* so the server has done nothing */
	/* Private. */
	uint64_t progress_bytes; /* sent and received at the last look */
	uint64_t progress_ms;	 /* when bytes moved last, or source or sink returned */
	bool has_stalled;
	struct curl_slist *fields;
	unsigned times_sent;
	size_t body_sent;  /* how much of the request's `body`, if it has a source */
	bool is_truncated; /* the reply is longer than `body` */
	char reason[CURL_ERROR_SIZE];
};

/* Sends REQUEST to SERVER (borrowed until release) and waits for the reply. OK: the reply is a
 * success. For an error reply, the status is that of ary_report_read_failure. If there is no reply,
 * or one that Aryavarth does not send: UNCERTAIN if a write may have been carried out, else IO.
 * NO_MEMORY: nothing was sent. The text names the server's address. If no connection could be made,
 * `os_errno` says why. */
ARY_MUST_CHECK enum ary_status ary_transfer_run(struct ary_transfer *transfer,
						const struct ary_endpoint *server,
						const struct ary_transfer_request *request,
						struct ary_error *err);

/* Whether the reply has something that only Aryavarth sends. With a value, that is an entity tag
 * that is a number, or a policy; with an error, the problem type. For a GET this is already known
 * when the sink gets the first byte. */
bool ary_transfer_is_ours(const struct ary_transfer *transfer);

/* Returns the number in the entity tag of the reply; 0: it has none. */
uint64_t ary_transfer_etag(const struct ary_transfer *transfer);

/* Whether the reply is from a machine of a cluster. */
bool ary_transfer_is_from_cluster(const struct ary_transfer *transfer);

/* The header NAME of the reply, or "". Returns borrowed until the next request. */
const char *ary_transfer_header(const struct ary_transfer *transfer, const char *name);

#define ARY_OTHER_SERVER "another web server answers at this address, not Aryavarth"

/* Adds to ERR, the reason why a request failed, that it was answered by another web server, if that
 * is so. Returns whether it is. */
bool ary_transfer_note_foreign(const struct ary_transfer *transfer, struct ary_error *err);

void ary_transfer_release(struct ary_transfer *transfer);

#endif
