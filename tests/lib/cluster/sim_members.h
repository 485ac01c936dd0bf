/* SPDX-License-Identifier: MIT */
/* The members of a simulated cluster as a number: two bits for the role of each node. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_MEMBERS_H
#define ARY_TESTS_LIB_CLUSTER_SIM_MEMBERS_H

#include <stdint.h>

#include "log/members.h"

enum { SIM_NODES_MAX = 6 };

enum { SIM_ABSENT, SIM_VOTER, SIM_STANDBY, SIM_LEARNER };

/* Returns the role of node ID in ROLES. sim_with_role returns ROLES with that role set to ROLE. */
unsigned sim_role(uint64_t roles, unsigned id);
uint64_t sim_with_role(uint64_t roles, unsigned id, uint64_t role);

struct ary_members sim_members(uint64_t roles);
uint64_t sim_roles(const struct ary_members *members);

#endif
