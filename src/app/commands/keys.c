/* SPDX-License-Identifier: MIT */
/* The commands set, get, rm and list, on a directory or on a server. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/history/point_in_time.h"
#include "api/history/versions.h"
#include "app/client/history_lines.h"
#include "app/client/local.h"
#include "app/client/remote.h"
#include "app/command.h"
#include "app/options/console.h"
#include "change/change.h"
#include "log/json_string.h"
#include "store/core/upload.h"
#include "store/import/importer.h"
#include "store/placement/placement.h"

enum { LIST_PAGE_KEYS = 1000 };

/* Values that are longer than this are read and stored in parts. */
enum { LARGE_BYTES_MIN = 1024 * 1024 };

static enum ary_exit check_key(const struct ary_config *config, struct ary_bytes key)
{
	if (key.size == 0)
		return ary_complain(ARY_EXIT_USAGE, "a key has at least one byte");
	if (!config->on_server && key.size > config->max_key_bytes)
		return ary_complain(ARY_EXIT_USAGE,
				    "the key has %zu bytes, and --max-key-bytes is %" PRIu64,
				    key.size, config->max_key_bytes);
	return ARY_EXIT_OK;
}

static enum ary_status fail_size(const struct ary_config *config, struct ary_error *err)
{
	return ary_fail(err, ARY_TOO_LARGE,
			"standard input has more than %" PRIu64 " bytes (--max-value-bytes)",
			config->max_value_bytes);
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
		while ((state = ary_importer_push_change(importer, &part)) == ARY_IMPORTER_FULL)
			ary_importer_wait(importer);
		status = ary_console_read_some(part_bytes, buf, err);
	}
	return status;
}

