/* SPDX-License-Identifier: MIT */
#include "cluster/peer_health.h"

#include <stdio.h>

#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "store/raftlog/raft_log.h"

enum {
	LOOK_MS = 200,
	/* A machine may be away for so long, because connections are also renewed. */
	ABSENCE_MS_MIN = 1000,
	NAMES_BYTES = ARY_MEMBERS_MAX * ARY_MEMBER_ADDRESS_BYTES,
};

/* Notes whether the member at PLACE is there, and reports a change. */
static void look_at(struct ary_cluster *cluster, size_t place, uint64_t now_ms)
{
	struct ary_notices *notices = &cluster->notices;
	const char *name = ary_peers_name(cluster->peers, place);
	uint64_t absence_ms = ary_max_u64(cluster->options.election_ms, ABSENCE_MS_MIN);

	if (notices->there_ms[place] == 0 || ary_cluster_is_there(cluster, place))
		notices->there_ms[place] = now_ms;
	bool is_lost = now_ms - notices->there_ms[place] >= absence_ms;
	if (is_lost && !notices->is_lost[place])
		ary_diag(ARY_DIAG_WARN, "machine_lost",
			 "address=%s hint=\"it does not run, or the network between it and this "
			 "machine is cut\"",
			 name);
	else if (!is_lost && notices->is_lost[place])
		ary_diag(ARY_DIAG_INFO, "machine_back", "address=%s", name);
	notices->is_lost[place] = is_lost;
}

/* Reports that too few voters are there to decide, and which ones are missing. */
static void count_voters(struct ary_cluster *cluster, const struct ary_view *view)
{
	struct ary_notices *notices = &cluster->notices;
	char names[NAMES_BYTES] = "";
	size_t size = 0;
	int missing = 0;

	for (size_t place = 0; place < ARY_PLACES_MAX; place++) {
		if ((view->voters >> place & 1) == 0 || !notices->is_lost[place])
			continue;
		size += (size_t)snprintf(names + size, sizeof(names) - size, "%s%s",
					 missing > 0 ? "," : "",
					 ary_peers_name(cluster->peers, place));
		missing++;
	}
	bool has_too_few = view->voter_count - missing <= view->voter_count / 2;
	if (has_too_few && !notices->has_too_few)
		ary_diag(ARY_DIAG_WARN, "waiting_for_majority",
			 "missing=%s hint=\"requests get 503 until more than half of the machines "
			 "are there\"",
			 names);
	notices->has_too_few = has_too_few;
}

static void tell_removed(void)
{
	ary_diag(ARY_DIAG_WARN, "removed",
		 "hint=\"this machine was removed from the cluster; stop it, and empty its "
		 "directory before you use it again\"");
}

/* Whether another machine knows later members than this one, and this one is not among them. */
static bool is_removed(struct ary_cluster *cluster)
{
	struct ary_ordered_log log;
	bool is_removed = false;

	ary_tail_describe(atomic_load(&cluster->store), &log);
	/* One that is joining may not be in its own log yet. */
	if (ary_members_find(log.members, cluster->node.id) == NULL)
		return false;
	ary_mutex_lock(&cluster->lock);
	for (size_t place = 0; place < ARY_PLACES_MAX; place++) {
		const struct ary_greeting *greeting = &cluster->greetings[place];

		is_removed = is_removed || (greeting->cluster == cluster->node.cluster &&
					    greeting->known_as != cluster->node.id &&
					    greeting->committed > log.committed);
	}
	bool is_new = is_removed && !cluster->is_removed;
	cluster->is_removed = is_removed;
	ary_mutex_unlock(&cluster->lock);
	if (is_new) {
		ary_cluster_publish(cluster);
		tell_removed();
	}
	return is_removed;
}

void ary_notices_end(const struct ary_cluster *cluster)
{
	if (cluster->is_removed)
		tell_removed();
}

void ary_notices_tell(struct ary_cluster *cluster, uint64_t now_ms)
{
	struct ary_notices *notices = &cluster->notices;
	struct ary_view view;

	if (now_ms < notices->due_ms)
		return;
	notices->due_ms = now_ms + LOOK_MS;
	if (is_removed(cluster))
		return;
	ary_cluster_view(cluster, &view);
	for (size_t place = 0; place < ARY_PLACES_MAX; place++) {
		if (place == cluster->options.peers.self)
			continue;
		if (view.ids[place] != 0) {
			look_at(cluster, place, now_ms);
			continue;
		}
		notices->there_ms[place] = 0;
		notices->is_lost[place] = false;
	}
	count_voters(cluster, &view);
}
