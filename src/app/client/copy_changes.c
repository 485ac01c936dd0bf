/* SPDX-License-Identifier: MIT */
#include "app/client/copy_changes.h"

#include <string.h>

#include "app/client/change_stream.h"
#include "app/options/console.h"
#include "base/number.h"
#include "change/change.h"
#include "env/thread.h"

enum {
	/* Backpressure: the thread that reads the source's change feed waits while this many bytes
	 * are buffered. The limit is larger than one chunk of a reply. */
	BUFFER_BYTES_MAX = 4 * 1024 * 1024,
	/* Interval of the keep-alive lines to the target, which would drop a client that is silent
	 * for much longer. */
	KEEP_ALIVE_MS = 5000,
};

/* The bounded buffer between the thread that reads the changes from the source and the thread that
 * sends them to the target. `lock` guards the fields after it. */
struct pipeline {
	struct ary_copy *copy;
	struct ary_change_stream changes; /* used only by the reader thread */
	struct ary_mutex lock;
	struct ary_cond changed;
	struct ary_buf lines;
	size_t sent_bytes; /* bytes of `lines` already sent */
	bool is_eof;	   /* the reader has finished */
	/* the sending thread has finished, so the thread that reads the changes must stop */
	bool is_cancelled;
	/* the result of the thread that reads the changes; OK: it got all lines */
	struct ary_error err;
};

/* ---- The reader thread ---- */

/* Updates the progress of COPY from LINE, a line of the change feed: sets `upto` to its seq, and
 * counts a Set in `sets`. The feed ends with a Mark, so `upto` ends as that Mark's seq. */
static void track_line(struct ary_copy *copy, struct ary_bytes line)
{
	static const char start[] = "{\"seq\":";
	struct ary_bytes rest;
	uint64_t seq;

	if (!ary_bytes_start_with(line, ary_bytes_of(start)) ||
	    !ary_parse_u64(ary_bytes_cut(ary_bytes_skip(line, strlen(start)), ',', &rest), &seq))
		return;
	atomic_store(&copy->upto, seq);
	atomic_fetch_add(&copy->sets, ary_feed_line_is(line, "Set"));
}

static bool enqueue_line(void *context, struct ary_bytes line)
{
	struct pipeline *pipeline = context;
	bool is_queued;

	track_line(pipeline->copy, line);
	ary_mutex_lock(&pipeline->lock);
	while (pipeline->lines.size >= BUFFER_BYTES_MAX && !pipeline->is_cancelled)
		ary_cond_wait(&pipeline->changed, &pipeline->lock);
	is_queued = !pipeline->is_cancelled && ary_buf_append(&pipeline->lines, line);
	ary_cond_signal(&pipeline->changed);
	ary_mutex_unlock(&pipeline->lock);
	return is_queued;
}

static void read_changes(void *context)
{
	struct pipeline *pipeline = context;
	const struct ary_change_query query = {
		.prefix = pipeline->copy->prefix,
		.after = pipeline->copy->after,
		.timeline = pipeline->copy->timeline,
	};
	struct ary_error err = {.status = ARY_OK};
	enum ary_status status =
		ary_change_stream_get(&pipeline->changes, &query, enqueue_line, pipeline, &err);

	if (status == ARY_OK)
		pipeline->copy->timeline = pipeline->changes.mark.timeline;
	if (status == ARY_OK && pipeline->changes.mark.partial)
		status = ary_fail(&err, ARY_DENIED,
				  "%.100s: the token may not read all of these keys",
				  pipeline->copy->from->url.base);
	err.status = status;
	ary_mutex_lock(&pipeline->lock);
	pipeline->err = err;
	pipeline->is_eof = true;
	ary_cond_signal(&pipeline->changed);
	ary_mutex_unlock(&pipeline->lock);
}

/* ---- The sender thread ---- */

