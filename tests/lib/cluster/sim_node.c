/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_node.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/number.h"
#include "lib/sanitizer.h"
#include "store/commit/commit.h"
#include "store/core/upload.h"
#include "store/raftlog/raft_log.h"
#include "store/raftlog/read.h"

bool sim_node_fail(struct sim_node *node, const char *format, ...)
{
	va_list values;

	if (node->failed)
		return false;
	node->failed = true;
	va_start(values, format);
	vsnprintf(node->why, sizeof(node->why), format, values);
	va_end(values);
	return false;
}

/* ---- What the store asks ---- */

static void start(void *context, struct ary_store *store)
{
	(void)context;
	(void)store;
}

static uint64_t run(void *context)
{
	(void)context;
	return UINT32_MAX;
}

static bool may_write(void *context)
{
	const struct sim_node *node = context;

	return node->is_leader;
}

/* Returns the outcome of the group that the leader has just written. */
static enum sim_node_fate fate_of_group(const struct sim_node *node)
{
	bool is_jump = model_has_jump_after(&node->model, node->model.committed);

	return is_jump && node->commits_jumps ? SIM_NODE_COMMITTED : node->fate;
}

static const char *old_member(void *context)
{
	(void)context;
	return NULL;
}

static enum ary_status submit(void *context, const struct ary_replicator_group *group,
			      struct ary_error *err)
{
	struct sim_node *node = context;

	/* A process that is killed may be about to write. */
	if (node->sim.frozen)
		return ARY_OK;
	if (group->last != model_last(&node->model))
		sim_node_fail(node, "a group ends at seq %" PRIu64 ", and not at %" PRIu64,
			      group->last, model_last(&node->model));
	if (model_has_jump_after(&node->model, node->model.committed) &&
	    model_count_after(&node->model, node->model.committed) != 1)
		sim_node_fail(node, "%s", "a Jump is not alone in its group");
	if (fate_of_group(node) != SIM_NODE_CANCELLED)
		return ARY_OK;
	node->is_leader = node->stays;
	node->model.void_from = node->model.committed + 1;
	return ary_fail(err, ARY_CANCELLED, "nobody has got the group");
}

static enum ary_status wait_for_quorum(void *context, struct ary_error *err)
{
	struct sim_node *node = context;
	struct model *model = &node->model;

	if (node->sim.frozen)
		return ARY_OK;
	model->synced = model_last(model);
	if (fate_of_group(node) == SIM_NODE_COMMITTED) {
		model->committed = model->synced;
		return ARY_OK;
	}
	node->is_leader = false;
	return ary_fail(err, ARY_UNCERTAIN, "another node is the leader");
}

static void stop(void *context)
{
	(void)context;
}

/* ---- Jobs on the commit thread ---- */

struct task {
	struct sim_node *node;
	enum ary_status (*work)(struct task *task, struct ary_store *store);
	struct ary_bytes lines;
	uint64_t seq;
	struct ary_replicated_log log; /* borrows from the store */
	enum ary_status status;
	struct ary_error err;
};

static void run_task(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	task->status = task->work(task, store);
}

static bool do_task(struct sim_node *node, struct task *task, const char *what)
{
	struct ary_job job = {.run = run_task, .context = task};

	task->node = node;
	ary_commit_run_job(node->store, &job);
	if (task->status != ARY_OK)
		return sim_node_fail(node, "%s: %s", what, task->err.text);
	return !node->failed;
}

/* ---- Opening and comparing ---- */

static void prepare(struct sim_node *node)
{
	node->replicator = (struct ary_replicator){
		.context = node,
		.start = start,
		.run = run,
		.may_write = may_write,
		.old_member = old_member,
		.submit = submit,
		.wait_for_quorum = wait_for_quorum,
		.stop = stop,
	};
	node->options.env = &node->sim.env;
	node->options.replicator = &node->replicator;
	node->options.members = &node->members;
}

/* With these addresses the first lines of a segment take more than one sector. */
static void name_members(struct ary_members *members)
{
	members->count = 3;
	for (unsigned i = 0; i < 3; i++) {
		struct ary_member *member = &members->all[i];

		member->id = ARY_SEQ_MAX - i;
		snprintf(member->address, sizeof(member->address), "%u.%0120d.example:7070", i, 0);
	}
}

