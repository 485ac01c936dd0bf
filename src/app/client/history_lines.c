/* SPDX-License-Identifier: MIT */
#include "app/client/history_lines.h"

#include "api/history/point_in_time.h"
#include "app/client/local.h"
#include "app/options/console.h"
#include "base/memory/memory.h"
#include "store/history/undo.h"

enum ary_exit ary_history_lines_parse_at(const struct ary_config *config,
					 struct ary_point_in_time *out)
{
	struct ary_error err;

	if (ary_point_in_time_parse(ary_bytes_of(config->at), ary_wall_ms(ary_env_posix()), out,
				    &err) == ARY_OK)
		return ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_USAGE, "--at %s", err.text);
}

/* ---- From a server ---- */

static enum ary_exit read_server(const struct ary_config *config, bool is_undo,
				 ary_change_visit visit, void *context, struct ary_change *mark_out)
{
	const struct ary_change_query query = {
		.prefix = ary_bytes_of(config->prefix),
		.history_param = is_undo ? "undo" : "at",
		.when = ary_bytes_of(config->at),
	};

	return ary_change_stream_read(config, &query, visit, context, mark_out);
}

/* ---- Querying the history of a local store (--dir) ---- */

/* Calls VISIT for each line in TEXT. *MARK_OUT (may be NULL) gets a Mark among them. */
static bool visit_lines(struct ary_bytes text, ary_change_visit visit, void *context,
			struct ary_change *mark_out)
{
	while (text.size > 0) {
		const uint8_t *end = memchr(text.data, '\n', text.size);
		const struct ary_bytes line = {text.data, (size_t)(end - text.data) + 1};

		if (mark_out != NULL)
			(void)ary_change_read_mark(line, mark_out);
		if (!visit(context, line))
			return false;
		text = ary_bytes_skip(text, line.size);
	}
	return true;
}

static enum ary_status read_changes(struct ary_history_changes *changes, ary_change_visit visit,
				    void *context, struct ary_change *mark_out,
				    struct ary_error *err)
{
	const struct ary_prefixes *excepted = ary_history_changes_excepted(changes);
	struct ary_buf text = {.size = 0};
	enum ary_status status = ARY_OK;
	bool is_end = false;

	while (status == ARY_OK && !is_end) {
		text.size = 0;
		status = ary_history_changes_next(changes, &text, &is_end, err);
		if (status == ARY_OK && !visit_lines(ary_buf_view(&text), visit, context, mark_out))
			status = ARY_CANCELLED;
	}
	ary_buf_release(&text);
	for (size_t i = 0; status == ARY_OK && i < excepted->count; i++)
		ary_change_stream_warn_prefix(ary_buf_view(&excepted->items[i].text));
	return status;
}

static enum ary_exit read_store(struct ary_store *store,
				const struct ary_history_changes_options *options,
				ary_change_visit visit, void *context, struct ary_change *mark_out)
{
	struct ary_history_changes *changes = NULL;
	struct ary_history *history = NULL;
	struct ary_error err;
	enum ary_status status = ary_history_open(store, NULL, &history, &err);

	if (status == ARY_OK)
		status = ary_history_changes_open(history, options, &changes, &err);
	if (status == ARY_OK)
		status = read_changes(changes, visit, context, mark_out, &err);
	if (status == ARY_OK)
		(void)ary_local_check_owner(store, options->prefix);
	ary_history_changes_close(changes);
	ary_history_close(history);
	if (status == ARY_CANCELLED)
		return ARY_EXIT_STORE;
	return status == ARY_OK ? ARY_EXIT_OK : ary_local_refused(&err);
}

enum ary_exit ary_history_lines_read(const struct ary_config *config, struct ary_store *store,
				     bool is_undo, ary_change_visit visit, void *context,
				     struct ary_change *mark_out)
{
	struct ary_history_changes_options options = {
		.is_undo = is_undo,
		.bytes_max = ary_memory_cap(ARY_MEMORY_BODIES),
		.prefix = ary_bytes_of(config->prefix),
	};
	enum ary_exit code = ary_history_lines_parse_at(config, &options.when);

	if (code != ARY_EXIT_OK)
		return code;
	return store == NULL ? read_server(config, is_undo, visit, context, mark_out)
			     : read_store(store, &options, visit, context, mark_out);
}
