/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "lib/cluster/sim_driver.h"

/* Without faults, a round delivers the messages in flight, and then ticks every node. The rounds
 * last for 30 election timeouts. */
enum { ROUND_MS = 25, ROUNDS_MAX = 1200 };

/* ---- Reads ---- */

/* ReadIndex: whether a quorum of voters confirms that it knows no later term than that of node
 * ID. */
static bool is_confirmed(const struct sim_cluster *cluster, unsigned id)
{
	uint64_t members = sim_roles(ary_raft_members(cluster->nodes[id].consensus));
	unsigned voters = 0;
	unsigned votes = 0;

	for (unsigned i = 1; i <= cluster->count; i++) {
		if (sim_role(members, i) != SIM_VOTER)
			continue;
		voters++;
		votes += i == id || (cluster->nodes[i].consensus != NULL && cluster->links[id][i] &&
				     cluster->links[i][id] &&
				     cluster->nodes[i].term == cluster->nodes[id].term);
	}
	return votes > voters / 2;
}

/* Node ID answers a read, if it is the leader. The read must see all writes that were acknowledged
 * before. */
static void read_value(struct sim_cluster *cluster, unsigned id)
{
	const struct sim_raft_node *node = &cluster->nodes[id];
	enum sim_cluster_fault fault = cluster->options->fault;
	struct ary_raft_view view;

	ary_raft_view(node->consensus, &view);
	if (view.leader != id || (!view.is_ready_leader && fault != SIM_READS_TOO_EARLY) ||
	    (!is_confirmed(cluster, id) && fault != SIM_READS_UNCONFIRMED))
		return;
	cluster->stats->counts[SIM_READS]++;
	if (sim_driver_position(node, view.committed) < cluster->acknowledged)
		sim_cluster_fail(cluster, "a read missed a write that was acknowledged before");
}

/* ---- What happens ---- */

static void deliver(struct sim_cluster *cluster)
{
	struct sim_mail *mail = &cluster->mail;
	size_t i = (size_t)sim_draw(&cluster->random, mail->count);

	/* Mostly in order, as a connection does. */
	for (size_t j = 0; !sim_cluster_happens(cluster, 4) && j < i; j++) {
		if (mail->all[j]->from == mail->all[i]->from &&
		    mail->all[j]->to == mail->all[i]->to)
			i = j;
	}
	struct sim_message *message = sim_mail_take(mail, i, sim_cluster_happens(cluster, 12));
	struct sim_raft_node *node = &cluster->nodes[message->to];
	if (node->consensus == NULL || !cluster->links[message->from][message->to] ||
	    sim_cluster_happens(cluster, 25)) {
		free(message);
		return;
	}
	if (sim_cluster_happens(cluster, 2))
		message = sim_mail_join(mail, message,
					cluster->options->fault != SIM_JOINED_UNCOMPARED);
	sim_driver_receive(cluster, message);
	free(message);
}

static void let_time_pass(struct sim_cluster *cluster, unsigned id)
{
	cluster->now_ms += sim_draw(&cluster->random, 60);
	if (cluster->nodes[id].consensus != NULL)
		sim_driver_tick(cluster, id);
}

/* Partitions node ALONE from the others: in both directions, or if SENDS, only towards it. With
 * ALONE 0, heals all links. */
static void partition(struct sim_cluster *cluster, unsigned alone, bool sends)
{
	for (unsigned i = 1; i <= cluster->count; i++) {
		for (unsigned j = 1; j <= cluster->count; j++)
			cluster->links[i][j] = (i != alone && j != alone) || (i == alone && sends);
	}
}

static void change_links(struct sim_cluster *cluster)
{
	unsigned alone = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);
	bool joins = sim_cluster_happens(cluster, 2);

	partition(cluster, joins ? 0 : alone, sim_cluster_happens(cluster, 2));
}

/* Lets node ID write. The hard cases need a Jump that the next leader lacks, and chance alone makes
 * few of these. So the node often fails right after its Jump. */
static void write_group(struct sim_cluster *cluster, unsigned id)
{
	const struct sim_raft_node *node = &cluster->nodes[id];
	uint64_t before = node->last;

	sim_driver_write_group(cluster, id);
	if (node->group <= before || !sim_record_is_jump(&node->log[node->group]) ||
	    !sim_cluster_happens(cluster, 4))
		return;
	partition(cluster, id, false);
	sim_driver_crash(cluster, id);
}

