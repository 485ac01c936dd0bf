/* SPDX-License-Identifier: MIT */
/* B+-tree rebalancing: splits and merges nodes.
 *
 * Splits are preemptive: a full inner node is split on the way down, so that its parent always has
 * room and an insertion passes each level once. A node that falls below a quarter full is merged
 * with a sibling, or takes some of the sibling's keys. Neither needs memory, so a removal cannot
 * fail. */
#include <string.h>

#include "base/check.h"
#include "index/btree.h"
#include "index/btree_private.h"

enum {
	HALF = ARY_RUN_KEYS_MAX / 2,
	/* The split point of the last leaf if the new key is greater than all others. The left leaf
	 * stays nearly full. Otherwise ascending keys would leave every leaf half empty. */
	APPEND_SPLIT = ARY_RUN_KEYS_MAX - ARY_RUN_KEYS_MAX / 16,
	KEYS_MIN = ARY_RUN_KEYS_MAX / 4,
	/* A merged node keeps some room, so that the next insertion does not split it again. */
	MERGED_MAX = ARY_RUN_KEYS_MAX / 4 * 3,
};

/* ---- Nodes ---- */

static void remove_from_run(struct ary_run *run, unsigned index)
{
	size_t behind = (size_t)run->count - index - 1;

	/* The removed key's neighbours become adjacent. They first differ at the lower of the two
	 * bit positions in `diffs`. */
	if (behind > 0 && run->diffs[index] < run->diffs[index + 1])
		run->diffs[index + 1] = run->diffs[index];
	memmove(run->handles + index, run->handles + index + 1, behind * sizeof(run->handles[0]));
	memmove(run->diffs + index, run->diffs + index + 1, behind * sizeof(run->diffs[0]));
	run->count--;
}

/* Splits the keys of a node: moves the handles at INDEX and above from RUN to EMPTY, which must
 * have no keys yet. */
static void split_run(struct ary_run *run, unsigned index, struct ary_run *empty)
{
	size_t moved = (size_t)run->count - index;

	memcpy(empty->handles, run->handles + index, moved * sizeof(run->handles[0]));
	memcpy(empty->diffs, run->diffs + index, moved * sizeof(run->diffs[0]));
	empty->count = (uint16_t)moved;
	empty->farthest = run->farthest;
	run->count = (uint16_t)index;
}

/* A lower bound for the length of the common prefix of all keys of NODE. */
static size_t shared_bytes(const struct ary_inner *node)
{
	unsigned least = ARY_RUN_UNKNOWN;

	if (node->run.count < 2)
		return 0;
	for (unsigned i = 1; i < node->run.count; i++)
		least = node->run.diffs[i] < least ? node->run.diffs[i] : least;
	return least / ARY_RUN_POSITIONS_PER_BYTE;
}

static void clear_words(struct ary_inner *node, unsigned from)
{
	for (unsigned i = from; i < ARY_RUN_KEYS_MAX; i++)
		node->words[i] = INT32_MAX;
}

uint32_t ary_inner_new(struct ary_tree *tree)
{
	uint32_t handle = ary_arena_alloc(tree->arena, sizeof(struct ary_inner));
	struct ary_inner *node = ary_arena_at(tree->arena, handle);

	memset(node, 0, sizeof(*node));
	clear_words(node, 0);
	tree->inner_count++;
	return handle;
}

void ary_inner_update_words(const struct ary_tree *tree, struct ary_inner *node)
{
	node->skip = (uint32_t)shared_bytes(node);
	for (unsigned i = 0; i < node->run.count; i++)
		node->words[i] =
			ary_inner_word(ary_blob_key(tree->arena, node->run.handles[i]), node->skip);
	clear_words(node, node->run.count);
}

void ary_inner_insert_key(const struct ary_tree *tree, struct ary_inner *node, unsigned index,
			  uint32_t handle)
{
	size_t behind = (size_t)node->run.count - index;

	ary_run_insert_at(tree->arena, &node->run, index, handle);
	if (shared_bytes(node) != node->skip) {
		ary_inner_update_words(tree, node);
		return;
	}
	memmove(node->words + index + 1, node->words + index, behind * sizeof(node->words[0]));
	node->words[index] = ary_inner_word(ary_blob_key(tree->arena, handle), node->skip);
}

void ary_inner_remove_key(struct ary_inner *node, unsigned index)
{
	remove_from_run(&node->run, index);
	memmove(node->words + index, node->words + index + 1,
		(node->run.count - (size_t)index) * sizeof(node->words[0]));
	clear_words(node, node->run.count);
}

