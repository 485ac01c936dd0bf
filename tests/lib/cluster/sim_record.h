/* SPDX-License-Identifier: MIT */
/* Raft log entries of the simulated nodes, and the repair of a node's damaged log. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_RECORD_H
#define ARY_TESTS_LIB_CLUSTER_SIM_RECORD_H

#include <stdbool.h>
#include <stdint.h>

/* A log entry. Its `content` is a unique number that stands for the data. */
struct sim_record {
	uint64_t term;
	uint64_t content;
	uint64_t members;   /* of a membership change, see lib/cluster/sim_members.h; 0: none */
	uint64_t committed; /* the commit index of the appending node, as a Mark states it */
};

bool sim_record_is_same(struct sim_record a, struct sim_record b);

/* Repairs the damaged LOG, whose last seq is LAST. Overwrites it with the records of OTHER up to
 * COMMITTED, and keeps its own later records if both logs have the same record at COMMITTED.
 * Returns the new last seq.
 *
 * Without COMPARES, the later records are always kept: a seeded bug. As on a real disk, only the
 * first record of a term states the term, so kept records inherit the term of the record before
 * them. */
uint64_t sim_record_heal(struct sim_record *log, uint64_t last, const struct sim_record *other,
			 uint64_t committed, bool compares);

#endif
