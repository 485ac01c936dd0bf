/* SPDX-License-Identifier: MIT */
/* Headroom: history yields to keep a tenth of the volume free while the store's own values fill it.
 * If other programs put that out of reach, a tenth of the capacity (space.h) is kept instead.
 *
 * Each value that is written while less is free adds twice its size to a *debt*, so the free space
 * returns to the tenth. The archive pays once the debt covers all that is missing, or has the size
 * of a segment. So deletes cost no history, and neither do a few writes while another program
 * fills the disk. */
#ifndef ARY_STORE_SPACE_HEADROOM_H
#define ARY_STORE_SPACE_HEADROOM_H

#include "store/core/state.h"

enum { ARY_HEADROOM_DIVISOR = 10 };

/* Counts BYTES of values that were appended. Wakes the compaction thread if the debt is due.
 * Threads: the commit thread's. */
void ary_headroom_note_values(struct ary_store *store, uint64_t bytes);

/* Returns how many bytes the archive must yield now, and counts them as paid. Threads: the
 * compaction thread's, while no merge takes space. */
uint64_t ary_headroom_take_debt(struct ary_store *store);

#endif
