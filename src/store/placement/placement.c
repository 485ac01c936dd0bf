/* SPDX-License-Identifier: MIT */
#include "store/placement/placement.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "store/placement/placement_private.h"

static const struct ary_place all_here = {.state = ARY_PLACE_HERE};

/* ---- Tables ---- */

static void free_places(struct ary_places *places)
{
	for (size_t i = 0; places->notes != NULL && i < places->list.count; i++)
		ary_buf_release(&places->notes[i].behind);
	free(places->notes);
	ary_place_list_free(&places->list);
	free(places);
}

enum ary_status ary_places_make(struct ary_bytes text, struct ary_places **out,
				struct ary_error *err)
{
	struct ary_places *places = ary_try_alloc_zeroed(sizeof(*places));

	if (places == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for places");
	enum ary_status status = ary_place_list_read(text, &places->list, err);
	size_t count = places->list.count;
	if (status == ARY_OK)
		places->notes = ary_try_alloc_zeroed((count + 1) * sizeof(*places->notes));
	bool done = places->notes != NULL;
	for (size_t i = 0; done && i < count; i++)
		done = ary_bytes_behind_prefix(places->list.all[i].prefix,
					       &places->notes[i].behind);
	if (status == ARY_OK && !done)
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for places");
	if (status != ARY_OK) {
		free_places(places);
		return status;
	}
	atomic_init(&places->holds, 1);
	*out = places;
	return ARY_OK;
}

void ary_places_release(struct ary_places *places)
{
	if (places != NULL && atomic_fetch_sub(&places->holds, 1) == 1)
		free_places(places);
}

struct ary_places_state *ary_places_state_create(void)
{
	struct ary_places_state *state = ARY_NEW(struct ary_places_state);

	ary_mutex_init(&state->lock);
	return state;
}

void ary_places_state_destroy(struct ary_places_state *state)
{
	ary_places_release(state->made);
	ary_places_release(state->next);
	ary_places_release(state->table);
	ary_buf_release(&state->text);
	ary_mutex_release(&state->lock);
	free(state);
}

bool ary_places_exist(const struct ary_store *store)
{
	return store->places->exist;
}

struct ary_places *ary_places_hold(struct ary_store *store)
{
	struct ary_places *places = NULL;

	if (!ary_places_exist(store))
		return NULL;
	ary_mutex_lock(&store->places->lock);
	places = store->places->table;
	atomic_fetch_add(&places->holds, 1);
	ary_mutex_unlock(&store->places->lock);
	return places;
}

static bool has_unknown(const struct ary_places *places)
{
	for (size_t i = 0; places != NULL && i < places->list.count; i++)
		if (places->list.all[i].state == ARY_PLACE_UNKNOWN)
			return true;
	return false;
}

bool ary_places_are_known(struct ary_store *store)
{
	struct ary_places *places = ary_places_hold(store);
	bool are_known = !has_unknown(places);

	ary_places_release(places);
	return are_known;
}

void ary_places_set(struct ary_store *store, struct ary_places *places)
{
	struct ary_places_state *state = store->places;

	ary_mutex_lock(&state->lock);
	struct ary_places *before = state->table;
	state->table = places;
	/* A table never gets empty again. */
	atomic_store(&state->exist, places->list.count > 0);
	ary_mutex_unlock(&state->lock);
	if (has_unknown(places) && !has_unknown(before))
		ary_diag(ARY_DIAG_WARN, "places_needed", "hint=\"" ARY_PLACES_HINT "\"");
	if (!has_unknown(places) && has_unknown(before))
		ary_diag(ARY_DIAG_INFO, "places_known", "hint=\"keys are served again\"");
	ary_places_release(before);
}

/* ---- Looking up ---- */

static const struct ary_place *find(const struct ary_places *places, struct ary_bytes key)
{
	const struct ary_place *place = places != NULL ? ary_place_list_find(&places->list, key)
						       : NULL;

	return place != NULL ? place : &all_here;
}

const struct ary_place *ary_places_find(const struct ary_places *places, struct ary_bytes key)
{
	return ary_bytes_equal(key, ary_bytes_of(ARY_PLACES_KEY)) ? &all_here : find(places, key);
}

enum ary_status ary_places_check(struct ary_store *store, struct ary_bytes key)
{
	struct ary_places *places = ary_places_hold(store);
	enum ary_place_state state = ary_places_find(places, key)->state;

