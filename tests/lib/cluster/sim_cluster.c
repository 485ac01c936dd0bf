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

enum { MACHINES_MAX = SIM_MACHINES_MAX, LOG_MAX = 400, GROUP_MAX = 3 };

struct machine {
	struct ary_consensus *consensus; /* NULL: it is down */
	struct sim_record log[LOG_MAX];	 /* by seq; the base is 1 */
	uint64_t last;
	uint64_t synced;
	uint64_t end;  /* of what is on the disk; above `last` only by a fault */
	uint64_t term; /* on the disk, like the vote */
	uint64_t vote;
	uint64_t committed;
	uint64_t group; /* the last record of a group that waits; 0: there is none */
	bool leads;
	bool dies; /* the power fails within the present call */
};

struct cluster {
	const struct sim_cluster_options *options;
	struct sim_cluster_figures *figures;
	struct sim_random random;
	struct machine machines[MACHINES_MAX + 1]; /* by id, from 1 on */
	unsigned count;
	struct sim_mail mail;
	bool links[MACHINES_MAX + 1][MACHINES_MAX + 1];
	uint64_t now_ms;
	uint64_t contents;		  /* the last one */
	struct sim_record truth[LOG_MAX]; /* what was committed */
	uint64_t truth_last;
	uint64_t acknowledged;		    /* the highest seq of a write that was acknowledged */
	struct sim_record answers[LOG_MAX]; /* what was acknowledged, by seq */
	const char *wrong;
	unsigned self; /* the machine whose code runs */
};

static struct machine *self_of(struct cluster *cluster)
{
	return &cluster->machines[cluster->self];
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

/* ---- What a machine does for the agreement ---- */

static enum ary_status store_vote(void *context, uint64_t term, uint64_t vote,
				  struct ary_error *err)
{
	struct cluster *cluster = context;
	struct machine *machine = self_of(cluster);

	(void)err;
	if (draw(cluster, 200))
		return die(cluster);
	if (cluster->options->fault != SIM_VOTE_NOT_STORED || term > machine->term)
		machine->vote = cluster->options->fault == SIM_VOTE_NOT_STORED ? 0 : vote;
	machine->term = term;
	return draw(cluster, 200) ? die(cluster) : ARY_OK;
}

static enum ary_status cut(void *context, uint64_t seq, struct ary_error *err)
{
	struct cluster *cluster = context;
	struct machine *machine = self_of(cluster);

	(void)err;
	if (seq <= machine->committed)
		fail(cluster, "a committed record was cut off");
	machine->last = seq - 1;
	if (cluster->options->fault != SIM_TAIL_NOT_CUT)
		machine->end = machine->last;
	if (machine->synced > machine->last)
		machine->synced = machine->last;
	cluster->figures->cuts++;
	return ARY_OK;
}

static void append(struct machine *machine, struct sim_record record)
{
	ARY_CHECK(machine->last + 1 < LOG_MAX);
	record.committed = machine->committed;
	machine->log[++machine->last] = record;
	if (machine->end < machine->last)
		machine->end = machine->last;
}

static const struct sim_message *received; /* by the call that runs */

static enum ary_status take(void *context, const struct ary_raft_message *message, uint64_t first,
			    struct ary_error *err)
{
	struct machine *machine = self_of(context);

	(void)err;
	ARY_CHECK(first == machine->last + 1);
	for (uint64_t seq = first; seq <= message->seq + message->count; seq++)
		append(machine, received->records[seq - message->seq - 1]);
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
	struct machine *machine = self_of(cluster);

	(void)err;
	ARY_CHECK(seq == machine->last + 1);
	append(machine, (struct sim_record){.term = machine->term,
					    .content = ++cluster->contents,
					    .members = sim_roles(members)});
	cluster->figures->changes++;
	return ARY_OK;
}

static enum ary_status sync_log(void *context, struct ary_error *err)
{
	struct cluster *cluster = context;
	struct machine *machine = self_of(cluster);

	(void)err;
	if (draw(cluster, 60))
		return die(cluster);
	if (cluster->options->fault != SIM_FOLLOWER_SKIPS_SYNC || machine->leads)
		machine->synced = machine->last;
	return draw(cluster, 120) ? die(cluster) : ARY_OK;
}

static enum ary_status commit(void *context, uint64_t seq, struct ary_error *err)
{
	struct cluster *cluster = context;
	struct machine *machine = self_of(cluster);

