/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_driver.h"

#include "base/check.h"

enum { GROUP_MAX = 3 };

static struct sim_raft_node *self_of(struct sim_cluster *cluster)
{
	return &cluster->nodes[cluster->self];
}

/* The power fails within a call: what it was to do is not done. */
static enum ary_status die(struct sim_cluster *cluster)
{
	self_of(cluster)->dies = true;
	return ARY_IO;
}

/* ---- The Raft driver of a node ---- */

static enum ary_status store_vote(void *context, uint64_t term, uint64_t vote,
				  struct ary_error *err)
{
	struct sim_cluster *cluster = context;
	struct sim_raft_node *node = self_of(cluster);

	(void)err;
	if (sim_cluster_happens(cluster, 200))
		return die(cluster);
	if (cluster->options->fault != SIM_VOTE_NOT_STORED || term > node->term)
		node->vote = cluster->options->fault == SIM_VOTE_NOT_STORED ? 0 : vote;
	node->term = term;
	return sim_cluster_happens(cluster, 200) ? die(cluster) : ARY_OK;
}

static enum ary_status cut(void *context, uint64_t seq, struct ary_error *err)
{
	struct sim_cluster *cluster = context;
	struct sim_raft_node *node = self_of(cluster);

	(void)err;
	if (seq <= node->committed)
		sim_cluster_fail(cluster, "a committed record was cut off");
	node->last = seq - 1;
	if (cluster->options->fault != SIM_UNCOMMITTED_NOT_CUT)
		node->end = node->last;
	if (node->synced > node->last)
		node->synced = node->last;
	cluster->stats->cuts++;
	return ARY_OK;
}

static void append(struct sim_raft_node *node, struct sim_record record)
{
	ARY_CHECK(node->last + 1 < SIM_LOG_MAX);
	record.committed = node->committed;
	node->log[++node->last] = record;
	if (node->end < node->last)
		node->end = node->last;
}

static const struct sim_message *received; /* by the call that runs */

static enum ary_status take(void *context, const struct ary_raft_message *message, uint64_t first,
			    struct ary_error *err)
{
	struct sim_raft_node *node = self_of(context);

	(void)err;
	ARY_CHECK(first == node->last + 1);
	for (uint64_t seq = first; seq <= message->seq + message->count; seq++)
		append(node, received->records[seq - message->seq - 1]);
	return ARY_OK;
}

static enum ary_status begin_term(void *context, uint64_t term, uint64_t seq, struct ary_error *err)
{
	struct sim_cluster *cluster = context;

	(void)err;
	ARY_CHECK(seq == self_of(cluster)->last + 1);
	append(self_of(cluster), (struct sim_record){.term = term, .content = ++cluster->contents});
	return ARY_OK;
}

static enum ary_status put_members(void *context, const struct ary_members *members, uint64_t seq,
				   struct ary_error *err)
{
	struct sim_cluster *cluster = context;
	struct sim_raft_node *node = self_of(cluster);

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
	struct sim_cluster *cluster = context;
	struct sim_raft_node *node = self_of(cluster);

	(void)err;
	if (sim_cluster_happens(cluster, 60))
		return die(cluster);
	if (cluster->options->fault != SIM_FOLLOWER_SKIPS_SYNC || node->is_leader)
		node->synced = node->last;
	return sim_cluster_happens(cluster, 120) ? die(cluster) : ARY_OK;
}

static enum ary_status commit(void *context, uint64_t seq, struct ary_error *err)
{
	struct sim_cluster *cluster = context;
	struct sim_raft_node *node = self_of(cluster);

	(void)err;
	for (uint64_t i = node->committed + 1; i <= seq; i++) {
		if (i > cluster->truth_last) {
			cluster->truth[i] = node->log[i];
			cluster->truth_last = i;
		} else if (!sim_record_is_same(cluster->truth[i], node->log[i])) {
			sim_cluster_fail(cluster,
					 "two machines have other records with the same seq");
		}
	}
	if (seq > node->committed)
		node->committed = seq;
	return ARY_OK;
}

static void send_message(void *context, const struct ary_raft_message *message)
{
	struct sim_cluster *cluster = context;
	struct ary_raft_message head = *message;

	if (cluster->options->fault == SIM_REJECTION_NOT_SENT && head.rejected > 0)
		return;
	if (cluster->options->fault == SIM_HEARTBEAT_WITHOUT_COMMIT && head.count == 0)
		head.committed = 0;
	sim_mail_put(&cluster->mail, &head, cluster->self, self_of(cluster)->log);
}

/* ---- A node ---- */

