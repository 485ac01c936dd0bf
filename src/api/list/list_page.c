/* SPDX-License-Identifier: MIT */
#include "api/list/list_page.h"

#include <string.h>

#include "api/auth/authorize.h"
#include "api/list/needle.h"
#include "store/core/scan_prefixes.h"
#include "store/placement/placement.h"

enum {
	/* A page ends after scanning this many index entries, even if it is not full. Expired keys
	 * are scanned but not listed, and there may be very many. */
	PAGE_KEYS = 8 * ARY_SCAN_KEYS_MAX,
	/* A page of a search must take less time than a plain page of 1,000 keys; `script/bench
	 * search` compares them. A key costs its size in bytes, plus MISS_COST or MATCH_COST. */
	MISS_COST = 48,
	MATCH_COST = 320,
	SEARCH_COST_MAX = 256 * 1024,
};

/* Returns the size of the common prefix, up to and including the delimiter, that is listed instead
 * of KEY. 0: KEY itself is listed. */
static size_t folded_size(const struct ary_list_query *query, struct ary_bytes key)
{
	struct ary_bytes delimiter = query->texts[ARY_LIST_DELIMITER];
	size_t prefix_size = query->texts[ARY_LIST_PREFIX].size;
	const uint8_t *at;

	if (delimiter.size == 0 || key.size == prefix_size)
		return 0;
	at = memmem(key.data + prefix_size, key.size - prefix_size, delimiter.data, delimiter.size);
	return at != NULL ? (size_t)(at - key.data) + delimiter.size : 0;
}

static bool is_search_over(const struct ary_list_page *page)
{
	return page->search_cost >= SEARCH_COST_MAX;
}

/* Whether KEY passes the filter `contains`. Charges PAGE for the search. */
static bool search_key(struct ary_list_page *page, struct ary_bytes key)
{
	if (page->query->needle == NULL)
		return true;
	bool is_match = ary_needle_is_in(page->query->needle, key);

	page->search_cost += key.size + (is_match ? MATCH_COST : MISS_COST);
	return is_match;
}

/* Passes KEY, which the search does not match. Returns whether the scan goes on. */
static bool skip_key(struct ary_list_page *page, struct ary_bytes key)
{
	if (!is_search_over(page))
		return true;
	page->scanned.is_cut = true;
	page->failed = !ary_buf_append(&page->scanned.last, key);
	return false;
}

/* Scan callback: adds KEY, or its common prefix, to the page's `items`. Stops the scan after a
 * common prefix, so that the next scan can skip the keys that begin with it. */
static bool take_item(void *context, struct ary_bytes key, uint64_t seq)
{
	struct ary_list_page *page = context;
	struct ary_list_page_item *item = &page->items[page->count];

	(void)seq;
	if (!ary_store_key_in_prefixes(page->readable, key))
		return true;
	if (!search_key(page, key) ||
	    (page->call->is_inner && ary_placements_is_hidden(page->store, key)))
		return skip_key(page, key);
	size_t folded = folded_size(page->query, key);

	*item = (struct ary_list_page_item){.size = folded > 0 ? folded : key.size,
					    .is_prefix = folded > 0,
					    .entry = *page->scanned.entry};
	page->failed = !ary_buf_append(&page->keys, (struct ary_bytes){key.data, item->size});
	if (page->failed)
		return false;
	return ++page->count < page->wanted && !item->is_prefix && !is_search_over(page);
}

/* Copies the next keys of the listing from the index to PAGE, at most WANTED keys. */
static enum ary_status take_step(struct ary_list_page *page, size_t wanted)
{
	enum ary_status status = ARY_OK;

	page->keys.size = 0;
	page->count = 0;
	page->wanted = wanted < ARY_LIST_PAGE_STEP_KEYS ? wanted : ARY_LIST_PAGE_STEP_KEYS;
	page->scanned.keys = 0;
	page->scanned.is_cut = false;
	if (!page->query->is_at_end)
		status = ary_store_scan_prefixes(page->store, page->readable, &page->query->range,
						 take_item, page, &page->scanned);
	page->keys_seen += page->scanned.keys;
	return page->failed ? ARY_NO_MEMORY : status;
}

/* Whether the index may have more keys for PAGE than its last scan returned. */
static bool has_more(const struct ary_list_page *page)
{
	return page->count > 0 || page->scanned.is_cut;
}

static bool is_full(const struct ary_list_page *page)
{
	return page->items_left == 0 || ary_list_writer_is_full(&page->writer);
}

/* Adds the keys among the page's `items` to its multi-read. */
static enum ary_status plan_reads(struct ary_list_page *page)
{
	size_t offset = 0;

	ary_multiread_clear(&page->reads);
	for (size_t i = 0; i < page->count; offset += page->items[i++].size) {
		struct ary_list_page_item *item = &page->items[i];
		const struct ary_bytes key = {page->keys.data + offset, item->size};

		if (item->is_prefix)
			continue;
		enum ary_status status =
			ary_multiread_add(&page->reads, key, &item->entry, &item->number);

		item->is_gone = status == ARY_NOT_FOUND;
		if (status != ARY_OK && !item->is_gone)
			return status;
	}
	return ARY_OK;
}

