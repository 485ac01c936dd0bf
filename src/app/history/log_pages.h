/* SPDX-License-Identifier: MIT */
/* The history folder has the commands that show what has changed: log and diff.
 *
 * This header is a cursor over the log of one store or shard (GET /history), newest change first.
 * It follows `next`, also through empty pages, and collects the reasons why the log is partial.
 *
 * Threads: one. Limits: memory for one page. */
#ifndef ARY_APP_HISTORY_LOG_PAGES_H
#define ARY_APP_HISTORY_LOG_PAGES_H

#include "app/client/connection.h"

/* The caller zeroes this, opens `remote`, and does not move it. */
struct ary_log_pages {
	struct ary_connection remote;
	/* The current change, borrowed until the next advance. */
	struct ary_bytes json; /* empty: the log has ended */
	struct ary_reply change;
	uint64_t seq;
	uint64_t time_ms;
	size_t writer_bytes_max; /* of the names in the pages so far */
	/* Private. */
	struct ary_bytes unread; /* the changes of the page that follow */
	struct ary_buf next;
	bool is_last_page;
	struct ary_buf reasons; /* the objects of `partial`, each once, and each with a comma */
};

/* Goes to the next change, or at first to the newest. The caller wants at most WANTED more changes.
 * Fails like ary_transfer_run, or with CORRUPT if a reply is not a page of the log. The log has
 * ended after a failure. */
ARY_MUST_CHECK enum ary_status ary_log_pages_advance(struct ary_log_pages *pages, uint64_t wanted,
						     struct ary_error *err);

/* Prints ERR, the reason why an advance has failed. Returns the exit code. */
enum ary_exit ary_log_pages_report(const struct ary_log_pages *pages, struct ary_error *err);

/* Says on standard error what the pages so far lack. Says nothing of a gap that ends before
 * FROM_MS. SHARD begins each message, and is NULL if the output has only these pages. Returns
 * whether keys of other shards are missing; with a SHARD, they are not. */
bool ary_log_pages_warn(const struct ary_log_pages *pages, const char *shard, uint64_t from_ms);

/* Also closes `remote`. */
void ary_log_pages_close(struct ary_log_pages *pages);

#endif
