/* SPDX-License-Identifier: MIT */
/* An endpoint: the server that gets a command's requests, with its credentials. Client-side
 * failover: an endpoint may have several addresses, which form a ring. Requests stay with the
 * current address until it fails (health.h). transfer.h says when a request is sent again.
 *
 * Threads: one at a time sends requests to an endpoint. */
#ifndef ARY_APP_TRANSFER_ENDPOINT_H
#define ARY_APP_TRANSFER_ENDPOINT_H

#include <stdbool.h>
#include <stdint.h>

#include "app/options/config.h"
#include "app/options/address_set.h"
#include "base/bytes.h"
#include "base/status.h"

struct ary_endpoint {
	struct ary_address_set addresses; /* at least one */
	/* The current address: that of the last request. It borrows from `addresses`. */
	struct ary_server_url url;
	uint64_t timeout_ms;		 /* of one request at one address */
	const struct ary_config *config; /* has the TLS options */
	uint64_t store; /* sent as Aryavarth-Store, so that no other shard answers; 0: any */
	bool direct;	/* do not use the proxies that the environment names */
	/* The command can do without a reply. So even a sole address gets pings, and one that is
	 * known to be frozen gets no request. */
	bool is_optional;
	/* NULL unless the server is in this process. `connect` returns a connected socket, or -1.
	 * `explain` fills ERR for a request without a whole reply. The address is not used, and an
	 * error has only the store's own words. */
	int (*connect)(void);
	enum ary_status (*explain)(struct ary_error *err);
};

/* Initializes libcurl and fills OUT; `direct` is false until the caller sets it. URL is one address
 * or several. CONFIG (borrowed until close) has the TLS files, and the token for addresses without
 * a password. Close OUT only after OK. Fails with INVALID if ary_address_set_parse refuses URL, or
 * with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_endpoint_open(const struct ary_config *config, const char *url,
						 uint64_t timeout_ms, struct ary_endpoint *out,
						 struct ary_error *err);
void ary_endpoint_close(struct ary_endpoint *server);

/* Fills OUT with a copy of SERVER, for another thread or another lifetime. Close OUT only after
 * OK. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_endpoint_copy(const struct ary_endpoint *server,
						 struct ary_endpoint *out, struct ary_error *err);

/* DNS prefetch, for a command whose timeouts are too short for a slow name server. Starts to look
 * up all addresses of SERVER, and waits a few seconds for the first, or until SHOULD_STOP (may be
 * NULL) returns true for CONTEXT. */
void ary_endpoint_prefetch(const struct ary_endpoint *server, bool (*should_stop)(void *context),
			   void *context);

/* Adds the address BASE to SERVER, with the credentials of the current address. */
void ary_endpoint_add(struct ary_endpoint *server, const char *base);

/* Gives the user and password of FROM to the addresses of SERVER that have none of their own. */
void ary_endpoint_inherit_credentials(struct ary_endpoint *server,
				      const struct ary_server_url *from);

/* Makes the healthiest address the current one. Of good addresses, it takes the first in the ring.
 * Of failed ones, it takes the one that has failed longest ago. IS_TRIED (may be NULL) has a flag
 * for each address, and excludes some, but not all. Returns the index of the address. */
size_t ary_endpoint_select(struct ary_endpoint *server, const bool *is_tried);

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
