/* SPDX-License-Identifier: MIT */
#include "store/multiget/multiget.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "store/core/apply.h"
#include "store/core/listed.h"
#include "store/core/state.h"

/* The value that a key had at the snapshot, with the references that keep it readable. */
struct pin {
	size_t position; /* of the key in the request */
	struct ary_entry entry;
	struct ary_segment *segment;
	struct ary_upload *upload; /* NULL: the value is not large */
	bool is_skipped;	   /* the value has expired, or an earlier pin has the same key */
};

struct snapshot {
	struct ary_store *store;
	struct ary_multiget *get;
	struct pin *pins;
	size_t count;
};

/* Pins the value of the key at POSITION, if the index has that key. */
static void pin_key(struct snapshot *snapshot, size_t position)
{
	struct ary_store *store = snapshot->store;
	struct ary_bytes key = snapshot->get->keys[position];
	struct pin pin = {.position = position};

	if (!ary_index_get(store->index, key, &pin.entry) ||
	    !ary_listed_ref_segment(store, key, &pin.entry, &pin.segment))
		return;
	if (atomic_load(&store->parts.link_count) > 0)
		pin.upload = ary_parts_acquire(&store->parts, pin.entry.seq);
	snapshot->pins[snapshot->count++] = pin;
}

/* Skips the values that have expired since the last call. Returns whether there were any. */
static bool skip_expired(struct snapshot *snapshot)
{
	bool has_skipped = false;

	for (size_t i = 0; i < snapshot->count; i++) {
		struct pin *pin = &snapshot->pins[i];
		struct ary_bytes key = snapshot->get->keys[pin->position];

		if (!pin->is_skipped &&
		    ary_expiry_check_entry(snapshot->store, key, &pin->entry) != ARY_TTL_LIVE)
			pin->is_skipped = has_skipped = true;
	}
	return has_skipped;
}

static void take(struct snapshot *snapshot)
{
	ary_apply_freeze(snapshot->store);
	for (size_t i = 0; i < snapshot->get->count; i++)
		pin_key(snapshot, i);
	/* The clock does not freeze: of two values that expire together, one pass may skip only the
	 * second. A pass that skips nothing has seen the state at its own start. */
	while (skip_expired(snapshot))
		continue;
	ary_apply_thaw(snapshot->store);
}

static int compare_positions(const void *left, const void *right)
{
	const struct pin *a = left, *b = right;

	return (a->position > b->position) - (a->position < b->position);
}

static int compare_seqs(const void *left, const void *right)
{
	const struct pin *a = left, *b = right;

	if (a->entry.seq == b->entry.seq)
		return compare_positions(a, b);
	return a->entry.seq < b->entry.seq ? -1 : 1;
}

/* Skips all but the first pin of each key. Within a snapshot, equal seqs mean equal keys. */
static void skip_repeated(struct snapshot *snapshot)
{
	struct pin *pins = snapshot->pins;

	qsort(pins, snapshot->count, sizeof(*pins), compare_seqs);
	for (size_t i = 1; i < snapshot->count; i++)
		if (pins[i].entry.seq == pins[i - 1].entry.seq)
			pins[i].is_skipped = true;
	qsort(pins, snapshot->count, sizeof(*pins), compare_positions);
}

/* Reads the value of PIN, which takes over the reference to the upload, and visits it. */
static enum ary_status visit(struct snapshot *snapshot, struct pin *pin, struct ary_error *err)
{
	struct ary_multiget *get = snapshot->get;
	struct ary_bytes key = get->keys[pin->position];
	struct ary_value value = {.upload = pin->upload};
	enum ary_status status = ARY_OK;

	pin->upload = NULL;
	if (!get->omits_values)
		status = ary_listed_read(pin->segment, key, &pin->entry, !get->is_nonblocking,
					 &value, err);
	if (!get->omits_values && status != ARY_WOULD_BLOCK)
		atomic_fetch_add_explicit(&snapshot->store->counters.reads, 1,
					  memory_order_relaxed);
	if (status == ARY_CORRUPT)
		ary_replicator_report_damage(snapshot->store, err);
	if (status != ARY_OK)
		get->failed_key = key;
	else if (!get->visit(get->context, key, get->omits_values ? NULL : &value))
		status = ary_fail(err, ARY_CANCELLED, "the multi-get was cancelled");
	ary_value_release(&value);
	return status;
}

enum ary_status ary_multiget_read(struct ary_store *store, struct ary_multiget *get,
				  struct ary_error *err)
{
	struct snapshot snapshot = {.store = store, .get = get};
	enum ary_status status = ARY_OK;

	if (get->count > ARY_MULTIGET_KEYS_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "there are %zu keys; the limit is %d",
				get->count, ARY_MULTIGET_KEYS_MAX);
	snapshot.pins = ary_try_alloc(get->count * sizeof(*snapshot.pins));
	if (snapshot.pins == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a multi-get");
	take(&snapshot);
	skip_repeated(&snapshot);
	for (size_t i = 0; i < snapshot.count; i++) {
		struct pin *pin = &snapshot.pins[i];

		if (status == ARY_OK && !pin->is_skipped)
			status = visit(&snapshot, pin, err);
		if (pin->upload != NULL)
			ary_parts_unref(pin->upload);
		ary_segment_unref(pin->segment);
	}
	free(snapshot.pins);
	return status;
}
