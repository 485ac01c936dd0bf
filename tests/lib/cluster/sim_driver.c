/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_driver.h"

#include "base/check.h"
#include "base/number.h"
#include "lib/cluster/sim_checks.h"

enum { GROUP_MAX = 3 };

static struct sim_raft_node *self_of(struct sim_cluster *cluster)
{
	return &cluster->nodes[cluster->self];
}

uint64_t sim_driver_position(const struct sim_raft_node *node, uint64_t seq)
{
	uint64_t at = sim_record_find(node->log, node->last, seq);

	return at <= node->last && node->log[at].seq == seq ? at : 0;
}

/* Fails the simulation with WHAT, and returns a status that stops the node. */
static enum ary_status refuse(struct sim_cluster *cluster, const char *what)
{
	sim_cluster_fail(cluster, what);
	return ARY_CORRUPT;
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
	uint64_t kept = sim_driver_position(node, seq - 1);
	if (kept == 0)
		return refuse(cluster, "a cut begins in a gap");
	if (kept < node->committed)
		return refuse(cluster, "a committed record was cut off");
	for (; node->last > kept; node->last--)
		cluster->stats->counts[SIM_JUMPS_CUT] += sim_record_is_jump(&node->log[node->last]);
	cluster->stats->counts[SIM_JUMPS_REPLACING] +=
		ary_raft_message_is_jump(&cluster->received->head);
	if (cluster->options->fault != SIM_UNCOMMITTED_NOT_CUT)
		node->end = node->last;
	if (node->synced > node->last)
		node->synced = node->last;
	cluster->stats->counts[SIM_CUTS]++;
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

/* Appends a new record with SEQ to the log of a leader. MEMBERS is 0, unless the record is a
 * membership change. */
static void append_new(struct sim_cluster *cluster, uint64_t seq, uint64_t members)
{
	struct sim_raft_node *node = self_of(cluster);

	append(node, (struct sim_record){.seq = seq,
					 .term = node->term,
					 .content = ++cluster->contents,
					 .members = members});
}

static enum ary_status take(void *context, const struct ary_raft_message *message, uint64_t first,
			    struct ary_error *err)
{
	struct sim_cluster *cluster = context;
	struct sim_raft_node *node = self_of(cluster);
	const struct sim_message *received = cluster->received;

	(void)err;
	if (first != sim_driver_last_seq(node) + 1 || first - message->seq - 1 >= received->count)
		return refuse(cluster, "a follower appends records that do not follow its log");
	for (uint64_t i = first - message->seq - 1; i < received->count; i++)
		append(node, received->records[i]);
	return ARY_OK;
}

/* Appends a record that Raft asks a leader for, as append_new does. */
static enum ary_status append_next(struct sim_cluster *cluster, uint64_t seq, uint64_t members)
{
	if (seq != sim_driver_last_seq(self_of(cluster)) + 1)
		return refuse(cluster, "a leader appends a record that does not follow its log");
	append_new(cluster, seq, members);
	return ARY_OK;
}

static enum ary_status begin_term(void *context, uint64_t term, uint64_t seq, struct ary_error *err)
{
	(void)err;
	ARY_CHECK(term == self_of(context)->term);
	return append_next(context, seq, 0);
}

static enum ary_status put_members(void *context, const struct ary_members *members, uint64_t seq,
				   struct ary_error *err)
{
	struct sim_cluster *cluster = context;

