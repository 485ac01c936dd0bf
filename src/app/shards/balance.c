/* SPDX-License-Identifier: MIT */
#include "app/shards/balance.h"

#include "app/shards/sizes.h"
#include "base/alloc.h"
#include "base/charclass.h"
#include "base/check.h"
#include "base/number.h"

enum {
	/* Hysteresis: the moves aim closer at the mean than the tolerance asks. A moved record
	 * changes its size a little, which must not call for the next plan. */
	AIM_PERCENT = 10,
	/* How many branches of the trie a plan looks at, with two requests each. Only keys that are
	 * binary, or differ in thousands of characters at one position, have as many. */
	PROBES_MAX = 20000,
	/* A subtree below this fraction of the mean is not worth an entry in the placement maps. */
	SMALL_DIVISOR = ARY_PLACEMENT_COUNT_MAX,
};

static enum ary_status fail_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the plan");
}

static uint64_t share_of_mean(const struct ary_balance *plan, unsigned percent)
{
	return plan->mean_bytes / 100 * percent;
}

static bool is_near_mean(const struct ary_balance *plan, size_t shard, unsigned percent)
{
	uint64_t bytes = plan->shards[shard].bytes, margin = share_of_mean(plan, percent);

	return bytes <= plan->mean_bytes + margin && bytes >= plan->mean_bytes - margin;
}

bool ary_balance_is_reached(const struct ary_balance *plan)
{
	for (size_t i = 0; i < plan->shard_count; i++)
		if (!is_near_mean(plan, i, ARY_BALANCE_TOLERANCE_PERCENT))
			return false;
	return true;
}

/* ---- The trie ---- */

static bool reserve_subtree(struct ary_balance *plan)
{
	size_t capacity = 2 * plan->subtree_capacity + 16;

	if (plan->subtree_count < plan->subtree_capacity)
		return true;
	struct ary_balance_subtree *subtrees =
		ary_try_realloc(plan->subtrees, capacity * sizeof(*subtrees));
	if (subtrees == NULL)
		return false;
	plan->subtrees = subtrees;
	plan->subtree_capacity = capacity;
	return true;
}

/* Counts the keys of PREFIX in shard number SOURCE, and makes them a subtree. */
static enum ary_status add_subtree(struct ary_balance *plan, size_t source, struct ary_bytes prefix,
				   struct ary_error *err)
{
	struct ary_shard_client *shard = plan->shards[source].client;
	struct ary_balance_subtree subtree = {.source = source};
	struct ary_sizes sizes;
	enum ary_status status = ary_sizes_count(shard, prefix, true, &sizes, err);

	if (status != ARY_OK || sizes.keys == 0)
		return status;
	subtree.bytes = sizes.bytes;
	/* A prefix moves only if one shard owns all of it. */
	subtree.can_move = prefix.size > 0 &&
			   ary_placement_map_next_inside(&shard->map, prefix, NULL) == NULL;
	subtree.can_split = sizes.keys > 1 || !subtree.can_move;
	if (!reserve_subtree(plan) || !ary_buf_append(&subtree.prefix, prefix))
		return fail_memory(err);
	plan->subtrees[plan->subtree_count++] = subtree;
	return ARY_OK;
}

/* Removes SUBTREE from the trie. Returns it, owned. */
static struct ary_balance_subtree take_subtree(struct ary_balance *plan,
					       struct ary_balance_subtree *subtree)
{
	const struct ary_balance_subtree taken = *subtree;

	*subtree = plan->subtrees[--plan->subtree_count];
	return taken;
}

/* The placement map stays with its shard, so its key is worth no move. */
static bool is_map_key(struct ary_bytes key)
{
	return ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY));
}

enum branch {
	BRANCH_TEXT,   /* a prefix that can move */
	BRANCH_BINARY, /* a prefix with a NUL or with invalid UTF-8, which cannot */
	BRANCH_NONE,   /* the key ends before another character does */
};

/* Cuts KEY off behind the character that follows its first STEM_BYTES. */
static enum branch cut_branch(struct ary_buf *key, size_t stem_bytes)
{
	struct ary_utf8 utf8 = {.more = 0};

	for (size_t i = stem_bytes; i < key->size; i++) {
		bool is_text =
			ary_utf8_update(&utf8, (struct ary_bytes){key->data + i, 1}, ARY_STOPS_NUL);

		if (is_text && utf8.more > 0)
			continue;
		key->size = i + 1;
		return is_text ? BRANCH_TEXT : BRANCH_BINARY;
	}
	return BRANCH_NONE;
}

