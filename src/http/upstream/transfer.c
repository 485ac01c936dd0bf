/* SPDX-License-Identifier: MIT */
/* The libcurl side of the upstream client (multi_socket interface). libcurl reports its sockets and
 * timeouts, and our thread polls them, because libcurl's own wait scans all transfers each time. */
#include <stdlib.h>
#include <string.h>

#include "api/message/route.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "http/upstream/client_private.h"
#include "http/upstream/trust.h"
#include "net/buffers.h"

enum {
	/* libcurl allocates a buffer of this size for each transfer. It stays below 64 KiB, because
	 * freeing that much makes the C library return memory to the system, which costs more than
	 * the request. */
	BUFFER_BYTES = 32 * 1024,
	UPLOAD_BUFFER_BYTES = 64 * 1024,
	CONNECTIONS_MAX = 256,
	/* An idle connection with its TLS session and a spare handle. */
	IDLE_BYTES = 256 * 1024,
	/* libcurl parses the system's CAs for each connection, into about this much memory. */
	BUNDLE_BYTES = 1024 * 1024,
	CONNECT_MS = 5000,
	/* Do not reuse a keep-alive connection that was idle for longer: the other shard may have
	 * closed it. */
	IDLE_SECONDS_MAX = 30,
	/* A shard may come back under its name with another IP address, as a pod does. Without any
	 * DNS cache, each request for a shard that is down would cost a lookup. */
	DNS_CACHE_SECONDS = 1,
	/* Only a new connection looks up the name, so a busy connection must end too. */
	CONNECTION_SECONDS_MAX = 300,
};

/* ---- libcurl's callbacks ---- */

void ary_upstream_transfer_touch(struct ary_upstream_transfer *transfer)
{
	struct ary_upstream_loop *loop = transfer->loop;

	transfer->active_ms = loop->now_ms;
	if (transfer->is_touched)
		return;
	transfer->is_touched = true;
	transfer->next_touched = loop->touched;
	loop->touched = transfer;
}

static bool is_write(const struct ary_upstream_transfer *transfer)
{
	return !ary_upstream_is_read(&transfer->request);
}

/* libcurl calls this before each attempt to send the request. Aborts a second attempt to send a
 * write, because the first may have been applied. Also aborts a first attempt on a stale
 * connection, which libcurl then closes. */
static int count_sending(void *context, char *their_address, char *our_address, int their_port,
			 int our_port)
{
	struct ary_upstream_transfer *transfer = ary_upstream_transfer_of(context);

	(void)their_address;
	(void)our_address;
	(void)their_port;
	transfer->must_restart =
		transfer->times_sent == 0 &&
		ary_pool_is_stale(&transfer->loop->pool, transfer->handle->curl, our_port);
	if (transfer->must_restart || (is_write(transfer) && transfer->times_sent > 0))
		return CURL_PREREQFUNC_ABORT;
	transfer->times_sent++;
	return CURL_PREREQFUNC_OK;
}

/* libcurl calls this before a DNS lookup. Aborts the transfer, once, for a lookup by dial.h. */
static int begin_lookup(void *resolver, void *reserved, void *context)
{
	struct ary_upstream_transfer *transfer = ary_upstream_transfer_of(context);

	(void)resolver;
	(void)reserved;
	if (transfer->dial != NULL)
		return transfer->needs_lookup;
	struct ary_dial *dial = ary_try_alloc(sizeof(*dial));
	transfer->needs_lookup = dial != NULL &&
				 ary_dial_init(dial, (const char *)transfer->request.url.data);
	if (transfer->needs_lookup)
		transfer->dial = dial;
	else
		free(dial);
	return transfer->needs_lookup;
}

/* libcurl's socket callback. An error is never returned, because libcurl would then abort all
 * transfers. CURL may be an internal handle of libcurl. */
static int watch(CURL *curl, curl_socket_t fd, int what, void *context, void *assigned)
{
	struct ary_upstream_loop *loop = context;
	struct ary_upstream_handle *handle = NULL;

	(void)assigned;
	if (what == CURL_POLL_REMOVE)
		curl_easy_getinfo(curl, CURLINFO_PRIVATE, &handle);
	ary_pool_watch(&loop->pool, fd, what,
		       handle != NULL && handle->transfer != NULL && handle->transfer->has_reply);
	return 0;
}

