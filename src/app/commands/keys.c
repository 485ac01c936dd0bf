/* SPDX-License-Identifier: MIT */
/* The commands get and list, on a directory or on a server. */
#include <inttypes.h>

#include "api/history/point_in_time.h"
#include "api/history/versions.h"
#include "api/list/needle.h"
#include "app/client/history_lines.h"
#include "app/client/local.h"
#include "app/client/remote.h"
#include "app/command.h"
#include "app/commands/list_values.h"
#include "app/commands/multiget.h"
#include "app/options/console.h"
#include "log/json_string.h"
#include "store/core/upload.h"
#include "store/placement/placement.h"

enum { LIST_PAGE_KEYS = 1000 };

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

static enum ary_exit local_get(const struct ary_config *config, struct ary_bytes key)
{
	struct ary_store *store;
	struct ary_value value;
	struct ary_error err;
	enum ary_exit code = ary_local_open(config, ARY_LOCAL_READ, &store);

	if (code == ARY_EXIT_OK && *config->at == '\0') {
		code = ary_local_refuse_moved(store, key);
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
	code = ary_local_refuse_moved(store, key);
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

	if ((config->argument_count > 1 || config->get_json) &&
	    (*config->at != '\0' || config->versions))
		return ary_complain(ARY_EXIT_USAGE,
				    "--at and --versions take one key, and no --json");
	if (config->argument_count > 1 || config->get_json)
		return ary_multiget_print(config);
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
	bool with_values; /* list_values.h prints the keys, and `text` stays empty */
	bool lacks_value;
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

	if (page->with_values)
		fits = true;
	else if (page->json)
		fits = append_key_json(&page->text, key, seq);
	else
		fits = ary_buf_append(&page->text, key) &&
		       ary_buf_append(&page->text, ary_bytes_of("\n"));
	page->last.size = 0;
	page->failed = !fits || !ary_buf_append(&page->last, key);
	page->keys++;
	return !page->failed;
}

/* LINES is the page as a server has sent it, or empty. */
static bool print_page(void *context, struct ary_bytes lines)
{
	struct page *page = context;

	if (page->with_values && !ary_list_values_print(lines, page->json))
		page->lacks_value = true;
	ary_console_write(ary_buf_view(&page->text));
	page->keys = 0;
	page->text.size = 0;
	return ary_console_good();
}

/* One page of a key listing that is read from a local store directory, not from a server. */
struct local_page {
	struct ary_store *store;
	struct page *page;
	const struct ary_needle *needle;
	uint64_t visited; /* keys visited, including those that are hidden or do not match */
};

static bool append_local_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct local_page *local = context;
	struct page *page = local->page;

	local->visited++;
	if (ary_needle_is_in(local->needle, key) && !ary_placements_is_hidden(local->store, key))
		return append_key(page, key, seq);
	page->last.size = 0;
	page->failed = !ary_buf_append(&page->last, key);
	return !page->failed;
}

static void print_local_keys(struct ary_store *store, const struct ary_config *config,
			     const struct ary_needle *needle, struct page *page)
{
	uint64_t left = config->limit > 0 ? config->limit : UINT64_MAX;
	struct local_page local = {.store = store, .page = page, .needle = needle};
	uint64_t wanted;

	do {
		/* A value cannot be read while the index is locked, so its page has one key. */
		wanted = page->with_values ? 1 : ary_min_u64(left, LIST_PAGE_KEYS);
		local.visited = 0;
		ary_store_list(store, ary_bytes_of(config->prefix), ary_buf_view(&page->last),
			       wanted, append_local_key, &local);
		left -= page->keys;
		if (page->with_values && page->keys > 0 && !page->failed &&
		    !ary_list_values_print_local(store, ary_buf_view(&page->last), page->json))
			page->lacks_value = true;
	} while (print_page(page, ary_bytes_of("")) && !page->failed && local.visited == wanted &&
		 left > 0);
}

static enum ary_exit list_locally(const struct ary_config *config, struct page *page)
{
	struct ary_store *store;
	enum ary_exit code = ary_local_open(config, ARY_LOCAL_READ, &store);

	if (code != ARY_EXIT_OK)
		return code;
	struct ary_needle *needle = ary_needle_create(ary_bytes_of(config->contains));

	page->failed = needle == NULL;
	if (!page->failed)
		print_local_keys(store, config, needle, page);
	free(needle);
	(void)ary_local_check_owner(store, ary_bytes_of(config->prefix));
	return ary_local_close(store, code);
}

enum ary_exit ary_cmd_list(const struct ary_config *config)
{
	struct page page = {.json = config->json, .with_values = config->values};
	enum ary_exit code = config->on_server
				     ? ary_remote_list(config, append_key, print_page, &page)
				     : list_locally(config, &page);

	ary_buf_release(&page.text);
	ary_buf_release(&page.last);
	if (page.lacks_value)
		code = ARY_EXIT_STORE;
	return page.failed ? ary_complain(ARY_EXIT_STORE, "out of memory") : code;
}
