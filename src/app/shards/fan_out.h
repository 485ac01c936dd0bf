/* SPDX-License-Identifier: MIT */
/* Fan-out: which shards own the keys that a data command works on. Threads: one. */
#ifndef ARY_APP_SHARDS_FAN_OUT_H
#define ARY_APP_SHARDS_FAN_OUT_H

#include "app/command.h"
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

/* The shards that own keys with a command's --prefix. The caller allocates this. */
struct ary_fan_out {
	struct ary_topology topology;
	/* borrowed from `topology`, and in its order */
	struct ary_shard_client *shards[ARY_TOPOLOGY_SHARDS_MAX];
	size_t count;
	bool lacks_owner; /* some keys have no known owner */
};

/* Finds the owners of CONFIG's --prefix, beginning at its server, and prints what fails. Returns
 * ARY_EXIT_MISS if `lacks_owner`, and ARY_EXIT_STORE if no shard has replied. Always close OUT. */
enum ary_exit ary_fan_out_open(const struct ary_config *config, struct ary_fan_out *out);
void ary_fan_out_close(struct ary_fan_out *owners);

/* Returns the exit code of a command that has asked only the store of CONFIG, with the result CODE.
 * LACKS_SHARDS: the command was meant for all shards, and has warned that the token could not find
 * the others. */
static inline enum ary_exit ary_fan_out_judge(const struct ary_config *config, enum ary_exit code,
					      bool lacks_shards)
{
	return code == ARY_EXIT_OK && config->on_server && lacks_shards ? ARY_EXIT_MISS : code;
}

#endif
