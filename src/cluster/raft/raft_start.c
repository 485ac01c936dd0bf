/* SPDX-License-Identifier: MIT */
/* Starts libraft from the persistent state of a node, and stops it. */
#include "cluster/raft/raft.h"

#ifdef ARY_HAS_CLUSTER

#include <stdlib.h>

#include "base/alloc.h"
#include "cluster/raft/raft_memory.h"
#include "cluster/raft/raft_message.h"
#include "cluster/raft/raft_private.h"

/* The most entries in flight to one follower. An atomic batch is never split, so this exceeds the
 * size of the largest batch. */
enum { INFLIGHT_ENTRIES_MAX = 1 << 15 };

/* Half of what libraft can count, which leaves room for any number of uncommitted entries. A long
 * trail costs no memory. */
static const uint64_t TRAIL_MAX = UINT64_C(1) << 31;

static bool is_only_voter(const struct ary_raft *raft)
{
	const struct ary_member *self = ary_members_find(&raft->members, raft->id);
	size_t voters = 0;

	for (size_t i = 0; i < raft->members.count; i++)
		voters += raft->members.all[i].role == ARY_MEMBER_VOTER;
	return voters == 1 && self != NULL && self->role == ARY_MEMBER_VOTER;
}

/* Fills EVENT, which starts libraft. libraft sees the committed entries of LOG as its snapshot,
 * described by METADATA, and the later entries as its log. */
static enum ary_status fill_start(const struct ary_indexes *indexes,
				  const struct ary_replicated_log *log,
				  struct raft_snapshot_metadata *metadata, struct raft_event *event,
				  struct ary_error *err)
{
	uint64_t committed = ary_indexes_index(indexes, log->committed);
	size_t count = (size_t)(ary_indexes_index(indexes, log->last) - committed);
	struct raft_entry *entries = ary_try_alloc_zeroed((count + 1) * sizeof(*entries));

	if (entries == NULL || !ary_raft_fill_members(log->members, &metadata->configuration)) {
		free(entries);
		return ary_fail(err, ARY_NO_MEMORY, "no memory to start");
	}
	metadata->index = committed;
	metadata->term = ary_replicator_log_term(log, log->committed);
	metadata->configuration_index = committed;
	for (size_t i = 0; i < count; i++) {
		uint64_t seq = ary_indexes_seq(indexes, committed + 1 + i);

		entries[i].term = ary_replicator_log_term(log, seq);
		entries[i].type = RAFT_COMMAND;
		if (seq == log->next_seq && !ary_raft_fill_change(log->next, &entries[i])) {
			raft_configuration_close(&metadata->configuration);
			free(entries);
			return ary_fail(err, ARY_NO_MEMORY, "no memory to start");
		}
	}
	event->start.metadata = metadata;
	event->start.start_index = committed + 1;
	event->start.entries = entries;
	event->start.n_entries = (unsigned)count;
	return ARY_OK;
}

/* Adds the Jump entries after the base of LOG to INDEXES. Up to that base, index and seq are
 * equal. */
static void add_jumps(struct ary_indexes *indexes, const struct ary_replicated_log *log)
{
	for (size_t i = 0; i + 1 < log->term_count; i++) {
		if (log->terms[i].term == 0 && log->terms[i].first > log->base)
			ary_indexes_add(indexes, log->terms[i].first - 1, log->terms[i + 1].first);
	}
}

static enum ary_status start(struct ary_raft *raft, uint64_t term, uint64_t vote,
			     const struct ary_replicated_log *log, struct ary_error *err)
{
	const struct ary_raft_driver *driver = raft->driver;
	struct raft_snapshot_metadata metadata = {.index = 0};
	struct ary_raft_step step = {.event = {.type = RAFT_START}, .log = log};
	enum ary_status status = ARY_OK;

	add_jumps(&raft->indexes, log);
	/* A sole voter becomes the leader at once, so give it a new term. A power failure may have
	 * cost it entries that a follower has. In the old term, it could reuse their seqs. */
	if (is_only_voter(raft)) {
		term++;
		vote = raft->id;
		status = driver->store_vote(driver->context, term, vote, err);
	}
	if (status == ARY_OK)
		status = fill_start(&raft->indexes, log, &metadata, &step.event, err);
	if (status != ARY_OK)
		return status;
	step.event.start.term = term;
	step.event.start.voted_for = vote;
	status = ary_raft_run_steps(raft, &step, err);
	if (log->next_seq > 0) {
		uint64_t index = ary_indexes_index(&raft->indexes, log->next_seq);

		raft_free(step.event.start.entries[index - step.event.start.start_index].buf.base);
	}
	free(step.event.start.entries);
	return status;
}

/* Whether libraft can start from LOG, whose numbers come from files. */
static bool is_consistent(const struct ary_replicated_log *log)
{
	return log->base <= log->committed && log->committed <= log->last &&
	       ary_replicator_log_term(log, log->base) != 0 &&
	       (log->next_seq == 0 ||
		(log->next_seq > log->committed && log->next_seq <= log->last));
}

enum ary_status ary_raft_start(const struct ary_raft_options *options, uint64_t term, uint64_t vote,
			       const struct ary_replicated_log *log,
			       const struct ary_raft_driver *driver, struct ary_raft **out,
			       struct ary_error *err)
{
	const struct ary_members *members = log->next_seq > 0 ? log->next : log->members;
	const struct ary_member *self = ary_members_find(members, options->id);

	*out = NULL;
	if (!is_consistent(log))
		return ary_fail(err, ARY_CORRUPT,
				"the terms or the commit index of the log do not fit its records");
	struct ary_raft *raft = ARY_NEW(struct ary_raft);
	ary_raft_memory_init();
	raft->driver_copy = *driver;
	raft->driver = &raft->driver_copy;
	raft->committed_members = *log->members;
	raft->members = *members;
	raft->change_seq = log->next_seq;
	raft->id = options->id;
	raft->now_ms = options->now_ms;
	raft->trail_max = options->trail_max > 0 ? options->trail_max : TRAIL_MAX;
	raft->last = log->last;
	raft->committed = log->committed;
	raft->applied = log->committed;
	if (raft_init(&raft->lib, NULL, NULL, options->id, self != NULL ? self->address : "") !=
	    0) {
		free(raft);
		return ary_fail(err, ARY_NO_MEMORY, "no memory to start");
	}
	raft->lib.tracer = NULL;
	raft_seed(&raft->lib, options->seed);
	raft_set_pre_vote(&raft->lib, true);
	raft_set_max_inflight_entries(&raft->lib, INFLIGHT_ENTRIES_MAX);
	raft_set_election_timeout(&raft->lib, (unsigned)options->election_ms);
	raft_set_heartbeat_timeout(&raft->lib, (unsigned)options->heartbeat_ms);
	/* After a further trim, libraft ignores the follower until it repeats its InstallSnapshot.
	 * That message has no data, so repeating it soon costs nothing. */
	raft_set_install_snapshot_timeout(&raft->lib, (unsigned)options->election_ms);
	*out = raft;
	enum ary_status status = start(raft, term, vote, log, err);
	if (status != ARY_OK) {
		*out = NULL;
		ary_raft_stop(raft);
	}
	return status;
}

void ary_raft_stop(struct ary_raft *raft)
{
	if (raft == NULL)
		return;
	raft_close(&raft->lib, NULL);
	ary_indexes_release(&raft->indexes);
	free(raft);
}

#endif
