/* SPDX-License-Identifier: MIT */
#include "app/client/copy_changes.h"

#include <string.h>

#include "api/admin/report.h"
#include "app/client/change_stream.h"
#include "base/number.h"
#include "env/thread.h"

enum {
	/* More lines wait in memory than one piece of a reply has. */
	BUFFER_BYTES_MAX = 4 * 1024 * 1024,
	/* A server takes a client for dead that sends nothing for much longer. */
	PAUSE_MS = 5000,
};

/* What the two threads share. `lock` guards the fields after it. */
struct conduit {
	struct ary_copy *copy;
	struct ary_change_stream changes; /* the reader's own */
	struct ary_mutex lock;
	struct ary_cond moved;
	struct ary_buf lines;
	size_t given;	      /* so many bytes of `lines` were sent */
	bool is_read;	      /* no more lines come */
	bool is_over;	      /* no more lines are wanted */
	struct ary_error err; /* of the reader; OK: all lines are there */
};

/* ---- The thread that reads ---- */

/* Notes what LINE says. The last line is a Mark, and has the seq up to which the copy goes. */
static void note_line(struct ary_copy *copy, struct ary_bytes line)
{
	static const char start[] = "{\"seq\":";
	static const char set[] = ",\"cmd\":\"Set\",";
	size_t head = ary_min_u64(line.size, 100);
	struct ary_bytes rest;

	if (!ary_bytes_start_with(line, ary_bytes_of(start)) ||
	    !ary_parse_u64(ary_bytes_cut(ary_bytes_skip(line, strlen(start)), ',', &rest),
			   &copy->upto))
		return;
	copy->sets += memmem(line.data, head, set, strlen(set)) != NULL;
}

static bool take_line(void *context, struct ary_bytes line)
{
	struct conduit *conduit = context;
	bool is_kept;

	note_line(conduit->copy, line);
	ary_mutex_lock(&conduit->lock);
	while (conduit->lines.size >= BUFFER_BYTES_MAX && !conduit->is_over)
		ary_cond_wait(&conduit->moved, &conduit->lock);
	is_kept = !conduit->is_over && ary_buf_append(&conduit->lines, line);
	ary_cond_signal(&conduit->moved);
	ary_mutex_unlock(&conduit->lock);
	return is_kept;
}

static void read_changes(void *context)
{
	struct conduit *conduit = context;
	const struct ary_change_query query = {
		.prefix = conduit->copy->prefix,
		.after = conduit->copy->after,
	};
	struct ary_error err = {.status = ARY_OK};
	enum ary_status status =
		ary_change_stream_get(&conduit->changes, &query, take_line, conduit, &err);

	if (status == ARY_OK && conduit->changes.is_partial)
		status = ary_fail(&err, ARY_DENIED,
				  "%.100s: the token may not read all of these keys",
				  conduit->copy->from->url.base);
	err.status = status;
	ary_mutex_lock(&conduit->lock);
	conduit->err = err;
	conduit->is_read = true;
	ary_cond_signal(&conduit->moved);
	ary_mutex_unlock(&conduit->lock);
}

/* ---- The thread that sends ---- */

static bool give_lines(void *context, void *out, size_t size, size_t *size_out)
{
	struct conduit *conduit = context;
	struct ary_buf *lines = &conduit->lines;
	bool is_good = true;

	ary_mutex_lock(&conduit->lock);
	while (lines->size == 0 && !conduit->is_read &&
	       ary_cond_wait_ms(&conduit->moved, &conduit->lock, PAUSE_MS))
		continue;
	*size_out = ary_min_u64(lines->size - conduit->given, size);
	if (*size_out > 0) {
		memcpy(out, lines->data + conduit->given, *size_out);
		conduit->given += *size_out;
	} else if (!conduit->is_read) {
		/* An empty line says that this client is there. */
		*(char *)out = '\n';
		*size_out = 1;
	} else {
		is_good = conduit->err.status == ARY_OK;
	}
	if (conduit->given == lines->size)
		conduit->given = lines->size = 0;
	ary_cond_signal(&conduit->moved);
	ary_mutex_unlock(&conduit->lock);
	return is_good;
}

static enum ary_status send_changes(struct conduit *conduit, struct ary_error *err)
{
	const struct ary_transfer_request request = {
		.method = ARY_POST,
		.path = conduit->copy->path,
		.source = give_lines,
		.source_context = conduit,
		.type = ary_bytes_of("application/x-ndjson"),
	};
	const struct ary_endpoint *to = conduit->copy->to;
	struct ary_transfer transfer = {.curl = NULL};
	enum ary_status status = ary_transfer_run(&transfer, to, &request, err);
	uint64_t conflicts;

	if (status == ARY_OK && !ary_answer_is_import(ary_buf_view(&transfer.body), &conflicts))
		status = ary_fail(err, ARY_CORRUPT, "%.100s: " ARY_OTHER_SERVER, to->url.base);
	ary_transfer_release(&transfer);
	ary_mutex_lock(&conduit->lock);
	conduit->is_over = true;
	ary_cond_signal(&conduit->moved);
	ary_mutex_unlock(&conduit->lock);
	return status;
}

enum ary_status ary_copy_changes(struct ary_copy *copy, struct ary_error *err)
{
	struct conduit conduit = {.copy = copy};
	struct ary_thread reader = {.running = false};
	enum ary_status status = ary_change_stream_open(copy->config, copy->from->url.base,
							copy->to->timeout_ms, &conduit.changes,
							err);

	if (status != ARY_OK)
		return status;
	ary_server_url_lend(&copy->from->url, &conduit.changes.server.url);
	ary_mutex_init(&conduit.lock);
	ary_cond_init(&conduit.moved);
	status = ary_thread_start(&reader, "reader", read_changes, &conduit, err);
	if (status == ARY_OK)
		status = send_changes(&conduit, err);
	ary_thread_join(&reader);
	/* If nothing could be read, that is the reason for the rest. If nothing could be sent, the
	 * reader was told to stop. */
	if (conduit.err.status != ARY_OK && conduit.err.status != ARY_CANCELLED) {
		*err = conduit.err;
		status = err->status;
	}
	ary_change_stream_close(&conduit.changes);
	ary_buf_release(&conduit.lines);
	ary_cond_release(&conduit.moved);
	ary_mutex_release(&conduit.lock);
	return status;
}
