/* SPDX-License-Identifier: MIT */
/* Each change of a feed is appended to one array. Sorting then finds the last change of each name,
 * first within a prefix and then among the prefixes. */
#include "app/variables/variables.h"

#include <ctype.h>
#include <stdio.h>

#include "app/client/history_lines.h"
#include "app/client/inner_server.h"
#include "app/options/console.h"
#include "base/alloc.h"
#include "log/placement_map.h"

enum { VALUE_BYTES_MAX = 4 * 1024 * 1024, HELD_BYTES_MAX = 16 * 1024 * 1024 };

/* The feed of one prefix. */
struct loader {
	struct ary_variables *variables;
	const char *prefix;
	size_t first; /* the index of this prefix's first item */
	struct ary_buf scratch;
	struct ary_buf parts; /* of the next large value, up to about VALUE_BYTES_MAX */
	struct ary_change mark;
	enum ary_status status;
	struct ary_error err;
};

static void release_item(struct ary_variables *variables, struct ary_variable *item)
{
	variables->held_bytes -= sizeof(*item) + item->key.size + item->value.size;
	free(item->text);
}

static void truncate_items(struct ary_variables *variables, size_t count)
{
	while (variables->count > count)
		release_item(variables, &variables->items[--variables->count]);
}

static bool reserve_item(struct ary_variables *variables)
{
	if (variables->count < variables->capacity)
		return true;
	size_t capacity = 2 * variables->capacity + 16;
	struct ary_variable *items = ary_try_realloc(variables->items, capacity * sizeof(*items));

	if (items == NULL)
		return false;
	variables->items = items;
	variables->capacity = capacity;
	return true;
}

/* Appends a copy of ITEM, which has no `text` yet. */
static enum ary_status add_item(struct ary_variables *variables, struct ary_variable item,
				struct ary_error *err)
{
	size_t size = item.key.size + item.value.size;

	if (variables->held_bytes + sizeof(item) + size > HELD_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE,
				"the keys and values take more than %d MiB; give a longer prefix, "
				"or use export without --format",
				HELD_BYTES_MAX >> 20);
	/* Flattening rewrites the name, and messages need the key as it is. */
	size_t equals_at = item.key.size + (variables->config->flatten ? item.name.size : 0);
	uint8_t *text = reserve_item(variables) ? ary_try_alloc(equals_at + item.value.size + 2)
						: NULL;
	if (text == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the variables");
	memcpy(text, item.key.data, item.key.size);
	memcpy(text + equals_at - item.name.size, item.name.data, item.name.size);
	text[equals_at] = '=';
	if (item.value.size > 0)
		memcpy(text + equals_at + 1, item.value.data, item.value.size);
	text[equals_at + 1 + item.value.size] = '\0';
	item.text = (char *)text;
	item.key.data = text;
	item.name.data = text + equals_at - item.name.size;
	item.value.data = text + equals_at + 1;
	item.order = variables->changes++;
	variables->items[variables->count++] = item;
	variables->held_bytes += sizeof(item) + size;
	return ARY_OK;
}

static const char *find_defect(const struct ary_change *change, struct ary_bytes value)
{
	struct ary_bytes encoding = change->attributes.encoding;

	if (encoding.size > 0 && !ary_bytes_are_caseless(encoding, "identity"))
		return "the value has a Content-Encoding";
	if (change->large.size > VALUE_BYTES_MAX || value.size > VALUE_BYTES_MAX)
		return "the value has more than 4 MiB";
	if (change->large.count > 0 && change->large.size != value.size)
		return "the feed lacks a part of the value";
	if (value.size > 0 && memchr(value.data, 0, value.size) != NULL)
		return "the value has a NUL byte";
	return NULL;
}

/* CHANGE is a Set or an Rm. */
static enum ary_status add_change(struct loader *loader, const struct ary_change *change)
{
	struct ary_bytes value = change->large.count > 0 ? ary_buf_view(&loader->parts)
							 : change->value;