static void do_something(struct sim_cluster *cluster)
{
	unsigned id = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);
	uint64_t what = sim_draw(&cluster->random, 100);
	struct sim_raft_node *node = &cluster->nodes[id];

	if (what < 60 && cluster->mail.count > 0)
		deliver(cluster);
	else if (what < 78)
		let_time_pass(cluster, id);
	else if (what < 88 && node->consensus != NULL)
		write_group(cluster, id);
	else if (what < 92 && node->consensus != NULL)
		read_value(cluster, id);
	else if (what == 92 && node->consensus != NULL && cluster->options->changes)
		sim_driver_change_members(cluster, id);
	else if (what == 93 && node->consensus != NULL && cluster->options->compacts)
		sim_driver_compact(cluster, id);
	else if (what < 97 && node->consensus == NULL)
		sim_driver_start(cluster, id);
	else if (what == 97 && node->consensus != NULL)
		sim_driver_crash(cluster, id);
	else if (what > 97)
		change_links(cluster);
}

/* ---- Liveness: catching up ---- */

/* Heals all links, and starts the nodes that are down. Messages in flight stay. */
static void stop_faults(struct sim_cluster *cluster)
{
	cluster->is_calm = true;
	partition(cluster, 0, false);
	for (unsigned id = 1; id <= cluster->count; id++) {
		if (cluster->nodes[id].consensus == NULL)
			sim_driver_start(cluster, id);
	}
}

/* Returns the id of a leader whose whole log is committed; 0: there is none. */
static unsigned find_idle_leader(const struct sim_cluster *cluster)
{
	for (unsigned id = 1; id <= cluster->count; id++) {
		if (ary_raft_may_write(cluster->nodes[id].consensus) && is_confirmed(cluster, id))
			return id;
	}
	return 0;
}

/* Returns NULL if member ID has stored and applied the whole log of node LEADER, and LEADER knows
 * that. Otherwise returns what is missing. */
static const char *find_lag(const struct sim_cluster *cluster, unsigned leader, unsigned id)
{
	const struct sim_raft_node *ahead = &cluster->nodes[leader];
	const struct sim_raft_node *node = &cluster->nodes[id];

	if (node->last != ahead->last || node->synced != node->last)
		return "a member does not catch up with the leader";
	for (uint64_t at = node->last; at > 0; at--) {
		if (!sim_record_is_same(node->log[at], ahead->log[at]))
			return "a member keeps records that the leader lacks";
	}
	if (node->committed != node->last)
		return "a member does not apply the leader's last record";
	if (ary_raft_match_seq(ahead->consensus, id) != sim_driver_last_seq(ahead))
		return "the leader does not learn that a member has caught up";
	return NULL;
}

/* Returns NULL if all members have caught up. Otherwise returns what is missing. */
static const char *find_any_lag(const struct sim_cluster *cluster)
{
	unsigned leader = find_idle_leader(cluster);
	const char *lag = NULL;

	if (leader == 0)
		return "no leader commits its whole log";
	uint64_t members = sim_roles(ary_raft_members(cluster->nodes[leader].consensus));
	for (unsigned id = 1; id <= cluster->count && lag == NULL; id++) {
		if (sim_role(members, id) != SIM_ABSENT)
			lag = find_lag(cluster, leader, id);
	}
	return lag;
}

static void run_round(struct sim_cluster *cluster)
{
	for (size_t left = cluster->mail.count; left > 0 && cluster->wrong == NULL; left--) {
		struct sim_message *message = sim_mail_take(&cluster->mail, 0, false);

		sim_driver_receive(cluster, message);
		free(message);
	}
	cluster->now_ms += ROUND_MS;
	for (unsigned id = 1; id <= cluster->count && cluster->wrong == NULL; id++)
		sim_driver_tick(cluster, id);
}

/* Runs rounds until all members have caught up. No client writes meanwhile, so an idle cluster must
 * get there by itself. */
