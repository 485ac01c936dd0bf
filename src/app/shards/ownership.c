/* SPDX-License-Identifier: MIT */
#include "app/shards/ownership.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"

/* The two printf arguments for "%.*s" that show PREFIX, cut to 60 bytes. */
#define SHOW(prefix) (int)ary_min_u64((prefix).size, 60), (const char *)(prefix).data

static const char *url_of(const struct ary_survey *survey, size_t i)
{
	return survey->shards[i]->server.url.base;
}

bool ary_ownership_is_restored(const struct ary_shard_client *shard)
{
	for (size_t i = 0; i < shard->map.count; i++)
		if (shard->map.all[i].state == ARY_PLACEMENT_UNKNOWN)
			return true;
	return false;
}

bool ary_ownership_is_empty(const struct ary_shard_client *shard)
{
	for (size_t i = 0; i < shard->map.count; i++)
		if (shard->map.all[i].state == ARY_PLACEMENT_HERE)
			return false;
	return !ary_shard_owns(shard, ary_bytes_of(""));
}

enum ary_status ary_ownership_check_ids(const struct ary_survey *survey, struct ary_error *err)
{
	for (size_t i = 0; i < survey->count; i++) {
		for (size_t j = 0; j < survey->count; j++) {
			const struct ary_shard_client *other = survey->shards[j];
			uint64_t id = survey->shards[i]->id;

			if (i != j && id != 0 &&
			    (id == other->id || id == other->store_id ||
			     id == survey->notes[j].old_id))
				return ary_fail(err, ARY_CONFLICT,
						"%s and %s are two stores for shard %" PRIu64
						"; stop the one that is an old copy or a test "
						"restore",
						url_of(survey, i), url_of(survey, j), id);
		}
	}
	return ARY_OK;
}

/* ---- The ranges ---- */

static int compare_ranges(const void *a, const void *b)
{
	const struct ary_ownership_range *left = a;
	const struct ary_ownership_range *right = b;

	return ary_bytes_compare(left->prefix, right->prefix);
}

static bool list_ranges(struct ary_ownership *owners)
{
	const struct ary_survey *survey = owners->survey;
	size_t count = 1;

	for (size_t i = 0; i < survey->count; i++)
		count += survey->shards[i]->map.count + survey->notes[i].backup.count;
	struct ary_ownership_range *ranges = ary_try_alloc_zeroed(count * sizeof(*ranges));
	if (ranges == NULL)
		return false;
	ranges[0].prefix = ary_bytes_of("");
	count = 1;
	for (size_t i = 0; i < survey->count; i++) {
		for (size_t j = 0; j < survey->shards[i]->map.count; j++)
			ranges[count++].prefix = survey->shards[i]->map.all[j].prefix;
		for (size_t j = 0; j < survey->notes[i].backup.count; j++)
			ranges[count++].prefix = survey->notes[i].backup.all[j].prefix;
	}
	qsort(ranges, count, sizeof(*ranges), compare_ranges);
	owners->ranges = ranges;
	for (size_t i = 0; i < count; i++)
		if (i == 0 || !ary_bytes_equal(ranges[i].prefix, ranges[owners->count - 1].prefix))
			ranges[owners->count++] = ranges[i];
	return true;
}

const struct ary_ownership_range *ary_ownership_find(const struct ary_ownership *owners,
						     struct ary_bytes prefix)
{
	const struct ary_ownership_range key = {.prefix = prefix};

	return bsearch(&key, owners->ranges, owners->count, sizeof(key), compare_ranges);
}

/* ---- Claims ---- */

/* Returns the map that says which keys shard number I has: its own, or that of its backup. */
static const struct ary_placement_map *map_of(const struct ary_survey *survey, size_t i)
{
	return ary_ownership_is_restored(survey->shards[i]) ? &survey->notes[i].backup
							    : &survey->shards[i]->map;
}

/* Returns how recent the keys of RANGE are in shard number I. 0: it does not have them. A move's
 * number is above all that its source and its target had, so later owners have higher numbers. */
static uint64_t rank(const struct ary_survey *survey, size_t i,
		     const struct ary_ownership_range *range)
{
	const struct ary_placement_map *map = map_of(survey, i);
	const struct ary_placement *placement = ary_placement_map_lookup(map, range->prefix);

	if (map->count > 0 && placement->state == ARY_PLACEMENT_HERE)
		return 2 * placement->move + 2;
	return placement->state == ARY_PLACEMENT_AWAY && placement->copied > 0
		       ? 2 * placement->move + 1
		       : 0;
}

