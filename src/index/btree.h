/* SPDX-License-Identifier: MIT */
/* A B+-tree that keeps the index entries in key order. It stores the arena handles of the entries,
 * and its nodes are in the same arena.
 *
 * An inner node has a separator for each child but the first: the lowest key of that subtree. A
 * separator is the handle of that key's entry, so no key is stored twice.
 * Threads: the caller must hold the tree's lock, but the writer may read without it. */
#ifndef ARY_INDEX_BTREE_H
#define ARY_INDEX_BTREE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "index/arena.h"
#include "index/radix_sort.h"

/* The most keys that one call of ary_tree_find_leaves takes. */
enum { ARY_TREE_BATCH_MAX = 16 };

struct ary_tree {
	struct ary_arena *arena;
	uint32_t root;	 /* 0 until the first key */
	uint32_t height; /* levels of inner nodes above the leaves */
	uint32_t inner_count;
};

struct ary_leaf;

/* A position in the tree: at a key, or between two keys. */
struct ary_cursor {
	const struct ary_leaf *leaf; /* NULL: after the last key */
	unsigned index;
};

/* Initializes an empty tree. Borrows ARENA; the nodes are freed with it. */
void ary_tree_init(struct ary_tree *tree, struct ary_arena *arena);

/* An upper bound for the arena units that inserting KEYS keys needs. */
uint64_t ary_tree_insert_units(const struct ary_tree *tree, uint64_t keys);

/* Inserts HANDLE, whose key must not exist yet. The caller must have reserved as many arena units
 * as ary_tree_insert_units returns. Returns the handle of the leaf that had to be split, or 0 if
 * none was. */
uint32_t ary_tree_insert(struct ary_tree *tree, uint32_t handle);

/* An insertion hint: where a new key belongs in the tree. All zero: unknown. */
struct ary_tree_hint {
	/* The leaf for the new key; 0: unknown. Valid until the leaf splits or any key is
	 * removed. */
	uint32_t leaf;
	bool guessed;
	/* if `guessed`: the likely index in the leaf, valid until the leaf changes */
	unsigned guess;
};

/* Finds an insertion hint (the place in the tree) for each of COUNT KEYS. If the tree is empty, all
 * hints are zero. The searches run interleaved, so that their cache misses overlap. No
 * ary_tree_count may come between this call and the insertions. */
void ary_tree_find_leaves(const struct ary_tree *tree, const struct ary_bytes *keys, size_t count,
			  struct ary_tree_hint *hints_out);

/* Inserts HANDLE as ary_tree_insert does, but starts at the leaf that ary_tree_find_leaves has
 * stored in HINT[0]. HINT[1] to HINT[MORE] are the hints for the insertions that follow. If this
 * insertion makes one of those hints stale, the function resets that hint. */
void ary_tree_insert_next(struct ary_tree *tree, struct ary_tree_hint *hint, size_t more,
			  uint32_t handle);

/* Bulk load: builds TREE, which must be empty, from ITEMS that ary_sort_items has sorted.
 * Overwrites ITEMS. The arena must have room for all nodes. */
void ary_tree_build(struct ary_tree *tree, struct ary_sort_item *items, size_t count);

/* An upper bound for the arena units that ary_tree_build needs for KEYS keys. */
uint64_t ary_tree_build_units(const struct ary_tree *tree, uint64_t keys);

/* Removes HANDLE, which must be in the tree. Its entry must still exist. */
void ary_tree_remove(struct ary_tree *tree, uint32_t handle);

/* Counts the keys from FROM up to TO (exclusive; empty: no end), which must be after FROM. Only for
 * the writer. */
uint64_t ary_tree_count(struct ary_tree *tree, struct ary_bytes from, struct ary_bytes to);

/* Returns a cursor at the first key >= FROM (> FROM if AFTER), valid until the tree changes. */
struct ary_cursor ary_tree_seek(const struct ary_tree *tree, struct ary_bytes from, bool after);

/* Returns the handle at CURSOR, and moves CURSOR to the next one; 0 after the last key. */
uint32_t ary_tree_next(const struct ary_tree *tree, struct ary_cursor *cursor);

#endif
