/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_members.h"

#include <stdio.h>

static const enum ary_member_role real_roles[] = {
	[SIM_VOTER] = ARY_MEMBER_VOTER,
	[SIM_STANDBY] = ARY_MEMBER_STANDBY,
	[SIM_LEARNER] = ARY_MEMBER_LEARNER,
};

unsigned sim_role(uint64_t members, unsigned id)
{
	return members >> (2 * id) & 3;
}

uint64_t sim_with_role(uint64_t members, unsigned id, uint64_t role)
{
	return (members & ~(UINT64_C(3) << (2 * id))) | role << (2 * id);
}

struct ary_members sim_members(uint64_t members)
{
	struct ary_members out = {.count = 0};

	for (unsigned id = 1; id <= SIM_NODES_MAX; id++) {
		struct ary_member *member = &out.all[out.count];

		if (sim_role(members, id) == SIM_ABSENT)
			continue;
		out.count++;
		member->id = id;
		member->role = real_roles[sim_role(members, id)];
		snprintf(member->address, sizeof(member->address), "m%u:1", id);
	}
	return out;
}

uint64_t sim_roles(const struct ary_members *members)
{
	uint64_t out = 0;

	for (size_t i = 0; i < members->count; i++) {
		for (unsigned role = SIM_VOTER; role <= SIM_LEARNER; role++) {
			if (members->all[i].role == real_roles[role])
				out = sim_with_role(out, (unsigned)members->all[i].id, role);
		}
	}
	return out;
}