/* Returns the restored shard to which the other shards route RANGE, if its backup's map is not
 * known. */
static size_t find_named_heir(const struct ary_survey *survey,
			      const struct ary_ownership_range *range)
{
	size_t heir = survey->count;

	for (size_t i = 0; i < survey->count; i++) {
		size_t named = ary_survey_find(survey, ary_placement_map_lookup(map_of(survey, i),
										range->prefix));

		if (named == survey->count || !ary_ownership_is_restored(survey->shards[named]) ||
		    survey->notes[named].backup.count > 0)
			continue;
		if (heir != survey->count && heir != named)
			return survey->count;
		heir = named;
	}
	return heir;
}

/* Finds the shard with the latest keys of RANGE, which no serving shard owns. */
static enum ary_status find_heir(const struct ary_ownership *owners,
				 struct ary_ownership_range *range, struct ary_error *err)
{
	const struct ary_survey *survey = owners->survey;
	size_t best = survey->count, rival = survey->count;
	uint64_t best_rank = 0;

	for (size_t i = 0; i < survey->count; i++) {
		uint64_t own = rank(survey, i, range);

		if (own == 0 || own < best_rank ||
		    (!owners->has_heirs && ary_ownership_is_restored(survey->shards[i])))
			continue;
		rival = own == best_rank ? best : survey->count;
		best = i;
		best_rank = own;
	}
	if (rival < survey->count)
		return ary_fail(err, ARY_CONFLICT,
				"%s and %s both have '%.*s', and neither by a later move; give one "
				"its map with PUT /places",
				url_of(survey, rival), url_of(survey, best), SHOW(range->prefix));
	if (best == survey->count)
		range->owner = owners->has_heirs ? find_named_heir(survey, range) : best;
	else if (ary_ownership_is_restored(survey->shards[best]))
		range->owner = best;
	else
		range->holder = best;
	return ARY_OK;
}

static enum ary_status find_owner(const struct ary_ownership *owners,
				  struct ary_ownership_range *range, struct ary_error *err)
{
	const struct ary_survey *survey = owners->survey;

	range->owner = range->holder = survey->count;
	for (size_t i = 0; i < survey->count; i++) {
		if (!ary_survey_owns(survey, survey->shards[i], range->prefix))
			continue;
		if (range->owner < survey->count)
			return ary_fail(err, ARY_CONFLICT,
					"%s and %s both own '%.*s'; was one started with an old "
					"directory?",
					url_of(survey, range->owner), url_of(survey, i),
					SHOW(range->prefix));
		range->owner = i;
	}
	if (range->owner == survey->count)
		return find_heir(owners, range, err);
	for (size_t i = 0; owners->has_heirs && i < survey->count; i++)
		if (ary_ownership_is_restored(survey->shards[i]) &&
		    rank(survey, i, range) > rank(survey, range->owner, range))
			return ary_fail(err, ARY_CONFLICT,
					"%s owns '%.*s', but the backup of %s has it by a later "
					"move; was the owner started with an old directory?",
					url_of(survey, range->owner), SHOW(range->prefix),
					url_of(survey, i));
	return ARY_OK;
}

static enum ary_status find_owners(struct ary_ownership *owners, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	for (size_t i = 0; status == ARY_OK && i < owners->count; i++)
		status = find_owner(owners, &owners->ranges[i], err);
	return status;
}

/* ---- Lost ranges ---- */

size_t ary_ownership_find_successor(const struct ary_survey *survey,
				    const struct ary_ownership_range *range)
{
	size_t best = survey->count;
	int best_rank = 0;

	for (size_t i = 0; i < survey->count; i++) {
		const struct ary_shard_client *shard = survey->shards[i];
		const struct ary_placement *entry =
			ary_placement_map_lookup(&shard->map, range->prefix);
		int own = ary_ownership_is_restored(shard) ? 2 : 0;

		/* A takeover that has begun comes first, because its last step may still arrive. */
		if (entry->at.size > 0 && entry->store == shard->id)
			own = entry->state == ARY_PLACEMENT_COPYING ? 3 : 1;
		if (own > best_rank ||
		    (own > 0 && own == best_rank && shard->id < survey->shards[best]->id)) {
			best = i;
			best_rank = own;
		}
	}
	return best;
}

