/* SPDX-License-Identifier: MIT */
/* Order statistics: counts the keys of a range by adding up whole subtrees. An inner node caches
 * the number of keys below it. Insertions and removals only clear that number in the nodes that
 * they pass anyway, so a tree that nobody counts pays next to nothing. */
#include "base/check.h"
#include "index/btree_private.h"

/* A node whose keys are being counted. */
struct frame {
	struct ary_inner *node;
	unsigned child; /* the first one that `keys` lacks */
	uint32_t keys;
};

/* The number of keys below node HANDLE, which is LEVEL levels above the leaves; 0: not cached. */
static uint32_t cached_keys(const struct ary_tree *tree, uint32_t handle, uint32_t level)
{
	if (level == 0)
		return ((const struct ary_leaf *)ary_arena_at(tree->arena, handle))->run.count;
	return ((const struct ary_inner *)ary_arena_at(tree->arena, handle))->keys;
}

/* As cached_keys, but counts and caches whatever is not cached. */
static uint32_t count_subtree(struct ary_tree *tree, uint32_t handle, uint32_t level)
{
	struct frame stack[ARY_TREE_LEVELS_MAX];
	uint32_t depth = 0;

	for (;;) {
		uint32_t keys = cached_keys(tree, handle, level - depth);

		if (keys == 0 && depth < level) {
			stack[depth++] = (struct frame){.node = ary_arena_at(tree->arena, handle)};
			handle = stack[depth - 1].node->children[0];
			continue;
		}
		for (; depth > 0; depth--) {
			struct frame *top = &stack[depth - 1];

			top->keys += keys;
			if (++top->child <= top->node->run.count)
				break;
			keys = top->node->keys = top->keys;
		}
		if (depth == 0)
			return keys;
		handle = stack[depth - 1].node->children[stack[depth - 1].child];
	}
}

/* Counts the keys below the children FROM to TO (exclusive) of NODE, which is at LEVEL. */
static uint64_t count_children(struct ary_tree *tree, const struct ary_inner *node, uint32_t level,
			       unsigned from, unsigned to)
{
	uint64_t keys = 0;

	for (unsigned i = from; i < to; i++)
		keys += count_subtree(tree, node->children[i], level - 1);
	return keys;
}

/* The number of keys in LEAF that are less than KEY. */
static unsigned count_less(const struct ary_tree *tree, const struct ary_leaf *leaf,
			   struct ary_bytes key)
{
	struct ary_run_slot slot;

	ary_run_find(tree->arena, &leaf->run, key, &slot);
	return slot.index;
}

/* Descends to both ends of the range at once, and adds up the subtrees between the two paths. */
uint64_t ary_tree_count(struct ary_tree *tree, struct ary_bytes from, struct ary_bytes to)
{
	uint32_t low = tree->root, high = low;
	size_t low_shared = 0, high_shared = 0;
	uint64_t keys = 0;

	if (tree->root == 0)
		return 0;
	ARY_CHECK(tree->height <= ARY_TREE_LEVELS_MAX);
	for (uint32_t level = tree->height; level > 0; level--) {
		const struct ary_inner *left = ary_arena_at(tree->arena, low);
		const struct ary_inner *right = ary_arena_at(tree->arena, high);
		unsigned first = ary_inner_child_of(tree, left, from, &low_shared);
		unsigned last = to.size > 0 ? ary_inner_child_of(tree, right, to, &high_shared)
					    : right->run.count;

		if (left == right)
			keys += count_children(tree, left, level, first + 1, last);
		else
			keys += count_children(tree, left, level, first + 1, left->run.count + 1U) +
				count_children(tree, right, level, 0, last);
		low = left->children[first];
		high = right->children[last];
	}
	const struct ary_leaf *first = ary_arena_at(tree->arena, low);
	const struct ary_leaf *last = ary_arena_at(tree->arena, high);

	keys += first != last ? first->run.count : 0;
	keys += to.size > 0 ? count_less(tree, last, to) : last->run.count;
	return keys - count_less(tree, first, from);
}
