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

bool shared_machine_fail(struct shared_machine *machine, const char *format, ...)
{
	va_list values;

	if (machine->failed)
		return false;
	machine->failed = true;
	va_start(values, format);
	vsnprintf(machine->why, sizeof(machine->why), format, values);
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
	const struct shared_machine *machine = context;

	return machine->leads;
}

static enum ary_status submit(void *context, const struct ary_order_group *group,
			      struct ary_error *err)
{
	struct shared_machine *machine = context;

	/* A process that is killed may be about to write. */
	if (machine->sim.frozen)
		return ARY_OK;
	if (group->last != model_last(&machine->model))
		shared_machine_fail(machine, "a group ends at seq %" PRIu64 ", and not at %" PRIu64,
				    group->last, model_last(&machine->model));
	if (machine->fate != SHARED_CANCELLED)
		return ARY_OK;
	machine->leads = machine->stays;
	machine->model.void_from = machine->model.committed + 1;
	return ary_fail(err, ARY_CANCELLED, "nobody has got the group");
}

static enum ary_status settle(void *context, struct ary_error *err)
{
	struct shared_machine *machine = context;
	struct model *model = &machine->model;

	if (machine->sim.frozen)
		return ARY_OK;
	model->synced = model_last(model);
	if (machine->fate == SHARED_COMMITTED) {
		model->committed = model->synced;
		return ARY_OK;
	}
	machine->leads = false;
	return ary_fail(err, ARY_UNCERTAIN, "another machine leads");
}

static void stop(void *context)
{
	(void)context;
}

/* ---- Jobs on the commit thread ---- */

struct task {
	struct shared_machine *machine;
	enum ary_status (*work)(struct task *task, struct ary_store *store);
	struct ary_bytes lines;
	uint64_t seq;
	struct ary_ordered_log log; /* borrows from the store */
	enum ary_status status;
	struct ary_error err;
};

static void run_task(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	task->status = task->work(task, store);
}

static bool do_task(struct shared_machine *machine, struct task *task, const char *what)
{
	struct ary_job job = {.run = run_task, .context = task};

	task->machine = machine;
	ary_commit_run_job(machine->store, &job);
	if (task->status != ARY_OK)
		return shared_machine_fail(machine, "%s: %s", what, task->err.text);
	return !machine->failed;
}

/* ---- Opening and comparing ---- */

static void prepare(struct shared_machine *machine)
{
	machine->order = (struct ary_order){
		.context = machine,
		.start = start,
		.run = run,
		.may_write = may_write,
		.submit = submit,
		.settle = settle,
		.stop = stop,
	};
	machine->options.env = &machine->sim.env;
	machine->options.order = &machine->order;
	machine->options.members = &machine->members;
}

/* With these addresses the first lines of a log take more than one sector. */
static void name_members(struct ary_members *members)
{
	members->count = 3;
	for (unsigned i = 0; i < 3; i++) {
		struct ary_member *member = &members->all[i];

		member->id = ARY_SEQ_MAX - i;
		snprintf(member->address, sizeof(member->address), "%u.%0120d.example:7070", i, 0);
	}
}

void shared_machine_init(struct shared_machine *machine, uint64_t seed)
{
	struct ary_store_options *options = &machine->options;

	*machine = (struct shared_machine){.random = {seed}};
	sim_env_init(&machine->sim);
	machine->sim.random_state = seed;
	ary_store_options_default(options);
	options->path = "store";
	options->create = true;
	options->disk_reserve_bytes = 0;
	options->compact_stale_bytes = 0;
	options->prove_logs = false;
	options->checkpoint_bytes_min = sim_draw(&machine->random, 2) * 300;
	options->snapshot_ratio = UINT32_MAX;
	options->preallocate_bytes = seed % 3 * 1024;
	options->rotate_bytes = 700 + sim_draw(&machine->random, 4000);
	options->part_bytes = 20 + sim_draw(&machine->random, 200);
	options->merge_bytes_max = 1000 + sim_draw(&machine->random, 10000);
	/* Where threads are real, the commit thread would write it while the model changes. */
	bool is_written = sim_draw(&machine->random, 2) == 0 && !SANITIZED;
	options->watermark_interval_ms = is_written ? 1000 : UINT32_MAX;
	options->tombstone_ms = sim_draw(&machine->random, 2) * 1000;
	name_members(&machine->members);
	machine->model.is_founding = true;
	prepare(machine);
}

