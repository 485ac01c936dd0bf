/* SPDX-License-Identifier: MIT */
/* Raft log entries of the simulated nodes, and the repair of a node's damaged log. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_RECORD_H
#define ARY_TESTS_LIB_CLUSTER_SIM_RECORD_H

#include <stdbool.h>
#include <stdint.h>

/* A log entry. Its `content` is a unique number that stands for the data. A log is an array of
 * them, by *position*: from 1 on, without gaps, and the same on all nodes. Position 0 is all
 * zero. */
struct sim_record {
	uint64_t seq;
	uint64_t term;
	uint64_t content;
	uint64_t members;   /* of a membership change, see lib/cluster/sim_members.h; 0: none */
	uint64_t committed; /* the last committed position of the appending node, as in a Mark */
};

bool sim_record_is_same(struct sim_record a, struct sim_record b);

/* Whether RECORD, which is in a log, is a Jump. */
static inline bool sim_record_is_jump(const struct sim_record *record)
{
	return record->seq != record[-1].seq + 1;
}

/* Returns the position of the first record of LOG with SEQ or a higher seq. LAST is the last
 * position of LOG. LAST + 1: there is no such record. */
uint64_t sim_record_find(const struct sim_record *log, uint64_t last, uint64_t seq);

/* Repairs the damaged LOG, whose last position is LAST. Overwrites it with the records of OTHER up
 * to position COMMITTED, and keeps its own later records if both logs have the same record at
 * COMMITTED. Returns the new last position.
 *
 * Without COMPARES, the later records are always kept: a seeded bug. As on a real disk, only the
 * first record of a term states the term, so kept records inherit the term of the record before
 * them. */
uint64_t sim_record_heal(struct sim_record *log, uint64_t last, const struct sim_record *other,
			 uint64_t committed, bool compares);

#endif
