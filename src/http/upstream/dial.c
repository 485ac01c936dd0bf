/* SPDX-License-Identifier: MIT */
#include "http/upstream/dial.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/number.h"
#include "env/env.h"
#include "env/thread.h"
#include "env/variable.h"
#include "http/upstream/trust.h"

/* A NAT may forget a connection that is idle for half a minute, as that of a long poll is. */
enum { KEEPALIVE_SECONDS = 10 };

void ary_dial_set_options(CURL *curl)
{
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	/* Otherwise libcurl waits for a lookup of its own even after the request has ended. */
	curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);
	curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
	curl_easy_setopt(curl, CURLOPT_TCP_KEEPIDLE, (long)KEEPALIVE_SECONDS);
	curl_easy_setopt(curl, CURLOPT_TCP_KEEPINTVL, (long)KEEPALIVE_SECONDS);
}

/* ---- The lookup ---- */

/* Whether libcurl would give HOST to the resolver as it is. libcurl converts international names,
 * and asks no name server about IP addresses or the special-use domains. */
static bool is_plain_name(const char *host)
{
	size_t size = strlen(host), top = 0;

	for (size_t i = 0; i < size; i++) {
		if ((unsigned char)host[i] > '~' || host[i] == '[')
			return false;
		if (host[i] == '.' && i + 1 < size)
			top = i + 1;
	}
	return size < ARY_RESOLVER_NAME_BYTES && strspn(host, "0123456789.") < size &&
	       strncasecmp(host + top, "localhost", strlen("localhost")) != 0 &&
	       strncasecmp(host + top, "onion", strlen("onion")) != 0;
}

bool ary_dial_init(struct ary_dial *dial, const char *url)
{
	CURLU *parts = curl_url();
	char *host = NULL, *port = NULL;
	bool has_name = curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
			curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
			curl_url_get(parts, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) ==
				CURLUE_OK &&
			is_plain_name(host);

	*dial = (struct ary_dial){.begun_ms = ary_monotonic_ms(ary_env_posix())};
	if (has_name) {
		snprintf(dial->query.name, sizeof(dial->query.name), "%s", host);
		snprintf(dial->port, sizeof(dial->port), "%s", port);
		/* Until there are addresses, the entry removes those of an earlier request. */
		snprintf(dial->line, sizeof(dial->line), "-%s:%s", host, port);
		dial->entry.data = dial->line;
	}
	curl_free(host);
	curl_free(port);
	curl_url_cleanup(parts);
	return has_name;
}

static uint64_t elapsed_ms(const struct ary_dial *dial)
{
	return ary_monotonic_ms(ary_env_posix()) - dial->begun_ms;
}

CURLcode ary_dial_poll(struct ary_dial *dial, uint64_t timeout_ms, char reason[CURL_ERROR_SIZE])
{
	char addresses[ARY_RESOLVER_ADDRESSES_BYTES];
	struct ary_error err;
	enum ary_status status = ary_resolver_poll(&dial->query, addresses, &err);

	if (status == ARY_BUSY && elapsed_ms(dial) < timeout_ms)
		return CURLE_AGAIN;
	if (status == ARY_BUSY) {
		snprintf(reason, CURL_ERROR_SIZE,
			 "Resolving timed out after %" PRIu64 " milliseconds", timeout_ms);
		return CURLE_OPERATION_TIMEDOUT;
	}
	if (status != ARY_OK) {
		snprintf(reason, CURL_ERROR_SIZE, "%.*s", CURL_ERROR_SIZE - 1, err.text);
		return status == ARY_NO_MEMORY ? CURLE_OUT_OF_MEMORY : CURLE_COULDNT_RESOLVE_HOST;
	}
	if (addresses[0] != '\0')
		snprintf(dial->line, sizeof(dial->line), "+%s:%s:%s", dial->query.name, dial->port,
			 addresses);
	return CURLE_OK;
}

/* ---- Blocking requests ---- */

