/* SPDX-License-Identifier: MIT */
#include "app/backup/source.h"

#include <string.h>

#include "app/commands/export.h"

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
