/* SPDX-License-Identifier: MIT */
/* Starts libraft from the persistent state of a node, and stops it. libraft cannot take back what
 * it has asked to store, so a node becomes passive by starting libraft again. */
#include "cluster/raft/raft.h"

#ifdef ARY_HAS_CLUSTER

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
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
	if (is_only_voter(raft) && !ary_raft_is_passive(raft)) {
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
	/* A sole voter stays a follower if libraft does not find it among the members. */
	raft->lib.id = ary_raft_is_passive(raft) ? UINT64_MAX : raft->id;
	status = ary_raft_run_steps(raft, &step, err);
	raft->lib.id = raft->id;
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

/* Initializes RAFT and libraft. Cannot fail, as libraft's allocator cannot (raft_memory.h). */
static void init(struct ary_raft *raft, const struct ary_raft_options *options,
		 const struct ary_replicated_log *log, const struct ary_raft_driver *driver)
{
	const struct ary_members *members = log->next_seq > 0 ? log->next : log->members;
	const struct ary_member *self = ary_members_find(members, options->id);

	ary_raft_memory_init();
	*raft = (struct ary_raft){
		.driver = &raft->driver_copy,
		.driver_copy = *driver,
		.committed_members = *log->members,
		.members = *members,
		.change_seq = log->next_seq,
		.id = options->id,
		.seed = options->seed,
		.now_ms = options->now_ms,
		.trail_max = options->trail_max > 0 ? options->trail_max : TRAIL_MAX,
		.last = log->last,
		.committed = log->committed,
		.applied = log->committed,
		.timeout.is_passive = options->is_passive,
	};
	int code =
		raft_init(&raft->lib, NULL, NULL, options->id, self != NULL ? self->address : "");
	ARY_CHECK(code == 0);
	raft->lib.tracer = NULL;
	raft_seed(&raft->lib, options->seed);
	raft_set_pre_vote(&raft->lib, true);
	raft_set_max_inflight_entries(&raft->lib, INFLIGHT_ENTRIES_MAX);
	raft_set_election_timeout(&raft->lib, (unsigned)options->election_ms);
	raft_set_heartbeat_timeout(&raft->lib, (unsigned)options->heartbeat_ms);
	/* After a further trim, libraft ignores the follower until it repeats its InstallSnapshot.
	 * That message has no data, so repeating it soon costs nothing. */
	raft_set_install_snapshot_timeout(&raft->lib, (unsigned)options->election_ms);
}

static void release(struct ary_raft *raft)
{
	raft_close(&raft->lib, NULL);
	ary_indexes_release(&raft->indexes);
}

static enum ary_status fail_inconsistent(struct ary_error *err)
{
	return ary_fail(err, ARY_CORRUPT,
			"the terms or the commit index of the log do not fit its records");
}

enum ary_status ary_raft_start(const struct ary_raft_options *options, uint64_t term, uint64_t vote,
			       const struct ary_replicated_log *log,
			       const struct ary_raft_driver *driver, struct ary_raft **out,
			       struct ary_error *err)
{
	*out = NULL;
	if (!is_consistent(log))
		return fail_inconsistent(err);
	struct ary_raft *raft = ARY_NEW(struct ary_raft);
	init(raft, options, log, driver);
	*out = raft;
	enum ary_status status = start(raft, term, vote, log, err);
	if (status != ARY_OK) {
		*out = NULL;
		ary_raft_stop(raft);
	}
	return status;
}

enum ary_status ary_raft_become_passive(struct ary_raft *raft, const struct ary_replicated_log *log,
					struct ary_error *err)
{
	const struct ary_raft_driver driver = raft->driver_copy;
	const struct ary_members members = raft->members;
	const struct ary_raft_options options = {
		.id = raft->id,
		.election_ms = raft->lib.election_timeout,
		.heartbeat_ms = raft->lib.heartbeat_timeout,
		.seed = raft->seed + 1,
		.now_ms = raft->now_ms,
		.trail_max = raft->trail_max,
		.is_passive = true,
	};
	uint64_t term = raft_current_term(&raft->lib);
	uint64_t vote = raft_voted_for(&raft->lib);
	struct ary_replicated_log stored = *log;

	stored.next = &members;
	stored.next_seq = raft->change_seq > log->committed ? raft->change_seq : 0;
	if (!is_consistent(&stored))
		return fail_inconsistent(err);
	release(raft);
	init(raft, &options, &stored, &driver);
	return start(raft, term, vote, &stored, err);
}

enum ary_status ary_raft_become_active(struct ary_raft *raft, struct ary_error *err)
{
	const struct ary_raft_driver *driver = raft->driver;
	enum ary_status status = driver->sync(driver->context, err);

	/* As at the start, libraft would let a sole voter lead in its old term. */
	if (is_only_voter(raft)) {
		raft->lib.current_term++;
		raft->lib.voted_for = raft->id;
	}
	if (status == ARY_OK)
		status = driver->store_vote(driver->context, raft_current_term(&raft->lib),
					    raft_voted_for(&raft->lib), err);
	raft->timeout.is_passive = status != ARY_OK;
	return status;
}

void ary_raft_stop(struct ary_raft *raft)
{
	if (raft == NULL)
		return;
	release(raft);
	free(raft);
}

#endif