static bool may_use_proxy(const char *url)
{
	return ary_variable_is_set("all_proxy") || ary_variable_is_set("ALL_PROXY") ||
	       (ary_trust_is_needed(url)
			? ary_variable_is_set("https_proxy") || ary_variable_is_set("HTTPS_PROXY")
			: ary_variable_is_set("http_proxy"));
}

static int refuse_lookup(void *resolver, void *reserved, void *context)
{
	(void)resolver;
	(void)reserved;
	*(bool *)context = true;
	return 1;
}

static bool init_for(struct ary_dial *dial, const struct ary_dial_request *request)
{
	return (request->is_direct || !may_use_proxy(request->url)) &&
	       ary_dial_init(dial, request->url);
}

static CURLcode await_lookup(struct ary_dial *dial, const struct ary_dial_request *request,
			     uint64_t timeout_ms)
{
	CURLcode code;

	while ((code = ary_dial_poll(dial, timeout_ms, request->reason)) == CURLE_AGAIN) {
		if (request->should_stop != NULL && request->should_stop(request->context))
			return CURLE_ABORTED_BY_CALLBACK;
		ary_thread_sleep(ARY_DIAL_POLL_MS);
	}
	return code;
}

void ary_dial_prefetch(const struct ary_dial_request *request)
{
	struct ary_dial dial;

	if (init_for(&dial, request))
		(void)await_lookup(&dial, request, request->connect_ms);
}

/* What is left of TIMEOUT_MS since the start of DIAL. For libcurl, a timeout of 0 is none. */
static uint64_t left_ms(const struct ary_dial *dial, uint64_t timeout_ms)
{
	return timeout_ms == 0 ? 0 : ary_max_u64(ary_less_u64(timeout_ms, elapsed_ms(dial)), 1);
}

/* ENTRY may be NULL. */
static CURLcode perform(CURL *curl, uint64_t connect_ms, uint64_t timeout_ms,
			struct curl_slist *entry)
{
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)connect_ms);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
	/* A server may come back under its name with another IP address, as a pod does. So nothing
	 * is cached but ENTRY, which the next request removes. */
	curl_easy_setopt(curl, CURLOPT_DNS_CACHE_TIMEOUT, entry != NULL ? -1L : 0L);
	curl_easy_setopt(curl, CURLOPT_RESOLVE, entry);
	CURLcode code = curl_easy_perform(curl);
	curl_easy_setopt(curl, CURLOPT_RESOLVE, (struct curl_slist *)NULL);
	return code;
}

CURLcode ary_dial_perform(CURL *curl, struct ary_dial_request *request)
{
	struct ary_dial dial;
	bool needs_lookup = false;

	ary_dial_set_options(curl);
	if (!init_for(&dial, request))
		return perform(curl, request->connect_ms, request->timeout_ms, NULL);
	curl_easy_setopt(curl, CURLOPT_RESOLVER_START_FUNCTION, refuse_lookup);
	curl_easy_setopt(curl, CURLOPT_RESOLVER_START_DATA, &needs_lookup);
	CURLcode code = perform(curl, request->connect_ms, request->timeout_ms, &dial.entry);
	curl_easy_setopt(curl, CURLOPT_RESOLVER_START_FUNCTION, (curl_resolver_start_callback)NULL);
	if (!needs_lookup)
		return code;
	/* A keep-alive connection may have broken only after a long wait. */
	uint64_t connect_ms = elapsed_ms(&dial) + request->connect_ms;
	if (request->timeout_ms > 0)
		connect_ms = ary_min_u64(connect_ms, request->timeout_ms);
	code = await_lookup(&dial, request, connect_ms);
	request->is_unresolved = code == CURLE_OPERATION_TIMEDOUT;
	if (code != CURLE_OK)
		return code;
	return perform(curl, left_ms(&dial, connect_ms), left_ms(&dial, request->timeout_ms),
		       &dial.entry);
}
