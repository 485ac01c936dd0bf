/* SPDX-License-Identifier: MIT */
#include "app/client/change_stream.h"

#include <inttypes.h>
#include <string.h>

#include "api/history/undo.h"
#include "api/message/uri.h"
#include "app/client/inner_server.h"
#include "app/options/console.h"
#include "log/record.h"

/* A download that takes longer than the time between two purges of tombstones would never end. */
enum { PASSES_MAX = 5 };

enum ary_status ary_change_stream_open(const struct ary_config *config, const char *url,
				       uint64_t timeout_ms, struct ary_change_stream *out,
				       struct ary_error *err)
{
	*out = (struct ary_change_stream){.lines = 0};
	return ary_endpoint_open(config, url, timeout_ms, &out->server, err);
}

enum ary_status ary_change_stream_open_at(const struct ary_endpoint *server,
					  struct ary_change_stream *out, struct ary_error *err)
{
	*out = (struct ary_change_stream){.lines = 0};
	return ary_endpoint_copy(server, &out->server, err);
}

void ary_change_stream_close(struct ary_change_stream *changes)
{
	ary_transfer_release(&changes->transfer);
	ary_buf_release(&changes->path);
	ary_buf_release(&changes->pending);
	ary_endpoint_close(&changes->server);
}

static bool make_path(const struct ary_change_query *query, struct ary_buf *out)
{
	bool made;

	out->size = 0;
	if (query->history_param != NULL)
		made = ary_buf_printf(out, "/changes?%s=", query->history_param) &&
		       ary_percent_encode(query->when, out);
	else if (query->after == ARY_CHANGE_NOW)
		made = ary_buf_append(out, ary_bytes_of("/changes?after=now"));
	else
		made = ary_buf_printf(out, "/changes?after=%" PRIu64, query->after);
	return made &&
	       (query->prefix.size == 0 || (ary_buf_append(out, ary_bytes_of("&prefix=")) &&
					    ary_percent_encode(query->prefix, out))) &&
	       (query->store_id == 0 || ary_buf_printf(out, "&store=%" PRIu64, query->store_id)) &&
	       (query->timeline == 0 ||
		ary_buf_printf(out, "&timeline=%" PRIu64, query->timeline)) &&
	       (query->more == NULL || ary_buf_append(out, ary_bytes_of(query->more))) &&
	       (!query->follow || ary_buf_append(out, ary_bytes_of("&follow"))) &&
	       ary_buf_append_nul(out);
}

/* Counts LINE if it restarts the download. False: there were too many restarts. A token with
 * several prefixes gets a Reset for each, and those count as one. */
static bool count_restart(struct ary_change_stream *changes, struct ary_bytes line)
{
	bool is_reset = ary_feed_line_is(line, "Reset");

	changes->restarts += is_reset && changes->lines > 0 && !changes->is_after_reset;
	changes->is_after_reset = is_reset;
	return changes->restarts < PASSES_MAX;
}

static bool handle_line(struct ary_change_stream *changes, struct ary_bytes line)
{
	/* An empty line is a heartbeat: the server has found no change for a long time. */
	changes->is_after_heartbeat = line.size == 1;
	if (changes->is_after_heartbeat)
		return true;
	/* Check the first line to detect a server that is not Aryavarth. Our lines end with a
	 * checksum, like log records. In the reply to a history query, only the final Mark line has
	 * a checksum. */
	if (changes->lines == 0 && !ary_record_intact(line) &&
	    !(changes->is_history && ary_bytes_start_with(line, ary_bytes_of("{\"cmd\":")))) {
		changes->stopped = ARY_CORRUPT;
		return false;
	}
	if (!changes->is_watch && !count_restart(changes, line)) {
		changes->stopped = ARY_FORGOTTEN;
		return false;
	}
	changes->lines++;
	changes->complete = ary_change_read_mark(line, &changes->mark);
	if (changes->visit != NULL && !changes->visit(changes->context, line))
		changes->stopped = ARY_CANCELLED;
	return changes->stopped == ARY_OK;
}

/* Buffers BYTES, a fragment of a line, until the rest of the line arrives. */
static bool add_pending(struct ary_change_stream *changes, struct ary_bytes bytes)
{
	const size_t bytes_max = (size_t)ARY_RECORD_LINE_BYTES_MAX * (changes->is_history ? 2 : 1);

	if (bytes.size > bytes_max - changes->pending.size)
		changes->stopped = ARY_CORRUPT;
	else if (!ary_buf_append(&changes->pending, bytes))
		changes->stopped = ARY_NO_MEMORY;
	return changes->stopped == ARY_OK;
}