void sim_driver_crash(struct sim_cluster *cluster, unsigned id)
{
	struct sim_raft_node *node = &cluster->nodes[id];
	uint64_t unsure = node->end > node->synced ? node->end - node->synced : 0;

	ary_raft_stop(node->consensus);
	node->consensus = NULL;
	node->dies = false;
	node->group = 0;
	node->is_leader = false;
	node->last = node->synced + sim_draw(&cluster->random, unsure + 1);
	/* The disk may lose synced records, too. But then the node must not come back as the same
	 * member. */
	if (cluster->options->fault == SIM_LOST_END_IGNORED && sim_cluster_happens(cluster, 4))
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
static void heal(struct sim_cluster *cluster, unsigned id)
{
	struct sim_raft_node *node = &cluster->nodes[id];
	unsigned from = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);
	const struct sim_raft_node *other = &cluster->nodes[from];
	uint64_t first = 1 + sim_draw(&cluster->random, node->committed + 1);

	if (other->consensus == NULL || other->committed + 1 < first)
		return;
	node->last = sim_record_heal(node->log, node->last, other->log, other->committed,
				     cluster->options->fault != SIM_HEALED_UNCOMPARED);
	node->synced = node->end = node->last;
	cluster->stats->healed++;
}

void sim_driver_start(struct sim_cluster *cluster, unsigned id)
{
	struct sim_raft_node *node = &cluster->nodes[id];
	struct ary_term_run runs[SIM_LOG_MAX];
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
	if (cluster->options->heals && sim_cluster_happens(cluster, 4))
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
			sim_cluster_fail(cluster,
					 "a second change before the first one was committed");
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
		sim_driver_crash(cluster, id);
}

/* A group is committed: its writes are acknowledged. */
static void acknowledge(struct sim_cluster *cluster, struct sim_raft_node *node, uint64_t last)
{
	for (uint64_t seq = node->committed + 1; seq <= last; seq++)
		cluster->answers[seq] = node->log[seq];
	if (last > cluster->acknowledged)
		cluster->acknowledged = last;
	cluster->stats->acknowledged++;
}

/* Ends the pending write group of node ID if its outcome is known, or if MUST_END. */
static enum ary_status look_at_group(struct sim_cluster *cluster, unsigned id, bool must_end)
{
	struct sim_raft_node *node = &cluster->nodes[id];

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
static void after_call(struct sim_cluster *cluster, unsigned id, enum ary_status status)
{
	struct sim_raft_node *node = &cluster->nodes[id];
	struct ary_raft_view view;

	if (status == ARY_OK && !node->dies)
		status = look_at_group(cluster, id, false);
	if (status != ARY_OK) {
		if (!node->dies)
			sim_cluster_fail(cluster, "the agreement broke down");
		sim_driver_crash(cluster, id);
		return;
	}
	ary_raft_view(node->consensus, &view);
	bool is_leader = view.leader == id;
	cluster->stats->elections += is_leader && !node->is_leader;
	node->is_leader = is_leader;
}

void sim_driver_write_group(struct sim_cluster *cluster, unsigned id)
{
	struct sim_raft_node *node = &cluster->nodes[id];
	uint64_t count = 1 + sim_draw(&cluster->random, GROUP_MAX);

	cluster->self = id;
	if (!ary_raft_may_write(node->consensus) ||
	    node->last + count + SIM_LOG_RESERVE > SIM_LOG_MAX)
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

void sim_driver_change_members(struct sim_cluster *cluster, unsigned id)
{
	struct sim_raft_node *node = &cluster->nodes[id];
	unsigned other = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);

	cluster->self = id;
	if (other == id || !ary_raft_may_write(node->consensus) ||
	    node->last + SIM_LOG_RESERVE > SIM_LOG_MAX)
		return;
	uint64_t members = sim_roles(ary_raft_members(node->consensus));
	unsigned role = sim_role(members, other);
	static const uint64_t nexts[] =
		{[SIM_ABSENT] = SIM_STANDBY, [SIM_STANDBY] = SIM_VOTER, [SIM_VOTER] = SIM_ABSENT};
	const struct ary_members changed = sim_members(sim_with_role(members, other, nexts[role]));
	after_call(cluster, id,
		   ary_raft_change_members(node->consensus, cluster->now_ms, &changed, NULL));
}

void sim_driver_tick(struct sim_cluster *cluster, unsigned id)
{
	cluster->self = id;
	after_call(cluster, id, ary_raft_tick(self_of(cluster)->consensus, cluster->now_ms, NULL));
}

void sim_driver_receive(struct sim_cluster *cluster, struct sim_message *message)
{
	struct sim_raft_node *node = &cluster->nodes[message->to];
	uint64_t terms[SIM_MESSAGE_RECORDS_MAX];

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
}
