/* SPDX-License-Identifier: MIT */
/* Radix sort of handles by their keys, for the bulk load. Also finds the bit position where each
 * key differs from the previous one.
 *
 * Most comparisons need only 8 bytes of the key, which are cached beside the handle. A key itself
 * is read once for each 8 bytes of prefix that it shares with other keys.
 * Threads: one caller, and a second thread while very many handles are sorted. */
#ifndef ARY_INDEX_RADIX_SORT_H
#define ARY_INDEX_RADIX_SORT_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "index/arena.h"

struct ary_sort_item {
	uint64_t word; /* while sorting: 8 bytes of the key, big-endian */
	uint32_t handle;
	uint16_t key_size;
	uint16_t diff; /* first bit position where the key differs from the previous one */
};

/* Fills ITEM for ary_sort_items, so that it stands for the index entry HANDLE with the key KEY. */
void ary_sort_fill(struct ary_sort_item *item, uint32_t handle, struct ary_bytes key);

/* Prepares COUNT ITEMS for ary_sort_items. Their `handle` must be set; the keys are read from
 * ARENA. */
void ary_sort_fill_all(const struct ary_arena *arena, struct ary_sort_item *items, size_t count);

/* Sorts ITEMS, which ary_sort_fill has prepared, and sets `diff`. No two keys may be equal. */
void ary_sort_items(const struct ary_arena *arena, struct ary_sort_item *items, size_t count);

#endif
