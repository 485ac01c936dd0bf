/* SPDX-License-Identifier: MIT */
/* The placement map of sharding: says which shard owns the keys with each prefix. A "placement" is
 * the entry for one prefix. A migration (`move` in the JSON) gives a prefix to another shard. The
 * map is stored as the value of ARY_PLACEMENT_KEY:
 *
 *     {"photos/":{"state":"away","at":"http://b1:8080","also":["http://b2:8080"],"store":85,
 *                 "move":900,"self":17}}
 *
 * Every member of the map is a prefix. So the fields of the whole map, such as `self`, stand
 * in its first placement. Readers ignore unknown fields.
 *
 * Threads: any. Limits: ARY_PLACEMENT_COUNT_MAX placements, whose prefixes must be text. */
#ifndef ARY_LOG_PLACEMENT_MAP_H
#define ARY_LOG_PLACEMENT_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

/* The key that holds the placement map. Each shard has its own value of this key, even if the key
 * begins with a prefix that another shard owns. */
#define ARY_PLACEMENT_KEY "aryavarth:places"
/* The placement map of a store that is about to get its first placement. */
#define ARY_PLACEMENT_MAP_EMPTY "{}"
/* The placement map of a store that does not know which keys it owns. */
#define ARY_PLACEMENT_MAP_UNKNOWN "{\"\":{\"state\":\"unknown\"}}"
/* The `backup` of such a map from the beginning to the end of `aryavarth restore`. */
#define ARY_PLACEMENT_INCOMPLETE "{}"

enum {
	ARY_PLACEMENT_COUNT_MAX = 1000,
	ARY_PLACEMENT_URL_BYTES_MAX = 255,
	ARY_PLACEMENT_URLS_MAX = 9, /* of one shard: `at` or `to`, and `also` */
};

enum ary_placement_state {
	ARY_PLACEMENT_HERE,    /* this shard owns the prefix */
	ARY_PLACEMENT_COPYING, /* the shard `at` owns the prefix, and is migrating it here */
	ARY_PLACEMENT_AWAY,    /* the shard `at` owns the prefix */
	/* the store is sharded but has lost its placement map. Requests for keys get a 503 with the
	 * problem `place-unknown` */
	ARY_PLACEMENT_UNKNOWN,
};

struct ary_placement {
	struct ary_bytes prefix;
	enum ary_placement_state state;
	/* COPYING, AWAY: the owner's URL, without a trailing slash. A NUL follows it, which `size`
	 * does not count. Otherwise empty */
	struct ary_bytes at;
	/* Only in state HERE: the URL of the shard that the prefix is migrating to, stored like
	 * `at`. Empty if no migration is under way. */
	struct ary_bytes to;
	/* More URLs of the shard that `at` or `to` names, each followed by a NUL, which `size`
	 * counts. Read them with ary_placement_url. */
	struct ary_bytes also;
	uint64_t store; /* the shard ID of the shard that `at` or `to` names; 0: unknown */
	uint64_t move;	/* the id of the last migration of the prefix; 0: there was none */
	/* Progress of a migration, as a seq of the source shard.
	 * - COPYING: this shard has copied all changes up to this seq.
	 * - AWAY: the new owner had copied up to this seq at the handover, and the old data is
	 *   still here. 0: the old data is gone or being removed. */
	uint64_t copied;
	/* Only in the step that hands the prefix over: the timeline of `copied`. 0: not stated. */
	uint64_t timeline;
	/* the seq at which this shard became the owner of the prefix. It has no history of these
	 * keys before that seq. 0: it always owned them */
	uint64_t since;
	uint64_t claimed; /* the seq at which the last migration to this shard began; 0: unknown */
};

/* Returns URL number I of the other shard that PLACEMENT names: first `at` or `to`, then those of
 * `also`. A NUL follows it. Empty: there is none. */
struct ary_bytes ary_placement_url(const struct ary_placement *placement, size_t i);

/* Whether A and B name the same other shard: by its shard ID if both have one, else by `at`. */
bool ary_placement_have_same_shard(const struct ary_placement *a, const struct ary_placement *b);

/* Whether PLACEMENT is in a migration that has begun and not ended, or still has its old copy. */
static inline bool ary_placement_is_moving(const struct ary_placement *placement)
{
	return placement->state == ARY_PLACEMENT_COPYING || placement->to.size > 0 ||
	       placement->copied > 0;
}

/* Whether PLACEMENT covers a strict subset of the keys that begin with PREFIX. */
static inline bool ary_placement_is_inside(const struct ary_placement *placement,
					   struct ary_bytes prefix)
{
	return placement->prefix.size > prefix.size &&
	       ary_bytes_start_with(placement->prefix, prefix);
}

/* Whether the local keys of PLACEMENT are only a by-product of a migration: the target's incomplete
 * or cancelled copy, or the source's old copy once it cannot be taken back. */
