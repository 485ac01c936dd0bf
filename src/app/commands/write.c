/* SPDX-License-Identifier: MIT */
/* The commands set and rm, on a directory or on a server. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/client/local.h"
#include "app/client/remote.h"
#include "app/command.h"
#include "app/commands/rm_keys.h"
#include "app/options/key_arguments.h"
#include "app/options/console.h"
#include "change/change.h"
#include "log/placement_map.h"
#include "store/import/importer.h"

/* Values that are longer than this are read and stored in parts. */
enum { LARGE_BYTES_MIN = 1024 * 1024 };

static enum ary_status fail_size(const struct ary_config *config, struct ary_error *err)
{
	return ary_fail(err, ARY_TOO_LARGE,
			"standard input has more than %" PRIu64 " bytes (--max-value-bytes)",
			config->max_value_bytes);
}

/* Passes CHANGE to IMPORTER, and waits if the importer is full. */
static enum ary_importer_state push(struct ary_importer *importer, const struct ary_change *change)
{
	enum ary_importer_state state;

	while ((state = ary_importer_push_change(importer, change)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	return state;
}

/* Passes a large value to IMPORTER in parts of equal size, and records their number and total size
 * in SET. BUF holds the first part; the other parts are read from standard input. */
static enum ary_status add_input(const struct ary_config *config, struct ary_importer *importer,
				 struct ary_buf *buf, struct ary_change *set, struct ary_error *err)
{
	enum ary_importer_state state = ARY_IMPORTER_TAKEN;
	enum ary_status status = ARY_OK;
	size_t part_bytes = buf->size;

	set->large.upload = 1;
	while (status == ARY_OK && state == ARY_IMPORTER_TAKEN && buf->size > 0) {
		const struct ary_change part = {
			.op = ARY_CHANGE_PART,
			.upload = set->large.upload,
			.part = set->large.count++,
			.value = ary_buf_view(buf),
		};

		set->large.size += buf->size;
		if (set->large.size > config->max_value_bytes)
			return fail_size(config, err);
		state = push(importer, &part);
		status = ary_console_read_some(part_bytes, buf, err);
	}
	return status;
}

/* Waits until IMPORTER, whose last state was STATE, has applied its changes, and closes it. Sets
 * *OUT to its report. */
static enum ary_status end_import(struct ary_importer *importer, enum ary_importer_state state,
				  struct ary_importer_report *out)
{
	while (state != ARY_IMPORTER_FAILED &&
	       (state = ary_importer_finish(importer)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	ary_importer_report(importer, out);
	ary_importer_close(importer);
	return state == ARY_IMPORTER_FAILED ? out->error.status : ARY_OK;
}

/* Applies CHANGE, a Set whose value begins in BUF and continues on standard input. */
static enum ary_status write_input(const struct ary_config *config, struct ary_store *store,
				   const struct ary_change *change, struct ary_buf *buf,
				   struct ary_error *err)
{
	const struct ary_importer_options options = {
		.store = store,
		.key_bytes_max = config->max_key_bytes,
		.value_bytes_max = config->max_value_bytes,
	};
	struct ary_change set = *change;
	struct ary_importer_report report;
	struct ary_importer *importer;
	enum ary_importer_state state = ARY_IMPORTER_TAKEN;
	enum ary_status status = ary_importer_open(&options, &importer, err);

	if (status != ARY_OK)
		return status;
	set.value = (struct ary_bytes){NULL, 0};
	status = add_input(config, importer, buf, &set, err);
	if (status == ARY_OK)
		state = push(importer, &set);
	if (end_import(importer, state, &report) != ARY_OK && status == ARY_OK) {
		*err = report.error;
		status = report.error.status;
	}
	return status == ARY_OK && report.conflicts > 0 ? ARY_CONFLICT : status;
}

/* Applies CHANGE to CONFIG's directory. If HEAD is not NULL, it holds the start of a large value,
 * which continues on standard input. */
static enum ary_exit write_locally(const struct ary_config *config, const struct ary_change *change,
				   struct ary_buf *head)
{
	bool may_create = change->if_seq == 0;
	struct ary_write write = ary_write_of(change);
	struct ary_store *store;
	enum ary_exit code =
		ary_local_open(config, may_create ? ARY_LOCAL_CREATE : ARY_LOCAL_WRITE, &store);

	if (code != ARY_EXIT_OK)
		return code;
	enum ary_status status = head != NULL
					 ? write_input(config, store, change, head, &write.error)
					 : ary_store_write(store, &write);

	if (status == ARY_OK)
		ary_local_compact_if_due(store, config);
	else
		code = ary_local_report_change(change, status, &write.error);
	return ary_local_close(store, code);
}

static enum ary_exit write_one(const struct ary_config *config, const struct ary_change *change,
			       struct ary_buf *head)
{
	return config->on_server ? ary_remote_write(config, change, head != NULL)
				 : write_locally(config, change, head);
}

/* Reads standard input into BUF, up to the largest value that needs no parts. Reads one more byte
 * to detect a longer value. */
static enum ary_status read_input(const struct ary_config *config, struct ary_buf *buf,
				  struct ary_error *err)
{
	size_t size = LARGE_BYTES_MIN;
	enum ary_status status;

	if (!config->on_server && config->max_value_bytes < size)
		size = (size_t)config->max_value_bytes;
	status = ary_console_read_some(size + 1, buf, err);
	if (!config->on_server && status == ARY_OK && buf->size > config->max_value_bytes)
		status = fail_size(config, err);
	return status;
}

/* Sets *OUT to the value for the command `set`. That is its second argument, or, if the argument is
 * "-", standard input, which is read into BUF. Sets *IS_STREAMED_OUT if the value is large, so that
 * more of it may follow on standard input. */
static enum ary_exit get_value(const struct ary_config *config, struct ary_buf *buf,
			       struct ary_bytes *out, bool *is_streamed_out)
{
	const char *word = config->arguments[1];
	struct ary_error err;

	*is_streamed_out = false;
	if (strcmp(word, "-") != 0) {
		*out = ary_bytes_of(word);
	} else {
		if (read_input(config, buf, &err) != ARY_OK)
			return ary_local_refused(&err);
		*out = ary_buf_view(buf);
		*is_streamed_out = buf->size > LARGE_BYTES_MIN;
	}
	if (!config->on_server && out->size > config->max_value_bytes)
		return ary_complain(ARY_EXIT_USAGE,
				    "the value has %zu bytes, and --max-value-bytes is %" PRIu64,
				    out->size, config->max_value_bytes);
	return ARY_EXIT_OK;
}

enum ary_exit ary_cmd_set(const struct ary_config *config)
{
	struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.attributes.type = ary_bytes_trim(ary_bytes_of(config->type)),
		.ttl_s = config->ttl_seconds,
	};
	struct ary_buf buf = {.size = 0};
	enum ary_exit code = ary_key_arguments_read(config, &set);
	bool is_streamed = false;

	if (code == ARY_EXIT_OK && set.attributes.type.size > ARY_RECORD_TYPE_BYTES_MAX)
		code = ary_complain(ARY_EXIT_USAGE, "--type takes at most %d bytes",
				    ARY_RECORD_TYPE_BYTES_MAX);
	if (code == ARY_EXIT_OK)
		code = get_value(config, &buf, &set.value, &is_streamed);
	if (code == ARY_EXIT_OK)
		code = write_one(config, &set, is_streamed ? &buf : NULL);
	ary_buf_release(&buf);
	return code;
}

/* Deletes the keys of STORE that begin with PREFIX, by importing an empty snapshot of PREFIX. */
static enum ary_exit sweep(struct ary_store *store, struct ary_bytes prefix, uint64_t *deleted_out)
{
	/* A server may have allowed longer keys than this command does. */
	const struct ary_importer_options options = {.store = store, .key_bytes_max = UINT64_MAX};
	const struct ary_change reset = {.op = ARY_CHANGE_RESET, .key = prefix};
	const struct ary_change mark = {.op = ARY_CHANGE_MARK};
	struct ary_importer_report report;
	struct ary_importer *importer;
	enum ary_importer_state state;
	struct ary_error err;

	if (ary_importer_open(&options, &importer, &err) != ARY_OK)
		return ary_local_refused(&err);
	state = push(importer, &reset);
	if (state == ARY_IMPORTER_TAKEN)
		state = push(importer, &mark);
	if (end_import(importer, state, &report) != ARY_OK)
		return ary_local_removed_some(report.swept, &report.error);
	*deleted_out = report.swept;
	return ARY_EXIT_OK;
}

static bool preview_key(void *context, struct ary_bytes key, uint64_t seq)
{
	(void)context;
	(void)seq;
	/* A delete by prefix spares the placement map. */
	if (!ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)))
		ary_rm_keys_preview(key);
	return ary_console_good();
}

static enum ary_exit remove_prefix_locally(const struct ary_config *config, uint64_t *deleted_out)
{
	struct ary_bytes prefix = ary_bytes_of(config->prefix);
	struct ary_store *store;
	enum ary_exit code = ary_local_open(config,
					    config->rm_dry_run ? ARY_LOCAL_READ : ARY_LOCAL_WRITE,
					    &store);

