/* SPDX-License-Identifier: MIT */
#include "app/shards/install.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/options/console.h"
#include "app/shards/requests.h"

static struct ary_shard_client *shard_of(const struct ary_install *install)
{
	return install->request.owners->topology->shards[install->request.shard];
}

/* ---- Writing ---- */

static bool is_same_map(const struct ary_placement_map *a, const struct ary_placement_map *b)
{
	for (size_t i = 0; a->count == b->count && i < a->count; i++)
		if (!ary_bytes_equal(a->all[i].prefix, b->all[i].prefix) ||
		    !ary_desired_map_is_same_route(&a->all[i], &b->all[i]))
			return false;
	return a->count == b->count;
}

/* The repair write: compare-and-swap of the whole map. */
static enum ary_status put_map(struct ary_install *install, const struct ary_placement_map *map,
			       struct ary_error *err)
{
	struct ary_shard_client *shard = shard_of(install);
	struct ary_buf body = {.size = 0};
	char if_match[40];
	struct ary_transfer_request request = {
		.method = ARY_PUT,
		.path = "/places",
		.type = ary_bytes_of("application/json"),
		/* A store whose map is unreadable has no revision for it. */
		.fields = {install->revision > 0 ? if_match : NULL},
	};
	enum ary_status status = ary_fail(err, ARY_NO_MEMORY, "no memory for a request");

	snprintf(if_match, sizeof(if_match), "If-Match: \"%" PRIu64 "\"", install->revision);
	if (ary_placement_map_write(map, &body)) {
		request.body = ary_buf_view(&body);
		status = ary_transfer_run(&shard->transfer, &shard->server, &request, err);
		/* After a lost reply, the next read tells whether the write has arrived. */
		install->is_outdated = shard->transfer.status == 412 || status == ARY_UNCERTAIN;
	}
	ary_buf_release(&body);
	if (status == ARY_OK) {
		install->revision = ary_transfer_etag(&shard->transfer);
		install->has_written = true;
	}
	return status;
}

/* For a server that would take a whole map for a step: corrects the routes one by one, inner
 * prefixes first. Such a server drops no entry, and stores only `at`. */
static enum ary_status put_routes(struct ary_install *install, const struct ary_placement_map *now,
				  const struct ary_placement_map *wanted, struct ary_error *err)
{
	const struct ary_ownership *owners = install->request.owners;
	struct ary_shard_client *shard = shard_of(install);
	enum ary_status status = ARY_OK;

	for (size_t i = owners->count; status == ARY_OK && i-- > 0;) {
		struct ary_bytes prefix = owners->ranges[i].prefix;
		const struct ary_placement *route = ary_placement_map_find(wanted, prefix);
		bool is_there = ary_placement_map_find_exact(&shard->map, prefix) != NULL ||
				ary_placement_map_find_exact(now, prefix) != NULL;
		uint64_t seq;

		if (route == NULL || route->state != ARY_PLACEMENT_AWAY ||
		    (is_there ? ary_bytes_equal(route->at, ary_placement_map_find(now, prefix)->at)
			      : route->prefix.size < prefix.size))
			continue;
		const struct ary_placement step = {.prefix = prefix,
						   .state = ARY_PLACEMENT_AWAY,
						   .at = route->at,
						   .also = route->also,
						   .store = route->store};
		status = ary_shard_step(shard, &step, &seq, err);
		install->has_written = install->has_written || status == ARY_OK;
	}
	return status;
}

/* Changes the shard's map from NOW to WANTED. */
static enum ary_status write_map(struct ary_install *install, const struct ary_placement_map *now,
				 const struct ary_placement_map *wanted, struct ary_error *err)
{
	const struct ary_shard_client *shard = shard_of(install);

	if (!shard->knows_ids)
		return put_routes(install, now, wanted, err);
	/* Any write adds `self`, by which routes find the shard after a restore. */
	if (is_same_map(now, wanted) && (shard->map.self != 0 || install->has_written))
		return ARY_OK;
	return put_map(install, wanted, err);
}

/* ---- Left-over keys ---- */

/* Whether all keys with the prefix of entry I of MAP are left over, and from the same move. */
static bool is_left_over(const struct ary_placement_map *map, size_t i)
{
	const struct ary_placement *outer = &map->all[i];

	for (; i < map->count && ary_bytes_start_with(map->all[i].prefix, outer->prefix); i++)
		if (map->all[i].state != ARY_PLACEMENT_AWAY || map->all[i].copied > 0 ||
		    map->all[i].move != outer->move)
			return false;
	return outer->move > 0;
}

/* Removes the hidden keys that an interrupted move or a restore has left under an entry. Once the
 * entry is dropped, nothing else would. The keys do no harm, so a failure only warns. */
