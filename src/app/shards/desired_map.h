/* SPDX-License-Identifier: MIT */
/* The placement map that a repair wants one shard to have. Computing it sends no request.
 *
 * Threads: one. */
#ifndef ARY_APP_SHARDS_DESIRED_MAP_H
#define ARY_APP_SHARDS_DESIRED_MAP_H

#include "app/shards/ownership.h"

/* What a desired map is made from. Shards are indexes into the topology. */
struct ary_desired_map_request {
	const struct ary_ownership *owners;
	size_t shard;
	bool keeps_addresses; /* given addresses are added to the old ones, and replace none */
	/* The operator vouches for the owners of this prefix: they also replace a silent shard in a
	 * route. NULL: for none. */
	const char *forced_prefix;
	bool is_unreachable[ARY_TOPOLOGY_SHARDS_MAX]; /* `shard` gets no new route to these */
};

struct ary_desired_map {
	struct ary_placement_map map; /* borrows from the topology's maps, and `addresses` */
	struct ary_address_set addresses[ARY_TOPOLOGY_SHARDS_MAX]; /* private: of each shard */
};

/* Fills OUT with direct routes, and with no entry that its enclosing one makes needless. Moving
 * entries stay. A restored shard gets the numbers of its backup, and an entry for each range.
 * Release OUT in any case. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_desired_map_make(const struct ary_desired_map_request *request,
						    struct ary_desired_map *out,
						    struct ary_error *err);

void ary_desired_map_release(struct ary_desired_map *desired);

/* Appends to OUT the addresses that any route of TOPOLOGY has for shard number I. If there are
 * none, appends those at which the discovery has found the shard. */
void ary_desired_map_collect_addresses(const struct ary_topology *topology, size_t i,
				       struct ary_address_set *out);

/* Whether A and B have the same state and the same route. */
bool ary_desired_map_is_same_route(const struct ary_placement *a, const struct ary_placement *b);

#endif
