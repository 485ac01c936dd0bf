/* SPDX-License-Identifier: MIT */
/* What libcurl does for the courier. It reports its sockets and timeouts, and the thread waits for
 * them, because libcurl's own wait looks at all transfers each time. */
#include <stdlib.h>
#include <string.h>

#include "api/message/route.h"
#include "base/alloc.h"
#include "base/check.h"
#include "http/upstream/client_private.h"

enum {
	SHORT_BYTES_MAX = 64 * 1024,
	HELD_BYTES_MAX = 256 * 1024,
	HEAD_BYTES_MAX = 64 * 1024,
	/* libcurl allocates a buffer of this size for each transfer. When 64 KiB are freed at once,
	 * the C library gives memory back to the system, which costs more than the request. */
	BUFFER_BYTES = 32 * 1024,
	CONNECTIONS_MAX = 256,
	CONNECT_MS = 5000,
	/* Stores close connections that are idle for longer. */
	IDLE_SECONDS_MAX = 30,
};

/* ---- What libcurl calls ---- */

void ary_errand_touch(struct ary_errand *errand)
{
	struct ary_courier_loop *loop = errand->loop;

	errand->moved_ms = loop->now_ms;
	if (errand->is_touched)
		return;
	errand->is_touched = true;
	errand->next_touched = loop->touched;
	loop->touched = errand;
}

/* Gives libcurl the next bytes of the body. */
static size_t give(char *out, size_t size, size_t count, void *context)
{
	struct ary_errand *errand = context;
	struct ary_bytes *piece = &errand->piece;
	size_t given = size * count < piece->size ? size * count : piece->size;

	ary_errand_touch(errand);
	if (given == 0) {
		errand->is_paused = !errand->is_last;
		return errand->is_paused ? CURL_READFUNC_PAUSE : 0;
	}
	memcpy(out, piece->data, given);
	*piece = ary_bytes_skip(*piece, given);
	return given;
}

/* The head of a reply is complete. Interim replies do not count. */
static void end_head(struct ary_errand *errand)
{
	struct ary_outgoing *outgoing = &errand->outgoing;
	curl_off_t length = -1;
	long status = 0;

	curl_easy_getinfo(errand->curl, CURLINFO_RESPONSE_CODE, &status);
	curl_easy_getinfo(errand->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
	if (status >= 200)
		outgoing->status = (unsigned)status;
	else
		outgoing->head.size = 0;
	errand->is_short = outgoing->method == ARY_HEAD ||
			   (length >= 0 && length <= SHORT_BYTES_MAX);
}

/* Takes a line of the head, except for the first one. Ignores trailers. */
static size_t take_line(char *data, size_t size, size_t count, void *context)
{
	struct ary_errand *errand = context;
	struct ary_buf *head = &errand->outgoing.head;
	struct ary_bytes line = {(const uint8_t *)data, size * count};

	ary_errand_touch(errand);
	if (errand->outgoing.status != 0 || ary_bytes_start_with(line, ary_bytes_of("HTTP/")))
		return size * count;
	while (line.size > 0 && strchr("\r\n", line.data[line.size - 1]) != NULL)
		line.size--;
	if (line.size == 0)
		end_head(errand);
	else if (head->size + line.size > HEAD_BYTES_MAX || !ary_buf_append(head, line) ||
		 !ary_buf_append_nul(head))
		return 0;
	return size * count;
}

static size_t take_bytes(char *data, size_t size, size_t count, void *context)
{
	struct ary_errand *errand = context;
	struct ary_buf *body = &errand->outgoing.body;
	struct ary_bytes bytes = {(const uint8_t *)data, size * count};

	ary_errand_touch(errand);
	errand->is_paused = errand->turn != ARY_TURN_COURIER || body->size >= HELD_BYTES_MAX;
	if (errand->is_paused)
		return CURL_WRITEFUNC_PAUSE;
	return ary_buf_append(body, bytes) ? bytes.size : 0;
}

static bool is_write(const struct ary_errand *errand)
{
	return errand->outgoing.method != ARY_GET && errand->outgoing.method != ARY_HEAD;
}

/* libcurl calls this each time it is about to send the request on a connection. */
static int count_sending(void *context, char *their_address, char *our_address, int their_port,
			 int our_port)
{
	struct ary_errand *errand = context;

	(void)their_address;
	(void)our_address;
	(void)their_port;
	(void)our_port;
	if (is_write(errand) && errand->times_sent > 0)
		return CURL_PREREQFUNC_ABORT;
	errand->times_sent++;
	return CURL_PREREQFUNC_OK;
}

/* libcurl wants to know WHAT happens to socket FD, which it KNOWS or not (NULL). If the system has
 * no room for the socket, its errand ends after a while. If this function failed, libcurl would end
 * all of them. */
static int watch(CURL *curl, curl_socket_t fd, int what, void *context, void *known)
{
	struct ary_courier_loop *loop = context;
	unsigned wants = ((what & CURL_POLL_IN) != 0 ? ARY_WANT_BYTES : 0U) |
			 ((what & CURL_POLL_OUT) != 0 ? ARY_WANT_ROOM : 0U);
	struct ary_courier_socket *socket = known;

	(void)curl;
	if (what == CURL_POLL_REMOVE && socket != NULL) {
		ary_sockets_forget(&loop->sockets, fd);
		socket->fd = -1;
		socket->next_gone = loop->gone;
		loop->gone = socket;
	} else if (what != CURL_POLL_REMOVE) {
		if (socket == NULL)
			socket = ARY_NEW(struct ary_courier_socket);
		socket->fd = fd;
		bool is_watched =
			ary_sockets_want(&loop->sockets, fd, socket, wants, known != NULL);
		(void)is_watched;
		curl_multi_assign(loop->multi, fd, socket);
	}
	return 0;
}

static int set_alarm(CURLM *multi, long timeout_ms, void *context)
{
	struct ary_courier_loop *loop = context;

	(void)multi;
	loop->library_ms = timeout_ms < 0 ? UINT64_MAX : loop->now_ms + (uint64_t)timeout_ms;
	return 0;
}

/* ---- The beginning and the end ---- */

/* Makes a handle with the options that all errands have. The proxies that the environment names are
 * for the commands. NULL: out of memory. */
static CURL *make_handle(const struct ary_courier_loop *loop)
{
	CURL *curl = curl_easy_init();

	if (curl == NULL)
		return NULL;
	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(curl, CURLOPT_PROXY, "");
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	/* Each name lookup has a thread. Without this, libcurl joins that thread when the request
	 * ends, and no other request moves until the name server has answered. */
	curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);
	curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
	curl_easy_setopt(curl, CURLOPT_MAXAGE_CONN, (long)IDLE_SECONDS_MAX);
	curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, (long)BUFFER_BYTES);
	if (loop->tls_ca != NULL) {
		curl_easy_setopt(curl, CURLOPT_CAINFO, loop->tls_ca);
		/* libcurl would also trust the system's directory of authorities. */
		curl_easy_setopt(curl, CURLOPT_CAPATH, (const char *)NULL);
	}
	curl_easy_setopt(curl, CURLOPT_READFUNCTION, give);
	curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, take_line);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_bytes);
	curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, count_sending);
	return curl;
}

