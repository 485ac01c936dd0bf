/* SPDX-License-Identifier: MIT */
#include "app/client/remote.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/admin/report.h"
#include "api/message/uri.h"
#include "app/client/local.h"
#include "app/client/transfer.h"
#include "app/options/console.h"
#include "env/thread.h"

enum {
	POLL_MS_MIN = 20,
	POLL_MS_MAX = 500,
	TTL_FIELD_BYTES = 48,
	RUN_PATH_BYTES = 48,
	PAGE_KEYS = 1000,
	/* Aryavarth never sends a longer page, so a longer reply is from some other web server. */
	PAGE_BYTES_MAX = 16 * 1024 * 1024,
};

/* A server, and a connection to it. */
struct remote {
	struct ary_endpoint server;
	struct ary_transfer transfer;
	struct ary_buf path;
	struct ary_buf query; /* query string for the path of a key; may be empty */
};

static enum ary_exit connect_to(const struct ary_config *config, struct remote *out)
{
	struct ary_error err;

	*out = (struct remote){.path = {.size = 0}};
	if (ary_endpoint_open(config, config->server, config->timeout_ms, &out->server, &err) !=
	    ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	return ARY_EXIT_OK;
}

static void disconnect(struct remote *remote)
{
	ary_transfer_release(&remote->transfer);
	ary_buf_release(&remote->path);
	ary_buf_release(&remote->query);
	ary_endpoint_close(&remote->server);
}

static enum ary_status request_key(struct remote *remote, struct ary_bytes key,
				   struct ary_transfer_request *request, struct ary_error *err)
{
	enum ary_status status;

	/* With an empty key, the path would be /keys/, which names all keys. */
	if (key.size == 0)
		return ary_fail(err, ARY_NOT_FOUND, "a key has at least one byte");
	status = ary_server_url_key_path(key, &remote->path, err);
	if (status != ARY_OK)
		return status;
	remote->path.size--;
	if (!ary_buf_append(&remote->path, ary_buf_view(&remote->query)) ||
	    !ary_buf_append_nul(&remote->path))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the path of a key");
	request->path = (const char *)remote->path.data;
	return ary_transfer_run(&remote->transfer, &remote->server, request, err);
}

/* Prints ERR, the reason why REMOTE's last request failed, and returns the exit code. */
static enum ary_exit report_error(const struct remote *remote, struct ary_error *err)
{
	ary_transfer_note_foreign(&remote->transfer, err);
	return ary_local_refused(err);
}

static enum ary_exit report_status(const struct remote *remote, struct ary_bytes key,
				   enum ary_status status, struct ary_error *err)
{
	switch (status) {
	case ARY_OK:
		return ARY_EXIT_OK;
	case ARY_NOT_FOUND:
		return ary_console_miss("Key not found", key);
	case ARY_CONFLICT:
		return ary_console_miss("Key exists", key);
	default:
		return report_error(remote, err);
	}
}

/* Receives a chunk of the reply body, and prints its BYTES. Returns false without printing if the
 * reply is not from an Aryavarth server. CONTEXT is the struct ary_transfer. */
static bool print_chunk(void *context, struct ary_bytes bytes)
{
	if (!ary_transfer_is_ours(context))
		return false;
	ary_console_write(bytes);
	return ary_console_good();
}

static enum ary_exit report_foreign(const struct remote *remote)
{
	return ary_complain(ARY_EXIT_STORE, "%.100s: " ARY_OTHER_SERVER, remote->server.url.base);
}

enum ary_exit ary_remote_get(const struct ary_config *config, struct ary_bytes key)
{
	struct ary_transfer_request request = {.method = ARY_GET, .sink = print_chunk};
	struct ary_error err = {.status = ARY_OK};
	struct remote remote;
	enum ary_exit code = connect_to(config, &remote);
	enum ary_status status;
	bool is_foreign;