static int set_timer(CURLM *multi, long delay_ms, void *context)
{
	struct ary_upstream_loop *loop = context;

	(void)multi;
	loop->curl_ms = delay_ms < 0 ? UINT64_MAX : loop->now_ms + (uint64_t)delay_ms;
	return 0;
}

/* ---- Starting and ending transfers ---- */

/* Sets the options common to all transfers. HANDLE ignores environment variables such as
 * http_proxy, which are meant for the command-line client. */
static void set_common_options(struct ary_upstream_handle *handle)
{
	CURL *curl = handle->curl;

	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
	ary_dial_set_options(curl);
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
	curl_easy_setopt(curl, CURLOPT_MAXAGE_CONN, (long)IDLE_SECONDS_MAX);
	curl_easy_setopt(curl, CURLOPT_MAXLIFETIME_CONN, (long)CONNECTION_SECONDS_MAX);
	curl_easy_setopt(curl, CURLOPT_DNS_CACHE_TIMEOUT, (long)DNS_CACHE_SECONDS);
	curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, (long)ary_buffers_fit(BUFFER_BYTES));
	curl_easy_setopt(curl, CURLOPT_UPLOAD_BUFFERSIZE,
			 (long)ary_buffers_fit(UPLOAD_BUFFER_BYTES));
	ary_upstream_attach_buffers(handle);
	curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, count_sending);
	curl_easy_setopt(curl, CURLOPT_RESOLVER_START_FUNCTION, begin_lookup);
	curl_easy_setopt(curl, CURLOPT_RESOLVER_START_DATA, handle);
	curl_easy_setopt(curl, CURLOPT_PREREQDATA, handle);
	curl_easy_setopt(curl, CURLOPT_PRIVATE, handle);
	curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, handle->reason);
}

static void destroy_handle(struct ary_upstream_handle *handle)
{
	curl_easy_cleanup(handle->curl);
	curl_url_cleanup(handle->parsed_url);
	ary_buf_release(&handle->url);
	ary_buf_release(&handle->headers);
	free(handle);
}

/* Returns owned. NULL: out of memory. */
static struct ary_upstream_handle *create_handle(struct ary_upstream_loop *loop)
{
	struct ary_upstream_handle *handle = ary_try_alloc_zeroed(sizeof(*handle));

	if (handle == NULL)
		return NULL;
	handle->curl = curl_easy_init();
	if (handle->curl == NULL || !ary_trust_set_system(handle->curl) ||
	    (loop->ca.size > 0 && !ary_trust_set(handle->curl, &loop->ca))) {
		destroy_handle(handle);
		return NULL;
	}
	set_common_options(handle);
	ary_pool_attach(&loop->pool, handle->curl);
	return handle;
}

static void set_method(struct ary_upstream_handle *handle,
		       const struct ary_upstream_request *request)
{
	bool has_length = request->body_bytes != ARY_LENGTH_UNKNOWN;
	bool was_plain_get = handle->is_plain_get;
	CURL *curl = handle->curl;

	handle->is_plain_get = request->method == ARY_GET && !request->has_body;
	if (handle->is_plain_get && was_plain_get)
		return;
	/* Resets the method that an earlier request has set on this handle. */
	curl_easy_setopt(curl, CURLOPT_HTTPGET, 1L);
	/* Always sets the method, because libcurl makes any request with a body a PUT. */
	curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, ary_method_name(request->method));
	if (request->method == ARY_HEAD) {
		curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
		return;
	}
	if (request->has_body) {
		curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
		curl_easy_setopt(curl, CURLOPT_INFILESIZE_LARGE,
				 has_length ? (curl_off_t)request->body_bytes : (curl_off_t)-1);
	}
}

