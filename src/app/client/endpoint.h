/* SPDX-License-Identifier: MIT */
/* An endpoint: the server that gets a command's requests, with its credentials. Client-side
 * failover: an endpoint may have several addresses, which form a ring. Requests stay with the
 * current address until it fails. transfer.h says when a request is sent again.
 *
 * Threads: one at a time sends requests to an endpoint. */
#ifndef ARY_APP_CLIENT_ENDPOINT_H
#define ARY_APP_CLIENT_ENDPOINT_H

#include <stdbool.h>
#include <stdint.h>

#include "app/options/config.h"
#include "app/options/server_url.h"
#include "base/bytes.h"
#include "base/status.h"

struct ary_endpoint {
	/* The current address: that of the last request. Its strings stay valid until close or
	 * ary_endpoint_drop. */
	struct ary_server_url url;
	struct ary_server_list others;	 /* the next address first; may be empty */
	bool has_failed;		 /* `url` has failed, so the next request skips it */
	const char *timed_out;		 /* the last address that has timed out; NULL: none */
	uint64_t timeout_ms;		 /* of one request at one address */
	const struct ary_config *config; /* has the TLS options */
	uint64_t store; /* sent as Aryavarth-Store, so that no other shard answers; 0: any */
	bool direct;	/* do not use the proxies that the environment names */
};

/* Initializes libcurl and fills OUT; `direct` is false until the caller sets it. URL is one address
 * or several. CONFIG (borrowed until close) has the TLS files, and the token for addresses without
 * a password. Close OUT only after OK. Fails with INVALID if ary_server_list_parse refuses URL, or
 * with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_endpoint_open(const struct ary_config *config, const char *url,
						 uint64_t timeout_ms, struct ary_endpoint *out,
						 struct ary_error *err);
void ary_endpoint_close(struct ary_endpoint *server);

/* Fills OUT with a copy of SERVER, for another thread or another lifetime. Close OUT only after
 * OK. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_endpoint_copy(const struct ary_endpoint *server,
						 struct ary_endpoint *out, struct ary_error *err);

/* Adds the address BASE to SERVER, with the credentials of the current address. */
void ary_endpoint_add(struct ary_endpoint *server, const char *base);

/* Makes the next address the current one. */
void ary_endpoint_advance(struct ary_endpoint *server);

/* As ary_endpoint_advance, but removes the current address, which is not the only one. */
void ary_endpoint_drop(struct ary_endpoint *server);

/* How one request has failed at the addresses of an endpoint. The caller zeroes this. */
struct ary_endpoint_failures {
	size_t count;
	struct ary_error best; /* of the first address that has replied, or else of the first */
	const char *best_base; /* the address of `best` */
	bool has_reply;	       /* `best` is from a reply */
	char others[ARY_ERROR_TEXT_BYTES]; /* the other addresses, each after a space */
};

/* Adds to FAILURES that the current address has failed with ERR. HTTP_STATUS 0: no reply. */
void ary_endpoint_note_failure(const struct ary_endpoint *server, unsigned http_status,
			       const struct ary_error *err, struct ary_endpoint_failures *failures);

/* Sets ERR to the most telling of FAILURES, which has at least one, and names the other addresses
 * in its text. Returns the status of ERR. */
enum ary_status ary_endpoint_sum_up(const struct ary_endpoint_failures *failures,
				    struct ary_error *err);

/* Explains a failure of TLS. Fails with INVALID if a TLS file of CONFIG is UTF-16, or if its name
 * may be the private key itself, which libcurl's message would show. */
ARY_MUST_CHECK enum ary_status ary_endpoint_check_tls_files(const struct ary_config *config,
							    struct ary_error *err);

enum { ARY_ENDPOINT_VARIABLES = 6 };

/* Appends to TEXT the environment variables that let `aryavarth` in a child process reach CONFIG's
 * `running_server`: the address, the token and the TLS files. Each of the ARY_ENDPOINT_VARIABLES
 * is `NAME=value` and a NUL. Returns false if out of memory. */
ARY_MUST_CHECK bool ary_endpoint_put_variables(const struct ary_config *config,
					       struct ary_buf *text);

#endif
