/* SPDX-License-Identifier: MIT */
#include "cluster/raft/standby_vote.h"

#ifdef ARY_HAS_CLUSTER

#include <raft.h>

int ary_standby_vote_step(struct raft *raft, struct raft_event *event, struct raft_update *update)
{
	if (event->type != RAFT_RECEIVE || event->receive.message->type != RAFT_REQUEST_VOTE ||
	    raft->state != RAFT_FOLLOWER)
		return raft_step(raft, event, update);
	/* libraft has no function for this. A follower that answers a vote request reads only its
	 * own role from the configuration, and changes nothing there. */
	const struct raft_configuration members = raft->configuration;
	struct raft_server self = {.id = raft->id, .address = raft->address, .role = RAFT_VOTER};

	raft->configuration = (struct raft_configuration){.servers = &self, .n = 1};
	int code = raft_step(raft, event, update);
	raft->configuration = members;
	return code;
}

#endif
