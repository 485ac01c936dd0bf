/* SPDX-License-Identifier: MIT */
/* Incremental defragmentation: makes the memory of an index follow the keys that exist.
 *
 * The arena picks sparse chunks as victims (arena.h). A chunk does not know its blocks, so a walk
 * through the B+-tree finds the entries and nodes that lie in victims, and moves them. Removals pay
 * for the walk: each unit of a removed entry buys one leaf. The locks are held for one leaf at a
 * time. If the tree changes so that the walk misses a node, the next walk finds that node.
 *
 * The hash table and the expiry queue shrink here, too. Only for the writer thread. */
#include "base/check.h"
#include "index/btree_private.h"
#include "index/index_private.h"

enum {
	/* Fewer removed units are not worth a look at the arena and at all stripes. */
	REMOVED_UNITS_MIN = 512,
	/* A stripe that has just grown has less than 2 slots a key. */
	SLOTS_PER_KEY_MAX = 3,
	/* All stripes become too large at about the same time, so removals pay for them, too. */
	REHASHED_PER_UNIT = 2,
	/* The leaves that each call may walk while memory is short. */
	CRAMPED_STEPS = 32768,
};

/* ---- Entries and timers ---- */

static size_t entry_bytes(const struct ary_index *index, uint32_t handle)
{
	return ary_blob_bytes(ary_blob_at(&index->arena, handle)->key_size);
}

/* Moves the entry HANDLE, and updates the hash table and the entry's timer. Returns the new handle.
 * The caller must have reserved room, and must update the tree under its lock. */
static uint32_t move_entry(struct ary_index *index, uint32_t handle)
{
	uint64_t hash = ary_index_hash_of(index, handle);
	struct ary_stripe *stripe = ary_index_stripe_of(index, hash);
	uint32_t *slot = ary_index_find_handle(index, handle, hash);

	ary_rwlock_write(&stripe->lock);
	*slot = ary_arena_move(&index->arena, handle, entry_bytes(index, handle));
	ary_rwlock_unlock(&stripe->lock);
	const struct ary_blob *blob = ary_blob_at(&index->arena, *slot);

	if (ary_blob_has_timer(blob))
		ary_expiry_queue_set_handle(&index->expiry_queue, blob->size, *slot);
	return *slot;
}

static void move_timer(void *context, uint32_t handle, uint32_t number)
{
	struct ary_index *index = context;
	struct ary_stripe *stripe = ary_index_stripe_of(index, ary_index_hash_of(index, handle));
	struct ary_blob *blob = ary_blob_at(&index->arena, handle);

	ary_rwlock_write(&stripe->lock);
	ary_expiry_queue_move(&index->expiry_queue, blob->size, number);
	blob->size = number;
	ary_rwlock_unlock(&stripe->lock);
}

/* ---- One leaf, and the path to it ---- */

/* Returns the field that has the handle of the node of PATH at DEPTH. The root has depth 0, and the
 * leaf has the height of the tree. */
static uint32_t *link_at(struct ary_tree *tree, const struct ary_tree_path *path, uint32_t depth)
{
	return depth == 0 ? &tree->root
			  : &path->nodes[depth - 1]->children[path->children[depth - 1]];
}

static size_t node_bytes(const struct ary_tree *tree, uint32_t depth)
{
	return depth < tree->height ? sizeof(struct ary_inner) : sizeof(struct ary_leaf);
}

/* Returns the units of the blocks in victims, among the nodes of PATH and the entries of LEAF. */
static uint64_t units_to_move(struct ary_index *index, const struct ary_tree_path *path,
			      const struct ary_leaf *leaf)
{
	const struct ary_arena *arena = &index->arena;
	uint64_t units = 0;

	for (uint32_t depth = 0; depth <= index->tree.height; depth++) {
		if (ary_arena_is_in_victim(arena, *link_at(&index->tree, path, depth)))
			units += ary_arena_block_units(arena, node_bytes(&index->tree, depth));
	}
	for (unsigned i = 0; i < leaf->run.count; i++) {
		if (ary_arena_is_in_victim(arena, leaf->run.handles[i]))
			units += ary_arena_block_units(arena,
						       entry_bytes(index, leaf->run.handles[i]));
	}
	return units;
}

/* Moves the nodes of PATH that are in victims, and updates PATH. Returns the leaf's handle. */
static uint32_t move_nodes(struct ary_tree *tree, struct ary_tree_path *path)
{
	for (uint32_t depth = 0;; depth++) {
		uint32_t *link = link_at(tree, path, depth);

		if (ary_arena_is_in_victim(tree->arena, *link))
			*link = ary_arena_move(tree->arena, *link, node_bytes(tree, depth));
		if (depth == tree->height)
			return *link;
		path->nodes[depth] = ary_arena_at(tree->arena, *link);
	}
}

/* Updates the two uses of the leaf HANDLE at the end of PATH that are not on PATH: the separator
 * with the leaf's first entry, and `next` of the previous leaf. The first leaf has neither. */
static void relink_leaf(const struct ary_tree *tree, const struct ary_tree_path *path,
			uint32_t handle)
{
	const struct ary_leaf *leaf = ary_arena_at(tree->arena, handle);
	uint32_t depth = tree->height;

	while (depth > 0 && path->children[depth - 1] == 0)
		depth--;
	if (depth == 0)
		return;
	struct ary_inner *fork = path->nodes[depth - 1];
	unsigned left = path->children[depth - 1] - 1;
	uint32_t previous = fork->children[left];

	fork->run.handles[left] = leaf->run.handles[0];
	for (; depth < tree->height; depth++) {
		const struct ary_inner *node = ary_arena_at(tree->arena, previous);

		previous = node->children[node->run.count];
	}
	((struct ary_leaf *)ary_arena_at(tree->arena, previous))->next = handle;
}

