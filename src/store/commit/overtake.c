/* SPDX-License-Identifier: MIT */
#include "store/commit/overtake.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/memory/charge.h"
#include "store/commit/write_list.h"

/* Less bulk data is not worth another round trip. */
enum { BULK_BYTES_MIN = 256 * 1024 };

/* A set of key hashes with open addressing. It is never more than half full. */
struct key_set {
	uint64_t *slots; /* 0: free */
	size_t size;
};

static const struct ary_write *next_of(const struct ary_write *first, const struct ary_write *write)
{
	return first->is_batch ? write->batch_next : NULL;
}

bool ary_overtake_is_allowed(const struct ary_write *first)
{
	uint64_t bytes = 0;

	if (first->position != 0 || first->upload != NULL || first->move != 0 ||
	    first->step != NULL)
		return false;
	for (const struct ary_write *write = first; write != NULL; write = next_of(first, write)) {
		bytes += write->key.size + write->value.size +
			 ary_attributes_size(&write->attributes);
		if (bytes > ARY_CHARGE_SMALL_BYTES)
			return false;
		bytes += ARY_QUEUE_OVERHEAD_BYTES;
	}
	return true;
}

bool ary_overtake_shares_key(const struct ary_write *a, const struct ary_write *b)
{
	for (const struct ary_write *x = a; x != NULL; x = next_of(a, x)) {
		for (const struct ary_write *y = b; y != NULL; y = next_of(b, y)) {
			if (ary_bytes_equal(x->key, y->key))
				return true;
		}
	}
	return false;
}

/* Returns the slot that has the key of WRITE, or else the free slot for that key. */
static uint64_t *find_slot(const struct key_set *set, const struct ary_write *write)
{
	size_t i = (size_t)(write->key_hash % set->size);

	while (set->slots[i] != 0 && set->slots[i] != (write->key_hash | 1))
		i = (i + 1) % set->size;
	return &set->slots[i];
}

/* Whether FIRST may overtake the writes whose keys are in PASSED. If not, adds its keys. */
static bool overtakes(struct key_set *passed, const struct ary_write *first)
{
	bool may = ary_overtake_is_allowed(first);
	const struct ary_write *write;

	for (write = first; may && write != NULL; write = next_of(first, write))
		may = *find_slot(passed, write) == 0;
	for (write = first; !may && write != NULL; write = next_of(first, write))
		*find_slot(passed, write) = write->key_hash | 1;
	return may;
}

size_t ary_overtake_reorder(struct ary_write_list *list)
{
	struct ary_write_list front = {.count = 0}, back = {.count = 0};
	struct key_set passed = {.size = 1};
	uint64_t bulk_bytes = 0;

	for (const struct ary_write *write = list->first; write != NULL; write = write->next) {
		passed.size += 2 * (size_t)write->batch_count;
		bulk_bytes += ary_overtake_is_allowed(write) ? 0 : write->queue_bytes;
	}
	if (bulk_bytes < BULK_BYTES_MIN)
		return 0;
	passed.slots = ary_try_alloc_zeroed(passed.size * sizeof(*passed.slots));
	if (passed.slots == NULL)
		return 0;
	while (list->count > 0) {
		struct ary_write *write = ary_write_list_pop(list);

		ary_write_list_push(overtakes(&passed, write) ? &front : &back, write);
	}
	free(passed.slots);
	*list = front;
	while (back.count > 0)
		ary_write_list_push(list, ary_write_list_pop(&back));
	return front.count;
}
