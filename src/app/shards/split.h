/* SPDX-License-Identifier: MIT */
/* Splits the change lines of an import by the shards that own their keys. Each shard's lines go
 * to its *spool*, a temporary file, as a body for POST /changes. The caller sends and clears the
 * spools from time to time.
 *
 * - The Part lines of a large value wait for their Set, which has the key.
 * - A Reset goes to each shard that owns keys with its prefix, and so does the next Mark.
 * - A Reset after other changes is refused, unless a Reset at the start of the input covers it. The
 *   servers could not tell the keys of earlier requests from those of other clients.
 * - The feed of one shard lacks the keys of the others, and has a removal for each key that has
 *   moved away. So such a feed may delete keys only in the first shard of the topology, and not if
 *   it is from another of its shards. Only the Mark tells, so the removals of a feed wait for it.
 *
 * Threads: one. Memory: the write buffers of the spools, and 32 bytes for each waiting Part. */
#ifndef ARY_APP_SHARDS_SPLIT_H
#define ARY_APP_SHARDS_SPLIT_H

#include "app/client/temp_file.h"
#include "app/shards/topology.h"
#include "base/prefix_set.h"
#include "change/change.h"

struct ary_split_spool {
	struct ary_temp_file lines; /* `size` is 0 if there are none */
	bool has_condition;	    /* a line has `if_seq` */
	/* Private. */
	struct ary_temp_file numbers; /* for each of `lines`, its number in the input */
	bool is_open;
	bool has_change; /* `lines` has a Set or a removal */
	bool has_reset;	 /* `lines` has a Reset that no Mark follows yet */
	uint64_t seq;	 /* of the last of `lines` that has one */
};

struct ary_split_part;

/* The caller sets `topology`, which has a shard, and `is_finite`, and zeroes the other fields. */
struct ary_split {
	const struct ary_topology *topology;
	bool is_finite; /* the input ends, so even the first shard's removals can wait for a Mark */
	/* In the order of the topology's shards. One more has the keys without a known owner. */
	struct ary_split_spool spools[ARY_TOPOLOGY_SHARDS_MAX + 1];
	/* Private. */
	struct ary_temp_file waiting; /* Part lines; open if `part_capacity` is not 0 */
	struct ary_split_part *parts;
	size_t part_count;
	size_t part_capacity;
	struct ary_prefixes mirrored; /* of the Resets at the start of the input */
	bool has_begun;		      /* a line other than a Reset has come */
	bool is_in_snapshot;	      /* a Reset has come, and no Mark since */
	bool is_of_shard;	      /* the input is known to be from one shard of several */
	/* Since the last Mark, a feed has had a removal that is not for the first shard. */
	bool has_foreign_removal;
	bool has_removal; /* the same, for any shard */
};

/* Adds LINE, which ends with its only newline. CHANGE is its decoded form, and NUMBER its place in
 * the input. Fails with INVALID if LINE is refused, and like ary_temp_file_append. */
ARY_MUST_CHECK enum ary_status ary_split_add(struct ary_split *split,
					     const struct ary_change *change, struct ary_bytes line,
					     uint64_t number, struct ary_error *err);

/* Whether the spools may be sent before more lines are added. Otherwise they wait for a Mark. */
static inline bool ary_split_is_whole(const struct ary_split *split)
{
	return !split->is_in_snapshot && !split->has_foreign_removal &&
	       !(split->is_finite && split->has_removal);
}

/* Call this at the end of the input. Fails with INVALID if lines need a Mark that has not come. */
ARY_MUST_CHECK enum ary_status ary_split_end(const struct ary_split *split, struct ary_error *err);

/* Returns the number in the input of the line LINE of SPOOL, counted from 1. 0: unknown. */
uint64_t ary_split_number(struct ary_split_spool *spool, uint64_t line);

/* Empties SPOOL. Fails with IO. */
ARY_MUST_CHECK enum ary_status ary_split_clear(struct ary_split_spool *spool,
					       struct ary_error *err);

void ary_split_release(struct ary_split *split);

#endif
