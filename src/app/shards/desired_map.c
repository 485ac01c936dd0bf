/* SPDX-License-Identifier: MIT */
#include "app/shards/desired_map.h"

#include <string.h>

#include "base/alloc.h"
#include "base/number.h"

bool ary_desired_map_is_same_route(const struct ary_placement *a, const struct ary_placement *b)
{
	return a->state == b->state && a->store == b->store && ary_bytes_equal(a->at, b->at) &&
	       ary_bytes_equal(a->also, b->also);
}

/* ---- Addresses ---- */

/* Adds URL to LIST, as far as it fits into a route. */
static void add_address(struct ary_address_set *list, const char *url)
{
	if (list->count < ARY_PLACEMENT_URLS_MAX && strlen(url) <= ARY_PLACEMENT_URL_BYTES_MAX)
		ary_address_set_add_base(list, url);
}

static void add_list(struct ary_address_set *list, const struct ary_address_set *more)
{
	for (size_t i = 0; i < more->count; i++)
		add_address(list, more->urls[i].base);
}

enum {
	ANSWERING = 1U << ARY_TOPOLOGY_NAMED,
	NOT_FOREIGN = ANSWERING | 1U << ARY_TOPOLOGY_SILENT,
	ANY = NOT_FOREIGN | 1U << ARY_TOPOLOGY_FOREIGN,
};

/* Adds the addresses that MAP has for shard number I, if their replies are among REPLIES. */
static void add_routes(const struct ary_topology *topology, const struct ary_placement_map *map,
		       size_t i, unsigned replies, struct ary_address_set *list)
{
	for (size_t j = 0; j < map->count; j++) {
		const struct ary_placement *route = &map->all[j];
		struct ary_bytes url;

		if (!ary_topology_names(topology, route, i))
			continue;
		for (size_t k = 0; (url = ary_placement_url(route, k)).size > 0; k++)
			if ((replies & 1U << ary_topology_reply_at(topology, route, url)) != 0)
				add_address(list, (const char *)url.data);
	}
}

void ary_desired_map_collect_addresses(const struct ary_topology *topology, size_t i,
				       struct ary_address_set *out)
{
	/* An address that answers comes first, because older servers use only the first. */
	for (size_t j = 0; j < topology->count; j++)
		add_routes(topology, &topology->shards[j]->map, i, ANSWERING, out);
	for (size_t j = 0; j < topology->count; j++)
		add_routes(topology, &topology->shards[j]->map, i, NOT_FOREIGN, out);
	for (size_t j = 0; out->count == 0 && j < topology->count; j++)
		add_routes(topology, &topology->notes[j].backup, i, ANSWERING, out);
	/* --server comes last: an address such as 127.0.0.1 may work only for this command. */
	if (out->count == 0)
		add_list(out, &topology->shards[i]->server.addresses);
}

static bool is_readdressed(const struct ary_desired_map_request *request, size_t i)
{
	return !request->keeps_addresses && request->owners->topology->notes[i].given.count > 0;
}

/* Returns the route to shard number I. The addresses that the shard of REQUEST has for it stay
 * first, so the route does not depend on where the discovery began. */
static struct ary_placement route_to(const struct ary_desired_map_request *request,
				     struct ary_desired_map *desired, size_t i)
{
	const struct ary_topology *topology = request->owners->topology;
	struct ary_address_set *list = &desired->addresses[i];

	if (list->count == 0) {
		if (!is_readdressed(request, i))
			add_routes(topology, &topology->shards[request->shard]->map, i, ANY, list);
		add_list(list, &topology->notes[i].given);
		if (!is_readdressed(request, i))
			ary_desired_map_collect_addresses(topology, i, list);
	}
	return ary_address_set_route(list, topology->shards[i]->id);
}

/* ---- Entries ---- */

/* Returns the shard to which RANGE shall be routed. OLD is its route so far. `count` of the
 * topology: OLD stays. */
static size_t choose_shard(const struct ary_desired_map_request *request,
			   const struct ary_ownership_range *range, const struct ary_placement *old)
{
	const struct ary_topology *topology = request->owners->topology;
	size_t named = ary_topology_find(topology, old), chosen = range->owner;
	bool is_forced = request->forced_prefix != NULL &&
			 ary_bytes_start_with(range->prefix, ary_bytes_of(request->forced_prefix));

	/* A route to a silent shard may be the only sign that the owner is an old copy. But a shard
	 * that owns nothing is in no route, so it has missed the repairs since it was emptied. */
	if (named == topology->count && !is_forced &&
	    !ary_ownership_is_empty(topology->shards[request->shard]) &&
	    topology->notes[request->shard].given.count == 0 &&
	    (chosen == topology->count || old->store != 0 ||
	     topology->notes[chosen].given.count == 0))
		return named;
	if (chosen == topology->count || request->is_unreachable[chosen])
		chosen = named;
	if (chosen == topology->count || chosen == request->shard ||
	    topology->shards[chosen]->map.count == 0 ||
	    (request->is_unreachable[chosen] && is_readdressed(request, chosen)))
		return topology->count;
	return chosen;
}

