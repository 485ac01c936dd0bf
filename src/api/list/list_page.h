/* SPDX-License-Identifier: MIT */
/* Builds one page of a listing from this shard's keys, with a bounded amount of work.
 *
 * A page is built in steps. A step copies some entries from the index, and then reads the record of
 * each (store/multiread/multiread.h). So no writer waits longer than one step, but a page is not
 * a snapshot. Invariant: a key that exists throughout the listing is listed exactly once.
 *
 * Threads: one at a time. */
#ifndef ARY_API_LIST_LIST_PAGE_H
#define ARY_API_LIST_LIST_PAGE_H

#include "api/list/list_query.h"
#include "api/list/list_writer.h"
#include "store/multiread/multiread.h"

enum { ARY_LIST_PAGE_STEP_KEYS = 128 };

/* A key from the index, or a common prefix that stands for all keys that begin with it. */
struct ary_list_page_item {
	size_t size; /* bytes of the key or prefix in the page's `keys` */
	bool is_prefix;
	bool is_gone; /* the key was removed before its record could be pinned */
	struct ary_entry entry;
	size_t number; /* of `entry` in the page's `reads` */
};

/* Set the fields up to `items_left`, and zero the rest. */
struct ary_list_page {
	struct ary_store *store;
	struct ary_call *call;		     /* valid until its response is sent */
	const struct ary_prefixes *readable; /* the keys that the client may read; NULL: all */
	struct ary_list_query *query;
	struct ary_list_writer writer;
	uint64_t items_left;
	uint64_t keys_seen;
	uint64_t search_cost;
	/* The last key or prefix that the page has advanced past. */
	struct ary_buf last;
	bool last_is_prefix;
	struct ary_multiread reads; /* only during ary_list_page_build */
	/* The remaining fields describe the current step: one batch of keys from the index. */
	struct ary_scanned scanned;
	struct ary_buf keys;
	struct ary_list_page_item items[ARY_LIST_PAGE_STEP_KEYS];
	size_t count;
	size_t wanted;
	bool failed;
};

/* Writes the next page to `writer`, and advances `query`. *NEXT_OUT gets the token of the page
 * after it, or stays empty if there is none. If a value cannot be read, *KEY_OUT (borrowed from
 * PAGE) is its key. WOULD_BLOCK: a record is not in the page cache. MOVING: keys may have moved to
 * another shard meanwhile. */
ARY_MUST_CHECK enum ary_status ary_list_page_build(struct ary_list_page *page,
						   struct ary_buf *next_out,
						   struct ary_bytes *key_out,
						   struct ary_error *err);

void ary_list_page_release(struct ary_list_page *page);

#endif
