/* SPDX-License-Identifier: MIT */
/* A store on a simulated volume of a few hundred KiB, with limits that are scaled down to it. The
 * clocks stand still, so no stall ends by a timeout.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_STORE_VOLUME_H
#define ARY_TESTS_LIB_STORE_VOLUME_H

#include "lib/sim/env.h"
#include "store/store.h"

enum { VOLUME_PART_BYTES = 1024, VOLUME_SEGMENTS = 32 };

struct volume {
	struct sim_env sim;
	struct ary_store_options options;
	struct ary_store *store; /* NULL while closed */
};

/* Makes an empty volume of BYTES, and fills the options. Opens nothing. */
void volume_init(struct volume *volume, uint64_t bytes);
void volume_release(struct volume *volume);

/* Makes the size of the volume a quota on a far larger one, before the store is opened. */
void volume_hide_size(struct volume *volume);

/* What the files take, with the ballast. */
uint64_t volume_used_bytes(struct volume *volume);

/* Closes the store if it is open, and opens it; that must work. */
void volume_reopen(struct volume *volume);

/* Sets KEY to SEED's value (large.h) of SIZE bytes, in parts if it is long. IS_ANNOUNCED: the parts
 * say how much follows. A SIZE of 0 removes KEY. */
struct volume_change {
	const char *key;
	uint32_t seed;
	uint64_t size;
	bool is_announced;
	uint64_t seq; /* the result */
};

enum ary_status volume_write(struct volume *volume, struct volume_change *change);

/* Reads the key of CHANGE at the revision SEQ. Returns false if that is forgotten. Otherwise the
 * answer must be what CHANGE has written. */
bool volume_remembers(struct volume *volume, const struct volume_change *change, uint64_t seq);

/* Lets another program take all but FREE_BYTES of the free space and the ballast, or give back all
 * but BYTES. The store has forgotten its measurements and failures then. */
void volume_leave_free(struct volume *volume, uint64_t free_bytes);
void volume_set_foreign(struct volume *volume, uint64_t bytes);

struct ary_stats volume_stats(struct volume *volume);

#endif