/* Gives libcurl the header lines in FIELDS, without copying them. False: out of memory. */
static bool set_headers(struct ary_upstream_handle *handle, const struct ary_buf *fields)
{
	struct ary_buf *headers = &handle->headers;
	const uint8_t *before = headers->data;
	size_t count = 0;

	ARY_CHECK(fields->size > 0);
	headers->size = 0;
	for (size_t at = 0; at < fields->size; count++) {
		struct curl_slist item = {(char *)fields->data + at, NULL};

		if (!ary_buf_append(headers, (struct ary_bytes){(uint8_t *)&item, sizeof(item)}))
			return false;
		at += strlen(item.data) + 1;
	}
	struct curl_slist *list = (void *)headers->data;
	for (size_t i = 1; i < count; i++)
		list[i - 1].next = &list[i];
	if (headers->data != before)
		curl_easy_setopt(handle->curl, CURLOPT_HTTPHEADER, list);
	return true;
}

/* Gives libcurl URL in parsed form, or it would parse URL for each request. A URL that cannot be
 * parsed is left to libcurl, which reports why. False: out of memory. */
static bool set_url(struct ary_upstream_handle *handle, const struct ary_buf *url)
{
	if (ary_bytes_equal(ary_buf_view(url), ary_buf_view(&handle->url)))
		return true;
	CURLU *parsed = curl_url();
	/* libcurl 7.88 drops the zone of an IPv6 address when it copies a parsed URL. */
	if (memchr(url->data, '%', url->size) != NULL ||
	    curl_url_set(parsed, CURLUPART_URL, (const char *)url->data, 0) != CURLUE_OK) {
		curl_url_cleanup(parsed);
		parsed = NULL;
	}
	curl_easy_setopt(handle->curl, CURLOPT_CURLU, parsed);
	curl_url_cleanup(handle->parsed_url);
	handle->parsed_url = parsed;
	handle->url.size = 0;
	return curl_easy_setopt(handle->curl, CURLOPT_URL, (const char *)url->data) == CURLE_OK &&
	       ary_buf_append(&handle->url, ary_buf_view(url));
}

/* Whether the cap allows TRANSFER a copy of the system's CAs. Watches leave some to requests. */
static bool has_room_for_bundle(const struct ary_upstream_transfer *transfer)
{
	uint64_t max = ary_memory_cap(ARY_MEMORY_PROXY_CAS) / BUNDLE_BYTES;

	return transfer->loop->bundles < (transfer->request.is_endless ? max - max / 3 : max);
}

bool ary_upstream_transfer_start(struct ary_upstream_transfer *transfer)
{
	const struct ary_upstream_request *request = &transfer->request;
	struct ary_upstream_loop *loop = transfer->loop;

	transfer->has_bundle = loop->ca.size == 0 &&
			       ary_trust_is_needed((const char *)request->url.data);
	if (transfer->has_bundle && !has_room_for_bundle(transfer))
		return false;
	struct ary_upstream_handle *handle =
		loop->spare_count > 0 ? loop->spare[--loop->spare_count] : create_handle(loop);

	transfer->handle = handle;
	transfer->ca_version = loop->ca_version;
	if (handle == NULL)
		return false;
	loop->bundles += transfer->has_bundle;
	loop->has_had_bundle = loop->has_had_bundle || transfer->has_bundle;
	ary_upstream_charge_start(transfer);
	handle->transfer = transfer;
	handle->reason[0] = '\0';
	set_method(handle, request);
	if (transfer->dial != NULL)
		curl_easy_setopt(handle->curl, CURLOPT_RESOLVE, &transfer->dial->entry);
	return set_headers(handle, &request->fields) && set_url(handle, &request->url) &&
	       curl_easy_setopt(handle->curl, CURLOPT_REQUEST_TARGET,
				(const char *)request->target.data) == CURLE_OK &&
	       curl_multi_add_handle(loop->multi, handle->curl) == CURLM_OK;
}

/* Whether the handle of TRANSFER may serve another request. libcurl keeps state from a transfer
 * that failed or was retried. With libcurl 8.14, every request after a broken upload would fail. */
static bool is_reusable(const struct ary_upstream_transfer *transfer)
{
	return transfer->has_succeeded && transfer->times_sent == 1 &&
	       !ary_upstream_is_misdirected(&transfer->request) &&
	       transfer->ca_version == transfer->loop->ca_version;
}

