/* SPDX-License-Identifier: MIT */
#include "app/backup/shard_set.h"

#include <inttypes.h>
#include <stdlib.h>

#include "app/backup/owners.h"
#include "app/backup/source.h"
#include "app/options/console.h"

/* ---- The search ---- */

/* Reads the IDs and the placement map of SHARD. Unlike GET /places, these requests need no more
 * permissions than a backup does, and tell the store ID of a server of any version. */
static enum ary_status identify(void *context, struct ary_shard_client *shard,
				struct ary_error *err)
{
	const struct ary_backup_shard_set *set = context;
	const struct ary_backup_source source = {.config = set->config, .server = &shard->server};
	struct ary_placement_map *map = &shard->map;
	struct ary_change mark;
	enum ary_status status = ary_backup_source_read_mark(&source, &mark, err);

	if (status == ARY_OK)
		status = ary_backup_source_read_map(&source, &shard->text, err);
	if (status == ARY_OK &&
	    ary_placement_is_map(ary_bytes_of(ARY_PLACEMENT_KEY), ary_buf_view(&shard->text)))
		status = ary_placement_map_read(ary_buf_view(&shard->text), map, err);
	if (status != ARY_OK)
		return status;
	/* Those requests have used copies of the endpoint. */
	(void)ary_endpoint_select(&shard->server, NULL);
	/* In a store without shards, a client may have written that key. No token may follow it. */
	if (!mark.elsewhere && ary_backup_owners_check(map, 1, NULL) != ARY_OK) {
		ary_placement_map_free(map);
		*map = (struct ary_placement_map){.count = 0};
	}
	shard->store_id = mark.store;
	shard->id = map->self != 0 ? map->self : mark.store;
	if (map->count == 0 && ary_backup_manifest_find(set->last, shard->id) == NULL)
		return ary_fail(err, ARY_CONFLICT,
				"%.100s has no placement map; was its disk lost?",
				shard->server.url.base);
	return ARY_OK;
}

static bool is_other_store(const struct ary_backup_shard_set *set)
{
	for (size_t i = 0; i < set->last->count; i++) {
		const struct ary_placement route = {.store = set->last->shards[i].id};

		if (ary_topology_find(&set->topology, &route) < set->topology.count)
			return false;
	}
	return set->last->count > 0 && set->topology.count > 0;
}

/* Looks for the shards of the last manifest. The routes to them may be lost with another shard, or
 * by a wrong map. */
static enum ary_status follow_last(struct ary_backup_shard_set *set, struct ary_error *err)
{
	for (size_t i = 0; i < set->last->count; i++) {
		const struct ary_backup_shard *shard = &set->last->shards[i];
		enum ary_status status = ary_address_set_parse((const char *)shard->urls.data,
							       &set->last_addresses[i], err);

		if (status == ARY_NO_MEMORY)
			return status;
		const struct ary_placement route =
			ary_address_set_route(&set->last_addresses[i], shard->id);

		ary_topology_follow_route(&set->topology, &route);
		set->is_incomplete |= ary_topology_find(&set->topology, &route) ==
				      set->topology.count;
	}
	return ARY_OK;
}

static enum ary_status search(struct ary_backup_shard_set *set, struct ary_error *err)
{
	struct ary_topology *topology = &set->topology;
	enum ary_status status =
		ary_topology_add(topology, set->config->server, false, 0, &set->server_error);

	if (status == ARY_OK) {
		const struct ary_placement first =
			ary_address_set_route(&set->given, topology->shards[0]->id);

		set->server_error.status = ARY_OK;
		ary_topology_follow_route(topology, &first);
		ary_topology_follow(topology);
	}
	if (is_other_store(set))
		return ary_fail(err, ARY_CONFLICT,
				"no shard that replies is in " ARY_BACKUP_MANIFEST
				"; to back up another store, use a new folder");
	status = follow_last(set, err);
	if (status == ARY_OK && topology->count == 0)
		return ary_fail(err, ARY_IO, "no shard can be read");
	ary_topology_follow(topology);
	set->is_incomplete |= topology->is_incomplete || set->server_error.status != ARY_OK;
	return status;
}

/* ---- The results ---- */

/* Returns the index of the found shard that answers to ID, or their count. */
static size_t find(const struct ary_backup_shard_set *set, uint64_t id)
{
	const struct ary_backup_manifest *found = &set->found;
	size_t i = 0;

	while (i < found->count && found->shards[i].id != id && found->shards[i].store != id)
		i++;
	return i;
}

static bool has_found(const struct ary_backup_shard_set *set, uint64_t id)
{
	return find(set, id) < set->found.count;
}

