/* SPDX-License-Identifier: MIT */
#include "cluster/raft/trail.h"

#ifdef ARY_HAS_CLUSTER

#include "base/number.h"

/* Extends TRAIL up to INDEX with entries of TERM. Does nothing if it has that entry already. */
static void extend(struct raft_trail *trail, uint64_t index, uint64_t term)
{
	if (index <= (trail->back > 0 ? trail->records[trail->back - 1].index : trail->offset))
		return;
	if (trail->back == 0 || trail->records[trail->back - 1].term != term)
		trail->back++;
	trail->records[trail->back - 1].index = index;
	trail->records[trail->back - 1].term = term;
}

void ary_trail_fill(struct raft_trail *trail, const struct ary_replicated_log *log,
		    const struct ary_indexes *indexes, uint64_t entries_max)
{
	uint64_t committed = ary_indexes_index(indexes, log->committed);
	uint64_t offset = committed - ary_min_u64(committed - log->base, entries_max);

	raft_free(trail->records);
	/* The records are a ring buffer, in which one slot stays free. */
	*trail = (struct raft_trail){
		.records = raft_calloc(log->term_count + 1, sizeof(*trail->records)),
		.size = (unsigned)log->term_count + 1,
		.offset = offset,
		.snapshot.index = offset,
		.snapshot.term = ary_replicator_log_term(log, ary_indexes_seq(indexes, offset)),
	};
	for (size_t i = 0; i < log->term_count; i++) {
		uint64_t last = i + 1 < log->term_count ? log->terms[i + 1].first - 1 : log->last;

		if (log->terms[i].term != 0)
			extend(trail, ary_indexes_index(indexes, last), log->terms[i].term);
	}
}

#endif
