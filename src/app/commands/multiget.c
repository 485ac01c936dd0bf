/* SPDX-License-Identifier: MIT */
#include "app/commands/multiget.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/admin/report.h"
#include "api/reply/reply.h"
#include "app/client/connection.h"
#include "app/client/remote.h"
#include "app/import/stored_keys.h"
#include "app/options/console.h"
#include "base/alloc.h"
#include "store/multiget/multiget.h"

/* The named keys, and what a page has about them. */
struct lookup {
	const struct ary_config *config;
	size_t count;
	struct ary_bytes keys[ARY_MULTIGET_KEYS_MAX];  /* each key once */
	struct ary_bytes lines[ARY_MULTIGET_KEYS_MAX]; /* in `page`; empty: the key is missing */
	struct ary_buf page;
	struct ary_buf writer;	 /* for stat: who has written the value; empty: unknown */
	struct ary_bytes unread; /* the lines of `page` that are not in `lines` yet */
};

/* Returns the position of KEY in LOOKUP, or its `count`. */
static size_t find_key(const struct lookup *lookup, struct ary_bytes key)
{
	size_t i = 0;

	while (i < lookup->count && !ary_bytes_equal(lookup->keys[i], key))
		i++;
	return i;
}

static enum ary_exit read_keys(struct lookup *lookup)
{
	const struct ary_config *config = lookup->config;

	if (config->argument_count > ARY_MULTIGET_KEYS_MAX)
		return ary_complain(ARY_EXIT_USAGE, "get takes at most %d keys, not %zu",
				    ARY_MULTIGET_KEYS_MAX, config->argument_count);
	for (size_t i = 0; i < config->argument_count; i++) {
		struct ary_bytes key = ary_bytes_of(config->arguments[i]);

		if (key.size == 0)
			return ary_complain(ARY_EXIT_USAGE, "a key has at least one byte");
		if (find_key(lookup, key) == lookup->count)
			lookup->keys[lookup->count++] = key;
	}
	return ARY_EXIT_OK;
}

/* ---- Reading a page ---- */

/* Notes the next line of the page as that of KEY. False: nobody has asked for KEY. */
static bool note_line(void *context, struct ary_bytes key, uint64_t seq)
{
	struct lookup *lookup = context;
	size_t i = find_key(lookup, key);

	(void)seq;
	if (i == lookup->count)
		return false;
	lookup->lines[i] = ary_bytes_cut(lookup->unread, '\n', &lookup->unread);
	return true;
}

static enum ary_exit split_page(struct lookup *lookup)
{
	struct ary_buf next = {.size = 0};
	struct ary_error err;
	enum ary_status status;

	lookup->unread = ary_buf_view(&lookup->page);
	status = ary_report_read_page(lookup->unread, note_line, lookup, &next, &err);
	if (status == ARY_CANCELLED || next.size > 0)
		status = ary_fail(&err, ARY_CORRUPT, "the response is not about the named keys");
	ary_buf_release(&next);
	return status == ARY_OK ? ARY_EXIT_OK : ary_local_refused(&err);
}

/* Finds the writer of the first key's value. A multi-get has no writers, but a
 * list has. A refusal of the list is no failure: the token may lack the permission `read`, and a
 * server before 0.4.0 lacks `include=by`. */
static enum ary_exit find_writer(struct lookup *lookup)
{
	struct ary_transfer_request request = {.method = ARY_GET,
					       .fields = {"Accept: application/x-ndjson"}};
	struct ary_connection remote;
	struct ary_bytes rest, writer;
	struct ary_buf storage = {.size = 0};
	struct ary_error err;
	uint64_t seq, listed_seq;
	enum ary_exit code = ary_connection_open(lookup->config, ARY_LOCAL_READ, &remote);

	if (code != ARY_EXIT_OK)
		return code;
	ary_connection_add(&remote, "prefix", lookup->keys[0]);
	ary_connection_add_number(&remote, "limit", 1);
	ary_connection_add(&remote, "include", ary_bytes_of("by"));
	if (lookup->config->stale)
		ary_connection_add(&remote, "consistency", ary_bytes_of("stale"));
	ary_connection_collect(&remote, &request);
	if (ary_connection_request(&remote, "/keys", &request, &err) != ARY_OK)
		remote.page.size = 0;
	struct ary_reply item = ary_reply_parse(lookup->lines[0]);
	struct ary_reply listed =
		ary_reply_parse(ary_bytes_cut(ary_buf_view(&remote.page), '\n', &rest));

	/* Another revision is of a later write. */
	if (ary_reply_number(&item, "seq", &seq) && ary_reply_number(&listed, "seq", &listed_seq) &&
	    seq == listed_seq && ary_stored_keys_read_bytes(&listed, "by", &storage, &writer) &&
	    !ary_buf_append(&lookup->writer, writer))
		code = ary_complain(ARY_EXIT_STORE, "out of memory");
	ary_buf_release(&storage);
	ary_reply_release(&listed);
	ary_reply_release(&item);
	ary_connection_close(&remote);
	return code;
}

