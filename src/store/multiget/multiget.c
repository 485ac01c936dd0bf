/* SPDX-License-Identifier: MIT */
#include "store/multiget/multiget.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "store/cache/cache.h"
#include "store/core/apply.h"
#include "store/core/state.h"
#include "store/multiread/multiread.h"

/* The value that a key had at the snapshot, with the references that keep it readable. */
struct pin {
	size_t position; /* of the key in the request */
	struct ary_entry entry;
	size_t number;		   /* of `entry` in the multi-read */
	struct ary_upload *upload; /* NULL: the value is not large */
	bool is_skipped;	   /* the value has expired, or an earlier pin has the same key */
};

struct snapshot {
	struct ary_store *store;
	struct ary_multiget *get;
	struct pin *pins;
	size_t count;
	struct ary_multiread reads;
	bool lacks_memory;
};

/* Pins the value of the key at POSITION, whose index entry is ENTRY. */
static void pin_key(void *context, size_t position, const struct ary_entry *entry)
{
	struct snapshot *snapshot = context;
	struct ary_store *store = snapshot->store;
	struct pin *pin = &snapshot->pins[snapshot->count];

	*pin = (struct pin){.position = position, .entry = *entry};
	enum ary_status status = ary_multiread_add(&snapshot->reads, snapshot->get->keys[position],
						   &pin->entry, &pin->number);

	snapshot->lacks_memory = snapshot->lacks_memory || status == ARY_NO_MEMORY;
	if (status != ARY_OK)
		return;
	if (atomic_load(&store->parts.link_count) > 0)
		pin->upload = ary_parts_acquire(&store->parts, pin->entry.seq);
	snapshot->count++;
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
	ary_index_get_many(snapshot->store->index, snapshot->get->keys, snapshot->get->count,
			   pin_key, snapshot);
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
	struct ary_value *value = NULL;
	enum ary_status status = ARY_OK;

	if (!get->omits_values)
		status = ary_multiread_read(&snapshot->reads, pin->number, key, &value, err);
	if (status != ARY_OK) {
		get->failed_key = key;
		return status;
	}
	ary_cache_note_read(snapshot->store, key);
	if (value != NULL)
		value->upload = pin->upload;
	if (!get->visit(get->context, key, value))
		status = ary_fail(err, ARY_CANCELLED, "the multi-get was cancelled");
	if (value != NULL)
		value->upload = NULL;
	return status;
}

enum ary_status ary_multiget_read(struct ary_store *store, struct ary_multiget *get,
				  struct ary_error *err)
{
	struct snapshot snapshot = {
		.store = store,
		.get = get,
		.reads = {.store = store, .may_block = !get->is_nonblocking, .charge = get->charge},
	};
	enum ary_status status = ARY_OK;

	if (get->count > ARY_MULTIGET_KEYS_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "there are %zu keys; the limit is %d",
				get->count, ARY_MULTIGET_KEYS_MAX);
	snapshot.pins = ary_try_alloc(get->count * sizeof(*snapshot.pins));
	if (snapshot.pins == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a multi-get");
	take(&snapshot);
	skip_repeated(&snapshot);
	if (snapshot.lacks_memory)
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for a multi-get");
	for (size_t i = 0; i < snapshot.count; i++) {
		struct pin *pin = &snapshot.pins[i];

		if (status == ARY_OK && !pin->is_skipped)
			status = visit(&snapshot, pin, err);
		if (pin->upload != NULL)
			ary_parts_unref(pin->upload);
	}
	ary_multiread_release(&snapshot.reads);
	free(snapshot.pins);
	return status;
}