void sim_node_init(struct sim_node *node, uint64_t seed)
{
	struct ary_store_options *options = &node->options;

	*node = (struct sim_node){.random = {seed}};
	sim_env_init(&node->sim);
	node->sim.random_state = seed;
	ary_store_options_default(options);
	options->path = "store";
	options->create = true;
	options->disk_reserve_bytes = 0;
	options->compact_stale_bytes = 0;
	options->scrub = false;
	options->checkpoint_bytes_min = sim_draw(&node->random, 2) * 300;
	options->snapshot_ratio = UINT32_MAX;
	options->preallocate_bytes = seed % 3 * 1024;
	options->rotate_bytes = 700 + sim_draw(&node->random, 4000);
	options->part_bytes = 20 + sim_draw(&node->random, 200);
	options->merge_bytes_max = 1000 + sim_draw(&node->random, 10000);
	/* Where threads are real, the commit thread would write it while the model changes. */
	bool is_written = sim_draw(&node->random, 2) == 0 && !SANITIZED;
	options->watermark_interval_ms = is_written ? 1000 : UINT32_MAX;
	options->tombstone_ms = sim_draw(&node->random, 2) * 1000;
	name_members(&node->members);
	node->model.is_founding = true;
	prepare(node);
}

enum sim_verdict sim_node_judge(struct sim_node *node, struct sim_call *call)
{
	bool is_log = call->op != SIM_OP_DIR_SYNC && !sim_name_outer(call->name);
	uint64_t before = model_last(&node->model);

	model_note_call(&node->model, call);
	if (is_log && call->op == SIM_OP_SYNC && node->fail_sync) {
		node->fail_sync = false;
		return SIM_FAIL_IO;
	}
	if (is_log && call->op == SIM_OP_WRITE && node->fail_write) {
		node->fail_write = false;
		node->model.void_from = before + 1;
		call->short_bytes = node->room % (call->data.size + 1);
		return SIM_FAIL_SPACE;
	}
	return node->bug != NULL ? node->bug(node, call) : SIM_DO;
}

static enum sim_verdict hook(void *context, struct sim_call *call)
{
	return sim_node_judge(context, call);
}

void sim_node_restore(struct sim_node *node, const struct sim_node *other, struct sim_disk *disk,
		      uint64_t seed)
{
	*node = (struct sim_node){
		.options = other->options,
		.members = other->members,
		.random = {seed},
		.bug = other->bug,
	};
	sim_env_init(&node->sim);
	node->sim.random_state = seed;
	node->sim.disk = *disk;
	atomic_store(&node->sim.wall_ms, atomic_load(&other->sim.wall_ms));
	memset(disk, 0, sizeof(*disk));
	node->sim.hook = hook;
	node->sim.hook_context = node;
	model_copy(&other->model, &node->model);
	prepare(node);
}

void sim_node_release(struct sim_node *node)
{
	if (node->store != NULL)
		sim_node_kill(node, false);
	model_release(&node->model);
	sim_env_release(&node->sim);
}

/* Checks a store that has just become replicated: its first record names the members. */
static bool check_founded(struct task *task, struct ary_store *store)
{
	struct sim_node *node = task->node;
	struct model *model = &node->model;
	const struct ary_replicated_log *log = &task->log;

	if (log->members->count != node->members.count || log->committed != log->last)
		return sim_node_fail(node,
				     "a new cluster has %zu members, and seq %" PRIu64
				     " of %" PRIu64 " is committed",
				     log->members->count, log->committed, log->last);
	struct ary_raft_log_reader reader = {.seq = 0};
	struct ary_raft_log_chunk chunk = {.count_max = 1000, .bytes_max = 1 << 20};
	/* If the commit thread has sealed its segment already, the base is this record. */
	if (ary_raft_log_read(store, &reader, log->last - 1, &chunk, &task->err) == ARY_OK)
		model_add_lines(model, ary_buf_view(&chunk.lines));
	ary_buf_release(&chunk.lines);
	model->is_founding = false;
	model->synced = model_last(model);
	model->committed = model_last(model);
	return true;
}