/* Moves the nodes of PATH and the entries of its leaf out of the victims. The caller must have
 * reserved room. Returns the leaf. */
static const struct ary_leaf *move_leaf(struct ary_index *index, struct ary_tree_path *path)
{
	ary_rwlock_write(&index->tree_lock);
	uint32_t handle = move_nodes(&index->tree, path);
	struct ary_leaf *leaf = ary_arena_at(&index->arena, handle);

	for (unsigned i = 0; i < leaf->run.count; i++) {
		if (ary_arena_is_in_victim(&index->arena, leaf->run.handles[i]))
			leaf->run.handles[i] = move_entry(index, leaf->run.handles[i]);
	}
	relink_leaf(&index->tree, path, handle);
	ary_rwlock_unlock(&index->tree_lock);
	return leaf;
}

/* ---- The walk ---- */

/* Evacuates the leaf of `reclaim_key`, and sets that key to the next leaf. After the last leaf
 * comes the first. False: out of memory. */
static bool evacuate_leaf(struct ary_index *index)
{
	struct ary_arena *arena = &index->arena;
	struct ary_tree_path path = {0};
	uint32_t handle = ary_tree_descend(&index->tree, ary_buf_view(&index->reclaim_key), &path);
	const struct ary_leaf *leaf = ary_arena_at(arena, handle);
	uint64_t units = units_to_move(index, &path, leaf);

	if (!ary_arena_ensure(arena, units))
		return false;
	if (units > 0)
		leaf = move_leaf(index, &path);
	index->reclaim_key.size = 0;
	if (leaf->next == 0)
		return true;
	leaf = ary_arena_at(arena, leaf->next);
	return ary_buf_append(&index->reclaim_key, ary_blob_key(arena, leaf->run.handles[0]));
}

/* A bulk load has no tree and no readers, so one walk through the hash table empties all victims.
 * False: out of memory. */
static bool evacuate_table(struct ary_index *index)
{
	/* The collected keys have handles, but the first removal has dropped them. */
	ARY_CHECK(index->gather.count == 0);
	if (!ary_arena_ensure(&index->arena, index->arena.victim_units))
		return false;
	for (unsigned i = 0; i < ARY_INDEX_STRIPES; i++) {
		const struct ary_stripe *stripe = &index->stripes[i];

		for (uint32_t slot = 0; slot < stripe->capacity; slot++) {
			if (stripe->tags[slot] != 0 &&
			    ary_arena_is_in_victim(&index->arena, stripe->handles[slot]))
				move_entry(index, stripe->handles[slot]);
		}
	}
	return true;
}

/* ---- A memory limit ---- */

void ary_index_confine(struct ary_index *index, uint64_t held_bytes_max, uint64_t gap_bytes_max)
{
	if (gap_bytes_max == 0)
		return;
	index->held_bytes_max = held_bytes_max;
	index->arena.gap_units_max = gap_bytes_max / ARY_ARENA_UNIT_BYTES;
}

struct ary_index_usage ary_index_usage(const struct ary_index *index)
{
	const struct ary_arena *arena = &index->arena;
	uint64_t gap_units = ary_arena_gap_units(arena);
	uint64_t tree_units = index->bulk ? ary_tree_build_units(&index->tree, index->count) : 0;
	uint64_t needed = sizeof(*index) + index->stripe_bytes +
			  (arena->live_units + tree_units) * ARY_ARENA_UNIT_BYTES +
			  (uint64_t)index->expiry_queue.count * ARY_EXPIRY_TIMER_BYTES;
	uint64_t held = needed + gap_units * ARY_ARENA_UNIT_BYTES;

	/* An evacuation holds the blocks that it has moved twice. */
	if (gap_units > arena->gap_units_max &&
	    held > index->held_bytes_max + ARY_ARENA_CHUNK_BYTES +
			    arena->gap_units_max * ARY_ARENA_UNIT_BYTES * 3 / 2)
		needed = held;
	return (struct ary_index_usage){.held_bytes = held, .needed_bytes = needed};
}

/* An index whose keys alone exceed the limit may have gaps in proportion. A bulk load must leave
 * room for its tree, whose nodes may not fit into the gaps. */
static bool is_cramped(const struct ary_index *index)
{
	uint64_t gap_units = ary_arena_gap_units(&index->arena);

	return gap_units > index->arena.gap_units_max && gap_units > index->arena.live_units / 64 &&
	       ary_index_usage(index).held_bytes > index->held_bytes_max;
}

void ary_index_reclaim(struct ary_index *index)
{
	uint64_t units = index->removed_units, steps = units;

	if (index->reserved_keys > 0 || index->expiry_queue.taken > 0)
		return;
	ary_expiry_queue_shrink(&index->expiry_queue, move_timer, index);
	if (is_cramped(index))
		steps += CRAMPED_STEPS;
	if (steps < REMOVED_UNITS_MIN)
		return;
	index->removed_units = 0;
	/* Without memory the walk stops, and later removals continue it. */
	while (ary_arena_evacuate(&index->arena, is_cramped(index)) && steps-- > 0) {
		if (!(index->bulk ? evacuate_table(index) : evacuate_leaf(index)))
			break;
	}
	ary_arena_trim(&index->arena);
	/* A bulk load has sized the table for the keys that are still to come. */
	if (!index->bulk)
		ary_index_shrink_stripes(index, SLOTS_PER_KEY_MAX, units * REHASHED_PER_UNIT);
}