static inline bool ary_placement_is_hidden(const struct ary_placement *placement)
{
	/* A placement that an operator has added by hand has neither `move` nor `claimed`. It must
	 * not hide the local keys: if the owner's URL in it is wrong, a backup of this shard is the
	 * only way to reach them. */
	bool is_old_copy = placement->state == ARY_PLACEMENT_AWAY && placement->copied == 0 &&
			   (placement->move > 0 || placement->claimed > placement->since);

	return placement->state == ARY_PLACEMENT_COPYING || is_old_copy;
}

/* All placements, sorted by prefix. All zero: there are none. */
struct ary_placement_map {
	struct ary_placement *all; /* owned */
	size_t count;
	/* The shard ID: the store ID that this shard had when it first stored a map. A restore
	 * keeps it, although the new store has another store ID. 0: unknown. */
	uint64_t self;
	/* In a restored shard whose placement is UNKNOWN: the map of its backup, as JSON text.
	 * Otherwise empty. */
	struct ary_bytes backup;
	/* When each prefix came to this shard, as the JSON text of a map with only `since`
	 * (store/placement/takeovers.c). May be empty. */
	struct ary_bytes takeovers;
	struct ary_buf text; /* private: owns the strings that the placements borrow */
};

/* Whether MAP is that of a shard whose restore has begun, and not ended. */
static inline bool ary_placement_map_is_incomplete(const struct ary_placement_map *map)
{
	return ary_bytes_equal(map->backup, ary_bytes_of(ARY_PLACEMENT_INCOMPLETE));
}

/* Appends MAP to OUT, as JSON. MAP may be unsorted, and needs no `text`. False: no memory. */
ARY_MUST_CHECK bool ary_placement_map_write(const struct ary_placement_map *map,
					    struct ary_buf *out);

/* Appends to OUT the map of a shard that was restored from a backup with the map BACKUP: all owners
 * are unknown. False: no memory. */
ARY_MUST_CHECK bool ary_placement_map_write_unknown(const struct ary_placement_map *backup,
						    struct ary_buf *out);

/* Parses TEXT as a placement map. CORRUPT if it is malformed; ERR says why. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placement_map_read(struct ary_bytes text,
						      struct ary_placement_map *out,
						      struct ary_error *err);

void ary_placement_map_free(struct ary_placement_map *map);

/* Longest prefix match: returns the placement of KEY, borrowed from MAP. NULL: no prefix matches,
 * so this shard owns KEY. */
const struct ary_placement *ary_placement_map_find(const struct ary_placement_map *map,
						   struct ary_bytes key);

/* As ary_placement_map_find, but never NULL: a key that no prefix matches is HERE. */
const struct ary_placement *ary_placement_map_lookup(const struct ary_placement_map *map,
						     struct ary_bytes key);

/* Iterates over the placements that are inside PREFIX (ary_placement_is_inside), in order. PREVIOUS
 * is the last result, or NULL. Returns the next one, borrowed from MAP, or NULL. */
const struct ary_placement *ary_placement_map_next_inside(const struct ary_placement_map *map,
							  struct ary_bytes prefix,
							  const struct ary_placement *previous);

/* Returns the placement of exactly PREFIX, borrowed from MAP, or NULL. */
const struct ary_placement *ary_placement_map_find_exact(const struct ary_placement_map *map,
							 struct ary_bytes prefix);

/* Whether KEY is ARY_PLACEMENT_KEY and VALUE is a valid, non-empty placement map. In a store that
 * is not sharded, that key may hold user data. */
bool ary_placement_is_map(struct ary_bytes key, struct ary_bytes value);

/* A request to change the placement map: one step of a migration. It is passed to ary_store_submit
 * as part of a Set of ARY_PLACEMENT_KEY, with `durability` ALWAYS. That write fails with CONFLICT
 * if the step is not possible now. If the failed write's `seq` is not 0, the target shard's copy is
 * behind: keys with the prefix have changed up to that seq. */
struct ary_placement_step {
	struct ary_placement placement; /* the requested new state (ARCHITECTURE.md, "Sharding") */
	/* The step as JSON text, with `count` placements; borrowed. Normally `count` must be 1, and
	 * only `placement` is used. A repair (a write with `if_match`) has the whole map here, and
	 * so has a step that restores a lost map. */
	struct ary_bytes all;
	size_t count;
	/* the step's JSON text, parsed as a map; `placement` borrows from it */
	struct ary_placement_map map;
};

/* Parses TEXT as a migration step. *OUT borrows TEXT until *OUT is released. Fails as
 * ary_placement_map_read does, and with CORRUPT if TEXT names no prefix. */
ARY_MUST_CHECK enum ary_status ary_placement_step_read(struct ary_bytes text,
						       struct ary_placement_step *out,
						       struct ary_error *err);

/* Frees STEP, which must come from ary_placement_step_read or be all zero. */
void ary_placement_step_release(struct ary_placement_step *step);

#endif