	ary_places_release(places);
	if (state == ARY_PLACE_HERE)
		return ARY_OK;
	return state == ARY_PLACE_UNKNOWN ? ARY_UNPLACED : ARY_MOVING;
}

/* Whether the keys of two places live in the same store. */
static bool are_neighbours(const struct ary_place *a, const struct ary_place *b)
{
	return (a->state == ARY_PLACE_HERE) == (b->state == ARY_PLACE_HERE) &&
	       ary_bytes_equal(a->at, b->at);
}

bool ary_places_are_together(const struct ary_places *places, struct ary_bytes prefix)
{
	const struct ary_place *around = find(places, prefix);

	for (size_t i = 0; places != NULL && i < places->list.count; i++)
		if (ary_bytes_start_with(places->list.all[i].prefix, prefix) &&
		    !are_neighbours(around, &places->list.all[i]))
			return false;
	return true;
}

bool ary_places_are_here(const struct ary_places *places, struct ary_bytes prefix)
{
	return find(places, prefix)->state == ARY_PLACE_HERE &&
	       ary_places_are_together(places, prefix);
}

uint64_t ary_places_since(const struct ary_places *places, struct ary_bytes prefix)
{
	const struct ary_place *around = find(places, prefix);
	const struct ary_place *place;
	uint64_t since = 0;

	for (size_t i = 0; (place = ary_places_at(places, i)) != NULL; i++)
		if (place->state == ARY_PLACE_HERE && place->since > since &&
		    (place == around || ary_bytes_start_with(place->prefix, prefix)))
			since = place->since;
	return since;
}

bool ary_places_hide(struct ary_store *store, struct ary_bytes key)
{
	struct ary_places *places = ary_places_hold(store);
	const struct ary_place *place = ary_places_find(places, key);
	/* A route that an operator has typed has none of these numbers. If it is wrong, a backup is
	 * the only way to the keys. */
	bool is_left_over = place->state == ARY_PLACE_AWAY && place->copied == 0 &&
			    (place->move > 0 || place->claimed > place->since);
	bool is_hidden = place->state == ARY_PLACE_COPYING || is_left_over;

	ary_places_release(places);
	return is_hidden;
}

bool ary_places_were_missed(struct ary_store *store, struct ary_bytes prefix, uint64_t read,
			    uint64_t after, uint64_t upto)
{
	struct ary_places *places = ary_places_hold(store);
	const struct ary_place *around = find(places, prefix);
	const struct ary_place *place;
	bool is_missed = false;

	for (size_t i = 0; !is_missed && (place = ary_places_at(places, i)) != NULL; i++)
		is_missed = place->since > after && place->since <= upto && place->claimed < read &&
			    (place == around || ary_bytes_start_with(place->prefix, prefix));
	ary_places_release(places);
	return is_missed;
}

/* Returns the first place after FROM where a prefix begins or ends; empty: there is none. */
static struct ary_bytes next_edge(const struct ary_places *places, struct ary_bytes from)
{
	struct ary_bytes next = {NULL, 0};

	for (size_t i = 0; places != NULL && i < 2 * places->list.count; i++) {
		struct ary_bytes edge = i % 2 == 0 ? places->list.all[i / 2].prefix
						   : ary_buf_view(&places->notes[i / 2].behind);

		if (ary_bytes_compare(edge, from) > 0 &&
		    (next.size == 0 || ary_bytes_compare(edge, next) < 0))
			next = edge;
	}
	return next;
}

void ary_places_range(const struct ary_places *places, struct ary_bytes key, bool is_before,
		      struct ary_place_range *out)
{
	struct ary_place_range range = {.end = {NULL, 0}};
	bool is_found;

	do {
		range.first = range.end;
		range.place = find(places, range.first);
		do
			range.end = next_edge(places, range.end);
		while (range.end.size > 0 && are_neighbours(range.place, find(places, range.end)));
		int order = ary_bytes_compare(key, range.end);
		is_found = range.end.size == 0 || order < 0 || (is_before && order == 0);
		/* The end of all keys is behind every edge. */
		if (is_before && key.size == 0)
			is_found = range.end.size == 0;
	} while (!is_found);
	*out = range;
}

const struct ary_place *ary_places_at(const struct ary_places *places, size_t i)
{
	return places != NULL && i < places->list.count ? &places->list.all[i] : NULL;
}

/* ---- Tables from the log ---- */

enum ary_status ary_places_open(struct ary_store *store, struct ary_error *err)
{
	struct ary_places *places = NULL;
	struct ary_value value;
	struct ary_error own;

	if (!atomic_load(&store->has_places))
		return ARY_OK;
	enum ary_status status = ary_store_get(store, ary_bytes_of(ARY_PLACES_KEY), &value, &own);
	if (status == ARY_OK) {
		status = ary_places_make(value.value, &places, &own);
		ary_value_release(&value);
	}
	if (status != ARY_OK && status != ARY_NO_MEMORY) {
		ary_diag_failure(ARY_DIAG_ERROR, "places_unknown", &own);
		status = ary_places_make(ary_bytes_of(ARY_PLACES_UNKNOWN), &places, &own);
	}
	if (status != ARY_OK)
		return ary_fail(err, status, "%s", own.text);
	ary_places_set(store, places);
	ary_places_forget_changes(store);
	return ARY_OK;
}

void ary_places_forget_changes(struct ary_store *store)
{
	struct ary_places *places = store->places->table;

	for (size_t i = 0; places != NULL && i < places->list.count; i++)
		places->notes[i].changed = store->committer.seq;
}

/* Gives STORE the table for the value TEXT. */
static enum ary_status set_text(struct ary_store *store, struct ary_bytes text,
				struct ary_error *err)
{
	struct ary_places *places;
	enum ary_status status = ary_places_make(text, &places, err);

	if (status == ARY_OK)
		ary_places_set(store, places);
	return status;
}

enum ary_status ary_places_found(struct ary_store *store, struct ary_error *err)
{
	enum ary_status status = set_text(store, ary_bytes_of(ARY_PLACES_NONE), err);

	if (status == ARY_OK)
		atomic_store(&store->has_places, true);
	return status;
}

enum ary_status ary_places_take_line(struct ary_store *store, const struct ary_scan_line *line,
				     struct ary_error *err)
{
	struct ary_buf scratch = {0};
	struct ary_record record;

	if (store->places->table == NULL || line->record->op != ARY_OP_SET ||
	    !ary_bytes_equal(line->record->key, ary_bytes_of(ARY_PLACES_KEY)))
		return ARY_OK;
	enum ary_status status = ary_record_decode(line->line, &scratch, &record, err);
	if (status == ARY_OK)
		status = set_text(store, record.value, err);
	ary_buf_release(&scratch);
	return status;
}