/* Adds KEY, which is that of ITEM, and its value to the page. Skips a key that is gone. */
static enum ary_status add_key(struct ary_list_page *page, struct ary_bytes key,
			       const struct ary_list_page_item *item, struct ary_error *err)
{
	struct ary_value *value;

	if (!ary_list_writer_needs_values(&page->writer)) {
		page->items_left--;
		ary_list_writer_add_key_only(&page->writer, key, item->entry.seq);
		return ARY_OK;
	}
	if (item->is_gone)
		return ARY_OK;
	enum ary_status status = ary_multiread_get(&page->reads, item->number, key, &value, err);

	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	page->items_left--;
	page->writer.with_by = page->query->with_by &&
			       ary_access_has(page->call, ARY_PERMISSION_WRITE, key);
	ary_list_writer_add_key(&page->writer, key, value);
	return ARY_OK;
}

/* Resumes the listing after KEY; with IS_PREFIX, after all keys that begin with KEY. */
static enum ary_status advance(struct ary_list_page *page, struct ary_bytes key, bool is_prefix)
{
	page->last.size = 0;
	page->last_is_prefix = is_prefix;
	return ary_list_query_advance(page->query, key, is_prefix) &&
			       ary_buf_append(&page->last, key)
		       ? ARY_OK
		       : ARY_NO_MEMORY;
}

static enum ary_status write_item(struct ary_list_page *page, struct ary_bytes key,
				  const struct ary_list_page_item *item, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	if (item->is_prefix) {
		page->items_left--;
		ary_list_writer_add_prefix(&page->writer, key);
	} else {
		status = add_key(page, key, item, err);
	}
	return status == ARY_OK ? advance(page, key, item->is_prefix) : status;
}

/* Writes the page's current `items` to its text. On failure, *KEY_OUT (borrowed from the page) is
 * the key that failed. */
static enum ary_status write_step(struct ary_list_page *page, struct ary_bytes *key_out,
				  struct ary_error *err)
{
	enum ary_status status = ary_list_writer_needs_values(&page->writer) ? plan_reads(page)
									     : ARY_OK;
	size_t offset = 0;

	for (size_t i = 0; i < page->count && status == ARY_OK && !is_full(page); i++) {
		const struct ary_list_page_item *item = &page->items[i];

		*key_out = (struct ary_bytes){page->keys.data + offset, item->size};
		offset += item->size;
		status = write_item(page, *key_out, item, err);
	}
	/* The scan stopped at a limit. Resume after the last key that it examined. */
	if (status == ARY_OK && page->scanned.is_cut && !is_full(page))
		status = advance(page, ary_buf_view(&page->scanned.last), false);
	return status;
}

/* Whether the page must end here, even if there are more keys. */
static bool is_over(const struct ary_list_page *page)
{
	return is_full(page) || page->keys_seen >= PAGE_KEYS || is_search_over(page);
}

static enum ary_status end_page(struct ary_list_page *page, struct ary_buf *next_out)
{
	/* If the page hit a limit, look ahead one key to see whether another page follows. */
	enum ary_status status = is_over(page) ? take_step(page, 1) : ARY_OK;
	bool fits;

	if (status == ARY_OK && !ary_list_query_is_current(page->query, page->store))
		status = ARY_MOVING;
	if (status != ARY_OK)
		return status;
	fits = has_more(page)
		       ? ary_list_query_token(page->query, ary_buf_view(&page->last),
					      page->last_is_prefix, next_out)
		       : ary_list_query_boundary_token(page->query, page->readable, next_out);
	if (!fits)
		return ARY_NO_MEMORY;
	ary_list_writer_end(&page->writer, ary_buf_view(next_out));
	return page->writer.failed ? ARY_NO_MEMORY : ARY_OK;
}

enum ary_status ary_list_page_build(struct ary_list_page *page, struct ary_buf *next_out,
				    struct ary_bytes *key_out, struct ary_error *err)
{
	enum ary_status status;

	page->keys_seen = 0;
	page->search_cost = 0;
	page->reads = (struct ary_multiread){.store = page->store,
					     .may_block = page->call->cold.has_slot,
					     .charge = &page->call->cold.charge};
	do {
		status = take_step(page, page->items_left);
		if (status == ARY_OK)
			status = write_step(page, key_out, err);
		if (page->writer.failed)
			status = ARY_NO_MEMORY;
	} while (status == ARY_OK && has_more(page) && !is_over(page));
	ary_multiread_release(&page->reads);
	return status == ARY_OK ? end_page(page, next_out) : status;
}

void ary_list_page_release(struct ary_list_page *page)
{
	ary_buf_release(&page->last);
	ary_buf_release(&page->keys);
	ary_buf_release(&page->scanned.last);
	ary_list_writer_release(&page->writer);
}