/* The transfer's sink: splits the reply into lines. */
static bool handle_chunk(void *context, struct ary_bytes bytes)
{
	struct ary_change_stream *changes = context;
	bool wanted = true;

	while (wanted && bytes.size > 0) {
		const uint8_t *end = memchr(bytes.data, '\n', bytes.size);
		struct ary_bytes line = bytes;

		if (end != NULL)
			line.size = (size_t)(end - bytes.data) + 1;
		if (end == NULL || changes->pending.size > 0)
			wanted = add_pending(changes, line);
		if (wanted && end != NULL && changes->pending.size > 0) {
			wanted = handle_line(changes, ary_buf_view(&changes->pending));
			changes->pending.size = 0;
		} else if (wanted && end != NULL) {
			wanted = handle_line(changes, line);
		}
		bytes.data += line.size;
		bytes.size -= line.size;
	}
	return wanted;
}

static bool should_stop(void *context)
{
	struct ary_change_stream *changes = context;

	if (changes->should_stop == NULL || !changes->should_stop())
		return false;
	changes->stopped = ARY_CANCELLED;
	return true;
}

/* Returns the reason why this client aborted the reply, and describes a failure in ERR. */
static enum ary_status stop_error(const struct ary_change_stream *changes, struct ary_error *err)
{
	switch (changes->stopped) {
	case ARY_CORRUPT:
		return ary_fail(err, ARY_CORRUPT, "%.100s: " ARY_OTHER_SERVER,
				changes->server.url.base);
	case ARY_FORGOTTEN:
		return ary_fail(err, ARY_FORGOTTEN,
				"%.60s: compactions purged tombstones during each of %d downloads; "
				"pause 'compact --full', or raise --tombstone-seconds",
				changes->server.url.base, PASSES_MAX);
	case ARY_NO_MEMORY:
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a change");
	default:
		return changes->stopped;
	}
}

/* Whether this client or the server gave up on a download while the server sent no changes. A
 * response that has begun cannot tell its client that it waits for memory. */
static bool has_ended_in_pause(const struct ary_change_stream *changes)
{
	return !changes->is_history && !changes->is_watch && changes->transfer.status == 200 &&
	       (changes->transfer.has_stalled || changes->is_after_heartbeat);
}

static enum ary_status get(struct ary_change_stream *changes, const struct ary_change_query *query,
			   ary_change_visit visit, void *context, struct ary_error *err)
{
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"Accept: application/x-ndjson"},
		.sink = handle_chunk,
		.sink_context = changes,
		.should_stop = should_stop,
	};
	enum ary_status status;

	if (!make_path(query, &changes->path))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for an HTTP request");
	request.path = (const char *)changes->path.data;
	changes->pending.size = 0;
	changes->lines = 0;
	changes->restarts = 0;
	changes->is_watch = query->follow;
	changes->complete = false;
	changes->is_after_heartbeat = false;
	changes->stopped = ARY_OK;
	changes->visit = visit;
	changes->context = context;
	changes->should_stop = query->should_stop;
	changes->is_history = query->history_param != NULL;
	status = ary_transfer_run(&changes->transfer, &changes->server, &request, err);
	/* A proxy may hide that the server aborted its reply, so check for the final Mark. */
	changes->broke_off = status == ARY_OK ? !changes->complete || changes->pending.size > 0
					      : ary_transfer_broke_off(&changes->transfer);
	if (changes->stopped != ARY_OK)
		return stop_error(changes, err);
	if (query->feature != NULL &&
	    ary_reply_is(&changes->transfer.reply, ARY_PROBLEM_UNKNOWN_PARAMETER))
		return ary_fail(err, ARY_UNSUPPORTED,
				"%.100s: the server lacks %s; upgrade the server",
				changes->server.url.base, query->feature);
	if (query->when.size > 0 && query->when.data[query->when.size - 1] == '~' &&
	    ary_reply_is(&changes->transfer.reply, ARY_PROBLEM_INVALID_PARAMETER) &&
	    strstr(err->text, "must be a time ago") != NULL)
		return ary_fail(err, status, "%s; a server up to 0.5.0 does not know the ~",
				err->text);
	if (status != ARY_OK)
		ary_transfer_note_foreign(&changes->transfer, err);
	if (status != ARY_OK && has_ended_in_pause(changes))
		return ary_fail(
			err, status,
			"%s; the server may lack memory: look for changes_delayed in its log",
			err->text);
	/* UNSUPPORTED comes from a server of version 0.1.0, which has no change feed. */
	if (status == ARY_UNSUPPORTED)
		return ary_fail(err, status, "%s; the server is older than this command",
				err->text);
	if (status == ARY_OK && changes->broke_off)
		return ary_fail(err, changes->lines > 0 ? ARY_IO : ARY_CORRUPT,
				"%.100s: the response broke off", changes->server.url.base);
	return status;
}

