/* SPDX-License-Identifier: MIT */
#include "app/commands/export.h"

#include "api/changes/feed_format.h"
#include "app/client/change_stream.h"
#include "app/client/local.h"
#include "app/options/console.h"
#include "store/feed/feed.h"
#include "store/feed/store_id.h"

/* ---- From a server ---- */

static bool print_line(void *context, struct ary_bytes line)
{
	(void)context;
	ary_console_write(line);
	return ary_console_good();
}

static enum ary_exit print_server(const struct ary_config *config)
{
	const struct ary_change_query query = {
		.prefix = ary_bytes_of(config->prefix),
		.after = config->after,
		.store_id = config->store_id,
	};

	/* If the output fails, ary_console_finish prints the reason. */
	return ary_change_stream_read(config, &query, print_line, NULL);
}

/* ---- From a directory ---- */

/* Writes the line of ITEM to OUT, as a server sends it. */
static bool write_item(const struct ary_config *config, struct ary_store *store,
		       const struct ary_feed_item *item, struct ary_buf *out)
{
	uint64_t time_ms = ary_wall_ms(ary_env_posix());
	struct ary_feed_mark mark = {.seq = item->seq,
				     .time_ms = time_ms,
				     .store = ary_store_id(store, NULL)};

	switch (item->kind) {
	case ARY_FEED_LINE:
		return ary_changes_format_line(false, true, item->line, item->record, out);
	case ARY_FEED_RESET:
		return ary_changes_format_reset(false, ary_bytes_of(config->prefix), time_ms, out);
	case ARY_FEED_MARK:
		mark.has_elsewhere = !ary_local_check_owner(store, ary_bytes_of(config->prefix));
		return ary_changes_format_mark(false, &mark, out);
	default:
		return true;
	}
}

static enum ary_status print_feed(const struct ary_config *config, struct ary_store *store,
				  struct ary_feed *feed, struct ary_error *err)
{
	struct ary_feed_item item = {.kind = ARY_FEED_PAUSE};
	struct ary_buf line = {.size = 0};
	enum ary_status status = ARY_OK;

	while (status == ARY_OK && item.kind != ARY_FEED_END && ary_console_good()) {
		status = ary_feed_next(feed, &item, err);
		line.size = 0;
		if (status == ARY_OK && !write_item(config, store, &item, &line))
			status = ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
		if (status == ARY_OK)
			ary_console_write(ary_buf_view(&line));
	}
	ary_buf_release(&line);
	return status;
}

static enum ary_exit print_directory(const struct ary_config *config)
{
	struct ary_store *store;
	struct ary_feed *feed;
	struct ary_error err;
	uint64_t after = config->after;
	enum ary_exit code = ary_local_open(config, ARY_LOCAL_READ, &store);

	if (code != ARY_EXIT_OK)
		return code;
	if (after == ARY_CHANGE_NOW)
		after = ary_visibility_seq(store);
	if (config->store_id > 0 &&
	    ary_store_check_resume(store, config->store_id, after, ary_bytes_of(config->prefix),
				   &err) != ARY_OK)
		return ary_local_close(store, ary_local_refused(&err));
	feed = ary_feed_open(store, after, ary_bytes_of(config->prefix), true);
	if (feed == NULL)
		code = ary_complain(ARY_EXIT_STORE, "out of memory");
	else if (print_feed(config, store, feed, &err) != ARY_OK)
		code = ary_local_refused(&err);
	ary_feed_close(feed);
	return ary_local_close(store, code);
}

enum ary_exit ary_export_changes(const struct ary_config *config)
{
	return config->on_server ? print_server(config) : print_directory(config);
}