/* Sets OUT to the addresses of store I of TOPOLOGY, for the manifest. False: no memory. */
static bool list_addresses(const struct ary_topology *topology, size_t i, struct ary_buf *out)
{
	const struct ary_placement own = ary_shard_route(topology->shards[i]);
	struct ary_address_set addresses = {.count = 0};

	ary_address_set_add_route(&addresses, &own);
	/* --server may be an address that only this host uses, or only one node of a cluster. */
	for (size_t j = 0; i == 0 && j < topology->count; j++) {
		const struct ary_placement_map *map = &topology->shards[j]->map;

		for (size_t k = 0; k < map->count; k++)
			if (map->all[k].at.size > 0 && map->all[k].store == own.store)
				ary_address_set_add_route(&addresses, &map->all[k]);
	}
	char *text = ary_address_set_join(&addresses);
	bool is_listed = ary_buf_append(out, ary_bytes_of(text)) && ary_buf_append_nul(out);

	free(text);
	ary_address_set_release(&addresses);
	return is_listed;
}

/* Adds store I of the topology to SET, or notes a conflict if another store stands for its
 * shard. */
static enum ary_status add_store(struct ary_backup_shard_set *set, size_t i, struct ary_error *err)
{
	const struct ary_shard_client *store = set->topology.shards[i];
	size_t index = find(set, store->id);
	struct ary_backup_shard *shard = &set->found.shards[index];

	if (index < set->found.count) {
		set->may_be_stale[index] = true;
		(void)ary_fail(&set->conflict, ARY_CONFLICT,
			       "%.100s and %.100s are two stores for shard %" PRIu64
			       "; stop the one that is an old copy or a test restore",
			       set->servers[index]->url.base, store->server.url.base, shard->id);
		return ARY_OK;
	}
	set->found.count++;
	*shard = (struct ary_backup_shard){.id = store->id, .store = store->store_id};
	set->servers[index] = &store->server;
	set->maps[index] = store->map;
	return list_addresses(&set->topology, i, &shard->urls)
		       ? ARY_OK
		       : ary_fail(err, ARY_NO_MEMORY, "no memory for the shards");
}

/* Notes a conflict if ROUTE leads to a silent shard of the last manifest, but a shard that the
 * manifest lacks owns the prefix. After `places --replace`, a successor has another shard ID. */
static void check_route(struct ary_backup_shard_set *set, const struct ary_placement *route)
{
	if (route->state != ARY_PLACEMENT_AWAY || has_found(set, route->store) ||
	    ary_backup_manifest_find(set->last, route->store) == NULL)
		return;
	for (size_t i = 0; i < set->found.count; i++) {
		const struct ary_placement *own =
			ary_placement_map_find(&set->maps[i], route->prefix);

		if ((own != NULL && own->state != ARY_PLACEMENT_HERE) ||
		    ary_backup_manifest_find(set->last, set->found.shards[i].id) != NULL)
			continue;
		set->may_be_stale[i] = true;
		(void)ary_fail(
			&set->conflict, ARY_CONFLICT,
			"%.100s may be a stale store: a route gives its keys to shard %" PRIu64
			". Stop it, or if it is the right one, run 'aryavarth places --repair'",
			set->servers[i]->url.base, route->store);
	}
}

enum ary_status ary_backup_shard_set_find(struct ary_backup_shard_set *set, struct ary_error *err)
{
	enum ary_status status = ary_address_set_parse(set->config->server, &set->given, err);

	if (status != ARY_OK)
		return status;
	ary_server_url_default_token(set->given.urls, set->config->token);
	set->topology = (struct ary_topology){
		.config = set->config,
		.is_thorough = true,
		.credentials = set->given.urls,
		.identify = identify,
		.context = set,
	};
	status = search(set, err);
	for (size_t i = 0; status == ARY_OK && i < set->topology.count; i++)
		status = add_store(set, i, err);
	for (size_t i = 0; i < set->found.count; i++)
		for (size_t j = 0; j < set->maps[i].count; j++)
			check_route(set, &set->maps[i].all[j]);
	return status;
}

void ary_backup_shard_set_report(const struct ary_backup_shard_set *set, bool all)
{
	if (set->server_error.status != ARY_OK)
		ary_warn("%s", set->server_error.text);
	if (!all)
		return;
	ary_topology_report_silent(&set->topology);
	for (size_t i = 0; i < set->last->count; i++) {
		const struct ary_placement route =
			ary_address_set_route(&set->last_addresses[i], set->last->shards[i].id);

		if (ary_topology_find(&set->topology, &route) == set->topology.count)
			(void)ary_topology_report_route(&set->topology, &route);
	}
}

void ary_backup_shard_set_release(struct ary_backup_shard_set *set)
{
	ary_topology_close(&set->topology);
	ary_backup_manifest_release(&set->found);
	ary_address_set_release(&set->given);
	for (size_t i = 0; i < set->last->count; i++)
		ary_address_set_release(&set->last_addresses[i]);
}
