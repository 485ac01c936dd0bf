/* SPDX-License-Identifier: MIT */
/* Fan-out: which shards own the keys that a data command works on. Threads: one. */
#ifndef ARY_APP_SHARDS_FAN_OUT_H
#define ARY_APP_SHARDS_FAN_OUT_H

#include "app/shards/topology.h"

/* Whether the server of CONFIG routes keys with PREFIX to other shards. False, without a message,
 * if its placement map cannot be read: the token may lack the permission `stats`. False also for a
 * restored shard that does not know which keys it owns. */
bool ary_fan_out_is_needed(const struct ary_config *config, struct ary_bytes prefix);

/* Gets the shard OWNER of PREFIX, apart from longer prefixes. OWNER is NULL if no shard that has
 * replied owns PREFIX, or if several claim it. Returns false to stop. */
typedef bool (*ary_fan_out_visit)(void *context, struct ary_shard_client *owner,
				  struct ary_bytes prefix);

/* Calls VISIT for PREFIX, and for each longer prefix of a placement below it. Returns false if
 * VISIT does. */
bool ary_fan_out_each_owner(const struct ary_topology *topology, struct ary_bytes prefix,
			    ary_fan_out_visit visit, void *context);

/* Returns the index of SHARD in TOPOLOGY, or `count` of TOPOLOGY if SHARD is NULL. */
size_t ary_fan_out_index(const struct ary_topology *topology, const struct ary_shard_client *shard);

#endif