enum sim_verdict shared_machine_judge(struct shared_machine *machine, struct sim_call *call)
{
	bool is_log = call->op != SIM_OP_DIR_SYNC && !sim_name_outer(call->name);
	uint64_t before = model_last(&machine->model);

	model_note_call(&machine->model, call);
	if (is_log && call->op == SIM_OP_SYNC && machine->fail_sync) {
		machine->fail_sync = false;
		return SIM_FAIL_IO;
	}
	if (is_log && call->op == SIM_OP_WRITE && machine->fail_write) {
		machine->fail_write = false;
		machine->model.void_from = before + 1;
		call->short_bytes = machine->room % (call->data.size + 1);
		return SIM_FAIL_SPACE;
	}
	return machine->bug != NULL ? machine->bug(machine, call) : SIM_DO;
}

static enum sim_verdict hook(void *context, struct sim_call *call)
{
	return shared_machine_judge(context, call);
}

void shared_machine_restore(struct shared_machine *machine, const struct shared_machine *other,
			    struct sim_disk *disk, uint64_t seed)
{
	*machine = (struct shared_machine){
		.options = other->options,
		.members = other->members,
		.random = {seed},
		.bug = other->bug,
	};
	sim_env_init(&machine->sim);
	machine->sim.random_state = seed;
	machine->sim.disk = *disk;
	atomic_store(&machine->sim.wall_ms, atomic_load(&other->sim.wall_ms));
	memset(disk, 0, sizeof(*disk));
	machine->sim.hook = hook;
	machine->sim.hook_context = machine;
	model_copy(&other->model, &machine->model);
	prepare(machine);
}

void shared_machine_release(struct shared_machine *machine)
{
	if (machine->store != NULL)
		shared_machine_kill(machine, false);
	model_release(&machine->model);
	sim_env_release(&machine->sim);
}

/* A store has become a shared one: its first record names the members. */
static bool check_founded(struct task *task, struct ary_store *store)
{
	struct shared_machine *machine = task->machine;
	struct model *model = &machine->model;
	const struct ary_ordered_log *log = &task->log;

	if (log->members->count != machine->members.count || log->committed != log->last)
		return shared_machine_fail(machine,
					   "a new cluster has %zu members, and seq %" PRIu64
					   " of %" PRIu64 " is committed",
					   log->members->count, log->committed, log->last);
	struct ary_tail_reader reader = {.seq = 0};
	struct ary_tail_chunk chunk = {.count_max = 1000, .bytes_max = 1 << 20};
	/* If the commit thread has sealed its log already, the base is this record. */
	if (ary_tail_read(store, &reader, log->last - 1, &chunk, &task->err) == ARY_OK)
		model_add_lines(model, ary_buf_view(&chunk.lines));
	ary_buf_release(&chunk.lines);
	model->is_founding = false;
	model->synced = model_last(model);
	model->committed = model_last(model);
	return true;
}

/* Whether the log has all that it must have, and nothing that it may not have. */
static bool check_extent(struct shared_machine *machine, const struct ary_ordered_log *log)
{
	const struct model *model = &machine->model;

	if (log->last < model->synced)
		return shared_machine_fail(machine,
					   "the log ends at seq %" PRIu64 ", and %" PRIu64
					   " was confirmed",
					   log->last, model->synced);
	if (log->last > model_last(model))
		return shared_machine_fail(machine,
					   "the log ends at seq %" PRIu64 ", and %" PRIu64
					   " was the last",
					   log->last, model_last(model));
	if (model_splits_batch(model, log->last) || model_splits_batch(model, log->committed))
		return shared_machine_fail(machine, "half a batch counts at seq %" PRIu64,
					   log->last);
	if (log->committed > model->committed || log->committed < model_stated(model))
		return shared_machine_fail(machine,
					   "seq %" PRIu64 " counts as committed, and not %" PRIu64
					   " to %" PRIu64,
					   log->committed, model_stated(model), model->committed);
	return log->members->count == machine->members.count ||
	       shared_machine_fail(machine, "%s", "the members are gone");
}

