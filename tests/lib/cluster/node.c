/* SPDX-License-Identifier: MIT */
#include "lib/cluster/node.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "lib/store/files.h"
#include "lib/store/lines.h"
#include "store/commit/commit.h"
#include "store/raftlog/raft_log.h"
#include "store/raftlog/read.h"

/* ---- What the store asks ---- */

static void start(void *context, struct ary_store *store)
{
	(void)context;
	(void)store;
}

static uint64_t run(void *context)
{
	(void)context;
	return 1000;
}

static bool may_write(void *context)
{
	const struct machine *machine = context;

	return atomic_load(&machine->leads);
}

static enum ary_status submit(void *context, const struct ary_order_group *group,
			      struct ary_error *err)
{
	struct machine *machine = context;

	if (!ary_buf_append(&machine->sent, group->lines))
		return ary_fail(err, ARY_CANCELLED, "no memory to send the group");
	machine->sent_last = group->last;
	return ARY_OK;
}

static enum ary_status settle(void *context, struct ary_error *err)
{
	struct machine *machine = context;

	return machine->loses ? ary_fail(err, ARY_UNCERTAIN, "another machine leads") : ARY_OK;
}

static void stop(void *context)
{
	(void)context;
}

/* ---- Jobs on the commit thread ---- */

struct task {
	struct machine *machine;
	struct ary_bytes lines;
	uint64_t seq;
	uint64_t committed;
	struct ary_ordered_log *log;
	enum ary_status status;
	struct ary_error err;
};

static enum ary_status do_task(struct machine *machine,
			       void (*work)(struct ary_store *, struct ary_job *),
			       struct task *task)
{
	struct ary_job job = {.run = work, .context = task};

	task->machine = machine;
	ary_commit_run_job(machine->test.store, &job);
	machine->error = task->err;
	return task->status;
}

static void must_work(const struct machine *machine, enum ary_status status)
{
	if (status != ARY_OK)
		fail_msg("%s", machine->error.text);
}

static void do_lead(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;
	struct machine *machine = task->machine;

	task->status = ary_tail_begin_term(store, task->seq, &task->err);
	if (task->status == ARY_OK)
		task->status = ary_tail_sync(store, &task->err);
	if (task->status == ARY_OK)
		task->status = ary_tail_commit(store, UINT64_MAX, &task->err);
	if (task->status != ARY_OK)
		return;
	ary_tail_lead(store);
	atomic_store(&machine->leads, true);
}

static void do_take(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	task->status = ary_tail_take(store, task->lines, task->seq, task->committed, &task->err);
	if (task->status == ARY_OK)
		task->status = ary_tail_sync(store, &task->err);
}

static void do_commit(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	task->status = ary_tail_commit(store, task->seq, &task->err);
}

static void do_cut(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	task->status = ary_tail_cut(store, task->seq, &task->err);
}

static void do_read(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;
	struct ary_tail_reader reader = {.seq = 0};
	struct ary_tail_chunk chunk;

	do {
		chunk = (struct ary_tail_chunk){.count_max = 3, .bytes_max = 1000};
		task->status = ary_tail_read(store, &reader, task->seq, &chunk, &task->err);
		task->seq += chunk.count;
		ary_buf_release(&chunk.lines);
	} while (task->status == ARY_OK && chunk.count > 0);
}

static void do_describe(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	ary_tail_describe(store, task->log);
}

/* ---- For tests ---- */

void machine_begin(struct machine *machine)
{
	*machine = (struct machine){
		.order = {.context = machine,
			  .start = start,
			  .run = run,
			  .may_write = may_write,
			  .submit = submit,
			  .settle = settle,
			  .stop = stop},
		.members = {.all = {{.id = 1, .address = "a:1"}, {.id = 2, .address = "b:1"}},
			    .count = 2},
	};
	store_test_begin(&machine->test);
}

void machine_end(struct machine *machine)
{
	atomic_store(&machine->leads, false);
	store_test_end(&machine->test);
	ary_buf_release(&machine->sent);
}

enum ary_status machine_try_open(struct machine *machine)
{
	machine->test.options.order = &machine->order;
	machine->test.options.members = machine->has_joined ? NULL : &machine->members;
	atomic_store(&machine->leads, false);
	enum ary_status status = store_test_try_open(&machine->test, &machine->error);
	machine->has_joined = machine->has_joined || status == ARY_OK;
	return status;
}

void machine_open(struct machine *machine)
{
	must_work(machine, machine_try_open(machine));
}

void machine_reopen(struct machine *machine)
{
	atomic_store(&machine->leads, false);
	store_test_close(&machine->test);
	machine_open(machine);
}

void machine_copy(const struct machine *machine, struct machine *other)
{
	store_copy(machine->test.path, other->test.path);
	other->has_joined = true;
}

/* The record that begins a term, as the leader has written it: the last line of data in its log. */
static void send_term(struct machine *machine, uint64_t seq, uint64_t term)
{
	struct ary_record record = {.op = ARY_OP_TERM, .seq = seq, .time_ms = 1, .term = term};

	assert_int_equal(ary_record_encode(&record, &machine->sent), ARY_OK);
	machine->sent_last = seq;
}

enum ary_status machine_try_lead(struct machine *machine, uint64_t term)
{
	struct task task = {.seq = term};

	return do_task(machine, do_lead, &task);
}

void machine_lead(struct machine *machine, uint64_t term)
{
	struct ary_ordered_log log;

	must_work(machine, machine_try_lead(machine, term));
	machine_describe(machine, &log);
	send_term(machine, log.last, term);
}

void machine_follow(struct machine *machine)
{
	atomic_store(&machine->leads, false);
	ary_tail_follow(machine->test.store, 0);
}

enum ary_status machine_try_take(struct machine *machine, struct ary_bytes lines, uint64_t last)
{
	struct ary_ordered_log log;

	machine_describe(machine, &log);
	/* A leader sends a group only after all records before it are committed. */
	struct task task = {.lines = lines, .seq = last, .committed = log.last};

	return do_task(machine, do_take, &task);
}

void machine_deliver(struct machine *machine, struct machine *other)
{
	must_work(other, machine_try_take(other, ary_buf_view(&machine->sent), machine->sent_last));
	machine->sent.size = 0;
}

enum ary_status machine_try_commit(struct machine *machine, uint64_t seq)
{
	struct task task = {.seq = seq};

	return do_task(machine, do_commit, &task);
}

void machine_commit(struct machine *machine, uint64_t seq)
{
	must_work(machine, machine_try_commit(machine, seq));
}

enum ary_status machine_try_cut(struct machine *machine, uint64_t seq)
{
	struct task task = {.seq = seq};

	return do_task(machine, do_cut, &task);
}

void machine_cut(struct machine *machine, uint64_t seq)
{
	must_work(machine, machine_try_cut(machine, seq));
}

enum ary_status machine_try_read(struct machine *machine, uint64_t seq)
{
	struct task task = {.seq = seq};

	return do_task(machine, do_read, &task);
}

void machine_describe(struct machine *machine, struct ary_ordered_log *out)
{
	struct task task = {.log = out};

	(void)do_task(machine, do_describe, &task);
}
