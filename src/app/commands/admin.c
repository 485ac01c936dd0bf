/* SPDX-License-Identifier: MIT */
/* The commands stats, compact, verify and health. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/admin/report.h"
#include "app/client/inner_server.h"
#include "app/client/local.h"
#include "app/client/remote.h"
#include "app/command.h"
#include "app/options/console.h"
#include "app/transfer/transfer.h"
#include "change/restoring.h"
#include "store/salvage/verify.h"

/* ---- stats ---- */

static void print_number(const char *name, uint64_t value)
{
	printf("%s %" PRIu64 "\n", name, value);
}

static void print_stats(const struct ary_stats *stats)
{
	print_number("keys", stats->keys);
	print_number("keys_with_expiry", stats->keys_with_expiry);
	print_number("logs", stats->logs);
	print_number("log_bytes", stats->log_bytes);
	print_number("live_bytes", stats->live_bytes);
	print_number("stale_bytes", stats->stale_bytes);
	print_number("seq", stats->seq);
	/* An older server does not report its store ID. */
	if (stats->store != 0)
		print_number("store", stats->store);
	print_number("index_bytes", stats->index_bytes);
	print_number("disk_free_bytes", stats->disk_free_bytes);
	print_number("history_bytes", stats->history_bytes);
	print_number("recovered_records", stats->recovered_records);
	print_number("recovered_torn_bytes", stats->recovered_torn_bytes);
	print_number("recovery_ms", stats->recovery_ms);
	printf("read_only %s\n", stats->read_only ? "true" : "false");
}

enum ary_exit ary_cmd_stats(const struct ary_config *config)
{
	struct ary_stats stats;
	struct ary_buf text = {.size = 0};
	enum ary_exit code = ary_remote_stats(config, &stats, &text);

	if (code == ARY_EXIT_OK && config->stats_json)
		ary_console_write(ary_buf_view(&text));
	else if (code == ARY_EXIT_OK)
		print_stats(&stats);
	ary_buf_release(&text);
	return code;
}

/* ---- compact ---- */

static void print_compaction(const struct ary_compaction_report *report)
{
	print_number("logs_before", report->logs_before);
	print_number("logs_after", report->logs_after);
	print_number("bytes_before", report->bytes_before);
	print_number("bytes_after", report->bytes_after);
	print_number("rewritten_logs", report->selected_logs);
	print_number("rewritten_bytes", report->selected_bytes);
	print_number("written_bytes", report->written_bytes);
	print_number("records_kept", report->records_kept);
	print_number("records_dropped", report->records_dropped);
	print_number("duration_ms", report->duration_ms);
}

enum ary_exit ary_cmd_compact(const struct ary_config *config)
{
	struct ary_compaction_report report;
	uint64_t history_bytes = UINT64_MAX; /* unknown */
	enum ary_exit code =
		ary_inner_server_stop(ary_remote_compact(config, &report, &history_bytes));

	if (code != ARY_EXIT_OK)
		return code;
	print_compaction(&report);
	if (history_bytes != UINT64_MAX)
		print_number("history_bytes", history_bytes);
	return ARY_EXIT_OK;
}

/* ---- verify ---- */

/* Prints the text of SEGMENT's error, without the file name at its start. It may quote a key. */
static void print_reason(const struct ary_segment_report *segment)
{
	const char *text = segment->error.text;
	size_t size = strlen(segment->name);

	if (strncmp(text, segment->name, size) == 0) {
		text += size;
		text += strncmp(text, ": ", 2) == 0 ? 2 : strspn(text, " ");
	}
	ary_console_write_key(ary_bytes_of(text));
	putchar('\n');
}

static void print_segment(void *context, const struct ary_segment_report *segment)
{
	(void)context;
	ary_console_clear_progress();
	printf("%s bytes %" PRIu64 " lines %" PRIu64 " sets %" PRIu64 " removes %" PRIu64 " ",
	       segment->name, segment->bytes, segment->lines, segment->sets, segment->removes);
	if (segment->status != ARY_OK)
		print_reason(segment);
	else if (segment->unused)
		puts("unused (would be removed)");
	else if (segment->torn_bytes > 0)
		printf("torn tail of %" PRIu64 " bytes at %" PRIu64 " (would be cut)\n",
		       segment->torn_bytes, segment->end);
	else
		puts("ok");
}

static void print_totals(const struct ary_verify_report *report)
{
	print_number("logs", report->segments);
	print_number("bytes", report->bytes);
	print_number("lines", report->lines);
	print_number("sets", report->sets);
	print_number("removes", report->removes);
	print_number("torn_bytes", report->torn_bytes);
	print_number("leftover_files", report->leftover_files);
	print_number("foreign_files", report->foreign_files);
	print_number("history_files", report->archive_files);
	print_number("bad_history_files", report->bad_archive_files);
	print_number("bad_logs", report->bad_segments);
	if (report->bad_segments > 0)
		puts("verdict damaged");
	else
		puts(report->is_restoring ? "verdict incomplete" : "verdict ok");
}

static void show_progress(void *context, uint64_t done_bytes, uint64_t total_bytes)
{
	(void)context;
	ary_console_progress("verifying", done_bytes, total_bytes);
}

enum ary_exit ary_cmd_verify(const struct ary_config *config)
{
	struct ary_verify_options options = {
		.env = ary_env_posix(),
		.path = config->dir,
		.found = print_segment,
		.progress = show_progress,
	};
	struct ary_verify_report report;
	struct ary_error err;

	switch (ary_verify_store(&options, &report, &err)) {
	case ARY_OK:
		break;
	case ARY_NOT_FOUND:
		return ary_complain(ARY_EXIT_STORE, "no store at %s; --dir names another directory",
				    config->dir);
	default:
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	}
	ary_console_progress("verifying", report.bytes, report.bytes);
	print_totals(&report);
	if (report.bad_segments == 0)
		return report.is_restoring ? ary_complain(ARY_EXIT_STORE, ARY_RESTORING_HINT)
					   : ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_STORE, "%s; " ARY_SALVAGE_HINT, report.first.text);
}

/* ---- health, for the health checks of containers ---- */

static enum ary_exit probe_ready(struct ary_endpoint *server)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/readyz"};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_error err;
	enum ary_exit code = ARY_EXIT_OK;

	if (ary_transfer_run(&transfer, server, &request, &err) != ARY_OK) {
		/* /readyz gives its reason as plain text. ary_fail turns that into one line. */
		if (transfer.body.size > 0)
			(void)ary_fail(&err, err.status, "%.100s/readyz answers %u: %.*s",
				       server->url.base, transfer.status, (int)transfer.body.size,
				       (const char *)transfer.body.data);
		code = ary_complain(ARY_EXIT_MISS, "not ready: %s", err.text);
	}
	ary_transfer_release(&transfer);
	return code;
}

enum ary_exit ary_cmd_health(const struct ary_config *config)
{
	struct ary_endpoint server;
	struct ary_error err;
	enum ary_exit code;

	if (ary_endpoint_open(config, config->running_server, config->health_timeout_ms, &server,
			      &err) != ARY_OK)
		return ary_complain(ARY_EXIT_MISS, "not ready: %s", err.text);
	/* Bypass HTTP proxies: the check is about this server, not about a proxy. */
	server.direct = true;
	if (!config->is_set[ARY_OPTION_health_timeout_ms])
		ary_endpoint_prefetch(&server, NULL, NULL);
	code = probe_ready(&server);
	ary_endpoint_close(&server);
	return code;
}