static enum ary_status compare_log(struct task *task, struct ary_store *store)
{
	struct shared_machine *machine = task->machine;
	char why[MODEL_WHY_BYTES];

	ary_tail_describe(store, &task->log);
	if (machine->model.is_founding && !check_founded(task, store))
		return ARY_OK;
	if (!check_extent(machine, &task->log))
		return ARY_OK;
	if (!model_check_log(&machine->model, store, &task->log, why))
		shared_machine_fail(machine, "%s", why);
	/* What a crash took was not confirmed, and does not come back. */
	model_lose(&machine->model, &task->log);
	return ARY_OK;
}

static enum ary_status describe(struct task *task, struct ary_store *store)
{
	ary_tail_describe(store, &task->log);
	return ARY_OK;
}

static void do_nothing(struct ary_store *store, struct ary_job *job)
{
	(void)store;
	(void)job;
}

/* Jobs come before the group of their turn, so the second one comes after it. */
void shared_machine_rest(struct shared_machine *machine)
{
	struct ary_job job = {.run = do_nothing};

	ary_commit_run_job(machine->store, &job);
	ary_commit_run_job(machine->store, &job);
	/* After a failure, the records may have stayed. */
	if (ary_store_ready(machine->store, NULL) == ARY_READ_ONLY)
		machine->model.void_from = 0;
	model_cut_void(&machine->model);
}

bool shared_machine_check(struct shared_machine *machine)
{
	struct task task = {.work = describe};
	char why[MODEL_WHY_BYTES];

	shared_machine_rest(machine);
	if (!do_task(machine, &task, "the log"))
		return false;
	return model_check_keys(&machine->model, machine->store, task.log.committed, why) ||
	       shared_machine_fail(machine, "%s", why);
}

/* Whether TERM and NODE say what was stored last, or what was being stored. */
static bool check_files(struct shared_machine *machine)
{
	struct model *model = &machine->model;
	struct ary_error err = {.status = ARY_OK};
	struct ary_vote vote;
	struct ary_node node;
	struct ary_dir *root;

	ARY_CHECK(ary_dir_open(&machine->sim.env, "store", false, &root, NULL) == ARY_OK);
	enum ary_status status = ary_vote_read(root, &vote, &err);
	if (status == ARY_OK)
		status = ary_node_read(root, &node, &err);
	ary_dir_close(root);
	if (status != ARY_OK)
		return shared_machine_fail(machine, "%s", err.text);
	bool is_old = vote.term == model->vote.term && vote.member == model->vote.member;
	if (!is_old &&
	    (vote.term != model->next_vote.term || vote.member != model->next_vote.member))
		return shared_machine_fail(machine, "TERM has term %" PRIu64 " and not %" PRIu64,
					   vote.term, model->vote.term);
	if (node.id != model->node.id && node.id != model->next_node.id)
		return shared_machine_fail(machine, "%s", "NODE has another id");
	if (node.lost != model->node.lost && node.lost != model->next_node.lost)
		return shared_machine_fail(machine, "%s", "NODE forgets the id before");
	model->vote = model->next_vote = vote;
	model->node = model->next_node = node;
	return true;
}

