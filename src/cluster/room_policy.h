/* SPDX-License-Identifier: MIT */
/* The policy for room (store/core/room.h): while a running, caught-up quorum has room, the cluster
 * serves, and it takes nothing that a quorum cannot hold. Pure functions.
 *
 * - The leader admits a write if it has room itself, and so have the followers of a quorum.
 * - A voter is *unfit* to lead if a quorum of the others has a higher level. Each transfer for that
 *   reason raises the leader's level, so transfers cannot loop.
 * - A follower of the minority takes entries beyond its reserve and its bound, until it must stop.
 *   It copies the store only if that gets it out of the stop.
 * - A new node copies the store only if the data fits. It waits until then. */
#ifndef ARY_CLUSTER_ROOM_POLICY_H
#define ARY_CLUSTER_ROOM_POLICY_H

#include <stdbool.h>
#include <stddef.h>

#include "log/members.h"
#include "store/core/room.h"

/* The voters that run and can catch up. */
struct ary_voter_rooms {
	struct ary_room all[ARY_MEMBERS_MAX];
	size_t count;
	size_t quorum; /* the size of a quorum of all voters */
};

/* Returns the room that stands for a node of an older version, which reports only IS_FULL. */
struct ary_room ary_room_policy_assume(bool is_full);

/* Returns the room of a new node, which has no store to measure. MEMORY_BYTES is its memory limit,
 * and SENDER_BYTES that of the node that sends it the store; 0: no limit. */
struct ary_room ary_room_policy_of_new_node(uint64_t disk_bytes, uint64_t memory_bytes,
					    uint64_t sender_bytes);

/* Returns the level of ROOM for writes as large as NEED, and at least for short ones. */
enum ary_room_level ary_room_policy_level(const struct ary_room *room, struct ary_room_need need);

/* Returns what the followers of the voter LEADER can hold as a quorum. There is no limit while too
 * few of them run: such a write fails for that reason. */
struct ary_quorum_room ary_room_policy_admit(const struct ary_voter_rooms *voters, size_t leader);

/* Whether VOTER is unfit to lead, if writes are as large as NEED. */
bool ary_room_policy_is_unfit(const struct ary_voter_rooms *voters, size_t voter,
			      struct ary_room_need need);

/* Returns what would stop the node OWN if it copied the store of LEADER; NO_STOP: the data fits. */
enum ary_room_stop ary_room_policy_fit_copy(const struct ary_room *own,
					    const struct ary_room *leader);

/* Whether the follower OWN, which has been stopped for STOPPED_MS, should copy the store of LEADER,
 * although the log still has the entries. That is so once deletes have made the data fit. */
bool ary_room_policy_prefers_copy(const struct ary_room *own, const struct ary_room *leader,
				  uint64_t stopped_ms);

#endif
