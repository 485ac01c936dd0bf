/* SPDX-License-Identifier: MIT */
/* The pending writes of a group commit: writes that are accepted, but not in the index yet.
 *
 * Threads: the commit thread's. */
#ifndef ARY_STORE_COMMIT_PENDING_H
#define ARY_STORE_COMMIT_PENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "index/index.h"
#include "store/store.h"

/* An accepted write of the group, with the seq and location that its record will have. */
struct ary_pending {
	struct ary_write *write;
	uint64_t seq;
	struct ary_location location;
	struct ary_instant expiry; /* of the value; its store time is 0 if the write sets no TTL */
	bool replaced;		   /* the key had a value before */
};

struct ary_group;

/* Makes an empty group with room for WRITES_MAX writes. Returns owned. NULL: no memory. */
ARY_MUST_CHECK struct ary_group *ary_group_create(size_t writes_max);

/* Frees GROUP (NULL is fine). */
void ary_group_destroy(struct ary_group *group);

bool ary_group_is_empty(const struct ary_group *group);

/* Empties GROUP for the next commit. */
void ary_group_clear(struct ary_group *group);

/* Returns the group's latest write of KEY, borrowed until ary_group_clear, or NULL. HASH is the
 * hash of KEY, as in a write's `key_hash`. */
const struct ary_pending *ary_group_find(const struct ary_group *group, struct ary_bytes key,
					 uint64_t hash);

/* Adds PENDING (copied). There must be room for it. */
void ary_group_add(struct ary_group *group, const struct ary_pending *pending);

/* Removes all writes but the first COUNT. */
void ary_group_truncate(struct ary_group *group, size_t count);

#endif
