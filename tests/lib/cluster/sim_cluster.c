/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "cluster/raft/raft.h"
#include "lib/cluster/sim_members.h"
#include "lib/cluster/sim_message.h"
#include "lib/cluster/sim_record.h"
#include "lib/sim/crash.h"

enum { NODES_MAX = SIM_NODES_MAX, LOG_MAX = 400, GROUP_MAX = 3 };

struct node {
	struct ary_raft *consensus;	/* NULL: it is down */
	struct sim_record log[LOG_MAX]; /* by seq; the base is 1 */
	uint64_t last;
	uint64_t synced;
	uint64_t end;  /* of what is on the disk; above `last` only by a fault */
	uint64_t term; /* on the disk, like the vote */
	uint64_t vote;
	uint64_t committed;
	uint64_t group; /* the last record of a group that waits; 0: there is none */
	bool is_leader;
	bool dies; /* the power fails within the present call */
};

struct cluster {
	const struct sim_cluster_options *options;
	struct sim_cluster_stats *stats;
	struct sim_random random;
	struct node nodes[NODES_MAX + 1]; /* by id, from 1 on */
	unsigned count;
	struct sim_mail mail;
	bool links[NODES_MAX + 1][NODES_MAX + 1];
	uint64_t now_ms;
	uint64_t contents;		  /* the last one */
	struct sim_record truth[LOG_MAX]; /* what was committed */
	uint64_t truth_last;
	uint64_t acknowledged;		    /* the highest seq of a write that was acknowledged */
	struct sim_record answers[LOG_MAX]; /* what was acknowledged, by seq */
	const char *wrong;
	unsigned self; /* the node whose code runs */
};

static struct node *self_of(struct cluster *cluster)
{
	return &cluster->nodes[cluster->self];
}

static bool draw(struct cluster *cluster, unsigned one_in)
{
	return sim_draw(&cluster->random, one_in) == 0;
}

static void fail(struct cluster *cluster, const char *what)
{
	if (cluster->wrong == NULL)
		cluster->wrong = what;
}

/* The power fails within a call: what it was to do is not done. */
static enum ary_status die(struct cluster *cluster)
{
	self_of(cluster)->dies = true;
	return ARY_IO;
}

/* ---- The Raft driver of a node ---- */

static enum ary_status store_vote(void *context, uint64_t term, uint64_t vote,
				  struct ary_error *err)
{
	struct cluster *cluster = context;
	struct node *node = self_of(cluster);

	(void)err;
	if (draw(cluster, 200))
		return die(cluster);
	if (cluster->options->fault != SIM_VOTE_NOT_STORED || term > node->term)
		node->vote = cluster->options->fault == SIM_VOTE_NOT_STORED ? 0 : vote;
	node->term = term;
	return draw(cluster, 200) ? die(cluster) : ARY_OK;
}

static enum ary_status cut(void *context, uint64_t seq, struct ary_error *err)
{
	struct cluster *cluster = context;
	struct node *node = self_of(cluster);

	(void)err;
	if (seq <= node->committed)
		fail(cluster, "a committed record was cut off");
	node->last = seq - 1;
	if (cluster->options->fault != SIM_UNCOMMITTED_NOT_CUT)
		node->end = node->last;
	if (node->synced > node->last)
		node->synced = node->last;
	cluster->stats->cuts++;
	return ARY_OK;
}

static void append(struct node *node, struct sim_record record)
{
	ARY_CHECK(node->last + 1 < LOG_MAX);
	record.committed = node->committed;
	node->log[++node->last] = record;
	if (node->end < node->last)
		node->end = node->last;
}

static const struct sim_message *received; /* by the call that runs */

static enum ary_status take(void *context, const struct ary_raft_message *message, uint64_t first,
			    struct ary_error *err)
{
	struct node *node = self_of(context);

	(void)err;
	ARY_CHECK(first == node->last + 1);
	for (uint64_t seq = first; seq <= message->seq + message->count; seq++)
		append(node, received->records[seq - message->seq - 1]);
	return ARY_OK;
}