static void remove_handle(struct ary_upstream_transfer *transfer)
{
	struct ary_upstream_loop *loop = transfer->loop;
	struct ary_upstream_handle *handle = transfer->handle;

	curl_multi_remove_handle(loop->multi, handle->curl);
	if (transfer->dial != NULL)
		curl_easy_setopt(handle->curl, CURLOPT_RESOLVE, (struct curl_slist *)NULL);
	if (transfer->is_resolving)
		LIST_REMOVE(transfer, dial_link);
	transfer->is_resolving = false;
	loop->bundles -= transfer->has_bundle;
	handle->transfer = NULL;
	if (is_reusable(transfer) && loop->spare_count < ARY_UPSTREAM_SPARE_MAX)
		loop->spare[loop->spare_count++] = handle;
	else
		destroy_handle(handle);
	transfer->handle = NULL;
	ary_upstream_charge_end(transfer);
}

void ary_upstream_transfer_detach(struct ary_upstream_transfer *transfer)
{
	if (transfer->is_listed)
		LIST_REMOVE(transfer, link);
	transfer->is_listed = false;
	if (transfer->handle != NULL)
		remove_handle(transfer);
	free(transfer->dial);
	transfer->dial = NULL;
}

/* A failed write becomes UNCERTAIN if its whole body was sent: the other shard may have applied
 * it. */
void ary_upstream_transfer_end(struct ary_upstream_transfer *transfer, enum ary_status status,
			       const char *reason)
{
	bool may_be_done = is_write(transfer) && transfer->times_sent > 0 && transfer->is_last &&
			   transfer->chunk.size == 0 && status != ARY_CANCELLED;

	transfer->has_succeeded = status == ARY_OK;
	transfer->has_ended = true;
	/* REASON may be in the handle, which the detach frees. */
	if (status != ARY_OK)
		(void)ary_fail(&transfer->error, may_be_done ? ARY_UNCERTAIN : status, "%s: %s",
			       (const char *)transfer->request.url.data, reason);
	ary_upstream_transfer_detach(transfer);
	ary_upstream_transfer_touch(transfer);
}

/* Starts TRANSFER again on another connection. The restarts end: one follows the DNS lookup, each
 * other has closed a connection of the pool, and a new connection causes none. */
static void restart(struct ary_upstream_transfer *transfer)
{
	transfer->must_restart = false;
	transfer->needs_lookup = false;
	remove_handle(transfer);
	if (!ary_upstream_transfer_start(transfer))
		ary_upstream_transfer_end(transfer, ARY_NO_MEMORY, "no memory for a request");
}

/* ---- Changes of the trusted CAs ---- */

bool ary_upstream_transfer_is_untrusted(const struct ary_upstream_transfer *transfer)
{
	const struct ary_upstream_request *request = &transfer->request;

	return transfer->ca_version < transfer->loop->trusted_version_min && request->is_endless &&
	       transfer->has_begun && !is_write(transfer) &&
	       ary_trust_is_needed((const char *)request->url.data);
}

static void free_spare(struct ary_upstream_loop *loop, size_t kept)
{
	while (loop->spare_count > kept)
		destroy_handle(loop->spare[--loop->spare_count]);
}

void ary_upstream_replace_ca(struct ary_upstream_loop *loop, struct ary_buf ca)
{
	const struct ary_buf *old = &loop->ca;

	loop->ca_version++;
	/* The search leaves out the newline that ary_upstream_set_ca has added. */
	if (old->size == 0 || memmem(ca.data, ca.size, old->data, old->size - 1) == NULL)
		loop->trusted_version_min = loop->ca_version;
	ary_buf_release(&loop->ca);
	loop->ca = ca;
	free_spare(loop, 0);
}

/* ---- Driving libcurl ---- */

void ary_upstream_open_curl(struct ary_upstream_loop *loop)
{
	ARY_CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
	loop->multi = curl_multi_init();
	ARY_CHECK(loop->multi);
	curl_multi_setopt(loop->multi, CURLMOPT_SOCKETFUNCTION, watch);
	curl_multi_setopt(loop->multi, CURLMOPT_SOCKETDATA, loop);
	curl_multi_setopt(loop->multi, CURLMOPT_TIMERFUNCTION, set_timer);
	curl_multi_setopt(loop->multi, CURLMOPT_TIMERDATA, loop);
}

