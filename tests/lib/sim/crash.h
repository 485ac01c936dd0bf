/* SPDX-License-Identifier: MIT */
/* Enumerates the states that a power failure may leave of a simulated disk. If there are few, all
 * are visited. Otherwise these are: the state with none of the unsynced changes, the state with all
 * of them, and seeded random mixes.
 *
 * Threads: one at a time. */
#ifndef ARY_TESTS_LIB_SIM_CRASH_H
#define ARY_TESTS_LIB_SIM_CRASH_H

#include "lib/sim/env.h"

/* A random number generator (splitmix64), so that a seed gives the same numbers on every
 * platform. */
struct sim_random {
	uint64_t state;
};

/* Returns a random number less than BELOW, which must not be 0. */
uint64_t sim_draw(struct sim_random *random, uint64_t below);

struct sim_crash_options {
	uint64_t exhaustive_max; /* visit all states if there are at most this many */
	unsigned mixes;		 /* otherwise this many random ones, besides the two extremes */
	struct sim_random *random;
};

/* Called with each state: everything on it is durable. STATE is released after it returns.
 * Returning false ends the enumeration. */
typedef bool (*sim_crash_visit)(void *context, struct sim_disk *state);

/* Calls VISIT for states that a power failure may leave of the disk of SIM. Equal states may be
 * visited more than once. Returns whether all possible states were visited. Meanwhile the calls of
 * other threads to SIM wait, so VISIT must not use SIM. */
bool sim_crash_states(struct sim_env *sim, const struct sim_crash_options *options,
		      sim_crash_visit visit, void *context);

/* Makes OUT (all zero) a random one of the states that a power failure may leave of DISK. */
void sim_crash_draw(const struct sim_disk *disk, struct sim_random *random, struct sim_disk *out);

/* A hash of the names and contents of a state. */
uint64_t sim_crash_hash(const struct sim_disk *state);

#endif
