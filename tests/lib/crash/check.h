/* SPDX-License-Identifier: MIT */
/* Opens the real store on the disk states that a crash can leave, and compares it with the oracle
 * (the reference model in oracle.h).
 *
 * Threads: one at a time, any. */
#ifndef ARY_TESTS_LIB_CRASH_CHECK_H
#define ARY_TESTS_LIB_CRASH_CHECK_H

#include "lib/crash/oracle.h"
#include "lib/sim/crash.h"
#include "lib/sim/env.h"

/* A set of hashes, to skip states that were seen before. All zero is the empty set. */
struct crash_set {
	uint64_t *slots; /* 0 where empty; owned */
	size_t capacity;
	size_t count;
};

/* Adds HASH to SET. Returns whether it was new. */
bool crash_set_add(struct crash_set *set, uint64_t hash);
void crash_set_release(struct crash_set *set);

/* Statistics of the crash test, summed over many scripts. */
struct crash_stats {
	uint64_t scripts;
	uint64_t writes;
	uint64_t batches;	/* writes that were atomic batches */
	uint64_t points;	/* crash points: calls before which the power was cut */
	uint64_t exhaustive;	/* crash points at which all possible states were checked */
	uint64_t states;	/* disk states, including duplicates */
	uint64_t recovery_cuts; /* disk states from power cuts during a recovery */
	uint64_t kills;		/* kill -9, each followed by a power failure */
	uint64_t opens;
	/* Opens that used SNAPSHOT. Atomic, because the threads of a store that has just opened may
	 * check states, too. */
	_Atomic uint64_t by_snapshot;
	struct crash_set images; /* distinct disk states */
	struct crash_set checks; /* distinct pairs of a state and its expected contents */
};

/* A seeded bug: a hook between a store and the simulated env, which may skip or change CALL. NULL:
 * no bug. */
typedef enum sim_verdict (*crash_bug)(struct sim_call *call);

struct crash_check {
	const struct ary_store_options *options; /* of the script: durability, sizes */
	const struct oracle *oracle;
	uint64_t id; /* the ary_store_id that must not change any more; 0: none yet */
	crash_bug bug;
	struct sim_random random;
	struct crash_stats *stats;
	bool failed;
	char why[ORACLE_WHY_BYTES];
};

/* Marks CHECK as failed. Only the first reason is kept. */
void crash_check_fail(struct crash_check *check, const char *format, ...) ARY_PRINTF(2, 3);

/* Checks the states that a power failure may leave of the disk of SIM. In each, the store must
 * open, have all durable writes and only issued ones, accept a new write, and keep that through a
 * second power failure. Other threads wait meanwhile if they use SIM. */
void crash_check_power(struct crash_check *check, struct sim_env *sim);

/* Checks the disk of SIM likewise, as after a kill -9: the store must open with all acknowledged
 * writes, and the data that it then serves must survive a power failure. */
void crash_check_kill(struct crash_check *check, struct sim_env *sim);

/* Opens a store on SIM. False: it did not open, and CHECK has failed. CHECK also fails if the
 * store's id has changed. */
bool crash_check_open(struct crash_check *check, struct sim_env *sim,
		      const struct ary_store_options *options, struct ary_store **out);

/* Ends STORE on SIM as a killed process would. */
void crash_abandon(struct sim_env *sim, struct ary_store *store);

#endif