/* Applies WRITE, a Set whose value begins in BUF and continues on standard input. */
static enum ary_status write_input(const struct ary_config *config, struct ary_store *store,
				   struct ary_write *write, struct ary_buf *buf)
{
	const struct ary_importer_options options = {
		.store = store,
		.key_bytes_max = config->max_key_bytes,
		.value_bytes_max = config->max_value_bytes,
	};
	struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = write->key,
		.attributes = write->attributes,
		.ttl_s = write->ttl_ms / 1000,
		.has_if_seq = write->if_none_match.kind == ARY_MATCH_ANY,
	};
	struct ary_importer_report report;
	struct ary_importer *importer;
	enum ary_importer_state state = ARY_IMPORTER_TAKEN;
	enum ary_status status = ary_importer_open(&options, &importer, &write->error);

	if (status != ARY_OK)
		return status;
	status = add_input(config, importer, buf, &set, &write->error);
	while (status == ARY_OK &&
	       (state = ary_importer_push_change(importer, &set)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	while (state != ARY_IMPORTER_FAILED &&
	       (state = ary_importer_finish(importer)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	ary_importer_report(importer, &report);
	ary_importer_close(importer);
	if (status == ARY_OK && state == ARY_IMPORTER_FAILED) {
		write->error = report.error;
		status = report.error.status;
	}
	return status == ARY_OK && report.conflicts > 0 ? ARY_CONFLICT : status;
}

/* Applies WRITE to CONFIG's directory. If HEAD is not NULL, it holds the start of a large value,
 * which continues on standard input. */
static enum ary_exit write_locally(const struct ary_config *config, struct ary_write *write,
				   struct ary_buf *head)
{
	enum ary_local_use use = write->op == ARY_WRITE_SET ? ARY_LOCAL_CREATE : ARY_LOCAL_WRITE;
	struct ary_store *store;
	enum ary_exit code = ary_local_open(config, use, &store);

	if (code != ARY_EXIT_OK)
		return code;
	switch (head != NULL ? write_input(config, store, write, head)
			     : ary_store_write(store, write)) {
	case ARY_OK:
		ary_local_compact_if_due(store, config);
		break;
	case ARY_NOT_FOUND:
		code = ary_console_miss("Key not found", write->key);
		break;
	case ARY_CONFLICT:
		code = ary_console_miss("Key exists", write->key);
		break;
	default:
		code = ary_local_refused(&write->error);
	}
	return ary_local_close(store, code);
}

static enum ary_exit write_one(const struct ary_config *config, struct ary_write *write,
			       struct ary_buf *head)
{
	return config->on_server ? ary_remote_write(config, write, head != NULL)
				 : write_locally(config, write, head);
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
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(config->arguments[0]),
		.attributes.type = ary_bytes_trim(ary_bytes_of(config->type)),
		.ttl_ms = config->ttl_seconds * 1000,
		.if_none_match.kind = config->if_absent ? ARY_MATCH_ANY : ARY_MATCH_NONE,
	};
	struct ary_buf buf = {.size = 0};
	enum ary_exit code = check_key(config, write.key);
	bool is_streamed = false;

	if (code == ARY_EXIT_OK && write.attributes.type.size > ARY_RECORD_TYPE_BYTES_MAX)
		code = ary_complain(ARY_EXIT_USAGE, "--type takes at most %d bytes",
				    ARY_RECORD_TYPE_BYTES_MAX);
	if (code == ARY_EXIT_OK)
		code = get_value(config, &buf, &write.value, &is_streamed);
	if (code == ARY_EXIT_OK)
		code = write_one(config, &write, is_streamed ? &buf : NULL);
	ary_buf_release(&buf);
	return code;
}

enum ary_exit ary_cmd_rm(const struct ary_config *config)
{
	struct ary_write write = {
		.op = ARY_WRITE_REMOVE,
		.key = ary_bytes_of(config->arguments[0]),
	};
	enum ary_exit code = check_key(config, write.key);

	return code == ARY_EXIT_OK ? write_one(config, &write, NULL) : code;
}

static enum ary_exit print_value(struct ary_value *value)
{
	struct ary_bytes bytes;
	struct ary_error err;

	for (uint64_t at = 0; at < value->size && ary_console_good(); at += bytes.size) {
		if (ary_value_read(value, at, &bytes, &err) != ARY_OK)
			return ary_local_refused(&err);
		ary_console_write(bytes);
	}
	ary_console_end_line();
	return ARY_EXIT_OK;
}

/* Reads the current value of KEY; with --at, its value at that point in time. */
static enum ary_status read_value(const struct ary_config *config, struct ary_store *store,
				  struct ary_bytes key, struct ary_value *out,
				  struct ary_error *err)
{
	struct ary_history_point at;
	struct ary_history *history = NULL;
	struct ary_point_in_time when;
	enum ary_status status;

	if (*config->at == '\0')
		return ary_store_get(store, key, out, err);
	status = ary_point_in_time_parse(ary_bytes_of(config->at), ary_wall_ms(ary_env_posix()),
					 &when, err);
	if (status == ARY_OK)
		status = ary_history_open(store, NULL, &history, err);
	if (status == ARY_OK)
		status = ary_history_resolve(history, &when, &at, err);
	if (status == ARY_OK)
		status = ary_history_get(history, key, &at, out, err);
	ary_history_close(history);
	return status;
}

/* Prints an error and fails if another shard owns KEY, because a local copy of KEY may be stale. */
static enum ary_exit refuse_moved(struct ary_store *store, struct ary_bytes key)
{
	struct ary_placements *placements = ary_placements_hold(store);
	const struct ary_placement *placement = ary_placements_find(placements, key);
	enum ary_exit code = ARY_EXIT_OK;

	if (placement->at.size > 0)
		code = ary_complain(ARY_EXIT_STORE, "the key is owned by %s; use --server",
				    (const char *)placement->at.data);
	ary_placements_release(placements);
	return code;
}

static enum ary_exit local_get(const struct ary_config *config, struct ary_bytes key)
{
	struct ary_store *store;
	struct ary_value value;
	struct ary_error err;
	enum ary_exit code = ary_local_open(config, ARY_LOCAL_READ, &store);

	if (code == ARY_EXIT_OK && *config->at == '\0') {
		code = refuse_moved(store, key);
		if (code != ARY_EXIT_OK)
			return ary_local_close(store, code);
	}
	if (code != ARY_EXIT_OK)
		return code;
	switch (read_value(config, store, key, &value, &err)) {
	case ARY_OK:
		code = print_value(&value);
		ary_value_release(&value);
		break;
	case ARY_NOT_FOUND:
		code = ary_console_miss("Key not found", key);
		break;
	default:
		code = ary_local_refused(&err);
	}
	return ary_local_close(store, code);
}

/* State for printing the versions of a key, page by page. */
struct printed {
	struct ary_buf line;
	uint64_t last; /* seq of the last version printed */
};

static bool print_version(void *context, const struct ary_record *record)
{
	struct printed *printed = context;

	printed->last = record->seq;
	printed->line.size = 0;
	if (!ary_versions_append(&printed->line, record) ||
	    !ary_buf_append(&printed->line, ary_bytes_of("\n")))
		return false;
	ary_console_write(ary_buf_view(&printed->line));
	return true;
}

static enum ary_exit local_versions(const struct ary_config *config, struct ary_bytes key)
{
	struct ary_history_page page = {.before = UINT64_MAX, .limit = LIST_PAGE_KEYS};
	struct printed printed = {.last = UINT64_MAX};
	struct ary_history *history = NULL;
	struct ary_store *store;
	struct ary_error err;
	enum ary_exit code = ary_local_open(config, ARY_LOCAL_READ, &store);

	if (code != ARY_EXIT_OK)
		return code;
	code = refuse_moved(store, key);
	if (code != ARY_EXIT_OK)
		return ary_local_close(store, code);
	enum ary_status status = ary_history_open(store, NULL, &history, &err);
	do {
		page.before = printed.last;
		if (status == ARY_OK)
			status = ary_history_versions(history, key, &page, print_version, &printed,
						      &err);
	} while (status == ARY_OK && page.has_more && ary_console_good());
	ary_history_close(history);
	ary_buf_release(&printed.line);
	return ary_local_close(store, status == ARY_OK ? ARY_EXIT_OK : ary_local_refused(&err));
}

enum ary_exit ary_cmd_get(const struct ary_config *config)
{
	struct ary_bytes key = ary_bytes_of(config->arguments[0]);
	struct ary_point_in_time when;

	if (*config->at != '\0' && config->versions)
		return ary_complain(ARY_EXIT_USAGE, "--at and --versions exclude each other");
	if (*config->at != '\0' && ary_history_lines_parse_at(config, &when) != ARY_EXIT_OK)
		return ARY_EXIT_USAGE;
	if (config->versions)
		return config->on_server ? ary_remote_versions(config, key)
					 : local_versions(config, key);
	return config->on_server ? ary_remote_get(config, key) : local_get(config, key);
}

/* One page of a key listing. The text is buffered and printed afterwards, because the index is
 * locked while the keys are visited. `last` is the cursor for the next page. */
struct page {
	bool json;
	uint64_t keys;
	struct ary_buf text;
	struct ary_buf last;
	bool failed;
};

static bool append_key_json(struct ary_buf *out, struct ary_bytes key, uint64_t seq)
{
	return ary_buf_append(out, ary_bytes_of("{")) &&
	       ary_json_string_append_member(out, "key", key) &&
	       ary_buf_printf(out, ",\"seq\":%" PRIu64 "}\n", seq);
}

static bool append_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct page *page = context;
	bool fits;

	if (page->json)
		fits = append_key_json(&page->text, key, seq);
	else
		fits = ary_buf_append(&page->text, key) &&
		       ary_buf_append(&page->text, ary_bytes_of("\n"));
	page->last.size = 0;
	page->failed = !fits || !ary_buf_append(&page->last, key);
	page->keys++;
	return !page->failed;
}

static bool print_page(void *context)
{
	struct page *page = context;

	ary_console_write(ary_buf_view(&page->text));
	page->keys = 0;
	page->text.size = 0;
	return ary_console_good();
}

/* One page of a key listing that is read from a local store directory, not from a server. */
struct local_page {
	struct ary_store *store;
	struct page *page;
	uint64_t visited; /* keys visited, including those hidden by a migration */
};

static bool append_local_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct local_page *local = context;
	struct page *page = local->page;

	local->visited++;
	if (!ary_placements_is_hidden(local->store, key))
		return append_key(page, key, seq);
	page->last.size = 0;
	page->failed = !ary_buf_append(&page->last, key);
	return !page->failed;
}