	(void)err;
	for (uint64_t i = machine->committed + 1; i <= seq; i++) {
		if (i > cluster->truth_last) {
			cluster->truth[i] = machine->log[i];
			cluster->truth_last = i;
		} else if (!sim_record_is_same(cluster->truth[i], machine->log[i])) {
			fail(cluster, "two machines have other records with the same seq");
		}
	}
	if (seq > machine->committed)
		machine->committed = seq;
	return ARY_OK;
}

static void send_message(void *context, const struct ary_raft_message *head)
{
	struct cluster *cluster = context;

	sim_mail_put(&cluster->mail, head, cluster->self, self_of(cluster)->log);
}

/* ---- A machine ---- */

/* Records that were not synced may be on the disk in part. */
static void crash(struct cluster *cluster, unsigned id)
{
	struct machine *machine = &cluster->machines[id];
	uint64_t unsure = machine->end > machine->synced ? machine->end - machine->synced : 0;

	ary_consensus_stop(machine->consensus);
	machine->consensus = NULL;
	machine->dies = false;
	machine->group = 0;
	machine->leads = false;
	machine->last = machine->synced + sim_draw(&cluster->random, unsure + 1);
	/* The disk may lose more. But then the machine must not come back as the same member. */
	if (cluster->options->fault == SIM_LOST_END_IGNORED && draw(cluster, 4))
		machine->last -= sim_draw(&cluster->random, machine->last - machine->committed + 1);
	/* What a fault left behind the end is found, too. */
	if (cluster->options->fault == SIM_TAIL_NOT_CUT && machine->end > machine->last)
		machine->last = machine->end;
	machine->end = machine->last;
	machine->synced = machine->last;
	cluster->figures->crashes++;
}

/* Committed records of machine ID were damaged. Another one may have them. */
static void heal(struct cluster *cluster, unsigned id)
{
	struct machine *machine = &cluster->machines[id];
	unsigned from = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);
	const struct machine *other = &cluster->machines[from];
	uint64_t first = 1 + sim_draw(&cluster->random, machine->committed + 1);

	if (other->consensus == NULL || other->committed + 1 < first)
		return;
	machine->last = sim_record_heal(machine->log, machine->last, other->log, other->committed,
					cluster->options->fault != SIM_HEALED_UNCOMPARED);
	machine->synced = machine->end = machine->last;
	cluster->figures->healed++;
}

static void start(struct cluster *cluster, unsigned id)
{
	struct machine *machine = &cluster->machines[id];
	struct ary_term_run runs[LOG_MAX];
	struct ary_ordered_log log = {.base = 1, .committed = 1, .terms = runs};
	uint64_t members = 0;
	const struct ary_consensus_owner owner = {
		.context = cluster,
		.store_vote = store_vote,
		.cut = cut,
		.take = take,
		.begin_term = begin_term,
		.put_members = put_members,
		.sync = sync_log,
		.commit = commit,
		.send = send_message,
	};
	const struct ary_consensus_options options = {
		.id = id,
		.election_ms = 1000,
		.heartbeat_ms = 100,
		.seed = (uint32_t)sim_draw(&cluster->random, 1 << 30),
		.now_ms = cluster->now_ms,
	};
	uint64_t term = machine->term;
	if (cluster->options->heals && draw(cluster, 4))
		heal(cluster, id);
	log.last = machine->last;
	for (uint64_t seq = 1; seq <= machine->last; seq++) {
		if (seq == 1 || machine->log[seq].term != machine->log[seq - 1].term)
			runs[log.term_count++] = (struct ary_term_run){seq, machine->log[seq].term};
		if (machine->log[seq].committed > log.committed)
			log.committed = machine->log[seq].committed;
	}
	for (uint64_t seq = 1; seq <= machine->last; seq++) {
		if (machine->log[seq].members == 0)
			continue;
		if (seq <= log.committed)
			members = machine->log[seq].members;
		else if (log.next_seq != 0)
			fail(cluster, "a second change before the first one was committed");
		else
			log.next_seq = seq;
	}
	const struct ary_members known = sim_members(members);
	const struct ary_members next = sim_members(machine->log[log.next_seq].members);
	log.members = &known;
	log.next = &next;
	machine->committed = 1;
	cluster->self = id;
	if (cluster->options->fault == SIM_TAIL_INDEXED)
		(void)commit(cluster, machine->last, NULL);
	if (cluster->options->fault == SIM_LONE_VOTER_KEEPS_TERM && cluster->options->voters == 1 &&
	    term > 1)
		term--;
	if (ary_consensus_start(&options, term, machine->vote, &log, &owner, &machine->consensus,
				NULL) != ARY_OK)
		crash(cluster, id);
}

