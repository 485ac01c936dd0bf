/* SPDX-License-Identifier: MIT */
/* Says which nodes are full, for refusals and health probes. */
#include <stdio.h>
#include <string.h>

#include "cluster/cluster_private.h"

const char *ary_cluster_full_resource(const struct ary_cluster_member *member)
{
	if (member->is_full || member->room.stop == ARY_ROOM_STOP_DISK)
		return "disk";
	return member->room.stop == ARY_ROOM_STOP_MEMORY ? "memory" : NULL;
}

const char *ary_cluster_own_full_resource(const struct ary_cluster_state *state)
{
	return state->self < state->count ? ary_cluster_full_resource(&state->members[state->self])
					  : NULL;
}

bool ary_cluster_lacks_disk(const struct ary_cluster_member *member)
{
	return member->is_full || member->room.stop == ARY_ROOM_STOP_DISK ||
	       (member->room.is_known && member->room.disk_bytes < ARY_ROOM_SHORT_BYTES);
}

static bool lacks_memory(const struct ary_cluster_member *member)
{
	return member->room.stop == ARY_ROOM_STOP_MEMORY;
}

static bool is_missing(const struct ary_cluster_member *member)
{
	return member->is_voter && !member->is_connected;
}

static void append_members(const struct ary_cluster_state *state, const char *label,
			   bool (*is_named)(const struct ary_cluster_member *member),
			   struct ary_error *err)
{
	for (size_t i = 0; i < state->count; i++) {
		size_t size = strlen(err->text);

		if (state->members[i].is_learner || !is_named(&state->members[i]))
			continue;
		if (snprintf(err->text + size, sizeof(err->text) - size, "%s %s", label,
			     state->members[i].address) < 0)
			return;
		label = "";
	}
}

void ary_cluster_name_full(const struct ary_cluster_state *state, struct ary_error *err)
{
	append_members(state, "; full disks:", ary_cluster_lacks_disk, err);
	append_members(state, "; full memory:", lacks_memory, err);
	append_members(state, "; missing:", is_missing, err);
}

void ary_cluster_explain_unavailable(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_cluster_state state;

	ary_cluster_describe(cluster, &state);
	const char *resource = ary_cluster_own_full_resource(&state);
	if (state.is_removed) {
		(void)ary_fail(err, ARY_NOT_LEADER,
			       "this node was removed from the cluster; nothing was stored");
	} else if (state.leader != SIZE_MAX && state.stall == ARY_STALL_NO_QUORUM) {
		(void)ary_fail(err, ARY_NOT_LEADER,
			       "no quorum acknowledges writes; nothing was stored");
		ary_cluster_name_full(&state, err);
	} else if (state.leader != state.self && resource != NULL) {
		(void)ary_fail(err, ARY_NOT_LEADER,
			       "this node's %s" ARY_FULL_FOLLOWER_TEXT "; nothing was stored",
			       resource);
	} else {
		(void)ary_fail(err, ARY_NOT_LEADER,
			       "no leader, or no quorum is connected; nothing was stored");
		ary_cluster_name_full(&state, err);
	}
}
