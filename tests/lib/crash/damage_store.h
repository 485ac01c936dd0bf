/* SPDX-License-Identifier: MIT */
/* Builds a random store in memory from a seed, for the damage tests, and records what was written.
 * The store goes through write groups of many sizes, deletes, binary values, rotations,
 * compactions, restarts and kills.
 *
 * Any failure ends the test program. Threads: one. */
#ifndef ARY_TESTS_LIB_CRASH_DAMAGE_STORE_H
#define ARY_TESTS_LIB_CRASH_DAMAGE_STORE_H

#include "lib/crash/oracle.h"
#include "lib/sim/crash.h"
#include "lib/sim/env.h"
#include "store/store.h"

/* How the last run of the store ends. */
enum damage_shutdown {
	DAMAGE_CLOSED,	  /* a clean shutdown */
	DAMAGE_WITNESSED, /* killed while WATERMARK is up to date; durability `always` */
	DAMAGE_KILLED,	  /* killed while WATERMARK is out of date; durability `always` */
	DAMAGE_SHUTDOWNS,
};

struct damage_store {
	struct sim_env env;
	struct ary_store *store;
	struct ary_store_options options;
	struct sim_random random;
	struct oracle oracle;
	uint64_t seqs[ORACLE_WRITES_MAX + 1]; /* by the number of the write, from 1 */
	size_t group_start;		      /* the number of writes before the last group */
};

/* Makes the store of SEED and leaves it open. */
void damage_store_begin(struct damage_store *self, uint64_t seed,
			enum damage_shutdown shutdown_kind);

/* Ends the store as SHUTDOWN_KIND says, and copies its disk to OUT, which must be all zero. */
void damage_store_end(struct damage_store *self, enum damage_shutdown shutdown_kind,
		      struct sim_disk *out);

/* How many writes have a seq of at most SEQ. */
size_t damage_store_writes(const struct damage_store *self, uint64_t seq);
/* Replays the lines of DISK up to SEQ into OUT. The result may be a state that the store never had:
 * a merge may have dropped a value because of a line after SEQ. */
void damage_store_replay(const struct damage_store *self, const struct sim_disk *disk, uint64_t seq,
			 struct oracle_state *out);

#endif
