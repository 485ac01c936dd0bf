/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_record.h"

#include <string.h>

bool sim_record_is_same(struct sim_record a, struct sim_record b)
{
	return a.seq == b.seq && a.term == b.term && a.content == b.content;
}

uint64_t sim_record_find(const struct sim_record *log, uint64_t last, uint64_t seq)
{
	while (last > 0 && log[last].seq >= seq)
		last--;
	return last + 1;
}

uint64_t sim_record_heal(struct sim_record *log, uint64_t last, const struct sim_record *other,
			 uint64_t committed, bool compares)
{
	uint64_t term = log[committed].term;
	bool is_same = sim_record_is_same(log[committed], other[committed]);

	memcpy(log + 1, other + 1, committed * sizeof(*log));
	if (last <= committed || (compares && !is_same))
		return committed;
	for (uint64_t at = committed + 1; at <= last && log[at].term == term; at++)
		log[at].term = log[committed].term;
	return last;
}
