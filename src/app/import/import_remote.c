/* SPDX-License-Identifier: MIT */
#include "app/import/import.h"

#include <inttypes.h>

#include "app/transfer/transfer.h"
#include "app/options/console.h"
#include "env/thread.h"

enum {
	/* While an input is idle, the server gets a blank line as a keep-alive, or it would drop
	 * the client. The interval is a third of --timeout-ms, but at most this. */
	KEEP_ALIVE_MS_MAX = 10000,
	/* How long to retry while the server is busy or restarting, unless --timeout-ms is
	 * shorter. */
	RETRY_MS_MAX = 30000,
};

struct sender {
	struct ary_import_source source;
	struct ary_importer *tally; /* parses the sent lines, only to count them */
	struct ary_error error;	    /* read error of `source` */
	uint64_t total_bytes;	    /* of `source`; 0: unknown */
	uint64_t begun_ms;	    /* start of the current attempt */
	uint64_t waited_ms;	    /* total time spent in backoff and failed connects */
	bool was_busy;		    /* an earlier attempt got 503 or 429 */
	bool may_have_applied;	    /* an earlier attempt may have applied lines */
};

/* Body source: gives the next lines to libcurl. Invalid lines are left for the server to report,
 * because only the server knows which lines were applied before them. */
static bool supply_lines(void *context, void *out, size_t size, size_t *size_out)
{
	struct sender *sender = context;
	uint64_t bytes = sender->source.bytes;
	uint64_t pause_ms = 1 + sender->source.config->timeout_ms / 3;

	if (ary_import_source_read_live(&sender->source, out, size,
					pause_ms < KEEP_ALIVE_MS_MAX ? (int)pause_ms
								     : KEEP_ALIVE_MS_MAX,
					size_out, &sender->error) != ARY_OK)
		return false;
	struct ary_bytes given = {out, *size_out};
	/* Do not count keep-alive lines, which belong to no input. */
	enum ary_importer_state state = ARY_IMPORTER_TAKEN;
	if (sender->source.bytes > bytes)
		state = ary_importer_push(sender->tally, &given);
	(void)state;
	ary_console_progress("importing", ary_import_source_offset(&sender->source),
			     sender->total_bytes);
	return true;
}

static enum ary_status begin(struct sender *sender, struct ary_error *err)
{
	const struct ary_importer_options options = ary_import_options(&sender->source);

	ary_import_source_close(&sender->source);
	ary_importer_close(sender->tally);
	sender->tally = NULL;
	sender->error.status = ARY_OK;
	sender->begun_ms = ary_command_now_ms();
	return ary_importer_open(&options, &sender->tally, err);
}

/* Makes one attempt to send all lines. */
static enum ary_status send_all(struct sender *sender, struct ary_endpoint *server,
				struct ary_transfer *transfer, struct ary_error *err)
{
	const struct ary_transfer_request request = {
		.method = ARY_POST,
		.path = sender->source.sets_restoring ? "/changes?restoring" : "/changes",
		.source = supply_lines,
		.source_context = sender,
		.type = ary_bytes_of("application/x-ndjson"),
	};
	enum ary_status status = begin(sender, err);

	return status == ARY_OK ? ary_transfer_run(transfer, server, &request, err) : status;
}

/* If the failed attempt can be retried, waits and returns true. A busy server (503, 429) has
 * applied the lines up to some point, and applying them again is harmless. A restarting server also
 * answers 503, and then refuses connections for a while. */
static bool wait_to_retry(struct sender *sender, const struct ary_transfer *transfer)
{
	uint64_t pause_ms = 1000;
	uint64_t limit_ms = sender->source.config->timeout_ms;
	bool is_down = sender->was_busy && transfer->times_sent == 0;

	if (transfer->retry_after_seconds > 0)
		pause_ms *= transfer->retry_after_seconds;
	if (is_down)
		sender->waited_ms += ary_command_now_ms() - sender->begun_ms;
	if ((transfer->status != 503 && transfer->status != 429 && !is_down) ||
	    (sender->source.bytes > 0 && !ary_import_source_can_repeat(&sender->source)) ||
	    sender->waited_ms + pause_ms > (limit_ms < RETRY_MS_MAX ? limit_ms : RETRY_MS_MAX))
		return false;
	sender->was_busy = true;
	sender->may_have_applied = sender->may_have_applied || sender->source.bytes > 0;
	sender->waited_ms += pause_ms;
	ary_thread_sleep(pause_ms);
	return true;
}

static bool is_elsewhere(const struct ary_transfer *transfer)
{
	return ary_reply_is(&transfer->reply, ARY_PROBLEM_CROSS_SHARD);
}

/* Whether the failed import has certainly applied no line. */
static bool is_untouched(const struct sender *sender, const struct ary_transfer *transfer)
{
	uint64_t line = ary_reply_failed_line(&transfer->reply);

	if (sender->may_have_applied)
		return false;
	if (sender->source.is_only_map && transfer->status / 100 == 4)
		return true;
	if (ary_reply_is(&transfer->reply, ARY_PROBLEM_AWAITING_DATA))
		return true;
	if (line > 0)
		return line == 1 && (transfer->status == 400 || is_elsewhere(transfer));
	/* A refusal of the token that names no line comes before the body is read. */
	return sender->source.bytes == 0 || transfer->status == 401 || transfer->status == 403;
}