static bool dequeue_lines(void *context, void *out, size_t size, size_t *size_out)
{
	struct pipeline *pipeline = context;
	struct ary_buf *lines = &pipeline->lines;
	bool is_good = true;

	ary_mutex_lock(&pipeline->lock);
	while (lines->size == 0 && !pipeline->is_eof &&
	       ary_cond_wait_ms(&pipeline->changed, &pipeline->lock, KEEP_ALIVE_MS))
		continue;
	*size_out = ary_min_u64(lines->size - pipeline->sent_bytes, size);
	if (*size_out > 0) {
		memcpy(out, lines->data + pipeline->sent_bytes, *size_out);
		pipeline->sent_bytes += *size_out;
	} else if (!pipeline->is_eof) {
		/* Send an empty line as a keep-alive. */
		*(char *)out = '\n';
		*size_out = 1;
	} else {
		is_good = pipeline->err.status == ARY_OK;
	}
	if (pipeline->sent_bytes == lines->size)
		pipeline->sent_bytes = lines->size = 0;
	ary_cond_signal(&pipeline->changed);
	ary_mutex_unlock(&pipeline->lock);
	atomic_fetch_add(&pipeline->copy->bytes, *size_out);
	ary_console_progress("copying", atomic_load(&pipeline->copy->bytes), 0);
	return is_good;
}

static enum ary_status send_changes(struct pipeline *pipeline, struct ary_error *err)
{
	const struct ary_transfer_request request = {
		.method = ARY_POST,
		.path = pipeline->copy->path,
		.source = dequeue_lines,
		.source_context = pipeline,
		.type = ary_bytes_of("application/x-ndjson"),
	};
	struct ary_endpoint *to = pipeline->copy->to;
	struct ary_transfer transfer = {.curl = NULL};
	enum ary_status status = ary_transfer_run(&transfer, to, &request, err);
	uint64_t conflicts;

	ary_console_clear_progress();
	if (status == ARY_OK && !ary_reply_is_import(&transfer.reply, &conflicts))
		status = ary_fail(err, ARY_CORRUPT, "%.100s: " ARY_OTHER_SERVER, to->url.base);
	ary_transfer_release(&transfer);
	ary_mutex_lock(&pipeline->lock);
	pipeline->is_cancelled = true;
	ary_cond_signal(&pipeline->changed);
	ary_mutex_unlock(&pipeline->lock);
	return status;
}

enum ary_status ary_copy_changes(struct ary_copy *copy, struct ary_error *err)
{
	struct pipeline pipeline = {.copy = copy};
	struct ary_thread reader = {.running = false};
	enum ary_status status = ary_change_stream_open_at(copy->from, &pipeline.changes, err);

	if (status != ARY_OK)
		return status;
	ary_mutex_init(&pipeline.lock);
	ary_cond_init(&pipeline.changed);
	status = ary_thread_start(&reader, "reader", read_changes, &pipeline, err);
	if (status == ARY_OK)
		status = send_changes(&pipeline, err);
	ary_thread_join(&reader);
	/* Prefer the error of the reader thread, which fetches the changes: its failure also makes
	 * the sending fail. The exception is CANCELLED, which means that the sending failed first
	 * and stopped the reader thread. */
	if (pipeline.err.status != ARY_OK && pipeline.err.status != ARY_CANCELLED) {
		*err = pipeline.err;
		status = err->status;
	}
	ary_change_stream_close(&pipeline.changes);
	ary_buf_release(&pipeline.lines);
	ary_cond_release(&pipeline.changed);
	ary_mutex_release(&pipeline.lock);
	return status;
}

/* ---- The target's timeline ---- */

enum ary_status ary_copy_target_timeline(const struct ary_copy *copy, uint64_t *out,
					 struct ary_error *err)
{
	/* Without a prefix, because the target would proxy the request to the prefix's owner. */
	const struct ary_change_query query = {.after = ARY_CHANGE_NOW};
	struct ary_change_stream changes;
	enum ary_status status = ary_change_stream_open_at(copy->to, &changes, err);

	if (status != ARY_OK)
		return status;
	status = ary_change_stream_get(&changes, &query, NULL, NULL, err);
	ary_change_stream_close(&changes);
	if (status == ARY_OK)
		*out = changes.mark.timeline;
	return status;
}