	if (code != ARY_EXIT_OK)
		return code;
	request.sink_context = &remote.transfer;
	if (*config->at != '\0' && (!ary_buf_append(&remote.query, ary_bytes_of("?at=")) ||
				    !ary_percent_encode(ary_bytes_of(config->at), &remote.query))) {
		disconnect(&remote);
		return ary_complain(ARY_EXIT_STORE, "out of memory");
	}
	status = request_key(&remote, key, &request, &err);
	is_foreign = remote.transfer.status == 200 && !ary_transfer_is_ours(&remote.transfer);
	if (status == ARY_OK && !is_foreign)
		ary_console_end_line();
	if (is_foreign)
		code = report_foreign(&remote);
	else if (!ary_console_good())
		code = ARY_EXIT_STORE; /* ary_console_finish prints the reason */
	else if (remote.transfer.sink_bytes > 0 && status != ARY_OK)
		code = ary_complain(ARY_EXIT_STORE,
				    "the value broke off after byte %" PRIu64 ": %s",
				    remote.transfer.sink_bytes, err.text);
	else
		code = report_status(&remote, key, status, &err);
	disconnect(&remote);
	return code;
}

/* Body source that reads the next bytes of standard input. On failure, *CONTEXT gets the error. */
static bool read_input(void *context, void *out, size_t size, size_t *size_out)
{
	struct ary_error *err = context;
	struct ary_buf buf = {.size = 0};
	bool read = ary_console_read_some(size, &buf, err) == ARY_OK;

	if (read && buf.size > 0)
		memcpy(out, buf.data, buf.size);
	if (read)
		*size_out = buf.size;
	ary_buf_release(&buf);
	return read;
}

static bool discard_body(void *context, struct ary_bytes bytes)
{
	(void)context;
	(void)bytes;
	return false;
}

/* Whether the server that accepted the PUT of KEY is Aryavarth. The reply's ETag shows that. If a
 * proxy has removed the ETag, a GET of KEY decides. */
static bool was_stored_by_ours(struct remote *remote, struct ary_bytes key)
{
	struct ary_transfer_request request = {.method = ARY_GET, .sink = discard_body};

	if (ary_transfer_is_ours(&remote->transfer))
		return true;
	(void)request_key(remote, key, &request, NULL);
	return ary_transfer_is_ours(&remote->transfer);
}

enum ary_exit ary_remote_write(const struct ary_config *config, const struct ary_write *write,
			       bool is_streamed)
{
	struct ary_error input_err = {.status = ARY_OK};

	struct ary_transfer_request request = {
		.method = write->op == ARY_WRITE_SET ? ARY_PUT : ARY_DELETE,
		.body = write->value,
		.type = write->attributes.type,
	};
	struct ary_error err = {.status = ARY_OK};
	char field[TTL_FIELD_BYTES];
	struct remote remote;
	enum ary_status status;
	enum ary_exit code = connect_to(config, &remote);

	if (code != ARY_EXIT_OK)
		return code;
	if (is_streamed) {
		request.source = read_input;
		request.source_context = &input_err;
	}
	if (write->ttl_ms > 0) {
		(void)snprintf(field, sizeof(field), "Aryavarth-TTL: %" PRIu64,
			       write->ttl_ms / 1000);
		request.fields[0] = field;
	}
	if (write->if_none_match.kind == ARY_MATCH_ANY)
		request.fields[1] = "If-None-Match: *";
	status = request_key(&remote, write->key, &request, &err);
	if (status == ARY_OK && request.method == ARY_PUT &&
	    !was_stored_by_ours(&remote, write->key))
		code = report_foreign(&remote);
	else
		code = report_status(&remote, write->key, status,
				     remote.transfer.source_failed ? &input_err : &err);
	disconnect(&remote);
	return code;
}

static enum ary_status fetch_report(struct remote *remote,
				    const struct ary_transfer_request *request,
				    struct ary_compaction_report *out, struct ary_error *err)
{
	struct ary_transfer *transfer = &remote->transfer;
	enum ary_status status = ary_transfer_run(transfer, &remote->server, request, err);