bool shared_machine_open(struct shared_machine *machine)
{
	struct task task = {.work = compare_log};
	struct ary_error err = {.status = ARY_OK};

	if (!check_files(machine))
		return false;
	machine->leads = false;
	machine->sim.recovering = true;
	enum ary_status status = ary_store_open(&machine->options, &machine->store, &err);
	machine->sim.recovering = false;
	if (status != ARY_OK) {
		machine->store = NULL;
		return shared_machine_fail(machine, "the store does not open: %s", err.text);
	}
	return do_task(machine, &task, "the log") && shared_machine_check(machine);
}

static void close_upload(struct shared_machine *machine)
{
	ary_upload_close(machine->upload);
	machine->upload = NULL;
}

bool shared_machine_close(struct shared_machine *machine)
{
	struct ary_error err = {.status = ARY_OK};

	close_upload(machine);
	machine->leads = false;
	enum ary_status status = ary_store_close(machine->store, &err);
	machine->store = NULL;
	if (status != ARY_OK)
		return shared_machine_fail(machine, "the store does not close: %s", err.text);
	machine->model.synced = model_last(&machine->model);
	return !machine->failed;
}

void shared_machine_kill(struct shared_machine *machine, bool cuts)
{
	struct sim_disk left = {.inode_count = 0};

	close_upload(machine);
	machine->sim.frozen = true;
	(void)ary_store_close(machine->store, NULL);
	machine->store = NULL;
	machine->sim.frozen = false;
	if (!cuts)
		return;
	sim_crash_draw(&machine->sim.disk, &machine->random, &left);
	sim_disk_release(&machine->sim.disk);
	machine->sim.disk = left;
}

/* ---- TERM and NODE ---- */

bool shared_machine_vote(struct shared_machine *machine, uint64_t term, uint64_t member)
{
	struct model *model = &machine->model;
	struct ary_error err;
	struct ary_dir *root;

	machine->work = SHARED_VOTES;
	model->next_vote = (struct ary_vote){.term = term, .member = member};
	ARY_CHECK(ary_dir_open(&machine->sim.env, "store", false, &root, NULL) == ARY_OK);
	enum ary_status status = ary_vote_write(root, &model->next_vote, &err);
	ary_dir_close(root);
	machine->work = SHARED_OTHER_WORK;
	if (status != ARY_OK)
		return shared_machine_fail(machine, "no vote: %s", err.text);
	model->vote = model->next_vote;
	return !machine->failed;
}

bool shared_machine_read_node(struct shared_machine *machine)
{
	struct model *model = &machine->model;
	struct ary_error err;
	struct ary_dir *root;

	ARY_CHECK(ary_dir_open(&machine->sim.env, "store", false, &root, NULL) == ARY_OK);
	enum ary_status status = ary_node_read(root, &model->node, &err);
	ary_dir_close(root);
	model->next_node = model->node;
	return status == ARY_OK || shared_machine_fail(machine, "no NODE: %s", err.text);
}

bool shared_machine_note_node(struct shared_machine *machine, uint64_t lost)
{
	struct model *model = &machine->model;
	struct ary_error err;
	struct ary_dir *root;

	model->next_node =
		(struct ary_node){.id = machine->members.all[0].id, .cluster = 4711, .lost = lost};
	ARY_CHECK(ary_dir_open(&machine->sim.env, "store", false, &root, NULL) == ARY_OK);
	enum ary_status status = ary_node_write(root, &model->next_node, &err);
	ary_dir_close(root);
	if (status != ARY_OK)
		return shared_machine_fail(machine, "no NODE: %s", err.text);
	model->node = model->next_node;
	return !machine->failed;
}

/* ---- The log ---- */

/* Notes the terms of the records in `lines`, which were appended. */
static void note_terms(struct task *task, struct ary_store *store, uint64_t before)
{
	const struct model *model = &task->machine->model;

	for (uint64_t seq = before + 1; seq <= model_last(model); seq++)
		ary_tail_note_term(store, seq, model_find(model, seq)->term);
}

static enum ary_status take(struct task *task, struct ary_store *store)
{
	struct model *model = &task->machine->model;
	uint64_t before = model_last(model);
	bool may_fail = task->machine->fail_write || task->machine->fail_sync;