uint32_t ary_tree_new_leaf(struct ary_tree *tree)
{
	uint32_t handle = ary_arena_alloc(tree->arena, sizeof(struct ary_leaf));

	memset(ary_arena_at(tree->arena, handle), 0, sizeof(struct ary_leaf));
	return handle;
}

/* ---- Inserting ---- */

/* The link to a node from its parent: the node is child `index` of `parent`. `parent` is NULL if
 * the node is the root. */
struct edge {
	struct ary_inner *parent;
	unsigned index;
};

/* Adds a new root above the old one, so that the old root can be split like any other node. */
static void grow_root(struct ary_tree *tree, struct edge *edge)
{
	uint32_t handle = ary_inner_new(tree);

	edge->parent = ary_arena_at(tree->arena, handle);
	edge->parent->children[0] = tree->root;
	edge->index = 0;
	tree->root = handle;
	tree->height++;
}

/* Links the new node RIGHT into the parent, after the node at EDGE. FIRST is the handle of the
 * lowest key below RIGHT. */
static void link_right(struct ary_tree *tree, const struct edge *edge, uint32_t first,
		       uint32_t right)
{
	struct ary_inner *parent = edge->parent;
	size_t behind = (size_t)parent->run.count - edge->index;
	uint32_t *children = parent->children + edge->index + 1;

	memmove(children + 1, children, behind * sizeof(*children));
	*children = right;
	ary_inner_insert_key(tree, parent, edge->index, first);
}

/* Splits NODE, the full node at EDGE, into halves. Returns the right half. */
static struct ary_inner *split_inner(struct ary_tree *tree, struct edge *edge,
				     struct ary_inner *node)
{
	if (edge->parent == NULL)
		grow_root(tree, edge);
	uint32_t handle = ary_inner_new(tree);
	struct ary_inner *right = ary_arena_at(tree->arena, handle);

	split_run(&node->run, HALF + 1, &right->run);
	memcpy(right->children, node->children + HALF + 1,
	       (right->run.count + UINT64_C(1)) * sizeof(right->children[0]));
	uint32_t middle = node->run.handles[HALF];

	node->run.count--;
	ary_inner_update_words(tree, node);
	ary_inner_update_words(tree, right);
	link_right(tree, edge, middle, handle);
	return right;
}

static void split_leaf(struct ary_tree *tree, struct edge *edge, struct ary_leaf *leaf,
		       unsigned index)
{
	if (edge->parent == NULL)
		grow_root(tree, edge);
	uint32_t handle = ary_tree_new_leaf(tree);
	struct ary_leaf *right = ary_arena_at(tree->arena, handle);

	split_run(&leaf->run, index, &right->run);
	right->next = leaf->next;
	leaf->next = handle;
	link_right(tree, edge, right->run.handles[0], handle);
}

static void find_in_leaf(const struct ary_tree *tree, const struct ary_leaf *leaf, uint32_t handle,
			 struct ary_run_slot *out)
{
	ary_run_find(tree->arena, &leaf->run, ary_blob_key(tree->arena, handle), out);
	ARY_CHECK(!out->found);
}

/* Inserts HANDLE into LEAF, and splits LEAF first if it is full. Returns whether it was split. */
static bool insert_into_leaf(struct ary_tree *tree, struct edge *edge, struct ary_leaf *leaf,
			     uint32_t handle)
{
	struct ary_run_slot slot;
	bool full = leaf->run.count == ARY_RUN_KEYS_MAX;

	find_in_leaf(tree, leaf, handle, &slot);
	if (full) {
		bool last = slot.index == ARY_RUN_KEYS_MAX && leaf->next == 0;
		unsigned split = last ? APPEND_SPLIT : HALF;

		split_leaf(tree, edge, leaf, split);
		if (slot.index > split) {
			leaf = ary_arena_at(tree->arena, leaf->next);
			slot.index -= split;
		}
	}
	ary_run_insert(&leaf->run, &slot, handle);
	return full;
}

uint32_t ary_tree_insert(struct ary_tree *tree, uint32_t handle)
{
	struct ary_bytes key = ary_blob_key(tree->arena, handle);
	struct edge edge = {0};
	size_t shared = 0;

	if (tree->root == 0)
		tree->root = ary_tree_new_leaf(tree);
	uint32_t node_handle = tree->root;

	for (uint32_t level = tree->height; level > 0; level--) {
		struct ary_inner *node = ary_arena_at(tree->arena, node_handle);
		unsigned child = ary_inner_child_of(tree, node, key, &shared);

		node->keys = 0;
		if (node->run.count == ARY_RUN_KEYS_MAX) {
			struct ary_inner *right = split_inner(tree, &edge, node);

			if (child > HALF) {
				node = right;
				child -= HALF + 1;
			}
		}
		edge = (struct edge){node, child};
		node_handle = node->children[child];
	}
	bool split = insert_into_leaf(tree, &edge, ary_arena_at(tree->arena, node_handle), handle);

	return split ? node_handle : 0;
}

