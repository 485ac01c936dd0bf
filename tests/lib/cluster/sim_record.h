/* SPDX-License-Identifier: MIT */
/* Raft log entries of the simulated nodes, and the repair of a node's damaged log. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_RECORD_H
#define ARY_TESTS_LIB_CLUSTER_SIM_RECORD_H

#include <stdbool.h>
#include <stdint.h>

/* The contents of a record are a number that no other one has. */
struct sim_record {
	uint64_t term;
	uint64_t content;
	uint64_t members;   /* that it names, see lib/cluster/sim_members.h; 0: none */
	uint64_t committed; /* of the machine that has appended it: as in a Mark */
};

bool sim_record_is_same(struct sim_record a, struct sim_record b);

/* What a machine with a damaged log does: it copies the records up to COMMITTED of OTHER over those
 * in LOG, whose last seq is LAST, and keeps its own later ones if they follow the copy. Without
 * COMPARES, it keeps them in any case, which is a mistake. Only the first record of a term says
 * which term it is, so the others get that of the record before. Returns the new last seq. */
uint64_t sim_record_heal(struct sim_record *log, uint64_t last, const struct sim_record *other,
			 uint64_t committed, bool compares);

#endif
