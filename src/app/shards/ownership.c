/* SPDX-License-Identifier: MIT */
#include "app/shards/ownership.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"

/* The two printf arguments for "%.*s" that show PREFIX, cut to 60 bytes. */
#define SHOW(prefix) (int)ary_min_u64((prefix).size, 60), (const char *)(prefix).data

static const char *url_of(const struct ary_topology *topology, size_t i)
{
	return topology->shards[i]->server.url.base;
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

enum ary_status ary_ownership_check_ids(const struct ary_topology *topology, struct ary_error *err)
{
	for (size_t i = 0; i < topology->count; i++) {
		for (size_t j = 0; j < topology->count; j++) {
			const struct ary_shard_client *other = topology->shards[j];
			uint64_t id = topology->shards[i]->id;

			if (i != j && id != 0 &&
			    (id == other->id || id == other->store_id ||
			     id == topology->notes[j].old_id))
				return ary_fail(err, ARY_CONFLICT,
						"%s and %s are two stores for shard %" PRIu64
						"; stop the one that is an old copy or a test "
						"restore",
						url_of(topology, i), url_of(topology, j), id);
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
	const struct ary_topology *topology = owners->topology;
	size_t count = 1;

	for (size_t i = 0; i < topology->count; i++)
		count += topology->shards[i]->map.count + topology->notes[i].backup.count;
	struct ary_ownership_range *ranges = ary_try_alloc_zeroed(count * sizeof(*ranges));
	if (ranges == NULL)
		return false;
	ranges[0].prefix = ary_bytes_of("");
	count = 1;
	for (size_t i = 0; i < topology->count; i++) {
		for (size_t j = 0; j < topology->shards[i]->map.count; j++)
			ranges[count++].prefix = topology->shards[i]->map.all[j].prefix;
		for (size_t j = 0; j < topology->notes[i].backup.count; j++)
			ranges[count++].prefix = topology->notes[i].backup.all[j].prefix;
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
	const struct ary_ownership_range *range =
		bsearch(&key, owners->ranges, owners->count, sizeof(key), compare_ranges);

	ARY_CHECK(range != NULL);
	return range;
}

/* ---- Claims ---- */

/* Returns the map that says which keys shard number I has: its own, or that of its backup. */
static const struct ary_placement_map *map_of(const struct ary_topology *topology, size_t i)
{
	return ary_ownership_is_restored(topology->shards[i]) ? &topology->notes[i].backup
							      : &topology->shards[i]->map;
}

/* Returns how recent the keys of RANGE are in shard number I. 0: it does not have them. A move's
 * number is above all that its source and its target had, so later owners have higher numbers. */
static uint64_t rank(const struct ary_topology *topology, size_t i,
		     const struct ary_ownership_range *range)
{
	const struct ary_placement_map *map = map_of(topology, i);
	const struct ary_placement *placement = ary_placement_map_lookup(map, range->prefix);

	if (map->count > 0 && placement->state == ARY_PLACEMENT_HERE)
		return 2 * placement->move + 2;
	return placement->state == ARY_PLACEMENT_AWAY && placement->copied > 0
		       ? 2 * placement->move + 1
		       : 0;
}

/* Returns the restored shard to which the other shards route RANGE, if its backup's map is not
 * known. */
static size_t find_named_heir(const struct ary_topology *topology,
			      const struct ary_ownership_range *range)
{
	size_t heir = topology->count;

	for (size_t i = 0; i < topology->count; i++) {
		size_t named = ary_topology_find(
			topology, ary_placement_map_lookup(map_of(topology, i), range->prefix));

		if (named == topology->count ||
		    !ary_ownership_is_restored(topology->shards[named]) ||
		    topology->notes[named].backup.count > 0)
			continue;
		if (heir != topology->count && heir != named)
			return topology->count;
		heir = named;
	}
	return heir;
}

/* Finds the shard with the latest keys of RANGE, which no serving shard owns. */
static enum ary_status find_heir(const struct ary_ownership *owners,
				 struct ary_ownership_range *range, struct ary_error *err)
{
	const struct ary_topology *topology = owners->topology;
	size_t best = topology->count, rival = topology->count;
	uint64_t best_rank = 0;

	for (size_t i = 0; i < topology->count; i++) {
		uint64_t own = rank(topology, i, range);

		if (own == 0 || own < best_rank ||
		    (!owners->has_heirs && ary_ownership_is_restored(topology->shards[i])))
			continue;
		rival = own == best_rank ? best : topology->count;
		best = i;
		best_rank = own;
	}
	if (rival < topology->count)
		return ary_fail(err, ARY_CONFLICT,
				"%s and %s both have '%.*s', and neither by a later move; give one "
				"its map with PUT /places",
				url_of(topology, rival), url_of(topology, best),
				SHOW(range->prefix));
	if (best == topology->count)
		range->owner = owners->has_heirs ? find_named_heir(topology, range) : best;
	else if (ary_ownership_is_restored(topology->shards[best]))
		range->owner = best;
	else
		range->holder = best;
	return ARY_OK;
}

static enum ary_status find_owner(const struct ary_ownership *owners,
				  struct ary_ownership_range *range, struct ary_error *err)
{
	const struct ary_topology *topology = owners->topology;

	range->owner = range->holder = topology->count;
	for (size_t i = 0; i < topology->count; i++) {
		if (!ary_topology_owns(topology, topology->shards[i], range->prefix))
			continue;
		if (range->owner < topology->count)
			return ary_fail(err, ARY_CONFLICT,
					"%s and %s both own '%.*s'; " ARY_OWNERSHIP_RESOLVE,
					url_of(topology, range->owner), url_of(topology, i),
					SHOW(range->prefix));
		range->owner = i;
	}
	if (range->owner == topology->count)
		return find_heir(owners, range, err);
	for (size_t i = 0; owners->has_heirs && i < topology->count; i++)
		if (ary_ownership_is_restored(topology->shards[i]) &&
		    rank(topology, i, range) > rank(topology, range->owner, range))
			return ary_fail(err, ARY_CONFLICT,
					"%s owns '%.*s', but the backup of %s has it by a later "
					"move; was the owner started with an old directory?",
					url_of(topology, range->owner), SHOW(range->prefix),
					url_of(topology, i));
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

size_t ary_ownership_find_successor(const struct ary_topology *topology,
				    const struct ary_ownership_range *range)
{
	size_t best = topology->count;
	int best_rank = 0;

	for (size_t i = 0; i < topology->count; i++) {
		const struct ary_shard_client *shard = topology->shards[i];
		const struct ary_placement *entry =
			ary_placement_map_lookup(&shard->map, range->prefix);
		int own = ary_ownership_is_restored(shard) ? 2 : 0;

		/* A takeover that has begun comes first, because its last step may still arrive. */
		if (entry->at.size > 0 && entry->store == shard->id)
			own = entry->state == ARY_PLACEMENT_COPYING ? 3 : 1;
		if (own > best_rank ||
		    (own > 0 && own == best_rank && shard->id < topology->shards[best]->id)) {
			best = i;
			best_rank = own;
		}
	}
	return best;
}

uint64_t ary_ownership_next_move(const struct ary_topology *topology, struct ary_bytes prefix)
{
	uint64_t last = 0;

	for (size_t i = 0; i < topology->count; i++)
		last = ary_max_u64(last,
				   ary_placement_map_lookup(map_of(topology, i), prefix)->move);
	return last + 1;
}

/* Whether it is certain that no shard has the keys of RANGE, which has no owner and no holder. */
static bool is_lost(const struct ary_topology *topology, const struct ary_ownership_range *range)
{
	for (size_t i = 0; i < topology->count; i++) {
		const struct ary_placement_map *map = map_of(topology, i);
		const struct ary_placement *entry =
			ary_placement_map_lookup(&topology->shards[i]->map, range->prefix);

		if (map->count == 0 || (entry->state == ARY_PLACEMENT_COPYING &&
					entry->store != topology->shards[i]->id))
			return false;
	}
	return ary_ownership_find_successor(topology, range) < topology->count;
}

/* Whether a longer prefix inside range number I has keys. A shard that serves cannot take over such
 * a range, so the operator must decide while the shard is restored. */
static bool encloses_keys(const struct ary_ownership *owners, size_t i)
{
	const struct ary_ownership_range *ranges = owners->ranges;

	for (size_t j = i + 1;
	     j < owners->count && ary_bytes_start_with(ranges[j].prefix, ranges[i].prefix); j++)
		if (ranges[j].owner < owners->topology->count ||
		    ranges[j].holder < owners->topology->count)
			return true;
	return false;
}

/* Sets range number I aside as lost, or fails. It has no owner and no holder. */
static enum ary_status set_aside(struct ary_ownership *owners, size_t i, bool accepts_loss,
				 struct ary_error *err)
{
	const struct ary_topology *topology = owners->topology;
	struct ary_ownership_range *range = &owners->ranges[i];

	if (!is_lost(topology, range))
		return ary_fail(err, ARY_CONFLICT, "no shard owns '%.*s'; %s", SHOW(range->prefix),
				owners->has_heirs
					? "restore a backup from after its last move, or give the "
					  "restored shard its map with PUT /places"
					: "if its shard has lost its disk, restore it");
	size_t successor = ary_ownership_find_successor(topology, range);
	range->is_lost = true;
	if (accepts_loss && ary_ownership_is_restored(topology->shards[successor]))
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
	const struct ary_topology *topology = owners->topology;

	for (size_t i = 0; i < topology->count; i++) {
		const struct ary_placement_map *map = map_of(topology, i);

		if (topology->shards[i]->map.count == 0 && topology->count > 1)
			return true;
		for (const struct ary_placement *route = map->all; route < map->all + map->count;
		     route++) {
			if (ary_placement_url(route, 0).size == 0 ||
			    ary_topology_find(topology, route) < topology->count)
				continue;
			size_t owner = ary_ownership_find(owners, route->prefix)->owner;
			if (owner == topology->count || owner == i)
				return true;
			/* A backup may name a shard that was emptied and retired since. A route
			 * without an ID may have the old address of its owner. */
			if (!ary_ownership_is_restored(topology->shards[i]) &&
			    (route->store != 0 || topology->notes[owner].given.count == 0))
				return true;
		}
	}
	return false;
}

/* Whether the move of COPY, an entry in the state COPYING, can never end with a takeover. */
static bool is_abandoned(const struct ary_ownership *owners, const struct ary_placement *copy)
{
	const struct ary_topology *topology = owners->topology;
	size_t owner = ary_ownership_find(owners, copy->prefix)->owner;

	if (owner == topology->count)
		return false;
	const struct ary_placement *source =
		ary_placement_map_lookup(map_of(topology, owner), copy->prefix);
	if (!ary_ownership_is_restored(topology->shards[owner]))
		return source->to.size == 0 || source->move != copy->move;
	/* The lost source may have handed over after its backup. Then a complete copy is newer. */
	return copy->copied == 0 || source->move > copy->move ||
	       (source->move == copy->move && source->to.size == 0);
}

bool ary_ownership_is_obsolete(const struct ary_ownership *owners, const struct ary_placement *copy)
{
	const struct ary_topology *topology = owners->topology;

	if (copy->state == ARY_PLACEMENT_COPYING)
		return is_abandoned(owners, copy);
	size_t owner = ary_ownership_find(owners, copy->prefix)->owner;
	/* Only its number proves that the owner has these keys, and not those of an older time. */
	return copy->copied > 0 && owner < topology->count &&
	       ary_topology_owns(topology, topology->shards[owner], copy->prefix) &&
	       ary_placement_map_lookup(&topology->shards[owner]->map, copy->prefix)->move >=
		       copy->move;
}

/* Refuses to give keys to a restored shard, if another shard has a later copy of them. */
static enum ary_status check_copies(const struct ary_ownership *owners, size_t i,
				    struct ary_error *err)
{
	const struct ary_topology *topology = owners->topology;
	const struct ary_placement_map *map = &topology->shards[i]->map;

	for (const struct ary_placement *copy = map->all; copy < map->all + map->count; copy++) {
		size_t owner = ary_ownership_find(owners, copy->prefix)->owner;

		if (copy->state == ARY_PLACEMENT_COPYING && owner < topology->count &&
		    ary_ownership_is_restored(topology->shards[owner]) &&
		    !is_abandoned(owners, copy))
			return ary_fail(
				err, ARY_CONFLICT,
				"%s has a copy that may be newer than the backup; to use it, "
				"PUT {\"%.*s\":{\"state\":\"here\",\"move\":%" PRIu64
				",\"copied\":%" PRIu64 "}} to its /places",
				url_of(topology, i), SHOW(copy->prefix), copy->move, copy->copied);
	}
	return ARY_OK;
}

/* Deals with ranges without an owner, if all shards have told what they own. */
static enum ary_status check_whole(struct ary_ownership *owners, bool accepts_loss,
				   struct ary_error *err)
{
	const struct ary_topology *topology = owners->topology;
	enum ary_status status = ARY_OK;

	for (size_t i = 0; status == ARY_OK && i < owners->count; i++)
		if (owners->ranges[i].owner == topology->count &&
		    owners->ranges[i].holder == topology->count)
			status = set_aside(owners, i, accepts_loss, err);
	for (size_t i = 0; status == ARY_OK && i < topology->count; i++)
		status = check_copies(owners, i, err);
	return status;
}

enum ary_status ary_ownership_decide(const struct ary_topology *topology, bool may_restore,
				     bool accepts_loss, struct ary_ownership *out,
				     struct ary_error *err)
{
	enum ary_status status = ary_ownership_check_ids(topology, err);
	bool has_restored = false;

	for (size_t i = 0; i < topology->count; i++)
		has_restored = has_restored || ary_ownership_is_restored(topology->shards[i]);
	*out = (struct ary_ownership){.topology = topology,
				      .has_heirs = has_restored && may_restore};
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

bool ary_ownership_is_spare(const struct ary_topology *topology, size_t spare)
{
	for (size_t i = 0; i < topology->count; i++) {
		const struct ary_placement_map *map = &topology->shards[i]->map;

		for (size_t j = 0; i != spare && j < map->count; j++)
			if (ary_topology_find(topology, &map->all[j]) == spare)
				return false;
	}
	return ary_ownership_is_idle(topology->shards[spare]);
}

void ary_ownership_print_spare(const struct ary_topology *topology)
{
	for (size_t i = 0; i < topology->count; i++)
		if (ary_ownership_is_spare(topology, i))
			printf("%s can be switched off, once no client uses it: it owns no keys, "
			       "and no owner has a route to it\n",
			       url_of(topology, i));
}