/* ---- Removing ---- */

/* Two adjacent siblings, and the separator between them in `parent`. */
struct pair {
	struct ary_inner *parent;
	unsigned index; /* of the separator, and of the left child */
	bool leaves;
	struct ary_run *left_run;
	struct ary_run *right_run;
};

uint32_t ary_tree_descend(const struct ary_tree *tree, struct ary_bytes key,
			  struct ary_tree_path *path)
{
	uint32_t handle = tree->root;
	size_t shared = 0;

	ARY_CHECK(tree->height <= ARY_TREE_LEVELS_MAX);
	for (uint32_t i = 0; i < tree->height; i++) {
		path->nodes[i] = ary_arena_at(tree->arena, handle);
		path->children[i] = ary_inner_child_of(tree, path->nodes[i], key, &shared);
		handle = path->nodes[i]->children[path->children[i]];
	}
	return handle;
}

/* Replaces the key at INDEX by that of HANDLE, which must belong there. */
static void replace_key(const struct ary_tree *tree, struct ary_inner *node, unsigned index,
			uint32_t handle)
{
	ary_inner_remove_key(node, index);
	ary_inner_insert_key(tree, node, index, handle);
}

/* Updates the separator of the leaf at the end of PATH, whose lowest key is now FIRST. The
 * separator is in the lowest node where PATH does not take the first child. */
static void replace_first(const struct ary_tree *tree, const struct ary_tree_path *path,
			  uint32_t first)
{
	for (uint32_t i = tree->height; i-- > 0;) {
		if (path->children[i] == 0)
			continue;
		replace_key(tree, path->nodes[i], path->children[i] - 1, first);
		return;
	}
}

static void append(const struct ary_tree *tree, struct ary_run *run, uint32_t handle)
{
	ary_run_insert_at(tree->arena, run, run->count, handle);
}

/* Moves the first key of the right leaf to the end of the left leaf. */
static void leaf_to_left(const struct ary_tree *tree, const struct pair *pair)
{
	append(tree, pair->left_run, pair->right_run->handles[0]);
	remove_from_run(pair->right_run, 0);
}

static void leaf_to_right(const struct ary_tree *tree, const struct pair *pair)
{
	unsigned last = pair->left_run->count - 1U;

	ary_run_insert_at(tree->arena, pair->right_run, 0, pair->left_run->handles[last]);
	remove_from_run(pair->left_run, last);
}

/* Rotates left: the separator moves down to the left node, with the first child of the right node.
 * The first key of the right node becomes the separator. The caller corrects the parent's `diffs`
 * once, after all rotations. */
static void inner_to_left(const struct ary_tree *tree, const struct pair *pair)
{
	struct ary_inner *left = (struct ary_inner *)pair->left_run;
	struct ary_inner *right = (struct ary_inner *)pair->right_run;
	uint32_t *separator = &pair->parent->run.handles[pair->index];

	append(tree, &left->run, *separator);
	left->children[left->run.count] = right->children[0];
	*separator = right->run.handles[0];
	memmove(right->children, right->children + 1,
		right->run.count * sizeof(right->children[0]));
	remove_from_run(&right->run, 0);
}

static void inner_to_right(const struct ary_tree *tree, const struct pair *pair)
{
	struct ary_inner *left = (struct ary_inner *)pair->left_run;
	struct ary_inner *right = (struct ary_inner *)pair->right_run;
	uint32_t *separator = &pair->parent->run.handles[pair->index];

	memmove(right->children + 1, right->children,
		(right->run.count + UINT64_C(1)) * sizeof(right->children[0]));
	right->children[0] = left->children[left->run.count];
	ary_run_insert_at(tree->arena, &right->run, 0, *separator);
	*separator = left->run.handles[left->run.count - 1];
	remove_from_run(&left->run, left->run.count - 1U);
}

static void to_left(const struct ary_tree *tree, const struct pair *pair)
{
	if (pair->leaves)
		leaf_to_left(tree, pair);
	else
		inner_to_left(tree, pair);
}