enum ary_status ary_change_stream_get(struct ary_change_stream *changes,
				      const struct ary_change_query *query, ary_change_visit visit,
				      void *context, struct ary_error *err)
{
	struct ary_change_query older = *query;
	enum ary_status status = get(changes, query, visit, context, err);

	/* An older server refuses the parameter timeline. */
	if (status == ARY_OK || query->timeline == 0 || changes->lines > 0 ||
	    changes->transfer.status != 400)
		return status;
	older.timeline = 0;
	return get(changes, &older, visit, context, err);
}

bool ary_change_stream_warn_excepted(const struct ary_change_stream *changes)
{
	const char *header = ary_transfer_header(&changes->transfer, ARY_UNDO_EXCEPT_HEADER);

	for (struct ary_bytes rest = ary_bytes_of(header); rest.size > 0;) {
		struct ary_bytes text = ary_bytes_trim(ary_bytes_cut(rest, ',', &rest));
		struct ary_buf storage = {.size = 0};
		struct ary_bytes prefix;

		if (ary_percent_decode(text, &storage, &prefix) != ARY_OK)
			prefix = text;
		ary_warn("the keys below '%.*s' are left out: their history of that time was not "
			 "kept, because of --history-except",
			 (int)prefix.size, (const char *)prefix.data);
		ary_buf_release(&storage);
	}
	return *header != '\0';
}

/* Returns what follows the warning that the reply to QUERY lacks the keys of other shards. */
static const char *hint_at_shards(const struct ary_change_query *query)
{
	const char *param = query->history_param != NULL ? query->history_param : "";

	if (strcmp(param, "undo") == 0)
		return ". Their keys are not undone; that needs a time in --at, and the permission "
		       "stats";
	if (strcmp(param, "diff") == 0)
		return ". A diff of their keys needs a time in --at, and the permission stats";
	return "";
}

static bool refuse_line(void *context, struct ary_bytes line)
{
	(void)context;
	(void)line;
	return false;
}

/* The server aborts a feed with a store ID instead of sending a Reset, and gives the reason only to
 * a new request. Sets ERR to that reason, if there is one. */
static void explain_abort(struct ary_change_stream *changes, const struct ary_change_query *query,
			  struct ary_error *err)
{
	struct ary_error reason;

	if (ary_change_stream_get(changes, query, refuse_line, NULL, &reason) == ARY_CONFLICT)
		*err = reason;
}

enum ary_exit ary_change_stream_read(const struct ary_config *config,
				     const struct ary_change_query *query, ary_change_visit visit,
				     void *context, struct ary_change *mark_out)
{
	struct ary_change_stream changes = {.lines = 0};
	struct ary_error err;
	enum ary_exit code = ary_inner_server_reach(config, ARY_LOCAL_READ, &changes.server);

	if (code != ARY_EXIT_OK)
		return code;
	enum ary_status status = ary_change_stream_get(&changes, query, visit, context, &err);
	if (changes.broke_off && query->store_id != 0)
		explain_abort(&changes, query, &err);
	if (status == ARY_OK && mark_out != NULL)
		*mark_out = changes.mark;
	if (status == ARY_OK && changes.mark.partial && !ary_change_stream_warn_excepted(&changes))
		ary_warn("the output is incomplete: the token may not read all of these keys");
	if (status == ARY_OK && changes.mark.elsewhere)
		ary_warn(ARY_SHARD_WARNING "%s", config->on_server ? hint_at_shards(query) : "");
	ary_change_stream_close(&changes);
	if (status == ARY_CANCELLED)
		return ARY_EXIT_STORE;
	return status == ARY_OK ? ARY_EXIT_OK : ary_local_refused(&err);
}
