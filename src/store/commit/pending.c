/* SPDX-License-Identifier: MIT */
#include "store/commit/pending.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "store/commit/pending_private.h"

/* The hash table is at most a quarter full, so that linear probing ends soon. */
enum { SLOTS_PER_WRITE = 4 };

struct ary_group *ary_group_create(size_t writes_max)
{
	size_t slot_count = 1;
	while (slot_count < writes_max * SLOTS_PER_WRITE)
		slot_count *= 2;
	struct ary_group_slot *slots = ary_try_alloc_zeroed(slot_count * sizeof(*slots));
	struct ary_group *group =
		ary_try_alloc(sizeof(*group) + writes_max * sizeof(group->pending[0]));
	if (slots == NULL || group == NULL) {
		free(slots);
		free(group);
		return NULL;
	}
	*group = (struct ary_group){
		.slots = slots,
		.slot_mask = (uint32_t)(slot_count - 1),
		.generation = UINT32_MAX - 2, /* so that every store crosses the wrap */
		.writes_max = writes_max,
	};
	return group;
}

void ary_group_destroy(struct ary_group *group)
{
	if (group != NULL)
		free(group->slots);
	free(group);
}

bool ary_group_is_empty(const struct ary_group *group)
{
	return group->count == 0;
}

/* Empties the hash table of GROUP in O(1): increments `generation`, and a slot with an older
 * generation counts as empty. The slots are zeroed only when `generation` wraps. */
static void clear_slots(struct ary_group *group)
{
	if (++group->generation != 0)
		return;
	memset(group->slots, 0, (group->slot_mask + (size_t)1) * sizeof(*group->slots));
	group->generation = 1;
}

void ary_group_clear(struct ary_group *group)
{
	group->count = 0;
	clear_slots(group);
}

/* Returns the slot that has KEY, or else the empty slot where KEY belongs. */
static struct ary_group_slot *find_slot(const struct ary_group *group, uint64_t hash,
					struct ary_bytes key)
{
	size_t i = hash & group->slot_mask;
	while (group->slots[i].generation == group->generation) {
		const struct ary_write *there = group->pending[group->slots[i].pending].write;
		if (there->key_hash == hash && ary_bytes_equal(there->key, key))
			break;
		i = (i + 1) & group->slot_mask;
	}
	return &group->slots[i];
}

const struct ary_pending *ary_group_find(const struct ary_group *group, struct ary_bytes key,
					 uint64_t hash)
{
	if (group->count == 0)
		return NULL;
	const struct ary_group_slot *slot = find_slot(group, hash, key);
	return slot->generation == group->generation ? &group->pending[slot->pending] : NULL;
}

/* Enters the pending write with index I into the hash table, as the latest write of its key. */
static void fill_slot(struct ary_group *group, size_t i)
{
	const struct ary_write *write = group->pending[i].write;
	if (write->op == ARY_WRITE_PART)
		return;
	*find_slot(group, write->key_hash, write->key) = (struct ary_group_slot){
		.generation = group->generation,
		.pending = (uint32_t)i,
	};
}

void ary_group_add(struct ary_group *group, const struct ary_pending *pending)
{
	ARY_CHECK(group->count < group->writes_max);
	group->pending[group->count] = *pending;
	fill_slot(group, group->count++);
}

void ary_group_truncate(struct ary_group *group, size_t count)
{
	clear_slots(group);
	group->count = count;
	for (size_t i = 0; i < count; i++)
		fill_slot(group, i);
}