/* A group is committed: its writes are acknowledged. */
static void acknowledge(struct cluster *cluster, struct machine *machine, uint64_t last)
{
	for (uint64_t seq = machine->committed + 1; seq <= last; seq++)
		cluster->answers[seq] = machine->log[seq];
	if (last > cluster->acknowledged)
		cluster->acknowledged = last;
	cluster->figures->acknowledged++;
}

/* Ends the group of machine ID if it can, or must. */
static enum ary_status look_at_group(struct cluster *cluster, unsigned id, bool must_end)
{
	struct machine *machine = &cluster->machines[id];

	if (machine->group == 0)
		return ARY_OK;
	enum ary_group_state state = ary_consensus_group(machine->consensus);
	if (state == ARY_GROUP_OPEN && !must_end)
		return ARY_OK;
	if (state == ARY_GROUP_COMMITTED) {
		acknowledge(cluster, machine, machine->group);
		(void)commit(cluster, machine->group, NULL);
	}
	machine->group = 0;
	ary_consensus_close_group(machine->consensus);
	return ARY_OK;
}

/* After each call for machine ID, which had STATUS. */
static void settle(struct cluster *cluster, unsigned id, enum ary_status status)
{
	struct machine *machine = &cluster->machines[id];
	struct ary_consensus_view view;

	if (status == ARY_OK && !machine->dies)
		status = look_at_group(cluster, id, false);
	if (status != ARY_OK) {
		if (!machine->dies)
			fail(cluster, "the agreement broke down");
		crash(cluster, id);
		return;
	}
	ary_consensus_view(machine->consensus, &view);
	bool leads = view.leader == id;
	cluster->figures->elections += leads && !machine->leads;
	machine->leads = leads;
}

static void write_group(struct cluster *cluster, unsigned id)
{
	struct machine *machine = &cluster->machines[id];
	uint64_t count = 1 + sim_draw(&cluster->random, GROUP_MAX);

	if (!ary_consensus_may_write(machine->consensus) || machine->last + count + 40 > LOG_MAX)
		return;
	for (uint64_t i = 0; i < count; i++)
		append(machine,
		       (struct sim_record){.term = machine->term, .content = ++cluster->contents});
	machine->group = machine->last;
	enum ary_status status =
		ary_consensus_open_group(machine->consensus, cluster->now_ms, machine->last, NULL);
	if (status == ARY_OK)
		status = sync_log(cluster, NULL);
	if (status == ARY_OK && cluster->options->fault == SIM_ANSWERS_BEFORE_MAJORITY)
		acknowledge(cluster, machine, machine->group);
	if (status == ARY_OK)
		status = ary_consensus_group_synced(machine->consensus, cluster->now_ms, NULL);
	settle(cluster, id, status);
}

/* Whether most voters say that they know of no later term than that of machine ID. */
static bool is_confirmed(const struct cluster *cluster, unsigned id)
{
	uint64_t members = sim_roles(ary_consensus_members(cluster->machines[id].consensus));
	unsigned voters = 0;
	unsigned votes = 0;

	for (unsigned i = 1; i <= cluster->count; i++) {
		if (sim_role(members, i) != SIM_VOTER)
			continue;
		voters++;
		votes += i == id || (cluster->machines[i].consensus != NULL &&
				     cluster->links[id][i] && cluster->links[i][id] &&
				     cluster->machines[i].term == cluster->machines[id].term);
	}
	return votes > voters / 2;
}

/* A machine that leads answers a read. It must see all that was acknowledged before. */
static void read_value(struct cluster *cluster, unsigned id)
{
	const struct machine *machine = &cluster->machines[id];
	enum sim_cluster_fault fault = cluster->options->fault;
	struct ary_consensus_view view;

	ary_consensus_view(machine->consensus, &view);
	if (view.leader != id || (!view.is_settled && fault != SIM_READS_TOO_EARLY) ||
	    (!is_confirmed(cluster, id) && fault != SIM_READS_UNCONFIRMED))
		return;
	cluster->figures->reads++;
	if (view.committed < cluster->acknowledged)
		fail(cluster, "a read missed a write that was acknowledged before");
}

