/* SPDX-License-Identifier: MIT */
/* Order: a B+-tree of handles, with its nodes in the same arena as the entries.
 *
 * An inner node has the first key below each of its children, except the first child. The keys are
 * handles of the same entries, so no key is stored twice.
 * Threads: all calls need the caller's lock, but the writer may read without it. */
#ifndef ARY_INDEX_BTREE_H
#define ARY_INDEX_BTREE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "index/arena.h"
#include "index/radix_sort.h"

/* How many keys ary_tree_find_leaves takes at most. */
enum { ARY_TREE_BATCH_MAX = 16 };

struct ary_tree {
	struct ary_arena *arena;
	uint32_t root;	 /* 0 until the first key */
	uint32_t height; /* levels of inner nodes above the leaves */
	uint32_t inner_count;
};

struct ary_leaf;

/* A place between two keys, or at one. */
struct ary_cursor {
	const struct ary_leaf *leaf; /* NULL: after the last key */
	unsigned index;
};

/* Initializes an empty tree. Borrows ARENA; the nodes are freed with it. */
void ary_tree_init(struct ary_tree *tree, struct ary_arena *arena);

/* How many units of ARENA inserting KEYS keys takes at most. */
uint64_t ary_tree_insert_units(const struct ary_tree *tree, uint64_t keys);

/* Inserts HANDLE, whose key must not exist yet. ary_tree_insert_units must have been ensured.
 * Returns the leaf that had to be split, or 0. */
uint32_t ary_tree_insert(struct ary_tree *tree, uint32_t handle);

/* Where a key belongs that is not in the tree. All zero: unknown. */
struct ary_tree_hint {
	uint32_t leaf; /* valid until it is split or any key is removed; 0: unknown */
	bool guessed;
	unsigned guess; /* if GUESSED: the likely place in the leaf, valid until that changes */
};

/* Finds where each of COUNT KEYS belongs; unknown while the tree is empty. The searches go down the
 * tree side by side, so that the processor waits for the nodes of all of them at the same time. */
void ary_tree_find_leaves(const struct ary_tree *tree, const struct ary_bytes *keys, size_t count,
			  struct ary_tree_hint *hints_out);

/* As ary_tree_insert, for a key that belongs at HINT[0]. The places of MORE keys follow it.
 * The call updates them, so that they can be used next. */
void ary_tree_insert_next(struct ary_tree *tree, struct ary_tree_hint *hint, size_t more,
			  uint32_t handle);

/* Builds TREE, which must be empty, from ITEMS that ary_sort_items has sorted. It overwrites ITEMS.
 * ARENA must have room for all nodes. */
void ary_tree_build(struct ary_tree *tree, struct ary_sort_item *items, size_t count);

/* Removes HANDLE, which must be in the tree. Its entry must still exist. */
void ary_tree_remove(struct ary_tree *tree, uint32_t handle);

/* The place of the first key >= FROM (> FROM if AFTER); returns borrowed until the tree changes. */
struct ary_cursor ary_tree_seek(const struct ary_tree *tree, struct ary_bytes from, bool after);

/* Returns the handle at CURSOR, and moves CURSOR to the next one; 0 after the last key. */
uint32_t ary_tree_next(const struct ary_tree *tree, struct ary_cursor *cursor);

#endif