static void remove_left_overs(const struct ary_install *install,
			      const struct ary_placement_map *wanted)
{
	const struct ary_ownership *owners = install->request.owners;
	struct ary_shard_client *shard = shard_of(install);
	const struct ary_placement_map *map = &shard->map;
	struct ary_error err;

	for (size_t i = 0; i < map->count; i++) {
		const struct ary_placement *entry = &map->all[i];
		bool is_dropped = shard->knows_ids &&
				  ary_placement_map_find_exact(wanted, entry->prefix) == NULL;

		if (!is_left_over(map, i) ||
		    ary_ownership_find(owners, entry->prefix)->owner == owners->topology->count ||
		    (!is_dropped && !install->is_thorough))
			continue;
		enum ary_status status =
			ary_shards_remove_copy(shard, entry->prefix, entry->move, &err);
		/* MOVING: a later move has the prefix, and removes the keys itself. */
		if (status != ARY_OK && status != ARY_MOVING)
			ary_warn("%s; old keys of '%s' may stay there, hidden", err.text,
				 (const char *)entry->prefix.data);
	}
}

/* ---- Probing ---- */

/* Whether the shard reaches the owner of RANGE by ROUTE. Warns if not. */
static bool reaches(const struct ary_install *install, const struct ary_ownership_range *range,
		    const struct ary_placement *route)
{
	const struct ary_topology *topology = install->request.owners->topology;
	const struct ary_shard_client *owner = topology->shards[range->owner];
	struct ary_error err;
	enum ary_status status =
		ary_shards_probe(shard_of(install), range->prefix, route, owner, &err);

	/* After move --force, the shards may have different tokens. */
	if (status == ARY_OK ||
	    (status == ARY_DENIED && topology->config->force && topology->config->to != NULL))
		return true;
	ary_warn("%s; requests for '%s' keep their route there, which may take an extra proxy "
		 "hop. If the owner has another address, use places --set %" PRIu64 " URL",
		 err.text, (const char *)range->prefix.data, owner->id);
	return false;
}

/* Probes one route of WANTED to each owner, and notes which owners the shard cannot reach. */
static void probe_routes(struct ary_install *install, const struct ary_placement_map *wanted)
{
	const struct ary_ownership *owners = install->request.owners;
	const struct ary_topology *topology = owners->topology;
	bool is_probed[ARY_TOPOLOGY_SHARDS_MAX] = {false};

	for (const struct ary_ownership_range *range = owners->ranges;
	     range < owners->ranges + owners->count; range++) {
		const struct ary_placement *route = ary_placement_map_find(wanted, range->prefix);
		const struct ary_placement *old =
			ary_shard_lookup(shard_of(install), range->prefix);

		if (route == NULL || route->state != ARY_PLACEMENT_AWAY ||
		    range->owner == topology->count || is_probed[range->owner] ||
		    ary_topology_find(topology, route) != range->owner ||
		    (!install->is_thorough && ary_bytes_equal(old->at, route->at) &&
		     ary_topology_find(topology, old) == range->owner))
			continue;
		is_probed[range->owner] = true;
		if (!reaches(install, range, route))
			install->has_bad_route = install->request.is_unreachable[range->owner] =
				true;
	}
}

/* ---- All steps ---- */

/* Takes back those routes of WRITTEN that do not work. */
static enum ary_status roll_back(struct ary_install *install,
				 const struct ary_placement_map *written, struct ary_error *err)
{
	struct ary_desired_map desired;
	enum ary_status status = ary_desired_map_make(&install->request, &desired, err);

	if (status == ARY_OK)
		status = write_map(install, written, &desired.map, err);
	/* The next attempt could not restore the old routes. */
	install->is_outdated = false;
	ary_desired_map_release(&desired);
	return status;
}

static enum ary_status install_map(struct ary_install *install,
				   const struct ary_placement_map *wanted, struct ary_error *err)
{
	struct ary_shard_client *shard = shard_of(install);

	if (ary_ownership_is_restored(shard))
		return put_map(install, wanted, err);
	remove_left_overs(install, wanted);
	enum ary_status status = write_map(install, &shard->map, wanted, err);
	if (status != ARY_OK)
		return status;
	probe_routes(install, wanted);
	return install->has_bad_route ? roll_back(install, wanted, err) : ARY_OK;
}

enum ary_status ary_install_run(struct ary_install *install, struct ary_error *err)
{
	struct ary_desired_map desired;
	enum ary_status status = ary_desired_map_make(&install->request, &desired, err);

	install->revision = shard_of(install)->revision;
	if (status == ARY_OK)
		status = install_map(install, &desired.map, err);
	ary_desired_map_release(&desired);
	return status;
}