/* Whether the log has all that it must have, and nothing that it may not have. */
static bool check_extent(struct sim_node *node, const struct ary_replicated_log *log)
{
	const struct model *model = &node->model;

	if (log->last < model->synced)
		return sim_node_fail(node,
				     "the log ends at seq %" PRIu64 ", and %" PRIu64
				     " was confirmed",
				     log->last, model->synced);
	if (log->last > model_last(model))
		return sim_node_fail(node,
				     "the log ends at seq %" PRIu64 ", and %" PRIu64
				     " was the last",
				     log->last, model_last(model));
	if (model_splits_batch(model, log->last) || model_splits_batch(model, log->committed))
		return sim_node_fail(node, "half a batch counts at seq %" PRIu64, log->last);
	if (log->committed > model->committed || log->committed < model_stated(model))
		return sim_node_fail(node,
				     "seq %" PRIu64 " counts as committed, and not %" PRIu64
				     " to %" PRIu64,
				     log->committed, model_stated(model), model->committed);
	return log->members->count == node->members.count ||
	       sim_node_fail(node, "%s", "the members are gone");
}

static enum ary_status compare_log(struct task *task, struct ary_store *store)
{
	struct sim_node *node = task->node;
	char why[MODEL_WHY_BYTES];

	ary_raft_log_describe(store, &task->log);
	if (node->model.is_founding && !check_founded(task, store))
		return ARY_OK;
	if (!check_extent(node, &task->log))
		return ARY_OK;
	if (!model_check_log(&node->model, store, &task->log, why))
		sim_node_fail(node, "%s", why);
	/* What a crash took was not confirmed, and does not come back. */
	model_lose(&node->model, &task->log);
	return ARY_OK;
}

static enum ary_status describe(struct task *task, struct ary_store *store)
{
	ary_raft_log_describe(store, &task->log);
	return ARY_OK;
}

static void do_nothing(struct ary_store *store, struct ary_job *job)
{
	(void)store;
	(void)job;
}

/* Jobs come before the group of their turn, so the second one comes after it. */
void sim_node_wait_idle(struct sim_node *node)
{
	struct ary_job job = {.run = do_nothing};

	ary_commit_run_job(node->store, &job);
	ary_commit_run_job(node->store, &job);
	/* After a failure, the records may have stayed. */
	if (ary_store_ready(node->store, NULL) == ARY_READ_ONLY)
		node->model.void_from = 0;
	model_cut_void(&node->model);
}

bool sim_node_check(struct sim_node *node)
{
	struct task task = {.work = describe};
	char why[MODEL_WHY_BYTES];

	sim_node_wait_idle(node);
	if (!do_task(node, &task, "the log"))
		return false;
	return model_check_keys(&node->model, node->store, task.log.committed, why) ||
	       sim_node_fail(node, "%s", why);
}

bool sim_node_open(struct sim_node *node)
{
	struct task task = {.work = compare_log};
	struct ary_error err = {.status = ARY_OK};

	if (!sim_node_check_files(node))
		return false;
	node->is_leader = false;
	node->sim.recovering = true;
	enum ary_status status = ary_store_open(&node->options, &node->store, &err);
	node->sim.recovering = false;
	if (status != ARY_OK) {
		node->store = NULL;
		return sim_node_fail(node, "the store does not open: %s", err.text);
	}
	return do_task(node, &task, "the log") && sim_node_check(node);
}

static void close_upload(struct sim_node *node)
{
	ary_upload_close(node->upload);
	node->upload = NULL;
}

bool sim_node_close(struct sim_node *node)
{
	struct ary_error err = {.status = ARY_OK};

	close_upload(node);
	node->is_leader = false;
	enum ary_status status = ary_store_close(node->store, &err);
	node->store = NULL;
	if (status != ARY_OK)
		return sim_node_fail(node, "the store does not close: %s", err.text);
	node->model.synced = model_last(&node->model);
	return !node->failed;
}

void sim_node_kill(struct sim_node *node, bool cuts)
{
	struct sim_disk left = {.inode_count = 0};

	close_upload(node);
	node->sim.frozen = true;
	(void)ary_store_close(node->store, NULL);
	node->store = NULL;
	node->sim.frozen = false;
	if (!cuts)
		return;
	sim_crash_draw(&node->sim.disk, &node->random, &left);
	sim_disk_release(&node->sim.disk);
	node->sim.disk = left;
}

/* ---- The log ---- */

/* Notes the terms of the records in `lines`, which were appended. */
static void note_terms(struct task *task, struct ary_store *store, uint64_t before)
{
	const struct model *model = &task->node->model;

	for (size_t i = model->count - model_count_after(model, before); i < model->count; i++) {
		const struct model_record *record = &model->records[i];

		if (record->op == ARY_OP_JUMP)
			ary_raft_log_note_jump(store, record[-1].seq, record->seq);
		else
			ary_raft_log_note_term(store, record->seq, record->term);
	}
}

