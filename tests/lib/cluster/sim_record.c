/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_record.h"

#include <string.h>

bool sim_record_is_same(struct sim_record a, struct sim_record b)
{
	return a.term == b.term && a.content == b.content;
}

uint64_t sim_record_heal(struct sim_record *log, uint64_t last, const struct sim_record *other,
			 uint64_t committed, bool compares)
{
	uint64_t term = log[committed].term;
	bool is_same = sim_record_is_same(log[committed], other[committed]);

	memcpy(log + 1, other + 1, committed * sizeof(*log));
	if (last <= committed || (compares && !is_same))
		return committed;
	for (uint64_t seq = committed + 1; seq <= last && log[seq].term == term; seq++)
		log[seq].term = log[committed].term;
	return last;
}
