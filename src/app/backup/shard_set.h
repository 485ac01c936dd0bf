/* SPDX-License-Identifier: MIT */
/* The shards that a backup must save: the one at --server, those that routes name, and those of the
 * last manifest. So the search goes on if the first shard is down. It asks each address of a shard
 * once, because the old hosts of a restored shard may be back.
 *
 * Threads: one. Limits: ARY_TOPOLOGY_SHARDS_MAX shards. */
#ifndef ARY_APP_BACKUP_SHARD_SET_H
#define ARY_APP_BACKUP_SHARD_SET_H

#include "app/backup/manifest.h"

/* The caller sets the first two fields, and zeroes the others. */
struct ary_backup_shard_set {
	const struct ary_config *config;
	const struct ary_backup_manifest *last; /* borrowed; empty: there is none */
	/* Results. The shards have their IDs and `urls`. The arrays have the same order, and borrow
	 * from `topology`. */
	struct ary_backup_manifest found;
	const struct ary_endpoint *servers[ARY_TOPOLOGY_SHARDS_MAX];
	struct ary_placement_map maps[ARY_TOPOLOGY_SHARDS_MAX];
	bool is_incomplete; /* --server, or a shard that should exist, has not replied */
	/* The store may be stale, as another one stands for its shard. It must not be saved. */
	bool may_be_stale[ARY_TOPOLOGY_SHARDS_MAX];
	struct ary_error conflict; /* why, for one of those stores; `status` OK: there is none */
	/* Private. */
	struct ary_topology topology;
	struct ary_address_set given; /* --server, for its credentials */
	struct ary_address_set
		last_addresses[ARY_TOPOLOGY_SHARDS_MAX]; /* of the shards of `last` */
	struct ary_error server_error; /* why --server has not replied; `status` OK: it has */
};

/* Fills SET, and prints nothing: a shard that does not reply matters only if it owns keys. Release
 * SET in any case. CONFLICT if the shard at --server and those that it names are all unknown to the
 * last manifest. IO if it finds no shard. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_backup_shard_set_find(struct ary_backup_shard_set *set,
							 struct ary_error *err);

/* Says on standard error why --server has not replied. With ALL, also why other shards have not. */
void ary_backup_shard_set_report(const struct ary_backup_shard_set *set, bool all);

void ary_backup_shard_set_release(struct ary_backup_shard_set *set);

#endif