/* The machine that leads lets another one in, gives it a vote, or sends it away. */
static void change_members(struct cluster *cluster, unsigned id)
{
	struct machine *machine = &cluster->machines[id];
	unsigned other = 1 + (unsigned)sim_draw(&cluster->random, cluster->count);

	if (other == id || !ary_consensus_may_write(machine->consensus) ||
	    machine->last + 40 > LOG_MAX)
		return;
	uint64_t members = sim_roles(ary_consensus_members(machine->consensus));
	unsigned role = sim_role(members, other);
	static const uint64_t nexts[] =
		{[SIM_ABSENT] = SIM_STANDBY, [SIM_STANDBY] = SIM_VOTER, [SIM_VOTER] = SIM_ABSENT};
	const struct ary_members changed = sim_members(sim_with_role(members, other, nexts[role]));
	settle(cluster, id,
	       ary_consensus_change(machine->consensus, cluster->now_ms, &changed, NULL));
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
	struct machine *machine = &cluster->machines[message->to];
	if (machine->consensus == NULL || !cluster->links[message->from][message->to] ||
	    draw(cluster, 25)) {
		free(message);
		return;
	}
	if (draw(cluster, 2))
		message = sim_mail_join(mail, message,
					cluster->options->fault != SIM_JOINED_UNCOMPARED);
	cluster->self = message->to;
	message->head.peer = message->from;
	for (size_t j = 0; j < message->head.count; j++)
		terms[j] = message->records[j].term;
	message->head.terms = terms;
	struct ary_members members;
	received = message;
	enum ary_status status = ARY_OK;
	/* The real program gives its group up before it takes records of another leader. */
	if (message->head.kind == ARY_RAFT_APPEND)
		status = look_at_group(cluster, message->to, true);
	if (status == ARY_OK && message->head.count == 1 && message->records[0].members != 0) {
		members = sim_members(message->records[0].members);
		message->head.members = &members;
	}
	if (status == ARY_OK)
		status = ary_consensus_receive(machine->consensus, cluster->now_ms, &message->head,
					       NULL);
	settle(cluster, cluster->self, status);
	free(message);
}

static void let_time_pass(struct cluster *cluster, unsigned id)
{
	struct machine *machine = &cluster->machines[id];

	cluster->now_ms += sim_draw(&cluster->random, 60);
	if (machine->consensus == NULL)
		return;
	cluster->self = id;
	settle(cluster, id, ary_consensus_tick(machine->consensus, cluster->now_ms, NULL));
}

/* Cuts one machine off, in both directions or in one, or joins all again. */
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
	struct machine *machine = &cluster->machines[id];

	cluster->self = id;
	if (what < 60 && cluster->mail.count > 0)
		deliver(cluster);
	else if (what < 78)
		let_time_pass(cluster, id);
	else if (what < 88 && machine->consensus != NULL)
		write_group(cluster, id);
	else if (what < 92 && machine->consensus != NULL)
		read_value(cluster, id);
	else if (what == 92 && machine->consensus != NULL && cluster->options->changes)
		change_members(cluster, id);
	else if (what < 97 && machine->consensus == NULL)
		start(cluster, id);
	else if (what == 97 && machine->consensus != NULL)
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
		struct machine *machine = &cluster->machines[id];

		machine->log[1] = cluster->truth[1];
		machine->last = machine->synced = machine->end = machine->committed = 1;
		machine->term = 1;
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
			    struct sim_cluster_figures *figures)
{
	struct cluster *cluster = ARY_NEW(struct cluster);

	cluster->options = options;
	cluster->figures = figures;
	cluster->random.state = options->seed;
	cluster->now_ms = 1000;
	cluster->truth_last = 1;
	add_members(cluster);
	for (unsigned id = 1; id <= cluster->count; id++)
		start(cluster, id);
	for (unsigned i = 0; i < options->steps && cluster->wrong == NULL; i++)
		do_something(cluster);
	check_answers(cluster);
	figures->committed += cluster->truth_last - 1;
	for (unsigned id = 1; id <= cluster->count; id++)
		ary_consensus_stop(cluster->machines[id].consensus);
	sim_mail_clear(&cluster->mail);
	const char *wrong = cluster->wrong;
	free(cluster);
	return wrong;
}