	ary_tail_follow(store, ary_tail_now_ms(store));
	/* A leader also says how much is committed of what was there before. */
	if (before > model->committed)
		model->committed += sim_draw(&task->machine->random, before - model->committed);
	enum ary_status status =
		ary_tail_take(store, task->lines, task->seq, model->committed, &task->err);
	if (status == ARY_NO_SPACE && may_fail) {
		model_cut_void(model);
		return ARY_OK;
	}
	if (status == ARY_OK && model_last(model) != task->seq)
		shared_machine_fail(task->machine, "%s", "the records were not written");
	if (status == ARY_OK && !task->machine->failed)
		note_terms(task, store, before);
	if (status == ARY_OK)
		status = ary_tail_sync(store, &task->err);
	if (status == ARY_OK)
		model->synced = model_last(model);
	return may_fail ? ARY_OK : status;
}

bool shared_machine_take(struct shared_machine *machine, struct ary_bytes lines)
{
	struct model given = {.count = 0};

	model_add_lines(&given, lines);
	struct task task = {.work = take, .lines = lines, .seq = model_last(&given)};
	model_release(&given);
	machine->work = SHARED_TAKES;
	bool is_right = do_task(machine, &task, "records are not taken");
	machine->work = SHARED_OTHER_WORK;
	return is_right;
}

static enum ary_status commit(struct task *task, struct ary_store *store)
{
	return ary_tail_commit(store, task->seq, &task->err);
}

bool shared_machine_commit(struct shared_machine *machine, uint64_t seq)
{
	struct task task = {.work = commit, .seq = seq};
	struct task found = {.work = describe};
	struct model *model = &machine->model;

	model->committed = ary_max_u64(model->committed, seq);
	if (!do_task(machine, &task, "a commit") || !do_task(machine, &found, "a commit"))
		return false;
	uint64_t expected = model->committed;
	while (model_splits_batch(model, expected))
		expected--;
	if (found.log.committed != expected)
		return shared_machine_fail(machine,
					   "seq %" PRIu64 " counts as committed, and not %" PRIu64,
					   found.log.committed, expected);
	return shared_machine_check(machine);
}

static enum ary_status cut(struct task *task, struct ary_store *store)
{
	struct model *model = &task->machine->model;

	/* What was known stays so, although the lines that say it may be cut off. */
	model->stated = model_stated(model);
	model->synced = ary_min_u64(model->synced, task->seq - 1);
	enum ary_status status = ary_tail_cut(store, task->seq, &task->err);
	if (status == ARY_OK)
		model_cut(model, task->seq);
	return status;
}

bool shared_machine_cut(struct shared_machine *machine, uint64_t seq)
{
	struct task task = {.work = cut, .seq = seq};

	machine->work = SHARED_CUTS;
	bool is_right = do_task(machine, &task, "a cut");
	machine->work = SHARED_OTHER_WORK;
	return is_right;
}

static enum ary_status begin_term(struct task *task, struct ary_store *store)
{
	struct model *model = &task->machine->model;

	enum ary_status status = ary_tail_begin_term(store, task->seq, &task->err);
	if (status == ARY_OK)
		status = ary_tail_sync(store, &task->err);
	if (status == ARY_OK)
		model->synced = model_last(model);
	return status;
}

static enum ary_status lead(struct task *task, struct ary_store *store)
{
	task->machine->leads = true;
	ary_tail_lead(store);
	return ARY_OK;
}

bool shared_machine_lead(struct shared_machine *machine)
{
	uint64_t term = model_next_term(&machine->model);
	struct task begin = {.work = begin_term, .seq = term};
	struct task task = {.work = lead};

	/* It writes nothing before the first record of its term is committed. */
	machine->leads = false;
	machine->led_term = term;
	return shared_machine_vote(machine, term, machine->members.all[0].id) &&
	       do_task(machine, &begin, "a new term") &&
	       shared_machine_commit(machine, model_last(&machine->model)) &&
	       do_task(machine, &task, "a new lead");
}
