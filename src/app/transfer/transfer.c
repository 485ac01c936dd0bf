/* SPDX-License-Identifier: MIT */
#include "app/transfer/transfer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/reply/released.h"
#include "app/command.h"
#include "app/transfer/transfer_private.h"
#include "base/number.h"
#include "http/upstream/dial.h"
#include "http/upstream/trust.h"
#include "net/socket.h"

enum {
	ANSWER_BYTES_MAX = 64 * 1024,
	/* A body of at least this size is sent only after 100 Continue. Otherwise the server might
	 * refuse it halfway and close the connection, and the client could lose the error reply. */
	EXPECT_BYTES_MIN = 16 * 1024,
	/* Up to this body size, the timeout limits the whole request, not the time without
	 * progress. */
	SHORT_BYTES_MAX = 256 * 1024,
	/* Do not reuse a connection that was idle for longer: a server or proxy may have closed
	 * it. */
	IDLE_SECONDS_MAX = 30,
};

/* Whether REQUEST may take arbitrarily long, so that only its time without progress is limited. */
static bool may_take_long(const struct ary_transfer_request *request)
{
	return request->is_slow || request->source != NULL || request->sink != NULL ||
	       request->body.size > SHORT_BYTES_MAX;
}

/* ---- libcurl callbacks ---- */

static unsigned status_so_far(const struct ary_transfer *transfer)
{
	long status = 0;

	curl_easy_getinfo(transfer->curl, CURLINFO_RESPONSE_CODE, &status);
	return status > 0 ? (unsigned)status : 0;
}

static size_t sink(struct ary_transfer *transfer, struct ary_bytes bytes)
{
	bool is_wanted = transfer->request.sink(transfer->request.sink_context, bytes);

	transfer->has_streamed = true;
	transfer->progress_ms = ary_command_now_ms();
	if (!is_wanted)
		return 0;
	transfer->sink_bytes += bytes.size;
	return bytes.size;
}

/* Receives the body of a reply. A body that is too long aborts the transfer, because a server that
 * is not Aryavarth might send forever. */
static size_t receive_body(char *data, size_t size, size_t count, void *context)
{
	struct ary_transfer *transfer = context;
	struct ary_bytes bytes = {(const uint8_t *)data, size * count};
	size_t room = ANSWER_BYTES_MAX - transfer->body.size;

	if (transfer->request.sink != NULL && status_so_far(transfer) == 200)
		return sink(transfer, bytes);
	transfer->is_truncated = bytes.size > room;
	if (transfer->is_truncated)
		bytes.size = room;
	if (!ary_buf_append(&transfer->body, bytes))
		transfer->is_truncated = true;
	return transfer->is_truncated ? 0 : bytes.size;
}

/* Gives libcurl the request's `body` first, and then the bytes of its source. */
static size_t supply_body(char *out, size_t size, size_t count, void *context)
{
	struct ary_transfer *transfer = context;
	const struct ary_transfer_request *request = &transfer->request;
	size_t left = request->body.size - transfer->body_sent;
	size_t given = size * count < left ? size * count : left;

	if (given > 0) {
		memcpy(out, request->body.data + transfer->body_sent, given);
		transfer->body_sent += given;
		return given;
	}
	bool is_given = request->source(request->source_context, out, size * count, &given);
	transfer->has_streamed = true;
	transfer->progress_ms = ary_command_now_ms();
	if (is_given)
		return given;
	transfer->source_failed = true;
	return CURL_READFUNC_ABORT;
}

static bool should_stop(void *context)
{
	struct ary_transfer *transfer = context;
	const struct ary_transfer_request *request = &transfer->request;

	if (request->should_stop != NULL && request->should_stop(request->sink_context))
		transfer->was_stopped = true;
	return transfer->was_stopped;
}

/* Progress callback: libcurl calls it about once a second, except while the source or the sink
 * runs. Aborts a transfer that is cancelled or has stalled, or whose node is frozen. libcurl's own
 * low-speed limit is not used: it counts the time in source and sink, and treats one byte every few
 * seconds as a stall. */