static void set_method(CURL *curl, const struct ary_outgoing *outgoing)
{
	bool has_length = outgoing->body_bytes != ARY_LENGTH_UNKNOWN;

	/* Undoes what an earlier request has set. */
	curl_easy_setopt(curl, CURLOPT_HTTPGET, 1L);
	/* Always named, because libcurl makes any request with a body a PUT. */
	curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, ary_method_name(outgoing->method));
	if (outgoing->method == ARY_HEAD) {
		curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
		return;
	}
	if (outgoing->has_body) {
		curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
		curl_easy_setopt(curl, CURLOPT_INFILESIZE_LARGE,
				 has_length ? (curl_off_t)outgoing->body_bytes : (curl_off_t)-1);
	}
}

/* Makes the list that libcurl wants of the headers, without copying them. */
static bool list_lines(struct ary_errand *errand)
{
	const struct ary_buf *fields = &errand->outgoing.fields;
	char *text = (char *)fields->data;
	size_t count = 0;

	for (size_t i = 0; i < fields->size; i++)
		count += fields->data[i] == '\0';
	errand->lines = ary_try_alloc(count * sizeof(*errand->lines));
	for (size_t i = 0; errand->lines != NULL && i < count; i++, text += strlen(text) + 1)
		errand->lines[i] = (struct curl_slist){text, &errand->lines[i + 1]};
	if (errand->lines != NULL)
		errand->lines[count - 1].next = NULL;
	return errand->lines != NULL;
}

bool ary_errand_launch(struct ary_errand *errand)
{
	const struct ary_outgoing *outgoing = &errand->outgoing;
	struct ary_courier_loop *loop = errand->loop;
	CURL *curl = loop->spare_count > 0 ? loop->spare[--loop->spare_count] : make_handle(loop);

	errand->curl = curl;
	if (curl == NULL || !list_lines(errand))
		return false;
	set_method(curl, outgoing);
	curl_easy_setopt(curl, CURLOPT_HTTPHEADER, errand->lines);
	curl_easy_setopt(curl, CURLOPT_READDATA, errand);
	curl_easy_setopt(curl, CURLOPT_HEADERDATA, errand);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, errand);
	curl_easy_setopt(curl, CURLOPT_PREREQDATA, errand);
	curl_easy_setopt(curl, CURLOPT_PRIVATE, errand);
	curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, errand->reason);
	return curl_easy_setopt(curl, CURLOPT_URL, (const char *)outgoing->url.data) == CURLE_OK &&
	       curl_easy_setopt(curl, CURLOPT_REQUEST_TARGET,
				(const char *)outgoing->target.data) == CURLE_OK &&
	       curl_multi_add_handle(loop->multi, curl) == CURLM_OK;
}