static enum ary_status begin_term(void *context, uint64_t term, uint64_t seq, struct ary_error *err)
{
	struct cluster *cluster = context;

	(void)err;
	ARY_CHECK(seq == self_of(cluster)->last + 1);
	append(self_of(cluster), (struct sim_record){.term = term, .content = ++cluster->contents});
	return ARY_OK;
}

static enum ary_status put_members(void *context, const struct ary_members *members, uint64_t seq,
				   struct ary_error *err)
{
	struct cluster *cluster = context;
	struct node *node = self_of(cluster);

	(void)err;
	ARY_CHECK(seq == node->last + 1);
	append(node, (struct sim_record){.term = node->term,
					 .content = ++cluster->contents,
					 .members = sim_roles(members)});
	cluster->stats->changes++;
	return ARY_OK;
}

static enum ary_status sync_log(void *context, struct ary_error *err)
{
	struct cluster *cluster = context;
	struct node *node = self_of(cluster);

	(void)err;
	if (draw(cluster, 60))
		return die(cluster);
	if (cluster->options->fault != SIM_FOLLOWER_SKIPS_SYNC || node->is_leader)
		node->synced = node->last;
	return draw(cluster, 120) ? die(cluster) : ARY_OK;
}

static enum ary_status commit(void *context, uint64_t seq, struct ary_error *err)
{
	struct cluster *cluster = context;
	struct node *node = self_of(cluster);

	(void)err;
	for (uint64_t i = node->committed + 1; i <= seq; i++) {
		if (i > cluster->truth_last) {
			cluster->truth[i] = node->log[i];
			cluster->truth_last = i;
		} else if (!sim_record_is_same(cluster->truth[i], node->log[i])) {
			fail(cluster, "two machines have other records with the same seq");
		}
	}
	if (seq > node->committed)
		node->committed = seq;
	return ARY_OK;
}

static void send_message(void *context, const struct ary_raft_message *head)
{
	struct cluster *cluster = context;

	sim_mail_put(&cluster->mail, head, cluster->self, self_of(cluster)->log);
}

/* ---- A node ---- */

/* Records that were not synced may be on the disk in part. */
static void crash(struct cluster *cluster, unsigned id)
{
	struct node *node = &cluster->nodes[id];
	uint64_t unsure = node->end > node->synced ? node->end - node->synced : 0;

	ary_raft_stop(node->consensus);
	node->consensus = NULL;
	node->dies = false;
	node->group = 0;
	node->is_leader = false;
	node->last = node->synced + sim_draw(&cluster->random, unsure + 1);
	/* The disk may lose synced records, too. But then the node must not come back as the same
	 * member. */
	if (cluster->options->fault == SIM_LOST_END_IGNORED && draw(cluster, 4))
		node->last -= sim_draw(&cluster->random, node->last - node->committed + 1);
	/* What a fault left behind the end is found, too. */
	if (cluster->options->fault == SIM_UNCOMMITTED_NOT_CUT && node->end > node->last)
		node->last = node->end;
	node->end = node->last;
	node->synced = node->last;
	cluster->stats->crashes++;
}

/* Simulates damage to committed records of node ID, and repairs it from another node, if that one
 * has them. */
static void heal(struct cluster *cluster, unsigned id)
{
	struct node *node = &cluster->nodes[id];
	unsigned from = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);
	const struct node *other = &cluster->nodes[from];
	uint64_t first = 1 + sim_draw(&cluster->random, node->committed + 1);

	if (other->consensus == NULL || other->committed + 1 < first)
		return;
	node->last = sim_record_heal(node->log, node->last, other->log, other->committed,
				     cluster->options->fault != SIM_HEALED_UNCOMPARED);
	node->synced = node->end = node->last;
	cluster->stats->healed++;
}

