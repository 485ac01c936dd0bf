/* SPDX-License-Identifier: MIT */
/* Bulk load of an index. Puts update only the hash table, and collect the new keys. At the end, the
 * keys are sorted, and the B+-tree is built bottom-up from them.
 *
 * That sort takes 16 bytes a key. Near the memory limit, an incremental quicksort of the bare
 * handles replaces it. The handles take 4 bytes a key, and are freed as their keys enter the tree,
 * which takes more than 7. So the load needs hardly more memory than the finished index. */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "env/pages.h"
#include "index/btree_private.h"
#include "index/index_private.h"

enum {
	FIRST_CAPACITY = 1024,
	/* Fill factor: an eighth of each leaf stays free. Full leaves would save a byte per key at
	 * startup. But then the first insertion into each leaf would split it, which wastes
	 * more. */
	LEAF_KEYS = ARY_RUN_KEYS_MAX - ARY_RUN_KEYS_MAX / 8,
	INNER_CHILDREN = LEAF_KEYS + 1,
	/* What the shortest key takes in entry, table and tree, rounded down. */
	KEY_BYTES_MIN = 44,
	/* The quicksort leaves slices of this many keys to the radix sort. */
	SLICE_KEYS = 1 << 14,
	PREFETCH_KEYS = 16,
};

static bool grow(struct ary_bulk_keys *gather)
{
	size_t capacity = gather->capacity > 0 ? gather->capacity * 2 : FIRST_CAPACITY;
	struct ary_sort_item *items = ary_try_realloc(gather->items, capacity * sizeof(*items));

	if (items == NULL)
		return false;
	gather->items = items;
	gather->capacity = capacity;
	return true;
}

void ary_bulk_keys_add(struct ary_bulk_keys *gather, uint32_t handle, struct ary_bytes key)
{
	if (!gather->whole)
		return;
	if (gather->count == gather->capacity && !grow(gather)) {
		ary_bulk_keys_drop(gather);
		return;
	}
	ary_sort_fill(&gather->items[gather->count++], handle, key);
}

void ary_bulk_keys_drop(struct ary_bulk_keys *gather)
{
	free(gather->items);
	*gather = (struct ary_bulk_keys){0};
}

static uint64_t node_count(uint64_t items, bool leaves)
{
	uint64_t each = leaves ? LEAF_KEYS : INNER_CHILDREN;

	return (items + each - 1) / each;
}

uint64_t ary_tree_build_units(const struct ary_tree *tree, uint64_t keys)
{
	uint64_t nodes = node_count(keys, true);
	uint64_t inner = 0;
	uint64_t units = nodes * ary_arena_block_units(tree->arena, sizeof(struct ary_leaf));

	while (nodes > 1) {
		nodes = node_count(nodes, false);
		inner += nodes;
	}
	return units + inner * ary_arena_block_units(tree->arena, sizeof(struct ary_inner));
}

static void fill_run(struct ary_run *run, const struct ary_sort_item *items, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		run->handles[i] = items[i].handle;
		run->diffs[i] = i > 0 ? items[i].diff : 0;
		if (run->diffs[i] > run->farthest)
			run->farthest = run->diffs[i];
	}
	run->count = (uint16_t)count;
}

static uint32_t make_leaf(struct ary_tree *tree, const struct ary_sort_item *items, size_t count)
{
	uint32_t handle = ary_tree_new_leaf(tree);
	struct ary_leaf *leaf = ary_arena_at(tree->arena, handle);

	fill_run(&leaf->run, items, count);
	return handle;
}

/* Builds an inner node with COUNT children, and returns its handle. In each of ITEMS, the field
 * `word` holds the handle of one child. */
static uint32_t make_inner(struct ary_tree *tree, const struct ary_sort_item *items, size_t count)
{
	uint32_t handle = ary_inner_new(tree);
	struct ary_inner *node = ary_arena_at(tree->arena, handle);

	fill_run(&node->run, items + 1, count - 1);
	for (size_t i = 0; i < count; i++)
		node->children[i] = (uint32_t)items[i].word;
	ary_inner_update_words(tree, node);
	return handle;
}

/* Returns the lowest `diff` of ITEMS. This is the first bit position where the key of the last item
 * differs from the key that precedes ITEMS. */
static uint16_t least_diff(const struct ary_sort_item *items, size_t count)
{
	uint16_t least = UINT16_MAX;

	for (size_t i = 0; i < count; i++)
		least = items[i].diff < least ? items[i].diff : least;
	return least;
}