	if (status != ARY_OK)
		return status;
	return ary_report_read_compaction(ary_buf_view(&transfer->body), out, err);
}

/* Polls the compaction run in REPORT until it has ended, and updates REPORT. Asks by run number,
 * because another compaction may start right after this one. */
static enum ary_status poll_compaction(struct remote *remote, bool full,
				       struct ary_compaction_report *report, struct ary_error *err)
{
	char path[RUN_PATH_BYTES];
	const struct ary_transfer_request request = {.method = ARY_GET, .path = path};
	uint64_t pause_ms = POLL_MS_MIN;

	(void)snprintf(path, sizeof(path), "/compact?run=%" PRIu64, report->run);
	while (report->state == ARY_COMPACTION_RUNNING) {
		enum ary_status status;

		ary_console_progress("compacting", report->scanned_bytes, report->selected_bytes);
		ary_thread_sleep(pause_ms);
		pause_ms = pause_ms < POLL_MS_MAX / 2 ? 2 * pause_ms : POLL_MS_MAX;
		status = fetch_report(remote, &request, report, err);
		if (status != ARY_OK)
			return status;
	}
	/* We asked for a full compaction, but the report is of an ordinary one. So our compaction
	 * was cancelled before it began, and another run got its run number. */
	if (full && !report->full && report->status == ARY_OK)
		return ary_fail(err, ARY_CANCELLED, "the compaction was cancelled");
	ary_console_progress("compacting", report->selected_bytes, report->selected_bytes);
	return ARY_OK;
}

/* Starts a compaction asynchronously and polls its progress. One long request would need a special
 * timeout, and a proxy might cut it off. A server that ignores `Prefer: respond-async` replies when
 * the compaction ends, which works too. */
static enum ary_status compact(struct remote *remote, bool full, struct ary_compaction_report *out,
			       struct ary_error *err)
{
	const struct ary_transfer_request request = {
		.method = ARY_POST,
		.path = full ? "/compact?full" : "/compact",
		.fields = {"Prefer: respond-async"},
	};
	enum ary_status status = fetch_report(remote, &request, out, err);

	if (status != ARY_OK)
		return status;
	status = poll_compaction(remote, full, out, err);
	if (status != ARY_OK) {
		ary_error_wrap(err, status,
			       "the compaction was started, but its result is unknown");
		return status;
	}
	if (out->status != ARY_OK)
		*err = out->error;
	return out->status;
}

enum ary_exit ary_remote_compact(const struct ary_config *config, struct ary_compaction_report *out)
{
	struct ary_error err = {.status = ARY_OK};
	struct remote remote;
	enum ary_exit code = connect_to(config, &remote);

	if (code != ARY_EXIT_OK)
		return code;
	if (compact(&remote, config->full, out, &err) != ARY_OK)
		code = report_error(&remote, &err);
	disconnect(&remote);
	return code;
}

/* State of a paged listing: the current page, and the continuation token for the next page. */
struct listing {
	struct remote *remote;
	struct ary_buf body;
	struct ary_buf next;
	uint64_t keys;
	ary_store_visit visit;
	void *context;
};

static bool buffer_chunk(void *context, struct ary_bytes bytes)
{
	struct listing *listing = context;

	return bytes.size <= PAGE_BYTES_MAX - listing->body.size &&
	       ary_buf_append(&listing->body, bytes);
}

static bool count_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct listing *listing = context;

	listing->keys++;
	return listing->visit(listing->context, key, seq);
}

static bool make_list_path(const struct ary_config *config, uint64_t limit,
			   const struct ary_buf *next, struct ary_buf *path)
{
	path->size = 0;
	return ary_buf_printf(path, "/keys?limit=%" PRIu64 "&prefix=", limit) &&
	       ary_percent_encode(ary_bytes_of(config->prefix), path) &&
	       ary_buf_append(path, ary_bytes_of("&next=")) &&
	       ary_percent_encode(ary_buf_view(next), path) && ary_buf_append_nul(path);
}