static void start(struct cluster *cluster, unsigned id)
{
	struct node *node = &cluster->nodes[id];
	struct ary_term_run runs[LOG_MAX];
	struct ary_replicated_log log = {.base = 1, .committed = 1, .terms = runs};
	uint64_t members = 0;
	const struct ary_raft_driver owner = {
		.context = cluster,
		.store_vote = store_vote,
		.truncate = cut,
		.append = take,
		.begin_term = begin_term,
		.put_members = put_members,
		.sync = sync_log,
		.apply = commit,
		.send = send_message,
	};
	const struct ary_raft_options options = {
		.id = id,
		.election_ms = 1000,
		.heartbeat_ms = 100,
		.seed = (uint32_t)sim_draw(&cluster->random, 1 << 30),
		.now_ms = cluster->now_ms,
	};
	uint64_t term = node->term;
	if (cluster->options->heals && draw(cluster, 4))
		heal(cluster, id);
	log.last = node->last;
	for (uint64_t seq = 1; seq <= node->last; seq++) {
		if (seq == 1 || node->log[seq].term != node->log[seq - 1].term)
			runs[log.term_count++] = (struct ary_term_run){seq, node->log[seq].term};
		if (node->log[seq].committed > log.committed)
			log.committed = node->log[seq].committed;
	}
	for (uint64_t seq = 1; seq <= node->last; seq++) {
		if (node->log[seq].members == 0)
			continue;
		if (seq <= log.committed)
			members = node->log[seq].members;
		else if (log.next_seq != 0)
			fail(cluster, "a second change before the first one was committed");
		else
			log.next_seq = seq;
	}
	const struct ary_members known = sim_members(members);
	const struct ary_members next = sim_members(node->log[log.next_seq].members);
	log.members = &known;
	log.next = &next;
	node->committed = 1;
	cluster->self = id;
	if (cluster->options->fault == SIM_UNCOMMITTED_INDEXED)
		(void)commit(cluster, node->last, NULL);
	if (cluster->options->fault == SIM_LONE_VOTER_KEEPS_TERM && cluster->options->voters == 1 &&
	    term > 1)
		term--;
	if (ary_raft_start(&options, term, node->vote, &log, &owner, &node->consensus, NULL) !=
	    ARY_OK)
		crash(cluster, id);
}

/* A group is committed: its writes are acknowledged. */
static void acknowledge(struct cluster *cluster, struct node *node, uint64_t last)
{
	for (uint64_t seq = node->committed + 1; seq <= last; seq++)
		cluster->answers[seq] = node->log[seq];
	if (last > cluster->acknowledged)
		cluster->acknowledged = last;
	cluster->stats->acknowledged++;
}

/* Ends the pending write group of node ID if its outcome is known, or if MUST_END. */
static enum ary_status look_at_group(struct cluster *cluster, unsigned id, bool must_end)
{
	struct node *node = &cluster->nodes[id];

	if (node->group == 0)
		return ARY_OK;
	enum ary_group_state state = ary_raft_group_state(node->consensus);
	if (state == ARY_GROUP_OPEN && !must_end)
		return ARY_OK;
	if (state == ARY_GROUP_COMMITTED) {
		acknowledge(cluster, node, node->group);
		(void)commit(cluster, node->group, NULL);
	}
	node->group = 0;
	ary_raft_close_group(node->consensus);
	return ARY_OK;
}

/* Runs after each Raft call of node ID, which returned STATUS. Crashes the node if the call
 * failed. */
static void after_call(struct cluster *cluster, unsigned id, enum ary_status status)
{
	struct node *node = &cluster->nodes[id];
	struct ary_raft_view view;

	if (status == ARY_OK && !node->dies)
		status = look_at_group(cluster, id, false);
	if (status != ARY_OK) {
		if (!node->dies)
			fail(cluster, "the agreement broke down");
		crash(cluster, id);
		return;
	}
	ary_raft_view(node->consensus, &view);
	bool is_leader = view.leader == id;
	cluster->stats->elections += is_leader && !node->is_leader;
	node->is_leader = is_leader;
}