	(void)err;
	cluster->stats->counts[SIM_MEMBERSHIP_CHANGES]++;
	return append_next(cluster, seq, sim_roles(members));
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
	uint64_t last = sim_driver_position(node, seq);
	if (last == 0)
		return refuse(cluster, "a node commits a seq that its log lacks");
	for (uint64_t at = node->committed + 1; at <= last; at++) {
		const struct sim_record *record = &node->log[at];

		if (at > cluster->truth_last) {
			cluster->truth[++cluster->truth_last] = *record;
			cluster->stats->counts[SIM_JUMPS_INHERITED] += sim_record_is_jump(record) &&
								       record->term < node->term;
		} else if (!sim_record_is_same(cluster->truth[at], *record)) {
			sim_cluster_fail(cluster, "two nodes commit different records");
		}
	}
	node->committed = ary_max_u64(node->committed, last);
	return ARY_OK;
}

static void send_message(void *context, const struct ary_raft_message *message)
{
	struct sim_cluster *cluster = context;
	struct sim_raft_node *node = self_of(cluster);
	struct ary_raft_message head = *message;
	uint64_t before = sim_driver_position(node, head.seq);

	if (!sim_checks_sent(cluster, &head))
		return;
	/* As in cluster/replication.c: records up to the base cannot be read one by one. */
	if (head.count > 0 && before < node->base) {
		node->trim_seq = node->log[node->base].seq;
		head.count = 0;
	}
	if (cluster->options->fault == SIM_REJECTION_NOT_SENT && head.rejected > 0)
		return;
	if (cluster->options->fault == SIM_HEARTBEAT_WITHOUT_COMMIT && head.count == 0)
		head.committed = 0;
	sim_mail_put(&cluster->mail, &head, cluster->self, &node->log[before + 1],
		     sim_driver_position(node, head.seq + head.count) - before);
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
	node->trim_seq = 0;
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
	cluster->stats->counts[SIM_CRASHES]++;
}

/* Replaces the log of NODE, which is down, by the committed records of OTHER and its own later
 * ones. */
static void copy_log(const struct sim_cluster *cluster, struct sim_raft_node *node,
		     const struct sim_raft_node *other)
{
	node->last = sim_record_heal(node->log, node->last, other->log, other->committed,
				     cluster->options->fault != SIM_HEALED_UNCOMPARED);
	node->synced = node->end = node->last;
	node->base = other->base;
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
	copy_log(cluster, node, other);
	cluster->stats->counts[SIM_REPAIRS]++;
}

/* What recovery finds on the disk of a node. `log` points to the other fields. */
struct recovered {
	struct ary_replicated_log log;
	struct ary_term_run runs[2 * SIM_LOG_MAX];
	struct ary_members members;
	struct ary_members next;
};

static void recover(struct sim_cluster *cluster, struct recovered *out)
{
	const struct sim_raft_node *node = self_of(cluster);
	struct ary_replicated_log *log = &out->log;
	uint64_t committed = node->base;

	*log = (struct ary_replicated_log){.base = node->log[node->base].seq,
					   .last = sim_driver_last_seq(node),
					   .terms = out->runs,
					   .members = &out->members,
					   .next = &out->next};
	for (uint64_t at = 1; at <= node->last; at++)
		committed = ary_max_u64(committed, node->log[at].committed);
	log->committed = node->log[committed].seq;
	for (uint64_t at = 1; at <= node->last; at++) {
		const struct sim_record *record = &node->log[at];
		bool is_jump = sim_record_is_jump(record);

		if (is_jump)
			out->runs[log->term_count++] = (struct ary_term_run){record[-1].seq + 1, 0};
		if (is_jump || record->term != record[-1].term)
			out->runs[log->term_count++] =
				(struct ary_term_run){record->seq, record->term};
		cluster->stats->counts[SIM_JUMPS_RESTARTED] += is_jump && at > committed;
		if (record->members == 0)
			continue;
		if (at > committed && log->next_seq != 0)
			sim_cluster_fail(cluster,
					 "a second change before the first one was committed");
		if (at > committed)
			log->next_seq = record->seq;
		*(at > committed ? &out->next : &out->members) = sim_members(record->members);
	}
}

void sim_driver_start(struct sim_cluster *cluster, unsigned id)
{
	struct sim_raft_node *node = &cluster->nodes[id];
	struct recovered found;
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
		.trail_max = cluster->options->trail_max,
	};
	uint64_t term = node->term;
	if (cluster->options->heals && sim_cluster_happens(cluster, 4))
		heal(cluster, id);
	cluster->self = id;
	recover(cluster, &found);
	node->index_offset = found.log.base - node->base;
	node->committed = 1;
	(void)commit(cluster,
		     cluster->options->fault == SIM_UNCOMMITTED_INDEXED ? found.log.last
									: found.log.committed,
		     NULL);
	if (cluster->options->fault == SIM_LONE_VOTER_KEEPS_TERM && cluster->options->voters == 1 &&
	    term > 1)
		term--;
	if (ary_raft_start(&options, term, node->vote, &found.log, &owner, &node->consensus,
			   NULL) == ARY_OK)
		return;
	if (!node->dies)
		sim_cluster_fail(cluster, "Raft does not start");
	sim_driver_crash(cluster, id);
}