static enum ary_status take(struct task *task, struct ary_store *store)
{
	struct model *model = &task->node->model;
	uint64_t before = model_last(model);
	bool may_fail = task->node->fail_write || task->node->fail_sync;

	ary_raft_log_become_follower(store, ary_raft_log_now_ms(store));
	/* A leader also says how much is committed of what was there before. */
	if (before > model->committed)
		model->committed = model_nth_after(
			model, model->committed,
			sim_draw(&task->node->random, model_count_after(model, model->committed)));
	enum ary_status status =
		ary_raft_log_append(store, task->lines, task->seq, model->committed, &task->err);
	if (status == ARY_NO_SPACE && may_fail) {
		model_cut_void(model);
		return ARY_OK;
	}
	if (status == ARY_OK && model_last(model) != task->seq)
		sim_node_fail(task->node, "%s", "the records were not written");
	if (status == ARY_OK && !task->node->failed)
		note_terms(task, store, before);
	if (status == ARY_OK)
		status = ary_raft_log_sync(store, &task->err);
	if (status == ARY_OK)
		model->synced = model_last(model);
	return may_fail ? ARY_OK : status;
}

bool sim_node_append(struct sim_node *node, struct ary_bytes lines)
{
	struct model given = {.count = 0};

	model_add_lines(&given, lines);
	struct task task = {.work = take, .lines = lines, .seq = model_last(&given)};
	model_release(&given);
	node->work = SIM_NODE_APPENDS;
	bool is_correct = do_task(node, &task, "records are not taken");
	node->work = SIM_NODE_OTHER_WORK;
	return is_correct;
}

static enum ary_status commit(struct task *task, struct ary_store *store)
{
	return ary_raft_log_commit(store, task->seq, &task->err);
}

bool sim_node_commit(struct sim_node *node, uint64_t seq)
{
	struct task task = {.work = commit, .seq = seq};
	struct task found = {.work = describe};
	struct model *model = &node->model;

	model->committed = ary_max_u64(model->committed, seq);
	if (!do_task(node, &task, "a commit") || !do_task(node, &found, "a commit"))
		return false;
	uint64_t expected = model->committed;
	while (model_splits_batch(model, expected))
		expected--;
	if (found.log.committed != expected)
		return sim_node_fail(node, "seq %" PRIu64 " counts as committed, and not %" PRIu64,
				     found.log.committed, expected);
	return sim_node_check(node);
}

static enum ary_status cut(struct task *task, struct ary_store *store)
{
	struct model *model = &task->node->model;

	/* What was known stays so, although the lines that say it may be cut off. */
	model->stated = model_stated(model);
	model->synced = ary_min_u64(model->synced, task->seq - 1);
	enum ary_status status = ary_raft_log_truncate(store, task->seq, &task->err);
	if (status == ARY_OK)
		model_cut(model, task->seq);
	return status;
}

bool sim_node_cut(struct sim_node *node, uint64_t seq)
{
	struct task task = {.work = cut, .seq = seq};

	node->work = SIM_NODE_CUTS;
	bool is_correct = do_task(node, &task, "a cut");
	node->work = SIM_NODE_OTHER_WORK;
	return is_correct;
}

static enum ary_status begin_term(struct task *task, struct ary_store *store)
{
	struct model *model = &task->node->model;

	enum ary_status status = ary_raft_log_begin_term(store, task->seq, &task->err);
	if (status == ARY_OK)
		status = ary_raft_log_sync(store, &task->err);
	if (status == ARY_OK)
		model->synced = model_last(model);
	return status;
}

static enum ary_status lead(struct task *task, struct ary_store *store)
{
	task->node->is_leader = true;
	ary_raft_log_become_leader(store);
	return ARY_OK;
}

bool sim_node_become_leader(struct sim_node *node)
{
	uint64_t term = model_next_term(&node->model);
	struct task begin = {.work = begin_term, .seq = term};
	struct task task = {.work = lead};

	/* It writes nothing before the first record of its term is committed. */
	node->is_leader = false;
	node->led_term = term;
	return sim_node_vote(node, term, node->members.all[0].id) &&
	       do_task(node, &begin, "a new term") &&
	       sim_node_commit(node, model_last(&node->model)) &&
	       do_task(node, &task, "a new lead");
}