static int watch_progress(void *context, curl_off_t get_total, curl_off_t got, curl_off_t put_total,
			  curl_off_t put)
{
	struct ary_transfer *transfer = context;
	uint64_t now_ms = ary_command_now_ms();
	uint64_t bytes = (uint64_t)got + (uint64_t)put;

	(void)get_total;
	(void)put_total;
	if (bytes != transfer->progress_bytes || transfer->progress_ms == 0 ||
	    ary_transfer_finds_progress(transfer))
		transfer->progress_ms = now_ms;
	transfer->progress_bytes = bytes;
	transfer->has_stalled =
		now_ms - transfer->progress_ms > transfer->server->timeout_ms &&
		!(may_take_long(&transfer->request) && ary_transfer_finds_busy(transfer));
	transfer->is_frozen = transfer->ping_ms > 0 && ary_transfer_finds_frozen(transfer);
	return should_stop(transfer) || transfer->has_stalled || transfer->is_frozen;
}

/* libcurl 7.88 connects even a socket that it is told is connected. So it gets a stand-in, which
 * the endpoint's own socket replaces before the request. */
static curl_socket_t open_stand_in(void *context, curlsocktype purpose, struct curl_sockaddr *to)
{
	struct ary_transfer *transfer = context;

	(void)purpose;
	transfer->stand_in = ary_net_open_stand_in(&to->addr, &to->addrlen);
	to->family = to->addr.sa_family;
	return transfer->stand_in;
}

static bool replace_stand_in(struct ary_transfer *transfer)
{
	int fd = transfer->server->connect();
	bool is_replaced = fd >= 0 && ary_net_replace(transfer->stand_in, fd);

	if (fd >= 0)
		ary_net_close(fd);
	transfer->stand_in = -1;
	return is_replaced;
}

/* libcurl calls this before each attempt to send the request. Refuses to resend a write. */
static int count_attempt(void *context, char *their_address, char *our_address, int their_port,
			 int our_port)
{
	struct ary_transfer *transfer = context;

	(void)their_address;
	(void)our_address;
	(void)their_port;
	(void)our_port;
	if (ary_transfer_is_write(transfer) && transfer->times_sent > 0)
		return CURL_PREREQFUNC_ABORT;
	if (transfer->stand_in >= 0 && !replace_stand_in(transfer))
		return CURL_PREREQFUNC_ABORT;
	transfer->times_sent++;
	return CURL_PREREQFUNC_OK;
}

/* ---- Preparing the request ---- */

static bool add_field(struct ary_transfer *transfer, const char *line)
{
	struct curl_slist *fields = curl_slist_append(transfer->fields, line);

	if (fields != NULL)
		transfer->fields = fields;
	return fields != NULL;
}

/* Adds Content-Type, even an empty one. Otherwise libcurl would label every body as a form. */
static bool add_type(struct ary_transfer *transfer, struct ary_bytes type)
{
	struct ary_buf line = {.size = 0};
	bool added = ary_buf_append(&line, ary_bytes_of("Content-Type: ")) &&
		     ary_buf_append(&line, type) && ary_buf_append_nul(&line) &&
		     add_field(transfer, (const char *)line.data);

	ary_buf_release(&line);
	return added;
}

static bool has_body(const struct ary_transfer_request *request)
{
	return request->method == ARY_DELETE ? request->body.size > 0 : request->method != ARY_GET;
}

static bool add_fields(struct ary_transfer *transfer)
{
	const struct ary_transfer_request *request = &transfer->request;
	char store[40];

	snprintf(store, sizeof(store), "Aryavarth-Store: %" PRIu64, transfer->server->store);
	if (transfer->server->store != 0 &&
	    !(add_field(transfer, store) && add_field(transfer, "Aryavarth-Store-Passes: 0")))
		return false;
	if (has_body(request) && !add_type(transfer, request->type))
		return false;
	if ((request->source != NULL || request->body.size >= EXPECT_BYTES_MIN) &&
	    !add_field(transfer, "Expect: 100-continue"))
		return false;
	for (size_t i = 0; i < sizeof(request->fields) / sizeof(request->fields[0]); i++)
		if (request->fields[i] != NULL && !add_field(transfer, request->fields[i]))
			return false;
	return true;
}

static bool set_url(struct ary_transfer *transfer)
{
	struct ary_buf url = {.size = 0};
	bool set = ary_buf_printf(&url, "%s%s%c", transfer->server->url.base,
				  transfer->request.path, '\0') &&
		   curl_easy_setopt(transfer->curl, CURLOPT_URL, (const char *)url.data) ==
			   CURLE_OK;

	ary_buf_release(&url);
	return set;
}