/* Whether the handle of ERRAND may serve another request. libcurl keeps state from a transfer that
 * failed or was retried. With 8.14, every request after a broken upload would fail. */
static bool is_reusable(const struct ary_errand *errand)
{
	return errand->has_succeeded && errand->times_sent == 1;
}

void ary_errand_let_go(struct ary_errand *errand)
{
	struct ary_courier_loop *loop = errand->loop;

	if (errand->is_listed)
		LIST_REMOVE(errand, link);
	errand->is_listed = false;
	if (errand->curl != NULL) {
		curl_multi_remove_handle(loop->multi, errand->curl);
		curl_easy_setopt(errand->curl, CURLOPT_ERRORBUFFER, NULL);
		if (is_reusable(errand) && loop->spare_count < ARY_COURIER_SPARE_MAX)
			loop->spare[loop->spare_count++] = errand->curl;
		else
			curl_easy_cleanup(errand->curl);
		errand->curl = NULL;
	}
}

/* The other store may have carried out a write whose body is complete. */
void ary_errand_end(struct ary_errand *errand, enum ary_status status, const char *reason)
{
	bool may_be_done = is_write(errand) && errand->times_sent > 0 && errand->is_last &&
			   errand->piece.size == 0;

	errand->has_succeeded = status == ARY_OK;
	ary_errand_let_go(errand);
	errand->has_ended = true;
	if (status != ARY_OK)
		(void)ary_fail(&errand->error, may_be_done ? ARY_UNCERTAIN : status, "%s: %s",
			       (const char *)errand->outgoing.url.data, reason);
	ary_errand_touch(errand);
}

/* ---- The library ---- */

void ary_courier_open_library(struct ary_courier_loop *loop)
{
	ARY_CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
	loop->multi = curl_multi_init();
	ARY_CHECK(loop->multi);
	curl_multi_setopt(loop->multi, CURLMOPT_SOCKETFUNCTION, watch);
	curl_multi_setopt(loop->multi, CURLMOPT_SOCKETDATA, loop);
	curl_multi_setopt(loop->multi, CURLMOPT_TIMERFUNCTION, set_alarm);
	curl_multi_setopt(loop->multi, CURLMOPT_TIMERDATA, loop);
	curl_multi_setopt(loop->multi, CURLMOPT_MAXCONNECTS, (long)CONNECTIONS_MAX);
}

void ary_courier_take_event(struct ary_courier_loop *loop, const struct ary_socket_event *event)
{
	int what = (event->has_bytes ? CURL_CSELECT_IN : 0) |
		   (event->has_room ? CURL_CSELECT_OUT : 0) |
		   (event->is_gone ? CURL_CSELECT_ERR : 0);
	const struct ary_courier_socket *socket = event->context;
	int count;

	if (socket->fd >= 0)
		curl_multi_socket_action(loop->multi, socket->fd, what, &count);
}

static void free_gone(struct ary_courier_loop *loop)
{
	while (loop->gone != NULL) {
		struct ary_courier_socket *socket = loop->gone;

		loop->gone = socket->next_gone;
		free(socket);
	}
}

/* libcurl may have something to do at once several times. */
void ary_courier_run_library(struct ary_courier_loop *loop)
{
	enum { ROUNDS_MAX = 8 };
	struct ary_errand *errand;
	CURLMsg *message;
	int count;

	for (int i = 0; i < ROUNDS_MAX && loop->library_ms <= loop->now_ms; i++) {
		loop->library_ms = UINT64_MAX;
		curl_multi_socket_action(loop->multi, CURL_SOCKET_TIMEOUT, 0, &count);
	}
	while ((message = curl_multi_info_read(loop->multi, &count)) != NULL) {
		CURLcode code = message->data.result;

		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &errand);
		if (code == CURLE_OK)
			ary_errand_end(errand, ARY_OK, NULL);
		else
			ary_errand_end(errand, code == CURLE_OUT_OF_MEMORY ? ARY_NO_MEMORY : ARY_IO,
				       errand->reason[0] ? errand->reason
							 : curl_easy_strerror(code));
	}
	free_gone(loop);
}

void ary_courier_close_library(struct ary_courier_loop *loop)
{
	while (loop->spare_count > 0)
		curl_easy_cleanup(loop->spare[--loop->spare_count]);
	curl_multi_cleanup(loop->multi);
	free_gone(loop);
	curl_global_cleanup();
}
