/* SPDX-License-Identifier: MIT */
#include "store/placement/placement.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "change/restoring.h"
#include "store/placement/placement_private.h"

static const struct ary_placement all_local = {.state = ARY_PLACEMENT_HERE};

/* ---- Tables ---- */

static void free_table(struct ary_placements *table)
{
	for (size_t i = 0; table->notes != NULL && i < table->map.count; i++)
		ary_buf_release(&table->notes[i].range_end);
	free(table->notes);
	free(table->ranges);
	ary_placement_map_free(&table->takeovers);
	ary_placement_map_free(&table->map);
	free(table);
}

/* Whether placements A and B have the same owner. */
static bool have_same_owner(const struct ary_placement *a, const struct ary_placement *b)
{
	if (a->state == ARY_PLACEMENT_HERE || b->state == ARY_PLACEMENT_HERE)
		return a->state == b->state;
	return ary_placement_have_same_shard(a, b);
}

static int compare_firsts(const void *a, const void *b)
{
	const struct ary_placement_range *left = a;
	const struct ary_placement_range *right = b;

	return ary_bytes_compare(left->first, right->first);
}

/* Divides all keys into the `ranges` of TABLE. False: no memory. */
static bool find_ranges(struct ary_placements *table)
{
	size_t count = 2 * table->map.count + 1;
	struct ary_placement_range *ranges = ary_try_alloc_zeroed(count * sizeof(*ranges));
	size_t last = 0;

	if (ranges == NULL)
		return false;
	/* The owner can change only where the keys of a prefix begin or end. */
	for (size_t i = 0; i < table->map.count; i++) {
		ranges[2 * i + 1].first = table->map.all[i].prefix;
		ranges[2 * i + 2].first = ary_buf_view(&table->notes[i].range_end);
	}
	qsort(ranges + 1, count - 1, sizeof(*ranges), compare_firsts);
	ranges[0].placement = ary_placement_map_lookup(&table->map, ary_bytes_of(""));
	for (size_t i = 1; i < count; i++) {
		struct ary_bytes first = ranges[i].first;
		const struct ary_placement *placement =
			ary_placement_map_lookup(&table->map, first);

		if (first.size == 0 || have_same_owner(ranges[last].placement, placement))
			continue;
		ranges[last++].end = first;
		ranges[last] = (struct ary_placement_range){.placement = placement, .first = first};
	}
	table->ranges = ranges;
	table->range_count = last + 1;
	return true;
}

enum ary_status ary_placements_parse(struct ary_bytes text, uint64_t seq,
				     struct ary_placements **out, struct ary_error *err)
{
	struct ary_placements *table = ary_try_alloc_zeroed(sizeof(*table));

	if (table == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the placement map");
	enum ary_status status = ary_placement_map_read(text, &table->map, err);
	size_t count = table->map.count;
	if (status == ARY_OK && table->map.takeovers.size > 0)
		status = ary_placement_map_read(table->map.takeovers, &table->takeovers, err);
	if (status == ARY_OK)
		table->notes = ary_try_alloc_zeroed((count + 1) * sizeof(*table->notes));
	bool done = table->notes != NULL;
	for (size_t i = 0; done && i < count; i++)
		done = ary_bytes_prefix_end(table->map.all[i].prefix, &table->notes[i].range_end);
	if (status == ARY_OK && !(done && find_ranges(table)))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for the placement map");
	if (status != ARY_OK) {
		free_table(table);
		return status;
	}
	table->seq = seq;
	for (size_t i = 0; i < count; i++) {
		table->has_unknown |= table->map.all[i].state == ARY_PLACEMENT_UNKNOWN;
		table->latest_since = ary_max_u64(table->latest_since, table->map.all[i].since);
	}
	atomic_init(&table->refs, 1);
	*out = table;
	return ARY_OK;
}

void ary_placements_release(struct ary_placements *table)
{
	if (table != NULL && atomic_fetch_sub(&table->refs, 1) == 1)
		free_table(table);
}

struct ary_placements_state *ary_placements_state_create(void)
{
	struct ary_placements_state *state = ARY_NEW(struct ary_placements_state);

	ary_mutex_init(&state->lock);
	return state;
}

void ary_placements_state_destroy(struct ary_placements_state *state)
{
	ary_placements_release(state->candidate);
	ary_placements_release(state->next);
	ary_placements_release(state->table);
	ary_buf_release(&state->text);
	ary_mutex_release(&state->lock);
	free(state);
}

bool ary_placements_exist(const struct ary_store *store)
{
	return store->placements->exist;
}

struct ary_placements *ary_placements_hold(struct ary_store *store)
{
	struct ary_placements *table = NULL;