/* Returns the state and the route that a serving shard shall have for RANGE. */
static struct ary_placement desired_entry(const struct ary_desired_map_request *request,
					  struct ary_desired_map *desired,
					  const struct ary_ownership_range *range)
{
	const struct ary_topology *topology = request->owners->topology;
	const struct ary_placement *old =
		ary_shard_lookup(topology->shards[request->shard], range->prefix);

	if (old == NULL || old->state == ARY_PLACEMENT_HERE)
		return (struct ary_placement){.state = ARY_PLACEMENT_HERE};
	size_t chosen = choose_shard(request, range, old);
	if (chosen < topology->count)
		return route_to(request, desired, chosen);
	return (struct ary_placement){.state = old->state,
				      .at = old->at,
				      .also = old->also,
				      .store = old->store};
}

/* Returns the entry that a restored shard shall have for RANGE. */
static struct ary_placement desired_restored(const struct ary_desired_map_request *request,
					     struct ary_desired_map *desired,
					     const struct ary_ownership_range *range)
{
	const struct ary_topology *topology = request->owners->topology;
	const struct ary_placement *old =
		ary_placement_map_find(&topology->notes[request->shard].backup, range->prefix);
	size_t other = range->owner < topology->count ? range->owner : range->holder;
	struct ary_placement entry = {.state = ARY_PLACEMENT_HERE};

	if (other != request->shard)
		entry = route_to(request, desired,
				 other < topology->count ? other : request->shard);

	/* --take-back at the holder needs a target that does not know that move. */
	if (old != NULL && range->owner < topology->count) {
		entry.move = old->move;
		entry.since = old->since;
		entry.claimed = old->claimed;
	}
	if (range->is_lost && other == request->shard)
		entry.move = entry.since = entry.claimed =
			ary_ownership_next_move(topology, range->prefix);
	/* A move number hides the keys that the backup has, and lets the repair remove them. */
	if (entry.state == ARY_PLACEMENT_AWAY)
		entry.move = ary_max_u64(entry.move, 1);
	return entry;
}

/* Whether PREFIX is that of a moving entry of MAP, or lies inside one. */
static bool is_in_move(const struct ary_placement_map *map, struct ary_bytes prefix)
{
	for (size_t i = 0; i < map->count; i++)
		if (ary_placement_is_moving(&map->all[i]) &&
		    ary_bytes_start_with(prefix, map->all[i].prefix))
			return true;
	return false;
}

static void add_range(const struct ary_desired_map_request *request,
		      struct ary_desired_map *desired, const struct ary_ownership_range *range)
{
	const struct ary_shard_client *shard = request->owners->topology->shards[request->shard];
	const struct ary_placement *exact =
		ary_placement_map_find_exact(&shard->map, range->prefix);
	const struct ary_placement *outer = ary_placement_map_find(&desired->map, range->prefix);
	struct ary_placement entry;

	if (ary_ownership_is_restored(shard)) {
		entry = desired_restored(request, desired, range);
	} else if (is_in_move(&shard->map, range->prefix)) {
		if (exact == NULL)
			return;
		entry = *exact;
	} else {
		entry = desired_entry(request, desired, range);
		/* Keys without an entry are HERE. An entry for "" stays, because of its numbers. */
		if (outer != NULL ? ary_desired_map_is_same_route(outer, &entry)
				  : entry.state == ARY_PLACEMENT_HERE &&
					    (exact == NULL || range->prefix.size > 0))
			return;
	}
	entry.prefix = range->prefix;
	desired->map.all[desired->map.count++] = entry;
}

enum ary_status ary_desired_map_make(const struct ary_desired_map_request *request,
				     struct ary_desired_map *out, struct ary_error *err)
{
	const struct ary_ownership *owners = request->owners;

	*out = (struct ary_desired_map){
		.map.all = ary_try_alloc(owners->count * sizeof(*out->map.all)),
	};
	if (out->map.all == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a placement map");
	for (size_t i = 0; i < owners->count; i++)
		add_range(request, out, &owners->ranges[i]);
	/* A shard with an empty map would look like one that has lost its disk. */
	if (out->map.count == 0)
		out->map.all[out->map.count++] =
			(struct ary_placement){.prefix = ary_bytes_of(""),
					       .state = ARY_PLACEMENT_HERE};
	return ARY_OK;
}

void ary_desired_map_release(struct ary_desired_map *desired)
{
	ary_placement_map_free(&desired->map);
	for (size_t i = 0; i < ARY_TOPOLOGY_SHARDS_MAX; i++)
		ary_address_set_release(&desired->addresses[i]);
}