static enum ary_status list_page(const struct ary_config *config, struct listing *listing,
				 uint64_t limit, struct ary_error *err)
{
	struct remote *remote = listing->remote;
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"Accept: application/x-ndjson"},
		.sink = buffer_chunk,
		.sink_context = listing,
	};
	enum ary_status status;

	if (!make_list_path(config, limit, &listing->next, &remote->path))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to list the keys");
	request.path = (const char *)remote->path.data;
	listing->body.size = 0;
	listing->keys = 0;
	status = ary_transfer_run(&remote->transfer, &remote->server, &request, err);
	if (status != ARY_OK)
		return status;
	return ary_report_read_page(ary_buf_view(&listing->body), count_key, listing,
				    &listing->next, err);
}

enum ary_exit ary_remote_list(const struct ary_config *config, ary_store_visit visit,
			      bool (*end_page)(void *context), void *context)
{
	struct ary_error err = {.status = ARY_OK};
	struct remote remote;
	struct listing listing = {.remote = &remote, .visit = visit, .context = context};
	uint64_t left = config->limit > 0 ? config->limit : UINT64_MAX;
	enum ary_exit code = connect_to(config, &remote);
	enum ary_status status;

	if (code != ARY_EXIT_OK)
		return code;
	do {
		status = list_page(config, &listing, left < PAGE_KEYS ? left : PAGE_KEYS, &err);
		left -= listing.keys < left ? listing.keys : left;
	} while (status == ARY_OK && end_page(context) && listing.next.size > 0 && left > 0);
	if (status != ARY_OK && status != ARY_CANCELLED)
		code = report_error(&remote, &err);
	ary_buf_release(&listing.body);
	ary_buf_release(&listing.next);
	disconnect(&remote);
	return code;
}

/* Fetches the next page of older versions of KEY, and prints it. */
static enum ary_status print_versions(struct listing *listing, struct ary_bytes key,
				      struct ary_error *err)
{
	struct remote *remote = listing->remote;
	struct ary_transfer_request request = {.method = ARY_GET,
					       .sink = buffer_chunk,
					       .sink_context = listing};
	struct ary_buf lines = {.size = 0};
	enum ary_status status;

	listing->body.size = 0;
	remote->query.size = 0;
	if (!ary_buf_printf(&remote->query, "?history&limit=%d&next=", PAGE_KEYS) ||
	    !ary_buf_append(&remote->query, ary_buf_view(&listing->next)))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for an HTTP request");
	status = request_key(remote, key, &request, err);
	if (status == ARY_OK)
		status = ary_report_read_versions(ary_buf_view(&listing->body), &lines,
						  &listing->next, err);
	if (status == ARY_OK)
		ary_console_write(ary_buf_view(&lines));
	ary_buf_release(&lines);
	return status;
}

enum ary_exit ary_remote_versions(const struct ary_config *config, struct ary_bytes key)
{
	struct ary_error err = {.status = ARY_OK};
	struct remote remote;
	struct listing listing = {.remote = &remote};
	enum ary_exit code = connect_to(config, &remote);
	enum ary_status status;

	if (code != ARY_EXIT_OK)
		return code;
	do
		status = print_versions(&listing, key, &err);
	while (status == ARY_OK && listing.next.size > 0 && ary_console_good());
	code = report_status(&remote, key, status, &err);
	ary_buf_release(&listing.body);
	ary_buf_release(&listing.next);
	disconnect(&remote);
	return code;
}

enum ary_exit ary_remote_stats(const struct ary_config *config, struct ary_stats *out,
			       struct ary_buf *text_out)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/stats"};
	struct ary_error err = {.status = ARY_OK};
	struct remote remote;
	enum ary_exit code = connect_to(config, &remote);
	enum ary_status status;

	if (code != ARY_EXIT_OK)
		return code;
	status = ary_transfer_run(&remote.transfer, &remote.server, &request, &err);
	if (status == ARY_OK)
		status = ary_report_read_stats(ary_buf_view(&remote.transfer.body), out, &err);
	if (status == ARY_OK && !ary_buf_append(text_out, ary_buf_view(&remote.transfer.body)))
		status = ary_fail(&err, ARY_NO_MEMORY, "no memory for the response");
	if (status != ARY_OK)
		code = report_error(&remote, &err);
	disconnect(&remote);
	return code;
}