	if (!ary_placements_exist(store))
		return NULL;
	ary_mutex_lock(&store->placements->lock);
	table = store->placements->table;
	atomic_fetch_add(&table->refs, 1);
	ary_mutex_unlock(&store->placements->lock);
	return table;
}

static bool has_unknown(const struct ary_placements *table)
{
	return table != NULL && table->has_unknown;
}

bool ary_placements_are_known(struct ary_store *store)
{
	struct ary_placements *table = ary_placements_hold(store);
	bool are_known = !has_unknown(table);

	ary_placements_release(table);
	return are_known;
}

void ary_placements_install(struct ary_store *store, struct ary_placements *table)
{
	struct ary_placements_state *state = store->placements;

	ARY_CHECK(table != NULL);
	ary_mutex_lock(&state->lock);
	struct ary_placements *before = state->table;
	state->table = table;
	/* `exist` never goes back to false, because a table with placements is never replaced by an
	 * empty one. */
	atomic_store(&state->exist, table->map.count > 0);
	ary_mutex_unlock(&state->lock);
	if (has_unknown(table) && !has_unknown(before))
		ary_diag(ARY_DIAG_WARN, "places_needed", "hint=\"" ARY_PLACEMENT_HINT "\"");
	if (!has_unknown(table) && has_unknown(before))
		ary_diag(ARY_DIAG_INFO, "places_known", "hint=\"keys are served again\"");
	ary_placements_release(before);
}

/* ---- Looking up ---- */

const struct ary_placement_map *ary_placements_map(const struct ary_placements *table)
{
	static const struct ary_placement_map empty;

	return table != NULL ? &table->map : &empty;
}

uint64_t ary_placements_seq(const struct ary_placements *table)
{
	return table != NULL ? table->seq : 0;
}

uint64_t ary_placements_shard_id(struct ary_store *store)
{
	struct ary_placements *table = ary_placements_hold(store);
	uint64_t self = ary_placements_map(table)->self;

	ary_placements_release(table);
	return self != 0 ? self : store->id;
}

static const struct ary_placement *find(const struct ary_placements *table, struct ary_bytes key)
{
	return ary_placement_map_lookup(ary_placements_map(table), key);
}

const struct ary_placement *ary_placements_find(const struct ary_placements *table,
						struct ary_bytes key)
{
	return ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) || ary_restoring_is_key(key)
		       ? &all_local
		       : find(table, key);
}

enum ary_status ary_placements_check(struct ary_store *store, struct ary_bytes key)
{
	struct ary_placements *table = ary_placements_hold(store);
	enum ary_placement_state state = ary_placements_find(table, key)->state;

	ary_placements_release(table);
	if (state == ARY_PLACEMENT_HERE)
		return ARY_OK;
	return state == ARY_PLACEMENT_UNKNOWN ? ARY_UNPLACED : ARY_MOVING;
}

/* Iterates over the placements of the keys with PREFIX: first the one that applies to PREFIX, then
 * those inside. PREVIOUS is the last result, or NULL. Returns NULL at the end. */
static const struct ary_placement *next_for(const struct ary_placements *table,
					    struct ary_bytes prefix,
					    const struct ary_placement *previous)
{
	if (previous == NULL)
		return find(table, prefix);
	return ary_placement_map_next_inside(ary_placements_map(table), prefix,
					     previous->prefix.size > prefix.size ? previous : NULL);
}

bool ary_placements_have_one_owner(const struct ary_placements *table, struct ary_bytes prefix)
{
	const struct ary_placement *match = find(table, prefix);
	const struct ary_placement *placement = match;

	while ((placement = next_for(table, prefix, placement)) != NULL)
		if (!have_same_owner(match, placement))
			return false;
	return true;
}

bool ary_placements_are_local(const struct ary_placements *table, struct ary_bytes prefix)
{
	return find(table, prefix)->state == ARY_PLACEMENT_HERE &&
	       ary_placements_have_one_owner(table, prefix);
}

bool ary_placements_are_local_within(const struct ary_placements *table, struct ary_bytes prefix,
				     const struct ary_prefixes *only)
{
	struct ary_bytes part;
	size_t at = 0;

	if (ary_placements_are_local(table, prefix))
		return true;
	if (only == NULL)
		return false;
	while (ary_prefixes_next_below(only, prefix, &at, &part))
		if (!ary_placements_are_local(table, part))
			return false;
	return true;
}

uint64_t ary_placements_since(const struct ary_placements *table, struct ary_bytes prefix)
{
	const struct ary_placement *placement = NULL;
	uint64_t since = 0;

	while ((placement = next_for(table, prefix, placement)) != NULL)
		if (placement->state == ARY_PLACEMENT_HERE && placement->since > since)
			since = placement->since;
	return since;
}

