/* SPDX-License-Identifier: MIT */
/* Route repair: gives each shard a direct route to the owner of each prefix, and tells a restored
 * shard which keys it owns. Routes are hints, so a repair may run, and die, at any moment.
 *
 *     struct ary_repair repair = {.config = config};
 *
 *     ary_repair_add(&repair, "http://b1:8080,http://b2:8080", 0);
 *     bool is_done = ary_repair_run(&repair, config->running_server);
 *
 * A repair reads all placement maps twice, and replaces each by a compare-and-swap. It also
 * removes the copies of moves that are over. If a shard cannot use a new route, the repair takes
 * that route back. Moving prefixes and silent shards are left alone. Each move ends with a
 * repair.
 *
 * Threads: one. Limits: those of a topology. */
#ifndef ARY_APP_SHARDS_REPAIR_H
#define ARY_APP_SHARDS_REPAIR_H

#include "app/shards/topology.h"

/* The caller sets `config`, perhaps one of the flags, and zeroes the rest. Nothing is released. */
struct ary_repair {
	const struct ary_config *config;
	/* For the end of a move: waits only briefly for a shard, prints nothing but warnings, and
	 * leaves a restored shard alone. `config` is that of the move: with `force`, the routes
	 * of its prefix lead to its target, even if they have named a silent shard. */
	bool is_best_effort;
	/* The operator accepts losses: the owners that reply replace silent shards in all routes,
	 * and lost prefixes get an owner without their keys. */
	bool accepts_loss;
	struct {
		const char *urls;
		uint64_t old_id;
	} given[ARY_TOPOLOGY_SHARDS_MAX]; /* private */
	size_t given_count;
};

/* Tells REPAIR that a shard has the addresses URLS (one or several, borrowed until the repair has
 * run). The shard takes part even if no route names it. In all routes to it, URLS replace the old
 * addresses; with `is_best_effort`, they are added. Unless OLD_ID is 0, routes that name the shard
 * ID OLD_ID mean this shard, too. At most ARY_TOPOLOGY_SHARDS_MAX calls. */
void ary_repair_add(struct ary_repair *repair, const char *urls, uint64_t old_id);

/* Finds the shards, beginning with those of ary_repair_add and the one at URL (which may be
 * NULL), and repairs the routes of all. Says on standard output what it has changed, and on
 * standard error what it could not repair. Returns whether everything is repaired. */
bool ary_repair_run(const struct ary_repair *repair, const char *url);

#endif
