/* SPDX-License-Identifier: MIT */
/* The output of `places --json`. It is printed at the end, so that no warning falls into it.
 *
 * Threads: one. */
#ifndef ARY_APP_COMMANDS_PLACEMENT_JSON_H
#define ARY_APP_COMMANDS_PLACEMENT_JSON_H

#include "app/command.h"
#include "app/shards/topology.h"

/* The caller zeroes this. */
struct ary_placement_json {
	struct ary_buf prefixes;
	struct ary_buf shards;
	bool lacks_memory;
};

/* Adds PREFIX and its OWNER. KEYS is NULL if the number of keys is unknown. */
void ary_placement_json_add_prefix(struct ary_placement_json *json, struct ary_bytes prefix,
				   const struct ary_shard_client *owner, const uint64_t *keys);

/* Adds shard number I of TOPOLOGY, and asks it for its free disk space. BYTES is NULL if its size
 * is unknown. */
void ary_placement_json_add_shard(struct ary_placement_json *json,
				  const struct ary_topology *topology, size_t i,
				  const uint64_t *bytes, bool is_spare);

/* Prints and releases JSON. IS_FINE: the checks have found no problem. Returns the exit status. */
enum ary_exit ary_placement_json_finish(struct ary_placement_json *json, bool is_fine);

#endif