uint64_t ary_ownership_next_move(const struct ary_survey *survey, struct ary_bytes prefix)
{
	uint64_t last = 0;

	for (size_t i = 0; i < survey->count; i++)
		last = ary_max_u64(last, ary_placement_map_lookup(map_of(survey, i), prefix)->move);
	return last + 1;
}

/* Whether it is certain that no shard has the keys of RANGE, which has no owner and no holder. */
static bool is_lost(const struct ary_survey *survey, const struct ary_ownership_range *range)
{
	for (size_t i = 0; i < survey->count; i++) {
		const struct ary_placement_map *map = map_of(survey, i);
		const struct ary_placement *entry =
			ary_placement_map_lookup(&survey->shards[i]->map, range->prefix);

		if (map->count == 0 || (entry->state == ARY_PLACEMENT_COPYING &&
					entry->store != survey->shards[i]->id))
			return false;
	}
	return ary_ownership_find_successor(survey, range) < survey->count;
}

/* Whether a longer prefix inside range number I has keys. A shard that serves cannot take over such
 * a range, so the operator must decide while the shard is restored. */
static bool encloses_keys(const struct ary_ownership *owners, size_t i)
{
	const struct ary_ownership_range *ranges = owners->ranges;

	for (size_t j = i + 1;
	     j < owners->count && ary_bytes_start_with(ranges[j].prefix, ranges[i].prefix); j++)
		if (ranges[j].owner < owners->survey->count ||
		    ranges[j].holder < owners->survey->count)
			return true;
	return false;
}

/* Sets range number I aside as lost, or fails. It has no owner and no holder. */
static enum ary_status set_aside(struct ary_ownership *owners, size_t i, bool accepts_loss,
				 struct ary_error *err)
{
	const struct ary_survey *survey = owners->survey;
	struct ary_ownership_range *range = &owners->ranges[i];

	if (!is_lost(survey, range))
		return ary_fail(err, ARY_CONFLICT, "no shard owns '%.*s'; %s", SHOW(range->prefix),
				owners->has_heirs
					? "restore a backup from after its last move, or give the "
					  "restored shard its map with PUT /places"
					: "if its shard has lost its disk, restore it");
	size_t successor = ary_ownership_find_successor(survey, range);
	range->is_lost = true;
	if (accepts_loss && ary_ownership_is_restored(survey->shards[successor]))
		range->owner = successor;
	else if (owners->has_heirs && encloses_keys(owners, i))
		return ary_fail(err, ARY_CONFLICT, "'%.*s' " ARY_OWNERSHIP_LOST,
				SHOW(range->prefix));
	return ARY_OK;
}

/* ---- What forbids a repair ---- */

/* Whether a shard that might own keys has not replied, or has lost its map. */
static bool lacks_shard(const struct ary_ownership *owners)
{
	const struct ary_survey *survey = owners->survey;

	for (size_t i = 0; i < survey->count; i++) {
		const struct ary_placement_map *map = map_of(survey, i);

		if (survey->shards[i]->map.count == 0 && survey->count > 1)
			return true;
		for (const struct ary_placement *route = map->all; route < map->all + map->count;
		     route++) {
			if (ary_placement_url(route, 0).size == 0 ||
			    ary_survey_find(survey, route) < survey->count)
				continue;
			size_t owner = ary_ownership_find(owners, route->prefix)->owner;
			if (owner == survey->count || owner == i)
				return true;
			/* A backup may name a shard that was emptied and retired since. A route
			 * without an ID may have the old address of its owner. */
			if (!ary_ownership_is_restored(survey->shards[i]) &&
			    (route->store != 0 || survey->notes[owner].given.count == 0))
				return true;
		}
	}
	return false;
}

/* Whether the move of COPY, an entry in the state COPYING, can never end with a takeover. */
static bool is_abandoned(const struct ary_ownership *owners, const struct ary_placement *copy)
{
	const struct ary_survey *survey = owners->survey;
	size_t owner = ary_ownership_find(owners, copy->prefix)->owner;

	if (owner == survey->count)
		return false;
	const struct ary_placement *source =
		ary_placement_map_lookup(map_of(survey, owner), copy->prefix);
	if (!ary_ownership_is_restored(survey->shards[owner]))
		return source->to.size == 0 || source->move != copy->move;
	/* The lost source may have handed over after its backup. Then a complete copy is newer. */
	return copy->copied == 0 || source->move > copy->move ||
	       (source->move == copy->move && source->to.size == 0);
}

