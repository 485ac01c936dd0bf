/* SPDX-License-Identifier: MIT */
/* What the commit thread tells others about the cluster: who leads, and who belongs to it. */
#include <inttypes.h>

#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "store/raftlog/raft_log.h"

static void tell_leader(const struct ary_cluster *cluster, const struct ary_view *view)
{
	const struct ary_member *leader =
		ary_members_find(ary_consensus_members(cluster->consensus), view->leader);

	if (leader == NULL)
		ary_diag(ARY_DIAG_WARN, "no_leader",
			 "term=%" PRIu64 " hint=\"requests wait, then get 503; if this lasts, "
			 "start the missing machines\"",
			 view->term);
	else
		ary_diag(ARY_DIAG_INFO, "leader", "address=%s term=%" PRIu64 " this=%s",
			 leader->address, view->term, view->leads ? "true" : "false");
}

enum {
	/* A machine that has been silent for longer may be paused. This is more than one election,
	 * so that a leader is ready as long as most machines answer it. */
	SILENT_ELECTIONS = 2,
	SILENT_MS_MIN = 2000,
};

static uint64_t silent_ms_max(const struct ary_cluster *cluster)
{
	return ary_max_u64(SILENT_ELECTIONS * cluster->options.election_ms, SILENT_MS_MIN);
}

/* Notes whether the member at PLACE answers, and gets the committed records in time. Under load it
 * always lacks some, so their number says little. */
static void look_at_pace(struct ary_cluster *cluster, size_t place, struct ary_view *view)
{
	struct ary_goal *goal = &cluster->goals[place];
	uint64_t now_ms = ary_monotonic_ms(cluster->options.env);
	bool is_watched = view->leads && cluster->view.leads &&
			  place != cluster->options.peers.self &&
			  cluster->view.ids[place] == view->ids[place];

	if (!is_watched || (cluster->answers[place].heard_ms >= goal->set_ms &&
			    view->progress[place] >= goal->seq))
		*goal = (struct ary_goal){.seq = view->committed, .set_ms = now_ms};
	view->lagging |= (uint32_t)(now_ms - goal->set_ms > silent_ms_max(cluster)) << place;
}

/* Notes whether the disk of the member at PLACE has room, and whether it could store a record. */
static void look_at_disk(struct ary_cluster *cluster, size_t place, struct ary_view *view)
{
	const struct ary_answer *answer = &cluster->answers[place];
	uint64_t silent_ms = silent_ms_max(cluster);
	bool is_self = place == cluster->options.peers.self;
	bool is_full = is_self ? !ary_tail_can_write(atomic_load(&cluster->store))
			       : view->leads && answer->is_full;
	bool is_there = is_self ||
			answer->heard_ms + silent_ms > ary_monotonic_ms(cluster->options.env);

	view->full |= (uint32_t)is_full << place;
	view->able_count += (view->voters >> place & 1) != 0 && is_there && !is_full;
}

/* Says who the members are, where, and how far. */
static void fill_members(struct ary_cluster *cluster, struct ary_view *view)
{
	const struct ary_members *members = ary_consensus_members(cluster->consensus);
	struct ary_ordered_log log;

	/* One that is being removed keeps its place until that is committed, so that it gets
	 * its replies. */
	ary_tail_describe(atomic_load(&cluster->store), &log);
	view->committed = log.committed;
	for (size_t i = 0; i < log.members->count; i++) {
		size_t place = ary_peers_add(cluster->peers, log.members->all[i].address);

		if (place != SIZE_MAX)
			view->ids[place] = log.members->all[i].id;
	}
	for (size_t i = 0; i < members->count; i++) {
		const struct ary_member *member = &members->all[i];
		size_t place = ary_peers_add(cluster->peers, member->address);

		view->voter_count += member->role == ARY_MEMBER_VOTER;
		if (place == SIZE_MAX)
			continue;
		view->ids[place] = member->id;
		view->progress[place] = ary_consensus_progress(cluster->consensus, member->id);
		if (member->role == ARY_MEMBER_VOTER)
			view->voters |= UINT32_C(1) << place;
		view->copies |= (uint32_t)(member->role == ARY_MEMBER_COPY) << place;
		look_at_disk(cluster, place, view);
		look_at_pace(cluster, place, view);
	}
}

bool ary_cluster_is_there(const struct ary_cluster *cluster, size_t place)
{
	return place != SIZE_MAX && ary_peers_is_connected(cluster->peers, place) &&
	       ary_peers_hears(cluster->peers, place);
}

/* Whether the machine at PLACE has said that it knows this one as a member. */
static bool is_known_at(struct ary_cluster *cluster, size_t place)
{
	const struct ary_greeting *greeting = &cluster->greetings[place];

	ary_mutex_lock(&cluster->lock);
	bool is_known = greeting->cluster != 0 && greeting->cluster == cluster->node.cluster &&
			greeting->known_as == cluster->node.id;
	ary_mutex_unlock(&cluster->lock);
	return is_known;
}

bool ary_cluster_can_decide(struct ary_cluster *cluster, size_t place)
{
	return ary_cluster_is_there(cluster, place) && is_known_at(cluster, place);
}

/* Tells machines that have become members, or are none any more. */
static void tell_members(struct ary_cluster *cluster, const struct ary_view *before,
			 const struct ary_view *view)
{
	for (size_t place = 0; place < ary_peers_count(cluster->peers); place++) {
		/* One that knows this machine may have become a member while this one was away. */
		bool is_wanted = view->ids[place] != 0 || is_known_at(cluster, place) ||
				 ary_membership_want(&cluster->membership, place);

		if (place == cluster->options.peers.self)
			continue;
		ary_peers_rest(cluster->peers, place, !is_wanted);
		if (view->ids[place] != before->ids[place])
			ary_peers_greet_again(cluster->peers, place);
	}
}

void ary_cluster_publish(struct ary_cluster *cluster)
{
	struct ary_store *store = atomic_load(&cluster->store);
	struct ary_consensus_view now;

	ary_consensus_view(cluster->consensus, &now);
	struct ary_view view = {.term = now.term, .leader = now.leader, .leads = now.is_settled};
	/* A leader that cannot know yet what was committed does not count. A removed machine has
	 * none, although it may still remember one. */
	if ((view.leader == cluster->node.id && !view.leads) || cluster->is_removed)
		view.leader = 0;
	fill_members(cluster, &view);
	ary_mutex_lock(&cluster->lock);
	const struct ary_view before = cluster->view;
	cluster->view = view;
	cluster->elections += view.leader != before.leader && view.leader != 0;
	ary_cond_broadcast(&cluster->changed);
	ary_mutex_unlock(&cluster->lock);
	tell_members(cluster, &before, &view);
	if (view.leads && !before.leads)
		ary_tail_lead(store);
	else if (!view.leads && before.leads)
		ary_tail_follow(store, ary_tail_now_ms(store));
	if (view.leader == before.leader && view.term == before.term)
		return;
	if (view.leader != before.leader && !cluster->is_removed)
		tell_leader(cluster, &view);
	ary_forwards_renew(&cluster->forwards);
	ary_reads_renew(&cluster->reads);
}