void sim_driver_compact(struct sim_cluster *cluster, unsigned id)
{
	struct sim_raft_node *node = &cluster->nodes[id];

	if (node->committed > node->base)
		node->base += 1 + sim_draw(&cluster->random, node->committed - node->base);
	if (cluster->options->trail_max > 0)
		node->trim_seq = node->log[node->base].seq;
}

/* A group is committed: its writes are acknowledged. */
static void acknowledge(struct sim_cluster *cluster, struct sim_raft_node *node, uint64_t last)
{
	for (uint64_t at = node->committed + 1; at <= last; at++)
		cluster->answers[at] = node->log[at];
	if (last > cluster->acknowledged)
		cluster->acknowledged = last;
	cluster->stats->counts[SIM_GROUPS_ACKNOWLEDGED]++;
}

/* Ends the pending write group of node ID if its outcome is known, or if MUST_END. */
static void look_at_group(struct sim_cluster *cluster, unsigned id, bool must_end)
{
	struct sim_raft_node *node = &cluster->nodes[id];

	if (node->group == 0)
		return;
	enum ary_group_state state = ary_raft_group_state(node->consensus);
	if (state == ARY_GROUP_OPEN && !must_end)
		return;
	if (state == ARY_GROUP_COMMITTED) {
		acknowledge(cluster, node, node->group);
		(void)commit(cluster, node->log[node->group].seq, NULL);
	}
	node->group = 0;
	ary_raft_close_group(node->consensus);
}

/* Runs after each Raft call of node ID, which returned STATUS. Crashes the node if the call
 * failed. */
static void after_call(struct sim_cluster *cluster, unsigned id, enum ary_status status)
{
	struct sim_raft_node *node = &cluster->nodes[id];
	struct ary_raft_view view;

	if (status == ARY_OK && !node->dies)
		look_at_group(cluster, id, false);
	if (status != ARY_OK) {
		if (!node->dies)
			sim_cluster_fail(cluster, "the agreement broke down");
		sim_driver_crash(cluster, id);
		return;
	}
	ary_raft_view(node->consensus, &view);
	if (view.last != sim_driver_last_seq(node))
		sim_cluster_fail(cluster, "Raft is wrong about the last seq of the log");
	bool is_leader = view.leader == id;
	cluster->stats->counts[SIM_ELECTIONS] += is_leader && !node->is_leader;
	node->is_leader = is_leader;
}

/* Draws the seq of a Jump that follows LAST. Little is random, so that other leaders use the same
 * seqs for other records. */
static uint64_t draw_jump(struct sim_cluster *cluster, uint64_t last)
{
	uint64_t choice = sim_draw(&cluster->random, 4);

	return ARY_SEQ_JUMP_MIN + (choice == 0 ? last : (last | UINT32_MAX) + choice);
}