bool ary_ownership_is_obsolete(const struct ary_ownership *owners, const struct ary_placement *copy)
{
	const struct ary_survey *survey = owners->survey;

	if (copy->state == ARY_PLACEMENT_COPYING)
		return is_abandoned(owners, copy);
	size_t owner = ary_ownership_find(owners, copy->prefix)->owner;
	/* Only its number proves that the owner has these keys, and not those of an older time. */
	return copy->copied > 0 && owner < survey->count &&
	       ary_survey_owns(survey, survey->shards[owner], copy->prefix) &&
	       ary_placement_map_lookup(&survey->shards[owner]->map, copy->prefix)->move >=
		       copy->move;
}

/* Refuses to give keys to a restored shard, if another shard has a later copy of them. */
static enum ary_status check_copies(const struct ary_ownership *owners, size_t i,
				    struct ary_error *err)
{
	const struct ary_survey *survey = owners->survey;
	const struct ary_placement_map *map = &survey->shards[i]->map;

	for (const struct ary_placement *copy = map->all; copy < map->all + map->count; copy++) {
		size_t owner = ary_ownership_find(owners, copy->prefix)->owner;

		if (copy->state == ARY_PLACEMENT_COPYING && owner < survey->count &&
		    ary_ownership_is_restored(survey->shards[owner]) && !is_abandoned(owners, copy))
			return ary_fail(
				err, ARY_CONFLICT,
				"%s has a copy that may be newer than the backup; to use it, "
				"PUT {\"%.*s\":{\"state\":\"here\",\"move\":%" PRIu64
				",\"copied\":%" PRIu64 "}} to its /places",
				url_of(survey, i), SHOW(copy->prefix), copy->move, copy->copied);
	}
	return ARY_OK;
}

/* Deals with ranges without an owner, if all shards have told what they own. */
static enum ary_status check_whole(struct ary_ownership *owners, bool accepts_loss,
				   struct ary_error *err)
{
	const struct ary_survey *survey = owners->survey;
	enum ary_status status = ARY_OK;

	for (size_t i = 0; status == ARY_OK && i < owners->count; i++)
		if (owners->ranges[i].owner == survey->count &&
		    owners->ranges[i].holder == survey->count)
			status = set_aside(owners, i, accepts_loss, err);
	for (size_t i = 0; status == ARY_OK && i < survey->count; i++)
		status = check_copies(owners, i, err);
	return status;
}

enum ary_status ary_ownership_decide(const struct ary_survey *survey, bool may_restore,
				     bool accepts_loss, struct ary_ownership *out,
				     struct ary_error *err)
{
	enum ary_status status = ary_ownership_check_ids(survey, err);
	bool has_restored = false;

	for (size_t i = 0; i < survey->count; i++)
		has_restored = has_restored || ary_ownership_is_restored(survey->shards[i]);
	*out = (struct ary_ownership){.survey = survey, .has_heirs = has_restored && may_restore};
	if (status == ARY_OK && !list_ranges(out))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for the placement maps");
	if (status == ARY_OK)
		status = find_owners(out, err);
	if (status != ARY_OK || (has_restored && !may_restore))
		return status;
	if (!lacks_shard(out))
		return check_whole(out, accepts_loss, err);
	out->has_heirs = false;
	return has_restored ? find_owners(out, err) : ARY_OK;
}

void ary_ownership_release(struct ary_ownership *owners)
{
	free(owners->ranges);
}

/* ---- Shards that are not needed ---- */

bool ary_ownership_is_idle(const struct ary_shard_client *shard)
{
	for (size_t i = 0; i < shard->map.count; i++)
		if (ary_placement_is_moving(&shard->map.all[i]))
			return false;
	return ary_ownership_is_empty(shard);
}

static bool is_spare(const struct ary_survey *survey, size_t spare)
{
	for (size_t i = 0; i < survey->count; i++) {
		const struct ary_placement_map *map = &survey->shards[i]->map;

		for (size_t j = 0; i != spare && j < map->count; j++)
			if (ary_survey_find(survey, &map->all[j]) == spare)
				return false;
	}
	return ary_ownership_is_idle(survey->shards[spare]);
}

void ary_ownership_print_spare(const struct ary_survey *survey)
{
	for (size_t i = 0; i < survey->count; i++)
		if (is_spare(survey, i))
			printf("%s can be switched off, once no client uses it: it owns no keys, "
			       "and no owner has a route to it\n",
			       url_of(survey, i));
}
