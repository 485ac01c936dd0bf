/* SPDX-License-Identifier: MIT */
/* Decides from a topology which shard owns which keys, and which keys a restored shard gets back.
 *
 * Threads: one. */
#ifndef ARY_APP_SHARDS_OWNERSHIP_H
#define ARY_APP_SHARDS_OWNERSHIP_H

#include "app/shards/topology.h"

/* What follows a lost prefix in a message. */
#define ARY_OWNERSHIP_LOST \
	"is lost: no shard owns it, and no restored backup has it. Restore a later backup, or " \
	"go on without its keys by places --repair --force"

/* The advice for a prefix with two owners. */
#define ARY_OWNERSHIP_RESOLVE \
	"choose one with places PREFIX --winner URL --save FILE --server LOSER"

/* The keys that begin with a prefix of some placement map, and with no longer one. Shards are
 * indexes into the topology; its `count` stands for none. */
struct ary_ownership_range {
	struct ary_bytes prefix;
	size_t owner;
	size_t holder; /* if there is no owner: the shard that has the old copy of a handover */
	/* No shard has these keys, because they came to a lost shard after its backup. A restored
	 * shard routes them to itself, so requests fail until the operator accepts the loss. */
	bool is_lost;
};

/* Borrows from the maps of a topology, until they are read again. */
struct ary_ownership {
	const struct ary_topology *topology;
	struct ary_ownership_range *ranges; /* owned; sorted, so the first has the prefix "" */
	size_t count;
	bool has_heirs; /* restored shards are among the owners, with the keys that they get */
};

/* Fills OUT. Gives keys to restored shards only if MAY_RESTORE, and if no shard that might own them
 * is silent. Release OUT in any case. Fails with NO_MEMORY, or with CONFLICT if two stores have one
 * shard ID, or if keys have two owners, or certainly none and cannot be set aside as lost. If
 * ACCEPTS_LOSS, a restored shard also gets the lost ranges. */
ARY_MUST_CHECK enum ary_status ary_ownership_decide(const struct ary_topology *topology,
						    bool may_restore, bool accepts_loss,
						    struct ary_ownership *out,
						    struct ary_error *err);

void ary_ownership_release(struct ary_ownership *owners);

/* Returns the range of PREFIX, which a map of the topology must have. */
const struct ary_ownership_range *ary_ownership_find(const struct ary_ownership *owners,
						     struct ary_bytes prefix);

/* Returns the shard that shall own the lost RANGE. Two repairs choose the same. `count` of the
 * topology: no shard is restored, or routes RANGE to itself. */
size_t ary_ownership_find_successor(const struct ary_topology *topology,
				    const struct ary_ownership_range *range);

/* Returns a move number above all that the maps of TOPOLOGY have for PREFIX. */
uint64_t ary_ownership_next_move(const struct ary_topology *topology, struct ary_bytes prefix);

/* Fails with CONFLICT if two stores of TOPOLOGY answer to one shard ID. */
ARY_MUST_CHECK enum ary_status ary_ownership_check_ids(const struct ary_topology *topology,
						       struct ary_error *err);

/* Whether the entry COPY has keys for a move that is over: a target's copy that will never be taken
 * over, or a source's old copy after the takeover. */
bool ary_ownership_is_obsolete(const struct ary_ownership *owners,
			       const struct ary_placement *copy);

/* Whether SHARD was restored, and does not know which keys it owns. */
bool ary_ownership_is_restored(const struct ary_shard_client *shard);

/* Whether SHARD has a placement map by which it owns no key. */
bool ary_ownership_is_empty(const struct ary_shard_client *shard);

/* Whether SHARD is empty, and takes part in no move. */
bool ary_ownership_is_idle(const struct ary_shard_client *shard);

/* Says on standard output which shards of TOPOLOGY can be switched off. Call this only if all
 * shards have replied, and each key has one owner. */
void ary_ownership_print_spare(const struct ary_topology *topology);

/* Whether ary_ownership_print_spare would name shard number SPARE. */
bool ary_ownership_is_spare(const struct ary_topology *topology, size_t spare);

#endif