	if (!ary_bytes_start_with(change->key, ary_bytes_of(loader->prefix)))
		return ary_fail(&loader->err, ARY_CORRUPT, "the feed has a key of another prefix");
	struct ary_variable item = {
		.key = change->key,
		.name = ary_bytes_skip(change->key, strlen(loader->prefix)),
		.defect = find_defect(change, value),
		.expires_ms = change->attributes.expires_ms,
		.is_removed = change->op == ARY_CHANGE_RM ||
			      ary_placement_is_map(change->key, value),
	};
	if (item.defect == NULL && loader->variables->is_name(item.name))
		item.value = value;
	return add_item(loader->variables, item, &loader->err);
}

static enum ary_status handle_change(struct loader *loader, const struct ary_change *change)
{
	switch (change->op) {
	case ARY_CHANGE_SET:
	case ARY_CHANGE_RM:
		return add_change(loader, change);
	case ARY_CHANGE_PART:
		if (change->part == 0)
			loader->parts.size = 0;
		if (loader->parts.size < VALUE_BYTES_MAX &&
		    !ary_buf_append(&loader->parts, change->value))
			return ary_fail(&loader->err, ARY_NO_MEMORY, "no memory for a value");
		return ARY_OK;
	case ARY_CHANGE_RESET:
		truncate_items(loader->variables, loader->first);
		return ARY_OK;
	case ARY_CHANGE_MARK:
		loader->mark = *change;
		return ARY_OK;
	default:
		return ARY_OK;
	}
}

static bool handle_line(void *context, struct ary_bytes line)
{
	struct loader *loader = context;
	struct ary_change change;

	loader->status = ary_change_decode(line, &loader->scratch, &change, &loader->err);
	if (loader->status == ARY_OK)
		loader->status = handle_change(loader, &change);
	return loader->status == ARY_OK;
}

static int compare_items(const void *first, const void *second)
{
	const struct ary_variable *a = first, *b = second;
	int by_name = ary_bytes_compare(a->name, b->name);

	return by_name != 0 ? by_name : (a->order > b->order) - (a->order < b->order);
}

/* Sorts the items from index FIRST on. Keeps the last one of each name, if it exists at NOW_MS: an
 * Expire line may come late. */
static void keep_latest(struct ary_variables *variables, size_t first, uint64_t now_ms)
{
	struct ary_variable *items = variables->items;
	size_t kept = first;

	if (variables->count > first)
		qsort(items + first, variables->count - first, sizeof(*items), compare_items);
	for (size_t i = first; i < variables->count; i++) {
		struct ary_variable *item = &items[i];
		bool is_replaced = i + 1 < variables->count &&
				   ary_bytes_equal(item->name, items[i + 1].name);

		if (is_replaced || item->is_removed ||
		    (item->expires_ms != 0 && item->expires_ms <= now_ms)) {
			release_item(variables, item);
		} else if (variables->is_name(item->name)) {
			items[kept++] = *item;
		} else {
			ary_console_name("aryavarth: skipped, as its name cannot be a variable's",
					 item->key);
			release_item(variables, item);
		}
	}
	variables->count = kept;
}

/* Flattens the names from index FIRST on; there is at least one. Refuses two keys with one name. */
static enum ary_exit flatten(struct ary_variables *variables, size_t first)
{
	struct ary_variable *items = variables->items;
	enum ary_exit code = ARY_EXIT_OK;

	for (size_t i = first; i < variables->count; i++)
		for (char *at = items[i].text + items[i].key.size; *at != '='; at++)
			*at = isalnum((unsigned char)*at) ? (char)toupper((unsigned char)*at) : '_';
	qsort(items + first, variables->count - first, sizeof(*items), compare_items);
	for (size_t i = first + 1; i < variables->count; i++) {
		const struct ary_variable *a = &items[i - 1], *b = &items[i];

		if (ary_bytes_equal(a->name, b->name))
			code = ary_complain(
				ARY_EXIT_STORE,
				"the keys %.*s and %.*s both become %.*s; delete or rename one",
				(int)a->key.size, a->text, (int)b->key.size, b->text,
				(int)a->name.size, (const char *)a->name.data);
	}
	return code;
}

static enum ary_exit read_feed(struct loader *loader)
{
	const struct ary_config *config = loader->variables->config;
	const struct ary_change_query query = {.prefix = ary_bytes_of(loader->prefix)};

	/* Only `export` has --at, and its one prefix is --prefix. */
	if (config->is_set[ARY_OPTION_at])
		return ary_history_lines_read(config, ARY_HISTORY_LINES_STATE, handle_line, loader,
					      NULL);
	return ary_change_stream_read(config, &query, handle_line, loader, NULL);
}

static enum ary_exit load_prefix(struct ary_variables *variables, const char *prefix,
				 bool is_optional)
{
	struct loader loader = {.variables = variables,
				.prefix = prefix,
				.first = variables->count};
	enum ary_exit code = read_feed(&loader);

	ary_buf_release(&loader.scratch);
	ary_buf_release(&loader.parts);
	if (loader.status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", loader.err.text);
	if (code != ARY_EXIT_OK)
		return code;
	if (loader.mark.partial || loader.mark.elsewhere)
		return ary_complain(
			ARY_EXIT_STORE,
			"the prefix '%s' cannot be read whole, so none of its keys is used",
			prefix);
	keep_latest(variables, loader.first, loader.mark.time_ms);
	if (variables->count > loader.first)
		return variables->config->flatten ? flatten(variables, loader.first) : ARY_EXIT_OK;
	if (is_optional)
		return ARY_EXIT_OK;
	bool lacks_slash = *prefix != '\0' && prefix[strlen(prefix) - 1] != '/';
	return ary_complain(ARY_EXIT_MISS, "the prefix '%s' has no variables%s", prefix,
			    lacks_slash ? "; does it lack a final /?" : "");
}

enum ary_exit ary_variables_load(struct ary_variables *variables, const char *const *prefixes,
				 size_t count)
{
	enum ary_exit code = ARY_EXIT_OK;

	for (size_t i = 0; i < count && code == ARY_EXIT_OK; i++)
		code = load_prefix(variables, prefixes[i],
				   variables->is_optional != NULL && variables->is_optional[i]);
	if (code == ARY_EXIT_OK)
		keep_latest(variables, 0, 0);
	return ary_inner_server_stop(code);
}

enum ary_exit ary_variables_refuse(const struct ary_variable *variable, const char *reason)
{
	char what[2 * ARY_ERROR_TEXT_BYTES];

	(void)snprintf(what, sizeof(what), "aryavarth: %s", reason);
	ary_console_name(what, variable->key);
	return ARY_EXIT_STORE;
}

void ary_variables_release(struct ary_variables *variables)
{
	truncate_items(variables, 0);
	free(variables->items);
}