/* ---- Printing ---- */

/* Prints LINE, the JSON object of KEY. */
typedef enum ary_exit (*print_key)(struct ary_bytes key, struct ary_bytes line);

static enum ary_exit print_json(struct ary_bytes key, struct ary_bytes line)
{
	(void)key;
	ary_console_write(line);
	ary_console_write(ary_bytes_of("\n"));
	return ARY_EXIT_OK;
}

enum ary_exit ary_multiget_print_item(struct ary_bytes key, struct ary_bytes line,
				      const struct ary_reply *item)
{
	(void)print_json(key, line);
	if (ary_reply_has(item, "value") || ary_reply_has(item, "value_b64"))
		return ARY_EXIT_OK;
	(void)ary_console_flush();
	(void)ary_console_miss("Value left out for its size (get it alone, without --json)", key);
	return ARY_EXIT_STORE;
}

void ary_multiget_print_row(struct ary_bytes key, const struct ary_reply *item)
{
	const char *text = ary_reply_text(item, "value", NULL);
	uint64_t size;

	ary_console_show(key);
	putchar('\t');
	if (text != NULL)
		ary_console_show(ary_bytes_of(text));
	else if (ary_reply_number(item, "size", &size))
		printf("(%s, %" PRIu64 " byte%s)",
		       ary_reply_has(item, "value_b64") ? "binary" : "large", size,
		       size == 1 ? "" : "s");
	ary_console_write(ary_bytes_of("\n"));
}

static enum ary_exit print_json_with_value(struct ary_bytes key, struct ary_bytes line)
{
	struct ary_reply item = ary_reply_parse(line);
	enum ary_exit code = ary_multiget_print_item(key, line, &item);

	ary_reply_release(&item);
	return code;
}

static enum ary_exit print_attributes(struct ary_bytes key, struct ary_bytes line)
{
	static const char *const numbers[] = {"seq", "size"};
	static const char *const texts[] = {"type", "encoding", "modified", "expires"};
	struct ary_reply item = ary_reply_parse(line);
	uint64_t number;

	(void)key;
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		if (ary_reply_number(&item, numbers[i], &number))
			printf("%s %" PRIu64 "\n", numbers[i], number);
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		printf("%s ", texts[i]);
		ary_console_show(ary_bytes_of(ary_reply_text(&item, texts[i], "none")));
		ary_console_write(ary_bytes_of("\n"));
	}
	ary_reply_release(&item);
	return ARY_EXIT_OK;
}

/* Calls PRINT for each key that exists, and reports the others. Returns the worst exit code. */
static enum ary_exit print_keys(const struct lookup *lookup, print_key print)
{
	enum ary_exit worst = ARY_EXIT_OK;

	for (size_t i = 0; i < lookup->count; i++) {
		enum ary_exit code;

		if (lookup->lines[i].size > 0) {
			code = print(lookup->keys[i], lookup->lines[i]);
		} else {
			/* Standard output and standard error may be the same file. */
			(void)ary_console_flush();
			code = ary_console_miss("Key not found", lookup->keys[i]);
		}
		worst = code > worst ? code : worst;
	}
	return worst;
}

static enum ary_exit look_up(const struct ary_config *config, bool with_value, print_key print)
{
	struct lookup *lookup = ARY_NEW(struct lookup);
	enum ary_exit code;

	lookup->config = config;
	code = read_keys(lookup);
	if (code == ARY_EXIT_OK)
		code = ary_inner_server_start(config, ARY_LOCAL_READ);
	for (size_t i = 0; i < lookup->count && code == ARY_EXIT_OK; i++)
		code = ary_local_refuse_moved(ary_inner_server_store(), lookup->keys[i]);
	if (code == ARY_EXIT_OK)
		code = ary_remote_multiget(config, with_value, &lookup->page);
	if (code == ARY_EXIT_OK)
		code = split_page(lookup);
	if (code == ARY_EXIT_OK && print == print_attributes && lookup->lines[0].size > 0)
		code = find_writer(lookup);
	code = ary_inner_server_stop(code);
	if (code == ARY_EXIT_OK)
		code = print_keys(lookup, print);
	if (code == ARY_EXIT_OK && lookup->writer.size > 0) {
		printf("by ");
		ary_console_show(ary_buf_view(&lookup->writer));
		putchar('\n');
	}
	ary_buf_release(&lookup->writer);
	ary_buf_release(&lookup->page);
	free(lookup);
	return code;
}

enum ary_exit ary_multiget_print(const struct ary_config *config)
{
	return look_up(config, true, print_json_with_value);
}

enum ary_exit ary_cmd_stat(const struct ary_config *config)
{
	return look_up(config, false, config->stat_json ? print_json : print_attributes);
}
