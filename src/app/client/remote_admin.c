/* SPDX-License-Identifier: MIT */
/* The part of remote.h that is about the whole store: compaction and statistics. */
#include "app/client/remote.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/admin/report.h"
#include "app/client/connection.h"
#include "app/options/console.h"
#include "env/thread.h"

enum { POLL_MS_MIN = 20, POLL_MS_MAX = 500, RUN_PATH_BYTES = 48 };

static enum ary_status fetch_report(struct ary_connection *remote,
				    const struct ary_transfer_request *request,
				    struct ary_compaction_report *out, struct ary_error *err)
{
	struct ary_transfer *transfer = &remote->transfer;
	enum ary_status status = ary_transfer_run(transfer, &remote->server, request, err);

	if (status != ARY_OK)
		return status;
	return ary_report_read_compaction(&transfer->reply, out, err);
}

/* Polls the compaction run in REPORT until it has ended, and updates REPORT. Asks by run number,
 * because another compaction may start right after this one. */
static enum ary_status poll_compaction(struct ary_connection *remote, bool full,
				       struct ary_compaction_report *report, struct ary_error *err)
{
	char path[RUN_PATH_BYTES];
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = path,
		.is_pinned = true,
	};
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
static enum ary_status compact(struct ary_connection *remote, bool full,
			       struct ary_compaction_report *out, struct ary_error *err)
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

static enum ary_status fetch_stats(struct ary_connection *remote, bool is_pinned,
				   struct ary_stats *out, struct ary_error *err)
{
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = "/stats",
		.is_pinned = is_pinned,
	};
	enum ary_status status =
		ary_transfer_run(&remote->transfer, &remote->server, &request, err);

	return status == ARY_OK ? ary_report_read_stats(&remote->transfer.reply, out, err) : status;
}

enum ary_exit ary_remote_compact(const struct ary_config *config, struct ary_compaction_report *out,
				 uint64_t *history_bytes_out)
{
	struct ary_error err = {.status = ARY_OK};
	struct ary_stats stats;
	struct ary_connection remote;
	enum ary_exit code = ary_connection_open(config, ARY_LOCAL_COMPACT, &remote);

	if (code != ARY_EXIT_OK)
		return code;
	if (compact(&remote, config->full, out, &err) != ARY_OK)
		code = ary_connection_report(&remote, NULL, &err);
	else if (fetch_stats(&remote, true, &stats, &err) == ARY_OK)
		*history_bytes_out = stats.history_bytes;
	ary_connection_close(&remote);
	return code;
}

enum ary_exit ary_remote_stats(const struct ary_config *config, struct ary_stats *out,
			       struct ary_buf *text_out)
{
	struct ary_error err = {.status = ARY_OK};
	struct ary_connection remote;
	enum ary_exit code = ary_connection_open(config, ARY_LOCAL_READ, &remote);
	enum ary_status status;

	if (code != ARY_EXIT_OK)
		return code;
	status = fetch_stats(&remote, false, out, &err);
	if (status == ARY_OK && !ary_buf_append(text_out, ary_buf_view(&remote.transfer.body)))
		status = ary_fail(&err, ARY_NO_MEMORY, "no memory for the response");
	if (status != ARY_OK)
		code = ary_connection_report(&remote, NULL, &err);
	ary_connection_close(&remote);
	return code;
}