/* Limits the idle connections and the spare handles. */
static void fit_memory(struct ary_upstream_loop *loop)
{
	uint64_t each = loop->has_had_bundle ? BUNDLE_BYTES : IDLE_BYTES;
	size_t max =
		(size_t)ary_min_u64(CONNECTIONS_MAX, ary_memory_cap(ARY_MEMORY_PROXY_IDLE) / each);

	if (max != loop->idle_max)
		curl_multi_setopt(loop->multi, CURLMOPT_MAXCONNECTS, (long)max);
	loop->idle_max = max;
	free_spare(loop, max);
}

void ary_upstream_handle_event(struct ary_upstream_loop *loop, const struct ary_poller_event *event)
{
	int what = (event->is_readable ? CURL_CSELECT_IN : 0) |
		   (event->is_writable ? CURL_CSELECT_OUT : 0) |
		   (event->is_gone ? CURL_CSELECT_ERR : 0);
	const struct ary_upstream_socket *socket = event->context;
	int count;

	if (ary_pool_accept_event(&loop->pool, event))
		curl_multi_socket_action(loop->multi, socket->fd, what, &count);
}

/* Ends or restarts the transfer of HANDLE, which libcurl has completed with CODE. */
static void complete(const struct ary_upstream_handle *handle, CURLcode code)
{
	struct ary_upstream_transfer *transfer = handle->transfer;
	const char *reason = handle->reason[0] ? handle->reason : curl_easy_strerror(code);
	struct ary_error why;

	if (transfer->must_restart)
		restart(transfer);
	else if (code == CURLE_OK)
		ary_upstream_transfer_end(transfer, ARY_OK, NULL);
	else if (transfer->lacks_room)
		ary_upstream_transfer_end(transfer, ARY_NO_MEMORY, "no memory for the response");
	else if (ary_trust_explain(code, reason, "serve --tls-ca", &why))
		ary_upstream_transfer_end(transfer, ARY_IO, why.text);
	else
		ary_upstream_transfer_end(transfer,
					  code == CURLE_OUT_OF_MEMORY ? ARY_NO_MEMORY : ARY_IO,
					  reason);
}

static void poll_lookups(struct ary_upstream_loop *loop)
{
	for (struct ary_upstream_transfer *transfer = LIST_FIRST(&loop->resolving), *next;
	     transfer != NULL; transfer = next) {
		CURLcode code = ary_dial_poll(transfer->dial, ARY_RESOLVER_LOOKUP_MS,
					      transfer->handle->reason);

		next = LIST_NEXT(transfer, dial_link);
		transfer->must_restart = code == CURLE_OK;
		if (code == CURLE_AGAIN)
			continue;
		ary_upstream_transfer_touch(transfer);
		complete(transfer->handle, code);
	}
	loop->resolve_ms = loop->now_ms + ARY_DIAL_POLL_MS;
}

/* Lets libcurl handle its due timeouts, and ends the transfers that it has completed. The timeouts
 * are handled in a loop, because libcurl may ask for an immediate one several times in a row. */
void ary_upstream_run_curl(struct ary_upstream_loop *loop)
{
	enum { RUNS_MAX = 8 };
	struct ary_upstream_handle *handle;
	CURLMsg *message;
	int count;

	fit_memory(loop);
	for (int i = 0; i < RUNS_MAX && loop->curl_ms <= loop->now_ms; i++) {
		loop->curl_ms = UINT64_MAX;
		curl_multi_socket_action(loop->multi, CURL_SOCKET_TIMEOUT, 0, &count);
	}
	while ((message = curl_multi_info_read(loop->multi, &count)) != NULL) {
		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &handle);
		handle->transfer->is_resolving = handle->transfer->needs_lookup;
		if (handle->transfer->is_resolving)
			LIST_INSERT_HEAD(&loop->resolving, handle->transfer, dial_link);
		else
			complete(handle, message->data.result);
	}
	if (loop->resolve_ms <= loop->now_ms)
		poll_lookups(loop);
}

void ary_upstream_close_curl(struct ary_upstream_loop *loop)
{
	free_spare(loop, 0);
	curl_multi_cleanup(loop->multi);
	ary_pool_release(&loop->pool);
	curl_global_cleanup();
}
