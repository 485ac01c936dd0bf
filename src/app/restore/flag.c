/* SPDX-License-Identifier: MIT */
#include "app/restore/flag.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/import/import.h"
#include "base/number.h"
#include "change/restoring.h"

enum ary_status ary_restore_flag_read(struct ary_restore_flag *flag,
				      const struct ary_backup_source *target, struct ary_error *err)
{
	struct ary_buf value = {.size = 0};
	enum ary_status status = ary_backup_source_get(target, ARY_RESTORING_KEY, &value, err);

	flag->is_set = status == ARY_OK && ary_restoring_names_backup(ary_buf_view(&value));
	if (flag->is_set)
		snprintf(flag->value, sizeof(flag->value), "%.*s", (int)value.size,
			 (const char *)value.data);
	ary_buf_release(&value);
	/* UNPLACED: an older server takes the key for data, which it does not serve. */
	return status == ARY_NOT_FOUND || status == ARY_UNPLACED || status == ARY_TOO_LARGE
		       ? ARY_OK
		       : status;
}

static void describe(const struct ary_restore_point *point, char out[ARY_RESTORE_FLAG_BYTES])
{
	snprintf(out, ARY_RESTORE_FLAG_BYTES, "revision %" PRIu64 " of store %" PRIu64,
		 point->state.seq, point->state.store);
}

enum ary_status ary_restore_flag_check(const struct ary_restore_flag *flag,
				       const struct ary_restore_point *point, struct ary_error *err)
{
	char value[ARY_RESTORE_FLAG_BYTES];

	describe(point, value);
	if (!flag->is_set || strcmp(flag->value, value) == 0)
		return ARY_OK;
	return ary_fail(err, ARY_CONFLICT,
			"the store has a part of another backup, %s; choose that with --at, "
			"restore into an empty store, or add --merge",
			flag->value);
}

/* Appends CHANGE to OUT. A Set becomes a line of a backup, because only that form has a seq. */
static bool encode(const struct ary_change *change, struct ary_buf *out)
{
	const struct ary_record set = {.seq = change->seq,
				       .op = ARY_OP_SET,
				       .key = change->key,
				       .value = change->value};

	return change->op == ARY_CHANGE_SET ? ary_record_encode(&set, out, NULL) == ARY_OK
					    : ary_change_encode(change, out);
}

static enum ary_status write_remote(const struct ary_config *config,
				    const struct ary_change *change, struct ary_error *err)
{
	struct ary_importer_report report = {.lines = 0};
	struct ary_buf line = {.size = 0};
	struct ary_endpoint server;
	enum ary_status status =
		ary_endpoint_open(config, config->server, config->timeout_ms, &server, err);

	if (status != ARY_OK)
		return status;
	bool is_encoded = encode(change, &line);
	/* A removal needs no parameter, so an older node of the cluster takes it too. */
	const struct ary_import_source source = {
		.config = config,
		.map_line = ary_buf_view(&line),
		.is_only_map = true,
		.sets_restoring = change->op == ARY_CHANGE_SET,
	};
	status = is_encoded ? ary_import_send(&source, &server, &report)
			    : ary_fail(&report.error, ARY_NO_MEMORY, "no memory for a line");
	if (status != ARY_OK)
		*err = report.error;
	ary_buf_release(&line);
	ary_endpoint_close(&server);
	return status;
}

static enum ary_status write_flag(const struct ary_backup_source *target,
				  const struct ary_change *change, struct ary_error *err)
{
	if (target->store == NULL)
		return write_remote(target->config, change, err);
	struct ary_write write = ary_write_of(change);

	write.may_restore = true;
	enum ary_status status = ary_store_write(target->store, &write);
	if (status != ARY_OK)
		*err = write.error;
	return status;
}

enum ary_status ary_restore_flag_set(struct ary_restore_flag *flag,
				     const struct ary_backup_source *target,
				     const struct ary_restore_point *point, struct ary_error *err)
{
	if (flag->is_set || !flag->is_due)
		return ARY_OK;
	describe(point, flag->value);
	/* With the backup's seq, the seq jump comes before the flag, and history begins there. */
	const struct ary_change change = {
		.op = ARY_CHANGE_SET,
		.seq = ary_max_u64(point->state.seq, 1),
		.key = ary_bytes_of(ARY_RESTORING_KEY),
		.value = ary_bytes_of(flag->value),
	};
	enum ary_status status = write_flag(target, &change, err);

	flag->is_set = status == ARY_OK;
	return status == ARY_INVALID || status == ARY_TOO_LARGE ? ARY_OK : status;
}

enum ary_status ary_restore_flag_clear(const struct ary_restore_flag *flag,
				       const struct ary_backup_source *target,
				       struct ary_error *err)
{
	const struct ary_change change = {.op = ARY_CHANGE_RM,
					  .key = ary_bytes_of(ARY_RESTORING_KEY)};
	struct ary_restore_flag now = {.is_set = false};
	/* The backup may have had a client's value for the flag's key. */
	enum ary_status status = flag->is_set ? ary_restore_flag_read(&now, target, err) : ARY_OK;

	return now.is_set ? write_flag(target, &change, err) : status;
}