/* Builds one level of the tree from ITEMS, which are keys or the nodes of the level below. Returns
 * the number of new nodes. Each new node gets an item for the next level, with the node's handle in
 * `word` and its lowest key in `handle`. These items overwrite the front of ITEMS, which has been
 * read by then. All nodes get nearly the same number of items, so that none is underfull. */
static size_t build_level(struct ary_tree *tree, struct ary_sort_item *items, size_t count,
			  bool leaves)
{
	size_t nodes = node_count(count, leaves);
	size_t start = 0;
	uint16_t diff = 0;

	for (size_t i = 0; i < nodes; i++) {
		size_t end = count * (i + 1) / nodes;
		uint32_t first = items[start].handle;
		uint32_t node = leaves ? make_leaf(tree, items + start, end - start)
				       : make_inner(tree, items + start, end - start);
		size_t to_next = end < count ? end - start : 0;
		uint16_t next_diff = least_diff(items + start + 1, to_next);

		if (leaves && i > 0) {
			struct ary_leaf *before =
				ary_arena_at(tree->arena, (uint32_t)items[i - 1].word);

			before->next = node;
		}
		items[i] = (struct ary_sort_item){.word = node, .handle = first, .diff = diff};
		diff = next_diff;
		start = end;
	}
	return nodes;
}

void ary_tree_build(struct ary_tree *tree, struct ary_sort_item *items, size_t count)
{
	ARY_CHECK(tree->root == 0);
	if (count == 0)
		return;
	size_t nodes = build_level(tree, items, count, true);

	for (; nodes > 1; tree->height++)
		nodes = build_level(tree, items, nodes, false);
	tree->root = (uint32_t)items[0].word;
}

void ary_index_bulk_begin(struct ary_index *index, uint64_t keys_expected)
{
	ARY_CHECK(index->tree.root == 0 && index->reserved_keys == 0 && !index->bulk);
	index->bulk = true;
	index->gather = (struct ary_bulk_keys){.whole = true};
	uint64_t keys_max = ary_budgets_keys_bytes(ary_memory_limit()) / KEY_BYTES_MIN;

	ary_index_expect_keys(index, ary_min_u64(keys_expected, keys_max));
}

bool ary_index_is_near_limit(const struct ary_index *index)
{
	return ary_index_usage(index).held_bytes + index->count * sizeof(struct ary_sort_item) >
	       ary_budgets_keys_bytes(ary_memory_limit());
}

/* Frees the collected keys, and shrinks the stripes with more than SLOTS_PER_KEY slots a key. */
static void free_spare(struct ary_index *index, uint32_t slots_per_key)
{
	uint64_t stripe_bytes = index->stripe_bytes;
	bool has_collected = index->gather.whole;

	ary_bulk_keys_drop(&index->gather);
	ary_index_shrink_stripes(index, slots_per_key, UINT64_MAX);
	/* The arena maps its own pages, so it cannot reuse the memory that malloc keeps. */
	if (has_collected || index->stripe_bytes < stripe_bytes)
		ary_pages_trim();
}

void ary_index_bulk_fit(struct ary_index *index)
{
	ARY_CHECK(index->bulk);
	if (ary_index_is_near_limit(index))
		free_spare(index, 2);
}

/* An iterator over all slots of the hash table. */
struct slot_cursor {
	uint32_t stripe;
	uint32_t slot;
};

/* Returns the handle in the first occupied hash table slot at or after CURSOR, and moves CURSOR
 * past that slot. Returns 0 at the end of the table. */
static uint32_t next_handle(const struct ary_index *index, struct slot_cursor *cursor)
{
	for (; cursor->stripe < ARY_INDEX_STRIPES; cursor->stripe++) {
		const struct ary_stripe *stripe = &index->stripes[cursor->stripe];

		while (cursor->slot < stripe->capacity) {
			uint32_t slot = cursor->slot++;

			if (stripe->tags[slot] != 0)
				return stripe->handles[slot];
		}
		cursor->slot = 0;
	}
	return 0;
}

/* Collects all keys from the hash table for sorting. Needed if a removal or a lack of memory made
 * the bulk load drop its own list of keys. False: no memory. */
static bool collect(struct ary_index *index, size_t count)
{
	struct slot_cursor cursor = {0};
	struct ary_sort_item *items = ary_try_alloc(count * sizeof(*items));

	if (items == NULL)
		return false;
	for (size_t i = 0; i < count; i++)
		items[i].handle = next_handle(index, &cursor);
	ary_sort_fill_all(&index->arena, items, count);
	index->gather = (struct ary_bulk_keys){items, count, count, true};
	return true;
}

