/* SPDX-License-Identifier: MIT */
#include "app/shards/fan_out.h"

#include "app/options/console.h"

bool ary_fan_out_is_needed(const struct ary_config *config, struct ary_bytes prefix)
{
	struct ary_shard_client shard;
	struct ary_error err;
	bool has_route, is_unknown = false;

	if (!config->on_server ||
	    ary_shard_open(config, config->server, NULL, &shard, &err) != ARY_OK)
		return false;
	has_route = !ary_shard_owns(&shard, prefix);
	for (size_t i = 0; i < shard.map.count; i++) {
		has_route = has_route || (shard.map.all[i].at.size > 0 &&
					  ary_placement_is_inside(&shard.map.all[i], prefix));
		is_unknown = is_unknown || shard.map.all[i].state == ARY_PLACEMENT_UNKNOWN;
	}
	ary_shard_close(&shard);
	return has_route && !is_unknown;
}

/* Whether one of the first COUNT shards of TOPOLOGY has a placement for exactly PREFIX. */
static bool is_listed(const struct ary_topology *topology, size_t count, struct ary_bytes prefix)
{
	for (size_t i = 0; i < count; i++) {
		const struct ary_placement *placement =
			ary_shard_lookup(topology->shards[i], prefix);

		if (placement != NULL && placement->prefix.size == prefix.size)
			return true;
	}
	return false;
}

bool ary_fan_out_each_owner(const struct ary_topology *topology, struct ary_bytes prefix,
			    ary_fan_out_visit visit, void *context)
{
	bool goes_on = visit(context, ary_topology_owner(topology, prefix), prefix);

	for (size_t i = 0; goes_on && i < topology->count; i++) {
		const struct ary_placement_map *map = &topology->shards[i]->map;

		for (size_t k = 0; goes_on && k < map->count; k++) {
			struct ary_bytes inner = map->all[k].prefix;

			if (ary_placement_is_inside(&map->all[k], prefix) &&
			    !is_listed(topology, i, inner))
				goes_on =
					visit(context, ary_topology_owner(topology, inner), inner);
		}
	}
	return goes_on;
}

size_t ary_fan_out_index(const struct ary_topology *topology, const struct ary_shard_client *shard)
{
	size_t i = 0;

	while (i < topology->count && topology->shards[i] != shard)
		i++;
	return i;
}

/* Until the search ends, each of `shards` has the index that it has in the topology. */
static bool note_owner(void *context, struct ary_shard_client *owner, struct ary_bytes prefix)
{
	struct ary_fan_out *owners = context;

	if (owner != NULL) {
		owners->shards[ary_fan_out_index(&owners->topology, owner)] = owner;
		return true;
	}
	ary_warn("the keys below '%.*s' are left out, because their owner is not known; see "
		 "'aryavarth places'",
		 (int)prefix.size, (const char *)prefix.data);
	owners->lacks_owner = true;
	return true;
}

enum ary_exit ary_fan_out_open(const struct ary_config *config, struct ary_fan_out *out)
{
	memset(out, 0, sizeof(*out));
	ary_topology_run(config, config->server, &out->topology);
	if (out->topology.count == 0)
		return ARY_EXIT_STORE;
	(void)ary_fan_out_each_owner(&out->topology, ary_bytes_of(config->prefix), note_owner, out);
	for (size_t i = 0; i < out->topology.count; i++)
		if (out->shards[i] != NULL)
			out->shards[out->count++] = out->shards[i];
	return out->lacks_owner ? ARY_EXIT_MISS : ARY_EXIT_OK;
}

void ary_fan_out_close(struct ary_fan_out *owners)
{
	ary_topology_close(&owners->topology);
}
