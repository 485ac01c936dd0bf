/* SPDX-License-Identifier: MIT */
/* The placement state of a store, for the files of this folder. */
#ifndef ARY_STORE_PLACEMENT_PLACEMENT_PRIVATE_H
#define ARY_STORE_PLACEMENT_PLACEMENT_PRIVATE_H

#include "base/number.h"
#include "store/placement/write_guard.h"

/* The two printf arguments for "%.*s" that show TEXT, a prefix or URL, cut to 80 bytes. */
#define ARY_PLACEMENT_SHOW(text) (int)ary_min_u64((text).size, 80), (const char *)(text).data

/* The state of one placement that is only in memory, mostly for the commit thread. */
struct ary_placement_note {
	struct ary_buf range_end; /* exclusive end of the prefix's key range; constant */
	/* if this shard owns the prefix: an upper bound of the seq of its last change */
	uint64_t changed_seq;
	uint64_t blocked_ns; /* if owned here: writes are refused until this time; or 0 */
};

struct ary_placements {
	atomic_size_t refs;
	struct ary_placement_map map;	    /* constant */
	struct ary_placement_map takeovers; /* constant: `map.takeovers`, parsed */
	uint64_t seq; /* constant: of the Set that has stored the map; 0: there is none */
	struct ary_placement_note *notes; /* one for each placement; owned */
	/* constant: the ranges of all keys, ascending; at least one; owned */
	struct ary_placement_range *ranges;
	size_t range_count;
	uint64_t latest_since; /* constant: the highest `since` of all placements */
	bool has_unknown;      /* constant: a placement has the state UNKNOWN */
};

/* The sharding state of a store; see write_guard.h. */
struct ary_placements_state {
	_Atomic bool exist; /* `table` has at least one placement */
	/* guards `table`; only the commit thread may read it without the lock */
	struct ary_mutex lock;
	/* the current placement map; holds a reference. NULL: sharding is off */
	struct ary_placements *table;
	/* Only the commit thread uses the fields below. `next` and `candidate` each hold a
	 * reference. */
	/* the table as it will be after the current group commit; NULL if the group has no
	 * migration step */
	struct ary_placements *next;
	/* the placement map as it would be after the migration step that is being checked */
	struct ary_placements *candidate;
	struct ary_buf text;	/* the encoded placement map of `candidate` */
	struct ary_error error; /* why sharding could not be turned on */
};

/* Makes TABLE the current placement table of STORE. Takes the caller's reference. */
void ary_placements_install(struct ary_store *store, struct ary_placements *table);

/* Returns the highest `since` of the placements that give this shard keys with PREFIX. */
uint64_t ary_placements_since(const struct ary_placements *table, struct ary_bytes prefix);

/* Whether FIRST, the first migration step of an unsharded store, may turn on sharding. If not, ERR
 * says why, usually with CONFLICT. */
bool ary_placements_may_enable(struct ary_store *store, const struct ary_placement *first,
			       struct ary_error *err);

/* ---- Exemptions (exemptions.c) ---- */

/* Whether the further placements of STEP are valid exemptions in TABLE. */
bool ary_placements_may_exempt(const struct ary_placements *table,
			       const struct ary_placement_step *step);

/* Whether STEP exempts the keys of PLACEMENT. */
bool ary_placements_is_exempt(const struct ary_placement_step *step,
			      const struct ary_placement *placement);

/* Writes to OUT the placements that TABLE lacks to keep the exempt prefixes of STEP on this shard.
 * Returns their number, which is below that of STEP's placements. */
size_t ary_placements_pin_exempt(const struct ary_placements *table,
				 const struct ary_placement_step *step, struct ary_placement *out);

/* ---- Whole maps ---- */

/* Checks that a repair may replace the map OLD by WANTED. CONFLICT if not. */
ARY_MUST_CHECK enum ary_status ary_placements_check_repair(const struct ary_placement_map *old,
							   const struct ary_placement_map *wanted,
							   struct ary_error *err);

/* Appends to OUT the `takeovers` for the map after a repair of TABLE. False: no memory. */
ARY_MUST_CHECK bool ary_placements_encode_takeovers(const struct ary_placements *table,
						    struct ary_buf *out);

/* Appends to OUT the map after a repair of TABLE, for the shard with the ID SELF. False: no
 * memory. */
ARY_MUST_CHECK bool ary_placements_encode_repair(const struct ary_placements *table,
						 const struct ary_placement_map *wanted,
						 uint64_t self, struct ary_buf *out);

/* Appends to OUT the map after WRITE, a step that marks all owners as unknown. OLD is the map
 * before it. False: no memory. */
ARY_MUST_CHECK bool ary_placements_encode_unknown(const struct ary_placement_map *old,
						  const struct ary_write *write,
						  struct ary_buf *out);

/* Checks WRITE, a step that gives the restored STORE its whole map. May make WRITE cause a seq
 * jump. CONFLICT if the map disowns keys of STORE by oversight. INVALID, UNPLACED, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placements_check_load(struct ary_store *store,
							 struct ary_write *write,
							 struct ary_error *err);

#endif