static void set_method(struct ary_transfer *transfer)
{
	const struct ary_transfer_request *request = &transfer->request;
	CURL *curl = transfer->curl;

	if (request->method == ARY_DELETE)
		curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, "DELETE");
	if (!has_body(request))
		return;
	if (request->source != NULL) {
		curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
		curl_easy_setopt(curl, CURLOPT_READFUNCTION, supply_body);
		curl_easy_setopt(curl, CURLOPT_READDATA, transfer);
		if (request->method == ARY_POST)
			curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, "POST");
		return;
	}
	curl_easy_setopt(curl, CURLOPT_POST, 1L);
	curl_easy_setopt(curl, CURLOPT_POSTFIELDS,
			 request->body.size > 0 ? (const char *)request->body.data : "");
	curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body.size);
	if (request->method == ARY_PUT)
		curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, "PUT");
	else if (request->method == ARY_PATCH)
		curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, "PATCH");
}

static void set_progress_callback(struct ary_transfer *transfer)
{
	if (transfer->ping_ms == 0 && !may_take_long(&transfer->request) &&
	    transfer->request.should_stop == NULL)
		return;
	curl_easy_setopt(transfer->curl, CURLOPT_NOPROGRESS, 0L);
	curl_easy_setopt(transfer->curl, CURLOPT_XFERINFOFUNCTION, watch_progress);
	curl_easy_setopt(transfer->curl, CURLOPT_XFERINFODATA, transfer);
}

static void set_common_options(struct ary_transfer *transfer)
{
	const struct ary_endpoint *server = transfer->server;
	CURL *curl = transfer->curl;

	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
	set_progress_callback(transfer);
	curl_easy_setopt(curl, CURLOPT_MAXAGE_CONN, (long)IDLE_SECONDS_MAX);
	/* has_sound_connection sees only the last connection, so keep no other. */
	curl_easy_setopt(curl, CURLOPT_MAXCONNECTS, 1L);
	if (server->direct)
		curl_easy_setopt(curl, CURLOPT_PROXY, "");
	if (server->connect != NULL) {
		curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, open_stand_in);
		curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, transfer);
	}
	curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, transfer->reason);
	curl_easy_setopt(curl, CURLOPT_HTTPHEADER, transfer->fields);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, receive_body);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, transfer);
	curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, count_attempt);
	curl_easy_setopt(curl, CURLOPT_PREREQDATA, transfer);
}

/* Whether CURL has a keep-alive connection that the server has neither closed nor written to.
 * libcurl's own check misses a closed TLS connection (http/upstream/pool.h). */
static bool has_sound_connection(CURL *curl)
{
	curl_socket_t fd = CURL_SOCKET_BAD;

	curl_easy_getinfo(curl, CURLINFO_ACTIVESOCKET, &fd);
	return fd != CURL_SOCKET_BAD && !ary_net_is_readable(fd);
}

/* Clears the state of the last request. The handle keeps its connection. */
static void reset(struct ary_transfer *transfer)
{
	if (transfer->curl != NULL)
		curl_easy_reset(transfer->curl);
	curl_slist_free_all(transfer->fields);
	transfer->fields = NULL;
	transfer->result = CURLE_OK;
	transfer->status = 0;
	transfer->retry_after_seconds = 0;
	transfer->body.size = 0;
	ary_reply_release(&transfer->reply);
	transfer->sink_bytes = 0;
	transfer->times_sent = 0;
	transfer->stand_in = -1;
	transfer->body_sent = 0;
	transfer->source_failed = false;
	transfer->is_truncated = false;
	transfer->progress_bytes = 0;
	transfer->progress_ms = 0;
	transfer->has_stalled = false;
	transfer->pinged_ms = 0;
	transfer->has_missed_ping = false;
	transfer->is_frozen = false;
	transfer->is_unresolved = false;
	transfer->has_streamed = false;
	transfer->was_stopped = false;
	transfer->has_node_failed = false;
	transfer->reason[0] = '\0';
}