	if (code != ARY_EXIT_OK)
		return code;
	if (!ary_local_owns(store, prefix))
		code = ary_complain(ARY_EXIT_STORE, "nothing was deleted, because other shards own "
						    "some of these keys; use --server");
	else if (config->rm_dry_run)
		ary_store_list(store, prefix, ary_bytes_of(""), UINT64_MAX, preview_key, NULL);
	else
		code = sweep(store, prefix, deleted_out);
	if (code == ARY_EXIT_OK && !config->rm_dry_run)
		ary_local_compact_if_due(store, config);
	return ary_local_close(store, code);
}

static enum ary_exit remove_prefix(const struct ary_config *config)
{
	uint64_t deleted = 0;
	enum ary_exit code;

	if (config->argument_count > 0 || *config->if_match != '\0')
		return ary_complain(ARY_EXIT_USAGE,
				    "--prefix and --all take neither a KEY nor --if-match");
	if (*config->prefix == '\0' && !config->all)
		return ary_complain(ARY_EXIT_USAGE,
				    "an empty prefix deletes all keys; to do that, add --all");
	if (config->on_server && config->rm_dry_run)
		return ary_remote_list(config, preview_key, NULL, NULL);
	code = config->on_server ? ary_remote_remove_prefix(config, &deleted)
				 : remove_prefix_locally(config, &deleted);
	if (code == ARY_EXIT_OK && !config->rm_dry_run)
		printf("deleted %" PRIu64 "\n", deleted);
	return code;
}

enum ary_exit ary_cmd_rm(const struct ary_config *config)
{
	if (config->is_set[ARY_OPTION_prefix] || config->all)
		return remove_prefix(config);
	if (config->argument_count == 0)
		return ary_complain(ARY_EXIT_USAGE,
				    "rm: an argument is missing. Give a KEY, or --prefix PREFIX");
	return ary_rm_keys(config);
}
