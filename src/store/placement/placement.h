/* SPDX-License-Identifier: MIT */
/* Where keys live: in this store, or in another one that has a URL.
 *
 * A *place* is a prefix, and says who owns the keys that begin with it. If several prefixes fit a
 * key, the longest one counts. Keys without a place live here. All places of a store are in one
 * ordinary value, with the key ARY_PLACES_KEY. The commit thread decides each write by them.
 *
 * A table of places never changes. If a place changes, the store gets another table. So whoever
 * holds a table sees one moment, for example while it makes a page of a list:
 *
 *     struct ary_places *places = ary_places_hold(store);
 *     const struct ary_place *place = ary_places_find(places, key);
 *     if (place->state != ARY_PLACE_HERE) ... `place->at` is valid until the release ...
 *     ary_places_release(places);
 *
 * A check on arrival is only a shortcut, because the key may move before the request is done. A
 * write that comes too late gets the status MOVING from the commit thread. A read must look at the
 * place again after it has read the value, in a new table (ary_places_check).
 *
 * Threads: any. ary_places_hold takes a short lock, unless the store has no places. */
#ifndef ARY_STORE_PLACEMENT_PLACEMENT_H
#define ARY_STORE_PLACEMENT_PLACEMENT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "log/placement_map.h"

/* For operators whose store does not know which keys it owns. */
#define ARY_PLACES_HINT \
	"this shard was restored, and does not know which keys it owns; send PUT /places to " \
	"its own address"

struct ary_store;

/* A table of places. */
struct ary_places;

/* Whether STORE has any place. Almost all stores have none, and then this is all they pay for:
 * one load. */
bool ary_places_exist(const struct ary_store *store);

/* Returns the present table of STORE, to be released by ary_places_release. NULL: the store has no
 * places. All functions below take NULL as a table without places. */
struct ary_places *ary_places_hold(struct ary_store *store);
void ary_places_release(struct ary_places *places);

/* Returns the place of KEY, never NULL. It borrows until PLACES is released. */
const struct ary_place *ary_places_find(const struct ary_places *places, struct ary_bytes key);

/* Whether KEY lives in STORE now: OK, MOVING or UNPLACED. For reads, after they have looked up the
 * value. */
enum ary_status ary_places_check(struct ary_store *store, struct ary_bytes key);

/* Whether STORE knows the owner of every key. */
bool ary_places_are_known(struct ary_store *store);

/* Whether all keys that begin with PREFIX live in the same store. Then ary_places_find(PREFIX) says
 * in which. Otherwise a list, a count or a removal of PREFIX reaches another place. */
bool ary_places_are_together(const struct ary_places *places, struct ary_bytes prefix);

/* Whether all keys that begin with PREFIX live in this store. */
bool ary_places_are_here(const struct ary_places *places, struct ary_bytes prefix);

/* Returns the latest `since` of the keys that begin with PREFIX and live here. */
uint64_t ary_places_since(const struct ary_places *places, struct ary_bytes prefix);

/* Whether KEY, if STORE has it, is in a copy that no reader may see: one whose move is not complete
 * or was given up, or an old one that is being removed. An old copy that can still be taken back is
 * not hidden, because a backup must have the keys while nobody owns them. */
bool ary_places_hide(struct ary_store *store, struct ary_bytes key);

/* Whether a feed of PREFIX that has read up to READ may have skipped hidden keys that STORE took
 * over with a seq above AFTER, and up to UPTO. */
bool ary_places_were_missed(struct ary_store *store, struct ary_bytes prefix, uint64_t read,
			    uint64_t after, uint64_t upto);

/* Neighbours in the order of keys that live in the same store. */
struct ary_place_range {
	const struct ary_place *place; /* of the first of them */
	struct ary_bytes first;	       /* from here on; empty: from the first key */
	struct ary_bytes end;	       /* all of them are before this; empty: up to the last key */
};

/* Finds the range that has KEY. With IS_BEFORE, the one that has the keys right before KEY instead;
 * an empty KEY then stands for the end of all keys. So a list that begins at a key ends at the
 * `end` of its range, and goes on there. One in reverse ends at `first`, and goes on with the range
 * before that. OUT borrows until PLACES is released. */
void ary_places_range(const struct ary_places *places, struct ary_bytes key, bool is_before,
		      struct ary_place_range *out);

/* Returns place number I in the order of their prefixes; NULL: there are not so many. It borrows
 * until PLACES is released. */
const struct ary_place *ary_places_at(const struct ary_places *places, size_t i);

#endif