/* Adds a subtree for each character that follows STEM in a key, by a skip scan. */
static enum ary_status add_branches(struct ary_balance *plan, size_t source, struct ary_bytes stem,
				    struct ary_error *err)
{
	struct ary_buf key = {.size = 0}, from = {.size = 0};
	struct ary_key_range rest = {.after = false};
	enum ary_status status = ARY_OK;

	while (status == ARY_OK && plan->probes < PROBES_MAX) {
		plan->probes++;
		status = ary_sizes_next_key(plan->shards[source].client, stem, &rest, &key, err);
		if (status != ARY_OK || key.size == 0)
			break;
		enum branch branch = is_map_key(ary_buf_view(&key)) ? BRANCH_NONE
								    : cut_branch(&key, stem.size);

		ary_buf_release(&from);
		rest.after = branch == BRANCH_NONE;
		if (rest.after ? !ary_buf_append(&from, ary_buf_view(&key))
			       : !ary_bytes_prefix_end(ary_buf_view(&key), &from))
			status = fail_memory(err);
		else if (branch == BRANCH_TEXT)
			status = add_subtree(plan, source, ary_buf_view(&key), err);
		rest.from = ary_buf_view(&from);
		if (from.size == 0)
			break;
	}
	ary_buf_release(&key);
	ary_buf_release(&from);
	return status;
}

/* Replaces SUBTREE by smaller ones. Keys that no longer prefix can name stay in their shard. */
static enum ary_status split(struct ary_balance *plan, struct ary_balance_subtree *subtree,
			     struct ary_error *err)
{
	struct ary_balance_subtree whole = take_subtree(plan, subtree);
	struct ary_buf common = {.size = 0};
	/* Path compression: time-ordered keys would otherwise be counted for each character that
	 * they share. */
	enum ary_status status = ary_sizes_common_prefix(plan->shards[whole.source].client,
							 ary_buf_view(&whole.prefix), &common, err);
	struct ary_bytes stem = ary_buf_view(&common);

	/* A longer prefix may be able to move all these keys at once. */
	if (status == ARY_OK && !whole.can_move && stem.size > whole.prefix.size &&
	    !is_map_key(stem))
		status = add_subtree(plan, whole.source, stem, err);
	else if (status == ARY_OK)
		status = add_branches(plan, whole.source, stem, err);
	ary_buf_release(&common);
	ary_buf_release(&whole.prefix);
	return status;
}

/* Adds a subtree for each prefix that shard number I owns. */
static enum ary_status add_roots(struct ary_balance *plan, size_t i, struct ary_error *err)
{
	const struct ary_shard_client *shard = plan->shards[i].client;
	enum ary_status status = ARY_OK;

	if (ary_shard_owns(shard, ary_bytes_of("")))
		status = add_subtree(plan, i, ary_bytes_of(""), err);
	for (size_t j = 0; status == ARY_OK && j < shard->map.count; j++) {
		const struct ary_placement *entry = &shard->map.all[j];

		if (entry->state == ARY_PLACEMENT_HERE && entry->prefix.size > 0)
			status = add_subtree(plan, i, entry->prefix, err);
	}
	return status;
}

/* ---- The moves ---- */

/* Extends the prefix of MOVE to the end of its folder, if all its keys are in one: photos/ says
 * more than p, and takes no future keys of other folders along. */
static enum ary_status name_folder(const struct ary_balance *plan, struct ary_balance_subtree *move,
				   struct ary_error *err)
{
	struct ary_shard_client *shard = plan->shards[move->source].client;
	struct ary_bytes prefix = ary_buf_view(&move->prefix);
	struct ary_buf common = {.size = 0};

	if (ary_placement_map_find_exact(&shard->map, prefix) != NULL)
		return ARY_OK;
	enum ary_status status = ary_sizes_common_prefix(shard, prefix, &common, err);
	for (size_t i = prefix.size - 1; status == ARY_OK && i < common.size; i++) {
		if (common.data[i] != '/')
			continue;
		ary_buf_release(&move->prefix);
		move->prefix = common;
		move->prefix.size = i + 1;
		return ARY_OK;
	}
	ary_buf_release(&common);
	return status;
}

static enum ary_status add_move(struct ary_balance *plan, struct ary_balance_subtree *subtree,
				size_t target, struct ary_error *err)
{
	struct ary_balance_subtree *move = &plan->moves[plan->move_count++];

	*move = take_subtree(plan, subtree);
	move->target = target;
	plan->shards[move->source].bytes -= move->bytes;
	plan->shards[target].bytes += move->bytes;
	return name_folder(plan, move, err);
}

/* Moves or splits one subtree of SOURCE, which is above the mean, for TARGET, which is not. Sets
 * `is_stuck` of SOURCE if no subtree helps. */