/* Sorts all keys and builds the tree from them. False: not enough memory, and nothing changed. */
static bool build_tree(struct ary_index *index)
{
	size_t count = ary_index_count(index);

	if (!ary_arena_ensure(&index->arena, ary_tree_build_units(&index->tree, count)))
		return false;
	if (!index->gather.whole && !collect(index, count))
		return false;
	ary_sort_items(&index->arena, index->gather.items, count);
	ary_tree_build(&index->tree, index->gather.items, count);
	return true;
}

/* ---- Near the memory limit ---- */

/* The keys that are not in the tree yet. The lowest ones move to the end of `handles`. */
struct unsorted {
	struct ary_index *index;
	uint32_t *handles;
	size_t count;
	struct ary_sort_item *slice; /* room for SLICE_KEYS */
};

/* Moves the keys above a pivot to the front of the COUNT HANDLES. Returns their number, which is
 * neither 0 nor COUNT. The order of HANDLES comes from a keyed hash, so the pivot is random. */
static size_t partition(const struct ary_arena *arena, uint32_t *handles, size_t count)
{
	struct ary_bytes one = ary_blob_key(arena, handles[count / 2]);
	struct ary_bytes other = ary_blob_key(arena, handles[count / 2 + 1]);
	struct ary_bytes pivot = ary_bytes_compare(one, other) < 0 ? one : other;
	size_t above = 0;

	for (size_t i = 0; i < count; i++) {
		uint32_t handle = handles[i];

		if (i + PREFETCH_KEYS < count)
			__builtin_prefetch(ary_blob_at(arena, handles[i + PREFETCH_KEYS])->key);
		handles[i] = handles[above];
		handles[above] = handle;
		above += ary_bytes_compare(ary_blob_key(arena, handle), pivot) > 0;
	}
	return above;
}

/* As insert_from, for at most SLICE_KEYS keys. */
static bool insert_slice(struct unsorted *keys, size_t first)
{
	struct ary_index *index = keys->index;
	size_t count = keys->count - first;

	for (size_t i = 0; i < count; i++)
		keys->slice[i].handle = keys->handles[first + i];
	uint32_t *rest = ary_try_realloc(keys->handles, first * sizeof(*rest));

	keys->handles = rest != NULL ? rest : keys->handles;
	keys->count = first;
	ary_sort_fill_all(&index->arena, keys->slice, count);
	ary_sort_items(&index->arena, keys->slice, count);
	for (size_t i = 0; i < count; i++) {
		if (!ary_arena_ensure(&index->arena, ary_tree_insert_units(&index->tree, 1)))
			return false;
		ary_tree_insert(&index->tree, keys->slice[i].handle);
	}
	return true;
}

/* Moves the KEYS from position FIRST on, which are the lowest, into the tree. Ascending insertions
 * leave the leaves nearly full. The recursion has a logarithmic depth. False: no memory. */
/* NOLINTNEXTLINE(misc-no-recursion): no deeper than that */
static bool insert_from(struct unsorted *keys, size_t first)
{
	while (keys->count - first > SLICE_KEYS) {
		size_t above =
			partition(&keys->index->arena, keys->handles + first, keys->count - first);

		if (!insert_from(keys, first + above))
			return false;
	}
	return insert_slice(keys, first);
}

static bool insert_all(struct ary_index *index)
{
	struct slot_cursor cursor = {0};
	struct unsorted keys = {.index = index, .count = ary_index_count(index)};

	free_spare(index, 1);
	keys.slice = ary_try_alloc(SLICE_KEYS * sizeof(*keys.slice));
	keys.handles = ary_try_alloc(keys.count * sizeof(*keys.handles));
	bool is_done = false;

	if (keys.slice != NULL && keys.handles != NULL) {
		for (size_t i = 0; i < keys.count; i++)
			keys.handles[i] = next_handle(index, &cursor);
		is_done = insert_from(&keys, 0);
	}
	free(keys.handles);
	free(keys.slice);
	return is_done;
}

enum ary_status ary_index_bulk_end(struct ary_index *index)
{
	ARY_CHECK(index->bulk);
	bool built = !ary_index_is_near_limit(index) && build_tree(index);

	if (!built && !insert_all(index))
		return ARY_NO_MEMORY;
	ary_bulk_keys_drop(&index->gather);
	ary_arena_trim(&index->arena);
	ary_index_shrink_stripes(index, 2, UINT64_MAX);
	index->bulk = false;
	return ARY_OK;
}