static enum ary_status begin(struct ary_transfer *transfer, const struct ary_endpoint *server,
			     const struct ary_transfer_request *request, struct ary_error *err)
{
	reset(transfer);
	if (transfer->curl == NULL)
		transfer->curl = curl_easy_init();
	transfer->server = server;
	transfer->request = *request;
	if (transfer->curl == NULL || !add_fields(transfer) || !set_url(transfer) ||
	    !ary_credentials_apply(&transfer->credentials, server, transfer->curl) ||
	    curl_easy_setopt(transfer->curl, CURLOPT_USERAGENT, "aryavarth/" PACKAGE_VERSION) !=
		    CURLE_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for an HTTP request");
	set_method(transfer);
	set_common_options(transfer);
	return ARY_OK;
}

/* ---- Evaluating the reply ---- */

static bool is_success(const struct ary_transfer *transfer)
{
	switch (transfer->request.method) {
	case ARY_GET:
		return transfer->status == 200;
	case ARY_PUT:
		return transfer->status == 201 || transfer->status == 204;
	case ARY_PATCH:
		return transfer->status == 200 || transfer->status == 204;
	case ARY_DELETE:
		return transfer->status == 204;
	default:
		return transfer->status == 200 || transfer->status == 202;
	}
}

/* Reads an error reply, but not its hint to add a query parameter, which no command takes. */
static enum ary_status read_failure(const struct ary_transfer *transfer, struct ary_error *err)
{
	enum ary_status status = ary_reply_failure(&transfer->reply, transfer->status,
						   ary_transfer_is_write(transfer), err);

	if (transfer->server->connect != NULL)
		(void)ary_fail(err, status, "%s",
			       ary_reply_text(&transfer->reply, "detail", ary_status_text(status)));
	(void)ary_released_cut(err, ARY_RELEASED_STALE_HINT);
	return status;
}

static enum ary_status check_status(const struct ary_transfer *transfer, struct ary_error *err)
{
	unsigned status = transfer->status;

	if (is_success(transfer))
		return ARY_OK;
	if (status >= 400)
		return read_failure(transfer, err);
	if (status >= 300)
		return ary_fail(err, ARY_IO,
				"the response has status %u, a redirect; check the server's URL",
				status);
	return ary_fail(err, ary_transfer_is_write(transfer) ? ARY_UNCERTAIN : ARY_IO,
			"the response has status %u, which Aryavarth never sends", status);
}

static enum ary_status map_curl_error(const struct ary_transfer *transfer, CURLcode code,
				      struct ary_error *err)
{
	const char *reason = transfer->reason[0] ? transfer->reason : curl_easy_strerror(code);
	bool may_be_done = ary_transfer_is_write(transfer) && transfer->times_sent > 0 &&
			   !transfer->source_failed;

	if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE ||
	    code == CURLE_SSL_CERTPROBLEM || code == CURLE_SSL_CONNECT_ERROR ||
	    code == CURLE_BAD_FUNCTION_ARGUMENT) {
		struct ary_error why;

		if (ary_endpoint_check_tls_files(transfer->server->config, &why) != ARY_OK)
			return ary_fail(err, ARY_IO, "%s", why.text);
	}
	if (ary_trust_explain(code, reason, "--tls-ca", err))
		return ARY_IO;
	if (code == CURLE_ABORTED_BY_CALLBACK)
		reason = "the connection was closed";
	if (transfer->was_stopped)
		reason = "this client stopped waiting for the response";
	if (transfer->has_stalled ||
	    (code == CURLE_OPERATION_TIMEDOUT && may_take_long(&transfer->request)))
		reason = "the transfer timed out, because it made no progress";
	if (transfer->is_frozen)
		reason = "the request timed out, because the node has stopped replying";
	return ary_fail(err, may_be_done ? ARY_UNCERTAIN : ARY_IO, "%s", reason);
}

bool ary_transfer_has_timed_out(const struct ary_transfer *transfer)
{
	return transfer->is_frozen ||
	       (transfer->status == 0 &&
		(transfer->has_stalled || transfer->result == CURLE_OPERATION_TIMEDOUT));
}

bool ary_transfer_broke_off(const struct ary_transfer *transfer)
{
	return transfer->result == CURLE_RECV_ERROR || transfer->result == CURLE_PARTIAL_FILE ||
	       transfer->result == CURLE_GOT_NOTHING;
}

/* Whether a reverse proxy may have refused plain HTTP on its TLS port. nginx replies 400 with a
 * page, and HAProxy closes the new connection. Aryavarth itself names the cause. */
static bool may_need_tls(const struct ary_transfer *transfer)
{
	long new_connections = 0;

	if (ary_trust_is_needed(transfer->server->url.base))
		return false;
	if (transfer->status != 0)
		return transfer->status == 400 && !transfer->reply.is_known;
	curl_easy_getinfo(transfer->curl, CURLINFO_NUM_CONNECTS, &new_connections);
	return new_connections > 0 && ary_transfer_broke_off(transfer);
}

static void suggest_https(struct ary_error *err)
{
	size_t size = strlen(err->text);

	snprintf(err->text + size, sizeof(err->text) - size,
		 "; if this port speaks HTTPS, write https://");
}