static enum ary_status advance(struct ary_balance *plan, size_t source, size_t target,
			       struct ary_error *err)
{
	uint64_t surplus = plan->shards[source].bytes - plan->mean_bytes;
	uint64_t room = plan->mean_bytes - plan->shards[target].bytes;
	uint64_t wanted = ary_min_u64(surplus, room), gap = surplus + room;
	struct ary_balance_subtree *best = NULL, *oversized = NULL;
	uint64_t best_gain = plan->mean_bytes / SMALL_DIVISOR;

	for (size_t i = 0; i < plan->subtree_count; i++) {
		struct ary_balance_subtree *subtree = &plan->subtrees[i];
		bool fits = subtree->can_move &&
			    subtree->bytes <= wanted + share_of_mean(plan, AIM_PERCENT);
		/* How much less the fuller of the two shards has after the move. */
		uint64_t gain = ary_min_u64(subtree->bytes, gap - ary_min_u64(gap, subtree->bytes));

		if (subtree->source != source)
			continue;
		if (!fits && subtree->can_split && plan->probes < PROBES_MAX) {
			if (oversized == NULL || subtree->bytes > oversized->bytes)
				oversized = subtree;
		} else if (subtree->can_move && gain > best_gain) {
			best = subtree;
			best_gain = gain;
		}
	}
	/* A split may save many moves of small subtrees. */
	if (oversized != NULL &&
	    (best == NULL || (best_gain < wanted / 2 && oversized->bytes > best->bytes)))
		return split(plan, oversized, err);
	plan->shards[source].is_stuck = best == NULL;
	return best != NULL ? add_move(plan, best, target, err) : ARY_OK;
}

static enum ary_status add_moves(struct ary_balance *plan, struct ary_error *err)
{
	const struct ary_balance_shard *shards = plan->shards;
	enum ary_status status = ARY_OK;

	while (status == ARY_OK && plan->move_count < plan->moves_max) {
		size_t source = plan->shard_count, target = 0;

		for (size_t i = 0; i < plan->shard_count; i++) {
			if (shards[i].bytes < shards[target].bytes)
				target = i;
			if (!shards[i].is_stuck && shards[i].bytes > plan->mean_bytes &&
			    (source == plan->shard_count || shards[i].bytes > shards[source].bytes))
				source = i;
		}
		if (source == plan->shard_count || (is_near_mean(plan, source, AIM_PERCENT) &&
						    is_near_mean(plan, target, AIM_PERCENT)))
			break;
		status = advance(plan, source, target, err);
	}
	return status;
}

/* Drops moves that neither balance the shards nor change much, as beside one huge key. */
static void drop_futile_moves(struct ary_balance *plan)
{
	uint64_t before = 0, after = 0;

	/* The sums differ by how much less the shards have above the mean. */
	for (size_t i = 0; i < plan->shard_count; i++) {
		before += ary_max_u64(plan->shards[i].bytes_before, plan->mean_bytes);
		after += ary_max_u64(plan->shards[i].bytes, plan->mean_bytes);
	}
	if (ary_balance_is_reached(plan) || before > after + share_of_mean(plan, AIM_PERCENT))
		return;
	while (plan->move_count > 0)
		ary_buf_release(&plan->moves[--plan->move_count].prefix);
	for (size_t i = 0; i < plan->shard_count; i++)
		plan->shards[i].bytes = plan->shards[i].bytes_before;
}

enum ary_status ary_balance_plan(struct ary_balance *plan, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	uint64_t bytes = 0;

	ARY_CHECK(plan->shard_count > 0);
	for (size_t i = 0; status == ARY_OK && i < plan->shard_count; i++)
		if (!plan->shards[i].is_new)
			status = add_roots(plan, i, err);
	if (status != ARY_OK)
		return status;
	for (size_t i = 0; i < plan->subtree_count; i++) {
		struct ary_balance_shard *shard = &plan->shards[plan->subtrees[i].source];

		shard->bytes = shard->bytes_before += plan->subtrees[i].bytes;
		bytes += plan->subtrees[i].bytes;
	}
	plan->mean_bytes = bytes / plan->shard_count;
	if (ary_balance_is_reached(plan))
		return ARY_OK;
	status = add_moves(plan, err);
	drop_futile_moves(plan);
	return status;
}

void ary_balance_release(struct ary_balance *plan)
{
	for (size_t i = 0; i < plan->subtree_count; i++)
		ary_buf_release(&plan->subtrees[i].prefix);
	for (size_t i = 0; i < plan->move_count; i++)
		ary_buf_release(&plan->moves[i].prefix);
	free(plan->subtrees);
}
