/* SPDX-License-Identifier: MIT */
/* The command watch: prints a server's change feed, or runs a command for each change. After a lost
 * connection it resumes from the last revision, and so misses nothing. */
#include <inttypes.h>
#include <stdio.h>

#include "app/client/change_stream.h"
#include "app/client/local.h"
#include "app/command.h"
#include "app/commands/watch_exec.h"
#include "app/options/console.h"
#include "change/change.h"
#include "env/input.h"
#include "env/thread.h"

enum {
	/* Read timeout. The server sends a heartbeat every 15 seconds. */
	SILENCE_MS_MAX = 45000,
	BACKOFF_MS_MIN = 100,
	BACKOFF_MS_MAX = 5000,
};

struct watch {
	const struct ary_config *config;
	struct ary_change_stream changes;
	struct ary_watch_exec runner;
	struct ary_buf scratch; /* backs the decoded fields of the current line */
	uint64_t after;		/* revision of the last change handled; the resume point */
	uint64_t timeline;	/* that of `after`, if the resume point is a Mark; otherwise 0 */
	uint64_t left;		/* changes left until --limit */
	bool has_mark;		/* a Mark has arrived, so the initial state is complete */
	bool connected;		/* the current connection has delivered a line */
	bool ever_connected;	/* some connection has delivered a line */
	enum ary_status status; /* not OK if handling a received change has failed */
	struct ary_error err;
};

static bool is_change(const struct ary_change *line)
{
	return line->op == ARY_CHANGE_SET || line->op == ARY_CHANGE_RM ||
	       line->op == ARY_CHANGE_RESET;
}

static enum ary_status print(struct watch *watch, const struct ary_change *change,
			     struct ary_bytes line)
{
	if (watch->config->watch_json) {
		ary_console_write(line);
	} else if (is_change(change)) {
		printf("%s ", ary_watch_exec_change_name(change));
		ary_console_write_key(change->key);
		ary_console_write(ary_bytes_of("\n"));
	}
	/* Flush, so that the consumer sees each change at once. */
	return ary_console_flush() ? ARY_OK : ARY_CANCELLED;
}

static enum ary_status run_command(struct watch *watch, const struct ary_change *change)
{
	enum ary_status status = ARY_OK;

	if (change->op == ARY_CHANGE_PART)
		return ary_watch_exec_add_part(&watch->runner, change, &watch->err);
	if (is_change(change))
		status = ary_watch_exec_run(&watch->runner, change, &watch->err);
	if (status == ARY_CANCELLED && watch->after == ARY_SEQ_MAX)
		return ary_fail(&watch->err, status, "%s; to begin again: --after reset",
				watch->err.text);
	if (status == ARY_CANCELLED && watch->after != ARY_CHANGE_NOW)
		return ary_fail(&watch->err, status,
				"%s; to resume with the same change: --after %" PRIu64,
				watch->err.text, watch->after);
	return status;
}

/* Whether a reconnect can resume from the seq of CHANGE. */
static bool is_resume_point(const struct watch *watch, const struct ary_change *change)
{
	/* A Part line has a lower seq than the changes before it, so a watch cannot resume from it.
	 * A watch can resume from seq 0: the Mark of an empty store has that seq, and so has a
	 * Reset, after which the server sends all keys. */
	if (change->op == ARY_CHANGE_PART || change->op == ARY_CHANGE_NONE)
		return false;
	/* A watch that fetches all keys and names a store ID (--store) can resume only after its
	 * first Mark line. The lines before that Mark may have seqs below the server's purged seq,
	 * and the server would refuse to resume from those. */
	return watch->has_mark || watch->config->store_id == 0 ||
	       watch->config->watch_after != ARY_SEQ_MAX;
}

static bool handle_line(void *context, struct ary_bytes line)
{
	struct watch *watch = context;
	struct ary_change change;

	watch->connected = true;
	watch->ever_connected = true;
	watch->status = ary_change_decode(line, &watch->scratch, &change, &watch->err);
	if (watch->status == ARY_OK)
		watch->status = *watch->config->exec ? run_command(watch, &change)
						     : print(watch, &change, line);
	if (watch->status != ARY_OK)
		return false;
	watch->has_mark = watch->has_mark || change.op == ARY_CHANGE_MARK;
	if (is_resume_point(watch, &change)) {
		watch->after = change.seq;
		watch->timeline = change.timeline;
	}
	if (is_change(&change))
		watch->left--;
	return watch->left > 0;
}

