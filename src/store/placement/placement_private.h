/* SPDX-License-Identifier: MIT */
/* The placement state of a store, for the files of this folder. */
#ifndef ARY_STORE_PLACEMENT_PLACEMENT_PRIVATE_H
#define ARY_STORE_PLACEMENT_PLACEMENT_PRIVATE_H

#include "store/placement/write_guard.h"

/* What the commit thread knows of a place, and what is not stored. */
struct ary_placement_note {
	struct ary_buf range_end; /* see ary_bytes_prefix_end; constant */
	uint64_t changed_seq;	  /* HERE: no change below the prefix has a higher seq */
	uint64_t blocked_ns;	  /* HERE: writes are refused until this time; 0: they are not */
};

struct ary_placements {
	atomic_size_t refs;
	struct ary_placement_map map;	  /* constant */
	struct ary_placement_note *notes; /* of each place; owned */
};

/* Where keys live; see write_guard.h. */
struct ary_placements_state {
	_Atomic bool exist;	      /* there is a place */
	struct ary_mutex lock;	      /* held while `table` is changed, and while others read it */
	struct ary_placements *table; /* held; NULL: the store never had places */
	/* The commit thread's own: */
	struct ary_placements *next; /* after the steps in the group; held. NULL: it has none */
	struct ary_placements *candidate; /* for the step that is being decided; held */
	struct ary_buf text;		  /* the value of that step */
	struct ary_error error;		  /* why the store still has no table */
};

/* Makes TABLE (taken) the table of STORE. */
void ary_placements_install(struct ary_store *store, struct ary_placements *table);

/* Whether FIRST, the first step in a store without places, can make it one with places. CONFLICT:
 * the text says why not. */
bool ary_placements_may_enable(struct ary_store *store, const struct ary_placement *first,
			       struct ary_error *err);

#endif
