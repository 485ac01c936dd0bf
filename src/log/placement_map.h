/* SPDX-License-Identifier: MIT */
/* Where the keys below a prefix live, as the value of ARY_PLACEMENT_KEY says it:
 *
 *     {"photos/":{"state":"here","to":"http://b.example:8080","move":900}}
 *
 * Threads: any. Limits: ARY_PLACEMENT_COUNT_MAX places, with prefixes that are text. */
#ifndef ARY_LOG_PLACEMENT_MAP_H
#define ARY_LOG_PLACEMENT_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

/* The key of the value that has all places. It always lives here, also if a place fits it. */
#define ARY_PLACEMENT_KEY "aryavarth:places"
/* Its value in a store that is about to get its first place. */
#define ARY_PLACEMENT_MAP_EMPTY "{}"
/* Its value in a store that does not know which keys it owns. */
#define ARY_PLACEMENT_MAP_UNKNOWN "{\"\":{\"state\":\"unknown\"}}"

enum { ARY_PLACEMENT_COUNT_MAX = 1000, ARY_PLACEMENT_URL_BYTES_MAX = 255 };

enum ary_placement_state {
	ARY_PLACEMENT_HERE,    /* this store owns the prefix */
	ARY_PLACEMENT_COPYING, /* the store `at` owns it, and this one gets a copy for a move */
	ARY_PLACEMENT_AWAY,    /* the store `at` owns it */
	/* nobody knows: the store had places, and lacks their value. All keys get 503
	 * `place-unknown` */
	ARY_PLACEMENT_UNKNOWN,
};

struct ary_placement {
	struct ary_bytes prefix;
	enum ary_placement_state state;
	struct ary_bytes at; /* COPYING, AWAY: a URL without a slash at its end, terminated by a
			      * zero byte that does not count. Otherwise empty */
	struct ary_bytes to; /* HERE: the same, of the store to which a move has begun; or empty */
	uint64_t move;	     /* the number of the last move; 0: there was none */
	uint64_t copied;     /* COPYING: the copy has all changes up to this seq of the owner. AWAY:
			      * the same, and the old copy is still here; 0: it is not, or goes */
	uint64_t since;	     /* the seq with which this store took the keys over; 0: it always had
			      * them. It knows nothing of their earlier values */
	uint64_t claimed;    /* the seq that began the last copy into this store; 0: not known */
};

/* Whether PLACEMENT is about a part of the keys that begin with PREFIX. */
static inline bool ary_placement_is_inside(const struct ary_placement *placement,
					   struct ary_bytes prefix)
{
	return placement->prefix.size > prefix.size &&
	       ary_bytes_start_with(placement->prefix, prefix);
}

/* Places in the order of their prefixes. All zero: there are none. */
struct ary_placement_map {
	struct ary_placement *all; /* owned */
	size_t count;
	struct ary_buf text; /* private: what the places borrow */
};

/* Appends the value that has COUNT places to OUT. False: no memory. */
ARY_MUST_CHECK bool ary_placement_map_write(const struct ary_placement *placements, size_t count,
					    struct ary_buf *out);

/* Reads TEXT, such a value. CORRUPT: it is none, and the text of ERR says why. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_placement_map_read(struct ary_bytes text,
						      struct ary_placement_map *out,
						      struct ary_error *err);

void ary_placement_map_free(struct ary_placement_map *map);

/* Returns the place whose prefix is the longest that KEY begins with, borrowed from MAP. NULL:
 * there is none, so KEY lives here. */
const struct ary_placement *ary_placement_map_find(const struct ary_placement_map *map,
						   struct ary_bytes key);

/* Whether KEY with VALUE is the record of a store that has places, and no ordinary value. */
bool ary_placement_is_map(struct ary_bytes key, struct ary_bytes value);

/* A change of the places. ary_store_submit gets it as a Set of ARY_PLACEMENT_KEY, with `durability`
 * ALWAYS. It can fail with CONFLICT: the step is not possible now. If the `seq` of the write is not
 * 0 then, the prefix has changed up to that one, and the copy lacks that. */
struct ary_placement_step {
	struct ary_placement placement; /* a step of a move, as docs/PLACES.md lists them */
	/* If the places are unknown, this is the new value, with COUNT places. Otherwise COUNT must
	 * be 1, and only `placement` counts. Borrowed. */
	struct ary_bytes all;
	size_t count;
	struct ary_placement_map map; /* all places of a step that was read; `placement` borrows */
};

/* Reads the step that TEXT (borrowed until the release) asks for. As ary_placement_map_read;
 * CORRUPT also if it names no prefix. */
ARY_MUST_CHECK enum ary_status ary_placement_step_read(struct ary_bytes text,
						       struct ary_placement_step *out,
						       struct ary_error *err);

/* STEP was read, or is all zero. */
void ary_placement_step_release(struct ary_placement_step *step);

#endif