static void write_group(struct cluster *cluster, unsigned id)
{
	struct node *node = &cluster->nodes[id];
	uint64_t count = 1 + sim_draw(&cluster->random, GROUP_MAX);

	if (!ary_raft_may_write(node->consensus) || node->last + count + 40 > LOG_MAX)
		return;
	for (uint64_t i = 0; i < count; i++)
		append(node,
		       (struct sim_record){.term = node->term, .content = ++cluster->contents});
	node->group = node->last;
	enum ary_status status =
		ary_raft_open_group(node->consensus, cluster->now_ms, node->last, NULL);
	if (status == ARY_OK)
		status = sync_log(cluster, NULL);
	if (status == ARY_OK && cluster->options->fault == SIM_ANSWERS_BEFORE_QUORUM)
		acknowledge(cluster, node, node->group);
	if (status == ARY_OK)
		status = ary_raft_group_synced(node->consensus, cluster->now_ms, NULL);
	after_call(cluster, id, status);
}

/* ReadIndex: whether a quorum of voters confirms that it knows no later term than that of node
 * ID. */
static bool is_confirmed(const struct cluster *cluster, unsigned id)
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
static void read_value(struct cluster *cluster, unsigned id)
{
	const struct node *node = &cluster->nodes[id];
	enum sim_cluster_fault fault = cluster->options->fault;
	struct ary_raft_view view;

	ary_raft_view(node->consensus, &view);
	if (view.leader != id || (!view.is_ready_leader && fault != SIM_READS_TOO_EARLY) ||
	    (!is_confirmed(cluster, id) && fault != SIM_READS_UNCONFIRMED))
		return;
	cluster->stats->reads++;
	if (view.committed < cluster->acknowledged)
		fail(cluster, "a read missed a write that was acknowledged before");
}

/* If node ID is the leader, it adds another node as a standby, promotes it to voter, or removes
 * it. */
static void change_members(struct cluster *cluster, unsigned id)
{
	struct node *node = &cluster->nodes[id];
	unsigned other = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);

	if (other == id || !ary_raft_may_write(node->consensus) || node->last + 40 > LOG_MAX)
		return;
	uint64_t members = sim_roles(ary_raft_members(node->consensus));
	unsigned role = sim_role(members, other);
	static const uint64_t nexts[] =
		{[SIM_ABSENT] = SIM_STANDBY, [SIM_STANDBY] = SIM_VOTER, [SIM_VOTER] = SIM_ABSENT};
	const struct ary_members changed = sim_members(sim_with_role(members, other, nexts[role]));
	after_call(cluster, id,
		   ary_raft_change_members(node->consensus, cluster->now_ms, &changed, NULL));
}

/* ---- What happens ---- */

static void deliver(struct cluster *cluster)
{
	struct sim_mail *mail = &cluster->mail;
	size_t i = (size_t)sim_draw(&cluster->random, mail->count);
	uint64_t terms[SIM_MESSAGE_RECORDS_MAX];

	/* Mostly in order, as a connection does. */
	for (size_t j = 0; !draw(cluster, 4) && j < i; j++) {
		if (mail->all[j]->from == mail->all[i]->from &&
		    mail->all[j]->to == mail->all[i]->to)
			i = j;
	}
	struct sim_message *message = sim_mail_take(mail, i, draw(cluster, 12));
	struct node *node = &cluster->nodes[message->to];
	if (node->consensus == NULL || !cluster->links[message->from][message->to] ||
	    draw(cluster, 25)) {
		free(message);
		return;
	}
	if (draw(cluster, 2))
		message = sim_mail_join(mail, message,
					cluster->options->fault != SIM_JOINED_UNCOMPARED);
	cluster->self = message->to;
	message->head.peer_id = message->from;
	for (size_t j = 0; j < message->head.count; j++)
		terms[j] = message->records[j].term;
	message->head.terms = terms;
	struct ary_members members;
	received = message;
	enum ary_status status = ARY_OK;
	/* The real program gives its group up before it takes records of another leader. */
	if (message->head.kind == ARY_RAFT_APPEND_ENTRIES)
		status = look_at_group(cluster, message->to, true);
	if (status == ARY_OK && message->head.count == 1 && message->records[0].members != 0) {
		members = sim_members(message->records[0].members);
		message->head.members = &members;
	}
	if (status == ARY_OK)
		status = ary_raft_receive(node->consensus, cluster->now_ms, &message->head, NULL);
	after_call(cluster, cluster->self, status);
	free(message);
}

