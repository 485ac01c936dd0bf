/* SPDX-License-Identifier: MIT */
/* Range scans and counts of keys. They use only the index, and read no record. */
#include "base/memory/memory.h"
#include "store/core/apply.h"
#include "store/core/state.h"
#include "store/store.h"

/* How many times one call of ary_store_count takes the lock of the index. */
enum { COUNT_TURNS = 4 };

/* Wraps a visitor, so that expired keys are skipped. */
struct scan {
	struct ary_store *store;
	ary_store_visit visit;
	void *context;
	bool wants_expired; /* skips the other keys instead */
};

static bool visit_entry(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	struct scan *scan = context;
	/* Skip only ARY_TTL_EXPIRED. After ARY_TTL_SUPERSEDED the key has a newer value, so it is
	 * still visited. */
	if ((ary_expiry_check_entry(scan->store, key, entry) == ARY_TTL_EXPIRED) !=
	    scan->wants_expired)
		return true;
	return scan->visit(scan->context, key, entry->seq);
}

/* Visits a page of the frozen index, so that a batch is seen whole or not at all. */
static void read_page(struct ary_store *store, const struct ary_key_range *range,
		      ary_index_visit visit, void *context)
{
	ary_apply_freeze(store);
	ary_index_scan(store->index, range, visit, context);
	ary_apply_thaw(store);
}

struct listing {
	struct ary_bytes prefix;
	uint64_t left;
	ary_store_visit visit;
	void *context;
};

static bool visit_prefix(void *context, struct ary_bytes key, uint64_t seq)
{
	struct listing *listing = context;
	if (listing->left == 0 || !ary_bytes_start_with(key, listing->prefix))
		return false;
	listing->left--;
	return listing->visit(listing->context, key, seq);
}

void ary_store_list(struct ary_store *store, struct ary_bytes prefix, struct ary_bytes after,
		    uint64_t limit, ary_store_visit visit, void *context)
{
	struct listing listing = {
		.prefix = prefix,
		.left = limit,
		.visit = visit,
		.context = context,
	};
	bool from_prefix = ary_bytes_compare(after, prefix) < 0;
	struct ary_key_range range = {.from = from_prefix ? prefix : after, .after = !from_prefix};
	struct scan scan = {.store = store, .visit = visit_prefix, .context = &listing};
	read_page(store, &range, visit_entry, &scan);
}

struct bounded_scan {
	struct scan scan;
	struct ary_scanned *scanned;
	uint64_t key_bytes;
	uint64_t key_bytes_max;
	bool failed;
};

static bool visit_bounded(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	struct bounded_scan *bounded = context;
	struct ary_scanned *scanned = bounded->scanned;
	scanned->keys++;
	scanned->entry = entry;
	if (!visit_entry(&bounded->scan, key, entry))
		return false;
	bounded->key_bytes += key.size;
	if (scanned->keys < ARY_SCAN_KEYS_MAX && bounded->key_bytes < bounded->key_bytes_max)
		return true;
	scanned->is_cut = true;
	bounded->failed = !ary_buf_append(&scanned->last, key);
	return false;
}

enum ary_status ary_store_scan(struct ary_store *store, const struct ary_key_range *range,
			       ary_store_visit visit, void *context, struct ary_scanned *scanned)
{
	struct bounded_scan bounded = {
		.scan = {store, visit, context, scanned->wants_expired},
		.scanned = scanned,
		/* Only keys above the default size limit get there before ARY_SCAN_KEYS_MAX. */
		.key_bytes_max = ary_memory_cap(ARY_MEMORY_SCAN_KEYS),
	};
	scanned->is_cut = false;
	scanned->last.size = 0;
	read_page(store, range, visit_bounded, &bounded);
	return bounded.failed ? ARY_NO_MEMORY : ARY_OK;
}

struct tally {
	struct ary_scanned scanned;
	struct ary_parts *parts; /* NULL: no Part records are to be added */
	uint64_t keys;
	uint64_t bytes;
};

static bool count_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct tally *tally = context;
	uint64_t part_bytes = 0;
	(void)key;
	if (tally->parts != NULL)
		(void)ary_parts_measure(tally->parts, seq, &part_bytes);
	tally->keys++;
	tally->bytes += tally->scanned.entry->location.size + part_bytes;
	return true;
}

/* Counts the next keys of RANGE by visiting each one, which leaves out expired keys, and finds the
 * bytes. */
static enum ary_status count_each(struct ary_store *store, const struct ary_key_range *range,
				  struct ary_counted *counted)
{
	bool has_parts = counted->with_bytes && atomic_load(&store->parts.link_count) > 0;
	struct tally tally = {.parts = has_parts ? &store->parts : NULL};
	struct ary_scanned *scanned = &tally.scanned;
	enum ary_status status = ary_store_scan(store, range, count_key, &tally, scanned);
	/* Resume at the successor of the last key, which is that key with a 0 byte appended. */
	if (status == ARY_OK && scanned->is_cut && !ary_buf_append_nul(&scanned->last))
		status = ARY_NO_MEMORY;
	if (status != ARY_OK) {
		ary_buf_release(&scanned->last);
		return status;
	}
	ary_buf_release(&counted->from);
	counted->from = scanned->last;
	counted->keys += tally.keys;
	counted->bytes += counted->with_bytes ? tally.bytes : 0;
	return ARY_OK;
}

enum ary_status ary_store_count(struct ary_store *store, const struct ary_key_range *range,
				struct ary_counted *counted)
{
	enum ary_status status = ARY_OK;
	for (int i = 0; status == ARY_OK && !counted->is_done && i < COUNT_TURNS; i++) {
		struct ary_key_range rest = *range;
		if (counted->from.size > 0) {
			rest.from = ary_buf_view(&counted->from);
			rest.after = false;
		}
		status = counted->with_bytes || ary_expiry_has_expired(store)
				 ? count_each(store, &rest, counted)
				 : ary_index_count_some(store->index, &rest, &counted->from,
							&counted->keys);
		counted->is_done = status == ARY_OK && counted->from.size == 0;
	}
	return status;
}