bool ary_placements_is_hidden(struct ary_store *store, struct ary_bytes key)
{
	struct ary_placements *table = ary_placements_hold(store);
	bool is_hidden = ary_placement_is_hidden(ary_placements_find(table, key));

	ary_placements_release(table);
	return is_hidden;
}

bool ary_placements_were_missed(struct ary_store *store, struct ary_bytes prefix, uint64_t read,
				uint64_t after, uint64_t upto)
{
	struct ary_placements *table = ary_placements_hold(store);
	const struct ary_placement *placement = NULL;
	/* Each feed asks after each commit, and nearly always no migration has ended since. */
	bool may_be_missed = table != NULL && table->latest_since > after;
	bool is_missed = false;

	while (may_be_missed && !is_missed &&
	       (placement = next_for(table, prefix, placement)) != NULL)
		is_missed = placement->since > after && placement->since <= upto &&
			    placement->claimed < read;
	ary_placements_release(table);
	return is_missed;
}

void ary_placements_range(const struct ary_placements *table, struct ary_bytes key, bool is_before,
			  struct ary_placement_range *out)
{
	if (table == NULL) {
		*out = (struct ary_placement_range){.placement = find(table, key)};
		return;
	}
	size_t high = table->range_count - 1;
	/* IS_BEFORE asks for the range of the keys just before KEY. An empty KEY then stands for
	 * the end of all keys, so only the last range matches. */
	size_t low = is_before && key.size == 0 ? high : 0;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int order = ary_bytes_compare(key, table->ranges[middle].end);

		if (order < 0 || (is_before && order == 0))
			high = middle;
		else
			low = middle + 1;
	}
	*out = table->ranges[low];
}

const struct ary_placement *ary_placements_at(const struct ary_placements *table, size_t i)
{
	return table != NULL && i < table->map.count ? &table->map.all[i] : NULL;
}

/* ---- Loading tables from the log ---- */

enum ary_status ary_placements_open(struct ary_store *store, struct ary_error *err)
{
	struct ary_placements *table = NULL;
	struct ary_value value;
	struct ary_error own;

	if (!atomic_load(&store->is_sharded))
		return ARY_OK;
	enum ary_status status =
		ary_store_get(store, ary_bytes_of(ARY_PLACEMENT_KEY), &value, &own);
	if (status == ARY_OK) {
		status = ary_placements_parse(value.value, value.seq, &table, &own);
		ary_value_release(&value);
	}
	if (status != ARY_OK && status != ARY_NO_MEMORY) {
		ary_diag_failure(ARY_DIAG_ERROR, "places_unknown", &own);
		status = ary_placements_parse(ary_bytes_of(ARY_PLACEMENT_MAP_UNKNOWN), 0, &table,
					      &own);
	}
	if (status != ARY_OK)
		return ary_fail(err, status, "%s", own.text);
	ary_placements_install(store, table);
	ary_placements_mark_changed(store);
	return ARY_OK;
}

void ary_placements_mark_changed(struct ary_store *store)
{
	struct ary_placements *table = store->placements->table;

	for (size_t i = 0; table != NULL && i < table->map.count; i++)
		table->notes[i].changed_seq = store->committer.seq;
}

/* Parses TEXT, the map that was stored at SEQ, and makes it the current table of STORE. */
static enum ary_status install_map(struct ary_store *store, struct ary_bytes text, uint64_t seq,
				   struct ary_error *err)
{
	struct ary_placements *table = NULL;
	enum ary_status status = ary_placements_parse(text, seq, &table, err);

	if (status == ARY_OK)
		ary_placements_install(store, table);
	return status;
}

enum ary_status ary_placements_enable(struct ary_store *store, struct ary_error *err)
{
	enum ary_status status = install_map(store, ary_bytes_of(ARY_PLACEMENT_MAP_EMPTY), 0, err);

	if (status == ARY_OK)
		atomic_store(&store->is_sharded, true);
	return status;
}

enum ary_status ary_placements_apply_line(struct ary_store *store, const struct ary_scan_line *line,
					  struct ary_error *err)
{
	struct ary_buf scratch = {0};
	struct ary_record record;

	if (store->placements->table == NULL || line->record->op != ARY_OP_SET ||
	    !ary_bytes_equal(line->record->key, ary_bytes_of(ARY_PLACEMENT_KEY)))
		return ARY_OK;
	enum ary_status status = ary_record_decode(line->line, &scratch, &record, err);
	if (status == ARY_OK)
		status = install_map(store, record.value, record.seq, err);
	ary_buf_release(&scratch);
	return status;
}
