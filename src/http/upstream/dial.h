/* SPDX-License-Identifier: MIT */
/* How libcurl makes a new connection: with the addresses of net/resolver.h, and with TCP keepalive.
 *
 * libcurl's own DNS lookup ends with its request, so a slow name server would fail every request.
 * A dial aborts the request when libcurl is about to look up a name. The request then starts again,
 * with the addresses in libcurl's DNS cache. Its URL stays, so TLS still checks the name. A request
 * on a keep-alive connection needs none of this.
 *
 * The keepalive stops a NAT from forgetting a long poll. The first lookup of a name has no stale
 * addresses, so the request waits for it. If a variable such as https_proxy is set, commands and
 * fetches of JWK sets wait for each lookup.
 *
 * Threads: one for each dial. */
#ifndef ARY_HTTP_UPSTREAM_DIAL_H
#define ARY_HTTP_UPSTREAM_DIAL_H

#include <curl/curl.h>
#include <stdbool.h>

#include "net/resolver.h"

enum { ARY_DIAL_POLL_MS = 2 };

/* The lookup for one request. */
struct ary_dial {
	struct ary_resolver_query query;
	char port[sizeof("65535")];
	uint64_t begun_ms; /* by the monotonic clock */
	char line[ARY_RESOLVER_NAME_BYTES + sizeof("+:65535:") + ARY_RESOLVER_ADDRESSES_BYTES];
	struct curl_slist entry; /* for CURLOPT_RESOLVE; has `line` */
};

/* Sets the options that every connection of CURL needs. */
void ary_dial_set_options(CURL *curl);

/* Prepares DIAL for the host of URL. False: that host is left to libcurl, as an IP address is. */
bool ary_dial_init(struct ary_dial *dial, const char *url);

/* Starts or continues the lookup, for up to TIMEOUT_MS since ary_dial_init. Never blocks.
 * CURLE_AGAIN: call again later. After CURLE_OK, `entry` is ready; it expires like libcurl's own
 * entries. After a failure, REASON has its text. */
CURLcode ary_dial_poll(struct ary_dial *dial, uint64_t timeout_ms, char reason[CURL_ERROR_SIZE]);

/* A blocking request. Both timeouts include the lookup. */
struct ary_dial_request {
	const char *url;     /* has the scheme, host and port of the request */
	bool is_direct;	     /* libcurl was told to ignore the proxies of the environment */
	uint64_t connect_ms; /* not above a `timeout_ms` */
	uint64_t timeout_ms; /* 0: none */
	bool (*should_stop)(void *context); /* polled during the lookup; may be NULL */
	void *context;
	char *reason;	    /* libcurl's error buffer */
	bool is_unresolved; /* result: the lookup has timed out, and goes on */
};

/* As curl_easy_perform. If the environment names a proxy, libcurl does the lookup, because only
 * libcurl knows which name it needs. */
CURLcode ary_dial_perform(CURL *curl, struct ary_dial_request *request);

/* Only starts the lookup of REQUEST, and waits for it up to `connect_ms`. */
void ary_dial_prefetch(const struct ary_dial_request *request);

#endif
