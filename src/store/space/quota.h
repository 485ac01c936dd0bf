/* SPDX-License-Identifier: MIT */
/* Disk quotas that the free space does not show, such as a user's or a btrfs subvolume's.
 *
 * The *ballast* is a file that holds the reserve, so that values cannot take it unnoticed. It has
 * no name, so it ends with the process. It counts as free space, and is released when that is
 * needed.
 *
 * After the system has refused a write, a *probe* grows the ballast until that fails too, and
 * releases it. This measures the quota, which limits the free space from then on. So the levels,
 * stalls and merges work as on a volume of that size. Whenever a write lacks space, another probe
 * finds out whether the quota has changed.
 *
 * Threads: the commit thread's, except where a function says otherwise. */
#ifndef ARY_STORE_SPACE_QUOTA_H
#define ARY_STORE_SPACE_QUOTA_H

#include "store/space/space.h"

/* Whether a quota limits the free space. Threads: any. */
bool ary_space_has_quota(const struct ary_store *store);

/* Whether the system refuses writes, and neither the free space nor a probe shows why. Threads:
 * any. */
bool ary_space_is_inexplicably_full(const struct ary_store *store);

/* Call this when STORE opens for writing. A server finds out whether a quota leaves it less than
 * its reserve, and takes its ballast. */
void ary_space_start_ballast(struct ary_store *store);

/* Call this before BYTES are written. Releases the ballast if they need its space. With MAY_GROW,
 * makes it whole otherwise. Returns false if that has met a quota, so that the figures are new. */
bool ary_space_adjust_ballast(struct ary_store *store, uint64_t bytes, bool may_grow);

/* Returns the size that the ballast had. */
uint64_t ary_space_release_ballast(struct ary_store *store);

/* Call this when the system has refused BYTES for lack of space. RELEASED_BYTES of ballast were
 * released since. */
void ary_space_note_failure(struct ary_store *store, uint64_t bytes, uint64_t released_bytes);

/* Probes again, if the quota leaves less than WANTED_BYTES, or than the largest merge needs. */
void ary_space_probe_for(struct ary_store *store, uint64_t wanted_bytes);
void ary_space_probe_for_merges(struct ary_store *store);

/* Whether BYTES can be written and synced now, as a trial shows. Releases the ballast. */
bool ary_space_try(struct ary_store *store, uint64_t bytes);

#endif
