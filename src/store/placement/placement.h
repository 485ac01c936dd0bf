/* SPDX-License-Identifier: MIT */
/* Where keys live: in this store, or in another one that has a URL.
 *
 * A *place* is a prefix, and says who owns the keys that begin with it. If several prefixes fit a
 * key, the longest one counts. Keys without a place live here. All places of a store are in one
 * ordinary value, with the key ARY_PLACEMENT_KEY. The commit thread decides each write by them.
 *
 * A table of places never changes. If a place changes, the store gets another table. So whoever
 * holds a table sees one moment, for example while it makes a page of a list:
 *
 *     struct ary_placements *places = ary_placements_hold(store);
 *     const struct ary_placement *place = ary_placements_find(places, key);
 *     if (place->state != ARY_PLACEMENT_HERE) ... `place->at` is valid until the release ...
 *     ary_placements_release(places);
 *
 * A check on arrival is only a shortcut, because the key may move before the request is done. A
 * write that comes too late gets the status MOVING from the commit thread. A read must look at the
 * place again after it has read the value, in a new table (ary_placements_check).
 *
 * Threads: any. ary_placements_hold takes a short lock, unless the store has no places. */
#ifndef ARY_STORE_PLACEMENT_PLACEMENT_H
#define ARY_STORE_PLACEMENT_PLACEMENT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "log/placement_map.h"

/* For operators whose store does not know which keys it owns. */
#define ARY_PLACEMENT_HINT \
	"this shard was restored, and does not know which keys it owns; send PUT /places to " \
	"its own address"

struct ary_store;

/* A table of places. */
struct ary_placements;

/* Whether STORE has any place. Almost all stores have none, and then this is all they pay for:
 * one load. */
bool ary_placements_exist(const struct ary_store *store);

/* Returns the present table of STORE, to be released by ary_placements_release. NULL: the store has
 * no places. All functions below take NULL as a table without places. */
struct ary_placements *ary_placements_hold(struct ary_store *store);
void ary_placements_release(struct ary_placements *table);

/* Returns the place of KEY, never NULL. It borrows until TABLE is released. */
const struct ary_placement *ary_placements_find(const struct ary_placements *table,
						struct ary_bytes key);

/* Whether KEY lives in STORE now: OK, MOVING or UNPLACED. For reads, after they have looked up the
 * value. */
enum ary_status ary_placements_check(struct ary_store *store, struct ary_bytes key);

/* Whether STORE knows the owner of every key. */
bool ary_placements_are_known(struct ary_store *store);

/* Whether all keys that begin with PREFIX live in the same store. Then ary_placements_find(PREFIX)
 * says in which. Otherwise a list, a count or a removal of PREFIX reaches another place. */
bool ary_placements_have_one_owner(const struct ary_placements *table, struct ary_bytes prefix);

/* Whether all keys that begin with PREFIX live in this store. */
bool ary_placements_are_local(const struct ary_placements *table, struct ary_bytes prefix);

/* Returns the latest `since` of the keys that begin with PREFIX and live here. */
uint64_t ary_placements_since(const struct ary_placements *table, struct ary_bytes prefix);

/* Whether KEY, if STORE has it, is in a copy that no reader may see: one whose move is not complete
 * or was given up, or an old one that is being removed. An old copy that can still be taken back is
 * not hidden, because a backup must have the keys while nobody owns them. */
bool ary_placements_is_hidden(struct ary_store *store, struct ary_bytes key);

/* Whether a feed of PREFIX that has read up to READ may have skipped hidden keys that STORE took
 * over with a seq above AFTER, and up to UPTO. */
bool ary_placements_were_missed(struct ary_store *store, struct ary_bytes prefix, uint64_t read,
				uint64_t after, uint64_t upto);

/* Neighbours in the order of keys that live in the same store. */
struct ary_placement_range {
	const struct ary_placement *placement; /* of the first of them */
	struct ary_bytes first;		       /* from here on; empty: from the first key */
	struct ary_bytes end; /* all of them are before this; empty: up to the last key */
};

/* Finds the range that has KEY. With IS_BEFORE, the one that has the keys right before KEY instead;
 * an empty KEY then stands for the end of all keys. So a list that begins at a key ends at the
 * `end` of its range, and goes on there. One in reverse ends at `first`, and goes on with the range
 * before that. OUT borrows until TABLE is released. */
void ary_placements_range(const struct ary_placements *table, struct ary_bytes key, bool is_before,
			  struct ary_placement_range *out);

/* Returns place number I in the order of their prefixes; NULL: there are not so many. It borrows
 * until TABLE is released. */
const struct ary_placement *ary_placements_at(const struct ary_placements *table, size_t i);

#endif
