/* SPDX-License-Identifier: MIT */
#include "app/backup/source.h"

#include <stdio.h>

#include "app/backup/file.h"
#include "app/client/local_feed.h"
#include "log/placement_map.h"

/* Returns why the server has refused to resume a feed, with the 409 in TRANSFER. */
static enum ary_status explain_conflict(const struct ary_transfer *transfer)
{
	if (!ary_reply_is(&transfer->reply, ARY_PROBLEM_CHANGES_PURGED))
		return ARY_CONFLICT;
	return ary_reply_has(&transfer->reply, "timeline") ? ARY_DIVERGED : ARY_FORGOTTEN;
}

static enum ary_status open_server(const struct ary_backup_source *source, struct ary_endpoint *out,
				   struct ary_error *err)
{
	const struct ary_config *config = source->config;

	return source->server != NULL
		       ? ary_endpoint_copy(source->server, out, err)
		       : ary_endpoint_open(config, config->server, config->timeout_ms, out, err);
}

enum ary_status ary_backup_source_read(const struct ary_backup_source *source,
				       const struct ary_change_query *query, ary_change_visit visit,
				       void *context, bool *broke_off_out, struct ary_error *err)
{
	struct ary_change_stream changes = {.complete = false};
	enum ary_status status;

	if (source->store != NULL) {
		status = ary_local_feed_get(source->store, query, visit, context, err);
		return status == ARY_NOT_FOUND ? ARY_FORGOTTEN : status;
	}
	status = open_server(source, &changes.server, err);
	if (status != ARY_OK)
		return status;
	status = ary_change_stream_get(&changes, query, visit, context, err);
	if (status == ARY_CONFLICT)
		status = explain_conflict(&changes.transfer);
	else if (ary_reply_is(&changes.transfer.reply, ARY_PROBLEM_AWAITING_DATA))
		status = ARY_NOT_FOUND;
	if (broke_off_out != NULL)
		*broke_off_out = changes.broke_off;
	ary_change_stream_close(&changes);
	return status;
}

static bool note_mark(void *context, struct ary_bytes line)
{
	struct ary_change change;

	if (ary_backup_line_read(line, &change, NULL) == ARY_OK && change.op == ARY_CHANGE_MARK)
		*(struct ary_change *)context = change;
	return true;
}

enum ary_status ary_backup_source_read_mark(const struct ary_backup_source *source,
					    struct ary_change *out, struct ary_error *err)
{
	const struct ary_change_query query = {.after = ARY_CHANGE_NOW};

	*out = (struct ary_change){.op = ARY_CHANGE_NONE};
	enum ary_status status = ary_backup_source_read(source, &query, note_mark, out, NULL, err);
	if (status == ARY_OK && out->op != ARY_CHANGE_MARK)
		return ary_fail(err, ARY_DENIED, "the token may not read all keys");
	return status;
}

static enum ary_status get_remote(const struct ary_backup_source *source, const char *key,
				  struct ary_buf *out, struct ary_error *err)
{
	char path[64];
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = path,
		.sink = ary_transfer_append,
		.sink_context = out,
	};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_endpoint server;
	enum ary_status status = open_server(source, &server, err);

	if (status != ARY_OK)
		return status;
	snprintf(path, sizeof(path), "/keys/%s", key);
	status = ary_transfer_run(&transfer, &server, &request, err);
	if (ary_reply_is(&transfer.reply, ARY_PROBLEM_SHARD_UNREACHABLE) ||
	    ary_reply_is(&transfer.reply, ARY_PROBLEM_AWAITING_DATA))
		status = ARY_UNPLACED;
	ary_transfer_release(&transfer);
	ary_endpoint_close(&server);
	return status;
}

static enum ary_status get_local(struct ary_store *store, const char *key, struct ary_buf *out,
				 struct ary_error *err)
{
	struct ary_value value;
	enum ary_status status = ary_store_get(store, ary_bytes_of(key), &value, err);

	if (status != ARY_OK)
		return status;
	if (!ary_buf_append(out, value.value))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for %s", key);
	ary_value_release(&value);
	return status;
}

enum ary_status ary_backup_source_get(const struct ary_backup_source *source, const char *key,
				      struct ary_buf *out, struct ary_error *err)
{
	return source->store != NULL ? get_local(source->store, key, out, err)
				     : get_remote(source, key, out, err);
}

enum ary_status ary_backup_source_read_map(const struct ary_backup_source *source,
					   struct ary_buf *out, struct ary_error *err)
{
	enum ary_status status = ary_backup_source_get(source, ARY_PLACEMENT_KEY, out, err);

	return status == ARY_NOT_FOUND ? ARY_OK : status;
}