/* Turns libcurl's result and the HTTP status into the status of the transfer. */
static enum ary_status finish(struct ary_transfer *transfer, struct ary_error *err)
{
	CURLcode code = transfer->result;
	enum ary_status status;
	curl_off_t retry_after = 0;
	long os_errno = 0;

	transfer->status = status_so_far(transfer);
	transfer->reply = ary_reply_parse(ary_buf_view(&transfer->body));
	transfer->was_reset = code == CURLE_RECV_ERROR;
	curl_easy_getinfo(transfer->curl, CURLINFO_RETRY_AFTER, &retry_after);
	transfer->retry_after_seconds = retry_after > 0 ? (uint64_t)retry_after : 0;
	/* If the HTTP status is an error, report that, even if the body did not arrive
	 * completely. */
	if (code == CURLE_OK || transfer->is_truncated || transfer->status >= 400)
		status = check_status(transfer, err);
	else if (transfer->server->explain != NULL)
		status = transfer->server->explain(err);
	else
		status = map_curl_error(transfer, code, err);
	if (code == CURLE_COULDNT_CONNECT &&
	    curl_easy_getinfo(transfer->curl, CURLINFO_OS_ERRNO, &os_errno) == CURLE_OK)
		err->os_errno = (int)os_errno;
	if (ary_transfer_has_timed_out(transfer))
		err->os_errno = ETIMEDOUT;
	if (transfer->server->connect != NULL)
		return status;
	if (status != ARY_OK && may_need_tls(transfer))
		suggest_https(err);
	if (status != ARY_OK)
		ary_error_wrap(err, status, "%.100s", transfer->server->url.base);
	if (status == ARY_UNCERTAIN)
		ary_error_wrap(err, status, "it is unknown whether this was done");
	return status;
}

static bool has_node_failed(const struct ary_transfer *transfer)
{
	/* 501: the server does not know the method. */
	if (transfer->status >= 400)
		return transfer->status >= 500 && transfer->status != 501;
	/* WRITE_ERROR: this client has refused the reply. */
	return transfer->result != CURLE_OK && transfer->result != CURLE_WRITE_ERROR &&
	       !transfer->was_stopped && !transfer->source_failed;
}

enum ary_status ary_transfer_attempt(struct ary_transfer *transfer,
				     const struct ary_endpoint *server,
				     const struct ary_transfer_request *request, uint64_t ping_ms,
				     struct ary_error *err)
{
	struct ary_dial_request dial = {
		.url = server->url.base,
		.is_direct = server->direct,
		.connect_ms = ping_ms > 0 ? ping_ms : server->timeout_ms,
		.timeout_ms = may_take_long(request) ? 0 : server->timeout_ms,
		.should_stop = should_stop,
		.context = transfer,
		.reason = transfer->reason,
	};

	transfer->ping_ms = ping_ms;
	enum ary_status status = begin(transfer, server, request, err);

	if (status != ARY_OK)
		return status;
	if (!has_sound_connection(transfer->curl))
		curl_easy_setopt(transfer->curl, CURLOPT_FRESH_CONNECT, 1L);
	transfer->result = ary_dial_perform(transfer->curl, &dial);
	transfer->is_unresolved = dial.is_unresolved;
	status = finish(transfer, err);
	transfer->has_node_failed = status != ARY_OK && has_node_failed(transfer);
	return status;
}

enum ary_status ary_transfer_skip(struct ary_transfer *transfer, const struct ary_endpoint *server,
				  const struct ary_transfer_request *request, struct ary_error *err)
{
	reset(transfer);
	transfer->server = server;
	transfer->request = *request;
	transfer->result = CURLE_OPERATION_TIMEDOUT;
	transfer->has_node_failed = true;
	(void)ary_fail(err, ARY_IO, "%.100s: the request timed out", server->url.base);
	err->os_errno = ETIMEDOUT;
	return ARY_IO;
}

static void release_own(struct ary_transfer *transfer)
{
	curl_easy_cleanup(transfer->curl);
	transfer->curl = NULL;
	curl_slist_free_all(transfer->fields);
	transfer->fields = NULL;
	ary_buf_release(&transfer->body);
	ary_reply_release(&transfer->reply);
	ary_credentials_release(&transfer->credentials);
}

void ary_transfer_release(struct ary_transfer *transfer)
{
	if (transfer->pinger != NULL)
		release_own(transfer->pinger);
	free(transfer->pinger);
	transfer->pinger = NULL;
	release_own(transfer);
}
