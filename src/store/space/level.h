/* SPDX-License-Identifier: MIT */
/* The policy for disk space: one level says how short it is, and one table says what may yield at
 * each level. Pure functions. */
#ifndef ARY_STORE_SPACE_LEVEL_H
#define ARY_STORE_SPACE_LEVEL_H

#include <stdbool.h>
#include <stdint.h>

enum ary_space_level {
	ARY_SPACE_AMPLE,   /* a write fits, and leaves its reserve */
	ARY_SPACE_TIGHT,   /* it fits once old history has yielded */
	ARY_SPACE_STALLED, /* it must wait for merges */
	ARY_SPACE_FULL,	   /* values are refused */
};

/* After a refusal, the level stays FULL for this long, unless a value is stored. */
enum { ARY_SPACE_FULL_MS = 1000 };

struct ary_space_reclaimable {
	uint64_t at_once_bytes; /* by removing files */
	uint64_t merge_bytes;	/* by merges */
};

/* Returns the level for a write that needs LACKING_BYTES more than is free. REFUSED_MS is the time
 * since the last refusal. */
enum ary_space_level ary_space_level_of(uint64_t lacking_bytes,
					struct ary_space_reclaimable reclaimable,
					enum ary_space_level previous, uint64_t refused_ms);

/* What takes disk space, and is not a current value. */
enum ary_space_extra {
	ARY_SPACE_KEY_INDEXES,
	ARY_SPACE_TOMBSTONES, /* that are retained for watchers */
	ARY_SPACE_SPARED_LOG, /* for the nodes that lag */
	ARY_SPACE_PINNED_LOG, /* replaced segments that slow readers hold (retired.h) */
	ARY_SPACE_HISTORY,
	ARY_SPACE_EXTRAS,
};

/* Whether EXTRA yields at LEVEL. IS_NEEDED: writes lack its space, and then fit. */
bool ary_space_yields(enum ary_space_level level, enum ary_space_extra extra, bool is_needed);

#endif