/* Whether a failure with STATUS is transient, so that a retry may succeed. */
static bool is_temporary(const struct watch *watch, enum ary_status status)
{
	if (status == ARY_BUSY || status == ARY_SHUTDOWN || status == ARY_NO_MEMORY ||
	    status == ARY_NOT_LEADER)
		return true;
	/* Retry an I/O error only if a connection has worked before. Otherwise the address is
	 * probably wrong. */
	return status == ARY_IO && watch->ever_connected;
}

/* Whether the reader of standard output is gone, as after `watch | head`. */
static bool is_output_closed(void)
{
	return ary_is_broken_pipe(1);
}

/* Exponential backoff: sleeps for *PAUSE_MS, and then doubles *PAUSE_MS. Sleeps for the reply's
 * Retry-After instead if that is longer, but not above BACKOFF_MS_MAX. */
static void back_off(const struct ary_change_stream *changes, uint64_t *pause_ms)
{
	uint64_t asked_ms = changes->transfer.retry_after_seconds * 1000;

	ary_thread_sleep(asked_ms > *pause_ms && asked_ms <= BACKOFF_MS_MAX ? asked_ms : *pause_ms);
	*pause_ms = *pause_ms < BACKOFF_MS_MAX / 2 ? 2 * *pause_ms : BACKOFF_MS_MAX;
}

/* Follows the change feed, with reconnects, until --limit is reached or a failure is permanent. */
static enum ary_status follow(struct watch *watch, struct ary_error *err)
{
	struct ary_change_query query = {
		.prefix = ary_bytes_of(watch->config->prefix),
		.follow = true,
		.store_id = watch->config->store_id,
		.should_stop = *watch->config->exec ? NULL : is_output_closed,
	};
	uint64_t pause_ms = BACKOFF_MS_MIN;
	enum ary_status status;
	bool reported = false;

	for (;;) {
		query.after = watch->after;
		query.timeline = watch->timeline;
		watch->connected = false;
		status = ary_change_stream_get(&watch->changes, &query, handle_line, watch, err);
		if (status == ARY_CANCELLED)
			return status;
		if (watch->connected) {
			pause_ms = BACKOFF_MS_MIN;
			reported = false;
		}
		if (status != ARY_OK && !is_temporary(watch, status))
			return status;
		/* A server resets the feed of a token that has ended. The next attempt says why. */
		if (status != ARY_OK && !reported &&
		    !(watch->connected && watch->changes.transfer.was_reset)) {
			ary_warn("%s; trying again", err->text);
			reported = true;
		}
		back_off(&watch->changes, &pause_ms);
		if (query.should_stop != NULL && query.should_stop())
			return ARY_CANCELLED;
	}
}

static enum ary_exit exit_code(struct watch *watch, enum ary_status status,
			       const struct ary_error *err)
{
	if (status != ARY_CANCELLED)
		return ary_local_refused(err);
	if (watch->left == 0)
		return ARY_EXIT_OK;
	/* If the output failed, ary_console_finish prints the reason. */
	if (watch->status == ARY_OK || !ary_console_good())
		return ARY_EXIT_STORE;
	return ary_complain(ARY_EXIT_STORE, "%s", watch->err.text);
}

enum ary_exit ary_cmd_watch(const struct ary_config *config)
{
	struct watch watch = {
		.config = config,
		.runner = {.config = config},
		.after = config->watch_after,
		.left = config->watch_limit > 0 ? config->watch_limit : UINT64_MAX,
	};
	struct ary_error err;
	enum ary_exit code;

	if (config->watch_json && *config->exec)
		return ary_complain(ARY_EXIT_USAGE, "--json and --exec exclude each other");
	if (ary_change_stream_open(config, config->running_server, SILENCE_MS_MAX, &watch.changes,
				   &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	code = exit_code(&watch, follow(&watch, &err), &err);
	ary_change_stream_close(&watch.changes);
	ary_watch_exec_release(&watch.runner);
	ary_buf_release(&watch.scratch);
	return code;
}