void sim_driver_write_group(struct sim_cluster *cluster, unsigned id)
{
	struct sim_raft_node *node = &cluster->nodes[id];
	uint64_t count = 1 + sim_draw(&cluster->random, GROUP_MAX);

	cluster->self = id;
	if (!ary_raft_may_write(node->consensus) ||
	    node->last + count + SIM_LOG_RESERVE > SIM_LOG_MAX)
		return;
	if (cluster->options->jumps && sim_cluster_happens(cluster, 3)) {
		append_new(cluster, draw_jump(cluster, sim_driver_last_seq(node)), 0);
		cluster->stats->counts[SIM_JUMPS]++;
	} else {
		while (count-- > 0)
			append_new(cluster, sim_driver_last_seq(node) + 1, 0);
	}
	node->group = node->last;
	enum ary_status status = ary_raft_open_group(node->consensus, cluster->now_ms,
						     sim_driver_last_seq(node), NULL);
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
	unsigned next = role == SIM_STANDBY ? SIM_VOTER : SIM_ABSENT;
	if (role == SIM_ABSENT)
		next = sim_cluster_happens(cluster, 4) ? SIM_LEARNER : SIM_STANDBY;
	const struct ary_members changed = sim_members(sim_with_role(members, other, next));
	after_call(cluster, id,
		   ary_raft_change_members(node->consensus, cluster->now_ms, &changed, NULL));
}

void sim_driver_tick(struct sim_cluster *cluster, unsigned id)
{
	struct sim_raft_node *node = &cluster->nodes[id];

	cluster->self = id;
	enum ary_status status = ary_raft_tick(node->consensus, cluster->now_ms, NULL);
	if (status == ARY_OK && node->group == 0 && node->trim_seq > 0) {
		status = ary_raft_trim(node->consensus, cluster->now_ms, node->trim_seq, NULL);
		node->trim_seq = 0;
	}
	after_call(cluster, id, status);
}

/* ---- Receiving ---- */

/* Snapshot install: the receiver of the InstallSnapshot MESSAGE stops, copies the log of the
 * sender, and starts again. Does nothing unless the sender is still the leader of that term. */
static void install_copy(struct sim_cluster *cluster, const struct sim_message *message)
{
	struct sim_raft_node *node = self_of(cluster);
	const struct sim_raft_node *leader = &cluster->nodes[message->from];

	if (!leader->is_leader || leader->term != message->head.term)
		return;
	sim_checks_copy(cluster, message);
	sim_driver_crash(cluster, message->to);
	if (node->term < leader->term)
		node->vote = 0;
	node->term = leader->term;
	copy_log(cluster, node, leader);
	cluster->stats->counts[SIM_COPIES]++;
	sim_driver_start(cluster, message->to);
}

void sim_driver_receive(struct sim_cluster *cluster, struct sim_message *message)
{
	struct sim_raft_node *node = &cluster->nodes[message->to];
	struct ary_raft_message *head = &message->head;
	uint64_t terms[SIM_MESSAGE_RECORDS_MAX];
	struct ary_members members;

	cluster->self = message->to;
	if (head->kind == ARY_RAFT_INSTALL_SNAPSHOT) {
		if (head->term < node->term)
			return;
		if (node->log[sim_driver_position(node, head->seq)].term != head->seq_term) {
			install_copy(cluster, message);
			return;
		}
		head->kind = ARY_RAFT_APPEND_ENTRIES;
	}
	/* The real program gives its group up before it takes records of another leader. */
	if (head->kind == ARY_RAFT_APPEND_ENTRIES)
		look_at_group(cluster, message->to, true);
	sim_checks_count(cluster, message);
	for (size_t i = 0; i < message->count; i++)
		terms[i] = message->records[i].term;
	head->peer_id = message->from;
	head->terms = terms;
	cluster->received = message;
	if (message->count == 1 && message->records[0].members != 0) {
		members = sim_members(message->records[0].members);
		head->members = &members;
	}
	after_call(cluster, message->to,
		   ary_raft_receive(node->consensus, cluster->now_ms, head, NULL));
	cluster->received = NULL;
	sim_checks_match(cluster, message);
}
