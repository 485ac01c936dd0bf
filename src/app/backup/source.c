/* SPDX-License-Identifier: MIT */
#include "app/backup/source.h"

#include <string.h>

#include "app/commands/export.h"
#include "log/placement_map.h"

static bool is_problem(const struct ary_transfer *transfer, const char *type)
{
	return transfer->status == 409 && transfer->body.size > 0 &&
	       memmem(transfer->body.data, transfer->body.size, type, strlen(type)) != NULL;
}

enum ary_status ary_backup_source_read(struct ary_backup_source *source,
				       const struct ary_change_query *query, ary_change_visit visit,
				       void *context, struct ary_error *err)
{
	const struct ary_config *config = source->config;
	struct ary_change_stream changes;
	enum ary_status status;

	if (source->store != NULL) {
		status = ary_export_feed(source->store, query, visit, context, err);
		return status == ARY_NOT_FOUND ? ARY_FORGOTTEN : status;
	}
	status = ary_change_stream_open(config, config->server, config->timeout_ms, &changes, err);
	if (status != ARY_OK)
		return status;
	status = ary_change_stream_get(&changes, query, visit, context, err);
	if (is_problem(&changes.transfer, "\"/problems/changes-forgotten\""))
		status = ARY_FORGOTTEN;
	if (is_problem(&changes.transfer, "\"/problems/other-store\""))
		status = ARY_CONFLICT;
	source->is_cluster = status == ARY_OK && ary_transfer_is_from_cluster(&changes.transfer);
	ary_change_stream_close(&changes);
	return status;
}

static bool append_chunk(void *context, struct ary_bytes bytes)
{
	return ary_buf_append(context, bytes);
}

static enum ary_status get_remote_map(const struct ary_config *config, struct ary_buf *out,
				      struct ary_error *err)
{
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = "/keys/" ARY_PLACEMENT_KEY,
		.sink = append_chunk,
		.sink_context = out,
	};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_endpoint server;
	enum ary_status status =
		ary_endpoint_open(config, config->server, config->timeout_ms, &server, err);

	if (status != ARY_OK)
		return status;
	status = ary_transfer_run(&transfer, &server, &request, err);
	ary_transfer_release(&transfer);
	ary_endpoint_close(&server);
	return status;
}

static enum ary_status get_local_map(struct ary_store *store, struct ary_buf *out,
				     struct ary_error *err)
{
	struct ary_value value;
	enum ary_status status = ary_store_get(store, ary_bytes_of(ARY_PLACEMENT_KEY), &value, err);

	if (status != ARY_OK)
		return status;
	if (!ary_buf_append(out, value.value))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for the placement map");
	ary_value_release(&value);
	return status;
}

enum ary_status ary_backup_source_read_map(const struct ary_backup_source *source,
					   struct ary_buf *out, struct ary_error *err)
{
	enum ary_status status = source->store != NULL ? get_local_map(source->store, out, err)
						       : get_remote_map(source->config, out, err);

	return status == ARY_NOT_FOUND ? ARY_OK : status;
}