/* Returns a message that says which lines were applied, given that the server refused LINE. */
static const char *describe_applied(const struct sender *sender,
				    const struct ary_transfer *transfer, uint64_t line)
{
	if (is_untouched(sender, transfer))
		return "nothing was applied";
	/* 400 means an invalid line, where the import stops. Any other status means a failed write,
	 * and later writes may have been in flight. */
	if (transfer->status == 400)
		return "the lines before it were applied";
	return line == 1 ? "later lines may have been applied"
			 : "the lines before it were applied, and perhaps some after the bad line";
}

/* Returns what to do if another shard owns a key. A restore is always for one shard. */
static const char *describe_owner(const struct sender *sender, const struct ary_transfer *transfer)
{
	if (!is_elsewhere(transfer))
		return "";
	return sender->source.slice != NULL
		       ? "; use --server with the shard that owns the keys"
		       : "; use --server with the shard that owns the keys, or a token with the "
			 "permission stats, which finds the owners";
}

/* Prints why the import has failed, and how much of it was applied. */
static enum ary_exit report_failure(const struct sender *sender,
				    const struct ary_transfer *transfer, struct ary_error *err)
{
	uint64_t line = ary_reply_failed_line(&transfer->reply);

	if (sender->error.status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s; the lines before it were applied",
				    sender->error.text);
	if (line > 0) {
		ary_import_source_locate(&sender->source, line, err);
		return ary_complain(ARY_EXIT_STORE, "%s; %s%s", err->text,
				    describe_applied(sender, transfer, line),
				    describe_owner(sender, transfer));
	}
	if (ary_transfer_note_foreign(transfer, err))
		return ary_complain(ARY_EXIT_STORE, "%s", err->text);
	/* A server of version 0.1.0 has no POST /changes. */
	if (err->status == ARY_UNSUPPORTED)
		return ary_complain(ARY_EXIT_STORE, "%s; the server is older than this command",
				    err->text);
	if (is_untouched(sender, transfer))
		return ary_complain(ARY_EXIT_STORE, "%s; nothing was applied", err->text);
	/* A slice is a backup, and the command restore says how to go on. */
	return ary_complain(ARY_EXIT_STORE, "%s%s; some lines may have been applied%s%s", err->text,
			    transfer->has_stalled
				    ? "; if a rate limit slows this token down, raise --timeout-ms"
				    : "",
			    err->status == ARY_UNCERTAIN ? " or may still be" : "",
			    sender->source.slice != NULL
				    ? ""
				    : ", and it does no harm to run the command again");
}

/* Sends all lines to SERVER, and retries while it is busy. CORRUPT after a success reply: the
 * reply is not that of an import. */
static enum ary_status transmit(struct sender *sender, struct ary_endpoint *server,
				struct ary_transfer *transfer, struct ary_importer_report *report)
{
	struct ary_error *err = &report->error;
	enum ary_status status;
	uint64_t conflicts;

	sender->total_bytes = ary_import_source_size(&sender->source);
	do
		status = send_all(sender, server, transfer, err);
	while (status != ARY_OK && wait_to_retry(sender, transfer));
	ary_console_clear_progress();
	if (status != ARY_OK)
		return status;
	if (!ary_reply_is_import(&transfer->reply, &conflicts))
		return ary_fail(err, ARY_CORRUPT, "%.100s: " ARY_OTHER_SERVER, server->url.base);
	ary_importer_report(sender->tally, report);
	report->conflicts = conflicts;
	return ARY_OK;
}

static void release(struct sender *sender, struct ary_transfer *transfer)
{
	ary_importer_close(sender->tally);
	ary_import_source_close(&sender->source);
	ary_transfer_release(transfer);
}

enum ary_status ary_import_send(const struct ary_import_source *inputs, struct ary_endpoint *server,
				struct ary_importer_report *report)
{
	struct sender sender = {.source = *inputs};
	struct ary_transfer transfer = {.curl = NULL};
	enum ary_status status = transmit(&sender, server, &transfer, report);

	if (sender.error.status != ARY_OK)
		report->error = sender.error;
	report->line = ary_reply_failed_line(&transfer.reply);
	release(&sender, &transfer);
	return status;
}

enum ary_exit ary_import_remote(const struct ary_import_source *inputs,
				struct ary_importer_report *report)
{
	const struct ary_config *config = inputs->config;
	struct sender sender = {.source = *inputs};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_endpoint server;
	struct ary_error err;
	enum ary_exit code = ARY_EXIT_OK;
	enum ary_status status;

	if (ary_endpoint_open(config, config->server, config->timeout_ms, &server, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	status = transmit(&sender, &server, &transfer, report);
	if (status == ARY_CORRUPT && transfer.status / 100 == 2) {
		code = ary_complain(ARY_EXIT_STORE, "%s", report->error.text);
	} else if (status != ARY_OK) {
		code = report_failure(&sender, &transfer, &report->error);
		report->line = ary_reply_failed_line(&transfer.reply);
		report->applied = is_untouched(&sender, &transfer) ? 0 : UINT64_MAX;
	}
	release(&sender, &transfer);
	ary_endpoint_close(&server);
	return code;
}