static void print_local_keys(struct ary_store *store, const struct ary_config *config,
			     struct page *page)
{
	uint64_t left = config->limit > 0 ? config->limit : UINT64_MAX;
	struct local_page local = {.store = store, .page = page};
	uint64_t wanted;

	do {
		wanted = left < LIST_PAGE_KEYS ? left : LIST_PAGE_KEYS;
		local.visited = 0;
		ary_store_list(store, ary_bytes_of(config->prefix), ary_buf_view(&page->last),
			       wanted, append_local_key, &local);
		left -= page->keys;
	} while (print_page(page) && !page->failed && local.visited == wanted && left > 0);
}

static enum ary_exit list_locally(const struct ary_config *config, struct page *page)
{
	struct ary_store *store;
	enum ary_exit code = ary_local_open(config, ARY_LOCAL_READ, &store);

	if (code != ARY_EXIT_OK)
		return code;
	print_local_keys(store, config, page);
	(void)ary_local_check_owner(store, ary_bytes_of(config->prefix));
	return ary_local_close(store, code);
}

enum ary_exit ary_cmd_list(const struct ary_config *config)
{
	struct page page = {.json = config->json};
	enum ary_exit code = config->on_server
				     ? ary_remote_list(config, append_key, print_page, &page)
				     : list_locally(config, &page);

	ary_buf_release(&page.text);
	ary_buf_release(&page.last);
	return page.failed ? ary_complain(ARY_EXIT_STORE, "out of memory") : code;
}