static void let_time_pass(struct cluster *cluster, unsigned id)
{
	struct node *node = &cluster->nodes[id];

	cluster->now_ms += sim_draw(&cluster->random, 60);
	if (node->consensus == NULL)
		return;
	cluster->self = id;
	after_call(cluster, id, ary_raft_tick(node->consensus, cluster->now_ms, NULL));
}

/* Partitions one node from the others, in both directions or in one, or heals all links. */
static void change_links(struct cluster *cluster)
{
	unsigned alone = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);
	bool joins = draw(cluster, 2);
	bool sends = draw(cluster, 2);

	for (unsigned i = 1; i <= cluster->count; i++) {
		for (unsigned j = 1; j <= cluster->count; j++)
			cluster->links[i][j] = joins || (i != alone && j != alone) ||
					       (i == alone && sends);
	}
}

static void do_something(struct cluster *cluster)
{
	unsigned id = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);
	uint64_t what = sim_draw(&cluster->random, 100);
	struct node *node = &cluster->nodes[id];

	cluster->self = id;
	if (what < 60 && cluster->mail.count > 0)
		deliver(cluster);
	else if (what < 78)
		let_time_pass(cluster, id);
	else if (what < 88 && node->consensus != NULL)
		write_group(cluster, id);
	else if (what < 92 && node->consensus != NULL)
		read_value(cluster, id);
	else if (what == 92 && node->consensus != NULL && cluster->options->changes)
		change_members(cluster, id);
	else if (what < 97 && node->consensus == NULL)
		start(cluster, id);
	else if (what == 97 && node->consensus != NULL)
		crash(cluster, id);
	else if (what > 97)
		change_links(cluster);
}

static void add_members(struct cluster *cluster)
{
	uint64_t members = 0;

	cluster->count = cluster->options->voters + cluster->options->standbys;
	for (unsigned id = 1; id <= cluster->count; id++)
		members = sim_with_role(members, id,
					id <= cluster->options->voters ? SIM_VOTER : SIM_STANDBY);
	cluster->truth[1] = (struct sim_record){.term = 1, .members = members};
	for (unsigned id = 1; id <= cluster->count; id++) {
		struct node *node = &cluster->nodes[id];

		node->log[1] = cluster->truth[1];
		node->last = node->synced = node->end = node->committed = 1;
		node->term = 1;
		for (unsigned other = 1; other <= cluster->count; other++)
			cluster->links[id][other] = true;
	}
}

/* All writes that were acknowledged must be among what is committed. */
static void check_answers(struct cluster *cluster)
{
	uint64_t last = cluster->acknowledged < cluster->truth_last ? cluster->acknowledged
								    : cluster->truth_last;

	for (uint64_t seq = 2; seq <= last; seq++) {
		if (cluster->answers[seq].term > 0 &&
		    !sim_record_is_same(cluster->answers[seq], cluster->truth[seq]))
			fail(cluster, "a write that was acknowledged is lost");
	}
}

const char *sim_cluster_run(const struct sim_cluster_options *options,
			    struct sim_cluster_stats *stats)
{
	struct cluster *cluster = ARY_NEW(struct cluster);

	cluster->options = options;
	cluster->stats = stats;
	cluster->random.state = options->seed;
	cluster->now_ms = 1000;
	cluster->truth_last = 1;
	add_members(cluster);
	for (unsigned id = 1; id <= cluster->count; id++)
		start(cluster, id);
	for (unsigned i = 0; i < options->steps && cluster->wrong == NULL; i++)
		do_something(cluster);
	check_answers(cluster);
	stats->committed += cluster->truth_last - 1;
	for (unsigned id = 1; id <= cluster->count; id++)
		ary_raft_stop(cluster->nodes[id].consensus);
	sim_mail_clear(&cluster->mail);
	const char *wrong = cluster->wrong;
	free(cluster);
	return wrong;
}