static void catch_up(struct sim_cluster *cluster)
{
	for (uint64_t round = 0; cluster->wrong == NULL; round++) {
		const char *lag = find_any_lag(cluster);

		if (lag == NULL)
			return;
		if (round == ROUNDS_MAX)
			sim_cluster_fail(cluster, lag);
		run_round(cluster);
		cluster->stats->catch_up_ms_max =
			ary_max_u64(cluster->stats->catch_up_ms_max, (round + 1) * ROUND_MS);
	}
}

/* Once the faults stop, all members catch up. The same holds after one more write. */
static void check_liveness(struct sim_cluster *cluster)
{
	stop_faults(cluster);
	catch_up(cluster);
	if (cluster->wrong != NULL)
		return;
	sim_driver_write_group(cluster, find_idle_leader(cluster));
	catch_up(cluster);
}

/* ---- One history ---- */

static void add_members(struct sim_cluster *cluster)
{
	const struct sim_cluster_options *options = cluster->options;
	uint64_t members = 0;

	for (unsigned i = 0; i < options->voters; i++)
		members = sim_with_role(members, ++cluster->count, SIM_VOTER);
	for (unsigned i = 0; i < options->standbys; i++)
		members = sim_with_role(members, ++cluster->count, SIM_STANDBY);
	for (unsigned i = 0; i < options->learners; i++)
		members = sim_with_role(members, ++cluster->count, SIM_LEARNER);
	cluster->truth[1] = (struct sim_record){.seq = 1, .term = 1, .members = members};
	for (unsigned id = 1; id <= cluster->count; id++) {
		struct sim_raft_node *node = &cluster->nodes[id];

		node->log[1] = cluster->truth[1];
		node->base = node->last = node->synced = node->end = node->committed = 1;
		node->term = 1;
	}
	partition(cluster, 0, false);
}

/* All writes that were acknowledged must be among what is committed. */
static void check_answers(struct sim_cluster *cluster)
{
	uint64_t last = cluster->acknowledged < cluster->truth_last ? cluster->acknowledged
								    : cluster->truth_last;

	for (uint64_t at = 2; at <= last; at++) {
		if (cluster->answers[at].term > 0 &&
		    !sim_record_is_same(cluster->answers[at], cluster->truth[at]))
			sim_cluster_fail(cluster, "a write that was acknowledged is lost");
	}
}

/* Prints a line for each running node, for whoever looks into a failure. */
static void print_nodes(const struct sim_cluster *cluster)
{
	for (unsigned id = 1; id <= cluster->count; id++) {
		const struct sim_raft_node *node = &cluster->nodes[id];
		char roles[SIM_NODES_MAX + 1] = "";
		struct ary_raft_view view;

		if (node->consensus == NULL)
			continue;
		ary_raft_view(node->consensus, &view);
		for (unsigned i = 1; i <= cluster->count; i++)
			roles[i - 1] =
				"-VSL"[sim_role(sim_roles(ary_raft_members(node->consensus)), i)];
		printf("node %u: term %" PRIu64 ", leader %" PRIu64
		       ", members %s, committed %" PRIu64 ", last %" PRIu64 " of term %" PRIu64
		       "\n",
		       id, view.term, view.leader, roles, view.committed, view.last,
		       node->log[node->last].term);
	}
}

const char *sim_cluster_run(const struct sim_cluster_options *options,
			    struct sim_cluster_stats *stats)
{
	struct sim_cluster *cluster = ARY_NEW(struct sim_cluster);

	cluster->options = options;
	cluster->stats = stats;
	cluster->random.state = options->seed;
	cluster->now_ms = 1000;
	cluster->truth_last = 1;
	add_members(cluster);
	for (unsigned id = 1; id <= cluster->count; id++)
		sim_driver_start(cluster, id);
	for (unsigned i = 0; i < options->steps && cluster->wrong == NULL; i++)
		do_something(cluster);
	if (cluster->wrong == NULL)
		check_liveness(cluster);
	check_answers(cluster);
	if (cluster->wrong != NULL && options->fault == SIM_NO_FAULT)
		print_nodes(cluster);
	stats->counts[SIM_RECORDS_COMMITTED] += cluster->truth_last - 1;
	for (unsigned id = 1; id <= cluster->count; id++)
		ary_raft_stop(cluster->nodes[id].consensus);
	sim_mail_clear(&cluster->mail);
	const char *wrong = cluster->wrong;
	free(cluster);
	return wrong;
}
