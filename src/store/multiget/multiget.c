/* SPDX-License-Identifier: MIT */
#include "store/multiget/multiget.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "store/cache/cache.h"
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
	struct ary_value value; /* of the current visit; all visits share its buffers */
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

/* Skips all but the first pin of each key. Within a snapshot, equal seqs mean equal keys. */
static void skip_repeated(struct snapshot *snapshot)
{
	enum { SLOT_BITS = 11, SLOTS = 1 << SLOT_BITS };
	_Static_assert(SLOTS >= 2 * ARY_MULTIGET_KEYS_MAX, "half of the slots stay free");
	/* A hash set with linear probing. A slot has the index of a pin plus one, or 0. */
	uint16_t slots[SLOTS] = {0};
	struct pin *pins = snapshot->pins;

	for (size_t i = 0; i < snapshot->count; i++) {
		uint64_t seq = pins[i].entry.seq;
		size_t slot = seq * UINT64_C(0x9e3779b97f4a7c15) >> (64 - SLOT_BITS);

		while (slots[slot] != 0 && pins[slots[slot] - 1].entry.seq != seq)
			slot = (slot + 1) % SLOTS;
		if (slots[slot] != 0)
			pins[i].is_skipped = true;
		else
			slots[slot] = (uint16_t)(i + 1);
	}
}

/* Reads the value of PIN, and visits it. */
static enum ary_status visit(struct snapshot *snapshot, const struct pin *pin,
			     struct ary_error *err)
{
	struct ary_multiget *get = snapshot->get;
	struct ary_bytes key = get->keys[pin->position];
	struct ary_value *value = &snapshot->value;
	enum ary_status status = ARY_OK;

	value->upload = pin->upload;
	if (!get->omits_values && get->charge != NULL)
		status = ary_listed_charge(&pin->entry, get->charge, err);
	if (!get->omits_values && status == ARY_OK)
		status = ary_listed_read(pin->segment, key, &pin->entry, !get->is_nonblocking,
					 value, err);
	if (!get->omits_values && status != ARY_WOULD_BLOCK)
		atomic_fetch_add_explicit(&snapshot->store->counters.reads, 1,
					  memory_order_relaxed);
	if (status == ARY_OK)
		ary_cache_note_read(snapshot->store, key);
	if (status == ARY_CORRUPT)
		ary_replicator_report_damage(snapshot->store, err);
	if (status != ARY_OK)
		get->failed_key = key;
	else if (!get->visit(get->context, key, get->omits_values ? NULL : value))
		status = ary_fail(err, ARY_CANCELLED, "the multi-get was cancelled");
	value->upload = NULL;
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
	ary_value_release(&snapshot.value);
	free(snapshot.pins);
	return status;
}