static void to_right(const struct ary_tree *tree, const struct pair *pair)
{
	if (pair->leaves)
		leaf_to_right(tree, pair);
	else
		inner_to_right(tree, pair);
}

static void redistribute(const struct ary_tree *tree, const struct pair *pair)
{
	while (pair->left_run->count + 1 < pair->right_run->count)
		to_left(tree, pair);
	while (pair->right_run->count + 1 < pair->left_run->count)
		to_right(tree, pair);
	uint32_t first = pair->leaves ? pair->right_run->handles[0]
				      : pair->parent->run.handles[pair->index];

	replace_key(tree, pair->parent, pair->index, first);
	if (pair->leaves)
		return;
	ary_inner_update_words(tree, (struct ary_inner *)pair->left_run);
	ary_inner_update_words(tree, (struct ary_inner *)pair->right_run);
}

/* Frees the right node of PAIR, which has no more keys. */
static void drop_right(struct ary_tree *tree, const struct pair *pair)
{
	struct ary_inner *parent = pair->parent;
	uint32_t *children = parent->children + pair->index + 1;
	size_t behind = (size_t)parent->run.count - pair->index - 1;
	uint32_t right = *children;

	memmove(children, children + 1, behind * sizeof(*children));
	ary_inner_remove_key(parent, pair->index);
	if (pair->leaves) {
		((struct ary_leaf *)pair->left_run)->next =
			((struct ary_leaf *)pair->right_run)->next;
		ary_arena_free(tree->arena, right, sizeof(struct ary_leaf));
		return;
	}
	ary_arena_free(tree->arena, right, sizeof(struct ary_inner));
	tree->inner_count--;
}

static void merge(struct ary_tree *tree, const struct pair *pair)
{
	while (pair->right_run->count > 0)
		to_left(tree, pair);
	if (!pair->leaves) {
		struct ary_inner *left = (struct ary_inner *)pair->left_run;
		struct ary_inner *right = (struct ary_inner *)pair->right_run;

		append(tree, &left->run, pair->parent->run.handles[pair->index]);
		left->children[left->run.count] = right->children[0];
		ary_inner_update_words(tree, left);
	}
	drop_right(tree, pair);
}

/* If child number CHILD of PARENT has too few keys, merges it with a sibling, or moves keys from a
 * sibling to it. LEAVES: the children of PARENT are leaves. */
static void rebalance(struct ary_tree *tree, struct ary_inner *parent, unsigned child, bool leaves)
{
	/* Valid for leaves and inner nodes: `run` is the first member of both. */
	const struct ary_run *run = ary_arena_at(tree->arena, parent->children[child]);

	if (run->count >= KEYS_MIN)
		return;
	unsigned index = child > 0 ? child - 1 : 0;
	struct pair pair = {
		.parent = parent,
		.index = index,
		.leaves = leaves,
		.left_run = ary_arena_at(tree->arena, parent->children[index]),
		.right_run = ary_arena_at(tree->arena, parent->children[index + 1]),
	};

	if (!leaves) {
		((struct ary_inner *)pair.left_run)->keys = 0;
		((struct ary_inner *)pair.right_run)->keys = 0;
	}
	if (pair.left_run->count + pair.right_run->count < MERGED_MAX)
		merge(tree, &pair);
	else
		redistribute(tree, &pair);
}

static void shrink_root(struct ary_tree *tree)
{
	struct ary_inner *root = ary_arena_at(tree->arena, tree->root);

	if (tree->height == 0 || root->run.count > 0)
		return;
	uint32_t child = root->children[0];

	ary_arena_free(tree->arena, tree->root, sizeof(struct ary_inner));
	tree->root = child;
	tree->height--;
	tree->inner_count--;
}

void ary_tree_remove(struct ary_tree *tree, uint32_t handle)
{
	struct ary_bytes key = ary_blob_key(tree->arena, handle);
	struct ary_tree_path path = {0};
	struct ary_run_slot slot;
	struct ary_leaf *leaf = ary_arena_at(tree->arena, ary_tree_descend(tree, key, &path));

	ary_run_find(tree->arena, &leaf->run, key, &slot);
	ARY_CHECK(slot.found && leaf->run.handles[slot.index] == handle);
	remove_from_run(&leaf->run, slot.index);
	if (slot.index == 0 && leaf->run.count > 0)
		replace_first(tree, &path, leaf->run.handles[0]);
	for (uint32_t i = tree->height; i-- > 0;) {
		path.nodes[i]->keys = 0;
		rebalance(tree, path.nodes[i], path.children[i], i + 1 == tree->height);
	}
	shrink_root(tree);
}
