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
	const struct node *node = context;

	return atomic_load(&node->is_leader);
}

static const char *old_member(void *context)
{
	const struct node *node = context;

	return node->may_jump ? NULL : "old.example:8081";
}

static enum ary_status submit(void *context, const struct ary_replicator_group *group,
			      struct ary_error *err)
{
	struct node *node = context;

	if (!ary_buf_append(&node->sent, group->lines))
		return ary_fail(err, ARY_CANCELLED, "no memory to send the group");
	node->sent_last = group->last;
	return ARY_OK;
}

static enum ary_status wait_for_quorum(void *context, struct ary_error *err)
{
	struct node *node = context;

	return node->loses ? ary_fail(err, ARY_UNCERTAIN, "another node is the leader") : ARY_OK;
}

static void stop(void *context)
{
	(void)context;
}

/* ---- Jobs on the commit thread ---- */

struct task {
	struct node *node;
	struct ary_bytes lines;
	uint64_t seq;
	uint64_t committed;
	struct ary_replicated_log *log;
	enum ary_status status;
	struct ary_error err;
};

static enum ary_status do_task(struct node *node,
			       void (*work)(struct ary_store *, struct ary_job *),
			       struct task *task)
{
	struct ary_job job = {.run = work, .context = task};

	task->node = node;
	ary_commit_run_job(node->test.store, &job);
	node->error = task->err;
	return task->status;
}

static void must_work(const struct node *node, enum ary_status status)
{
	if (status != ARY_OK)
		fail_msg("%s", node->error.text);
}

static void do_lead(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;
	struct node *node = task->node;

	task->status = ary_raft_log_begin_term(store, task->seq, &task->err);
	if (task->status == ARY_OK)
		task->status = ary_raft_log_sync(store, &task->err);
	if (task->status == ARY_OK)
		task->status = ary_raft_log_commit(store, UINT64_MAX, &task->err);
	if (task->status != ARY_OK)
		return;
	ary_raft_log_become_leader(store);
	atomic_store(&node->is_leader, true);
}

static void do_take(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	task->status =
		ary_raft_log_append(store, task->lines, task->seq, task->committed, &task->err);
	if (task->status == ARY_OK)
		task->status = ary_raft_log_sync(store, &task->err);
}

static void do_commit(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	task->status = ary_raft_log_commit(store, task->seq, &task->err);
}

static void do_cut(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	task->status = ary_raft_log_truncate(store, task->seq, &task->err);
}

static void do_read(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;
	struct ary_raft_log_reader reader = {.seq = 0};
	struct ary_raft_log_chunk chunk;

	do {
		chunk = (struct ary_raft_log_chunk){.count_max = 3, .bytes_max = 1000};
		task->status = ary_raft_log_read(store, &reader, task->seq, &chunk, &task->err);
		task->seq += chunk.count;
		ary_buf_release(&chunk.lines);
	} while (task->status == ARY_OK && chunk.count > 0);
}

static void do_describe(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	ary_raft_log_describe(store, task->log);
}

static void do_trim(struct ary_store *store, struct ary_job *job)
{
	struct task *task = job->context;

	task->seq = ary_raft_log_trim_terms(store);
}

/* ---- For tests ---- */

void node_begin(struct node *node)
{
	*node = (struct node){
		.replicator = {.context = node,
			       .start = start,
			       .run = run,
			       .may_write = may_write,
			       .old_member = old_member,
			       .submit = submit,
			       .wait_for_quorum = wait_for_quorum,
			       .stop = stop},
		.members = {.all = {{.id = 1, .address = "a:1"}, {.id = 2, .address = "b:1"}},
			    .count = 2},
	};
	store_test_begin(&node->test);
}

void node_end(struct node *node)
{
	atomic_store(&node->is_leader, false);
	store_test_end(&node->test);
	ary_buf_release(&node->sent);
}

enum ary_status node_try_open(struct node *node)
{
	node->test.options.replicator = &node->replicator;
	node->test.options.members = node->has_joined ? NULL : &node->members;
	atomic_store(&node->is_leader, false);
	enum ary_status status = store_test_try_open(&node->test, &node->error);
	node->has_joined = node->has_joined || status == ARY_OK;
	return status;
}

void node_open(struct node *node)
{
	must_work(node, node_try_open(node));
}

void node_reopen(struct node *node)
{
	atomic_store(&node->is_leader, false);
	store_test_close(&node->test);
	node_open(node);
}

void node_copy(const struct node *node, struct node *other)
{
	store_copy(node->test.path, other->test.path);
	other->has_joined = true;
}

/* The record that begins a term, as the leader has written it: the last line of data in its log. */
static void send_term(struct node *node, uint64_t seq, uint64_t term)
{
	struct ary_record record = {.op = ARY_OP_TERM, .seq = seq, .time_ms = 1, .term = term};

	assert_int_equal(ary_record_encode(&record, &node->sent, NULL), ARY_OK);
	node->sent_last = seq;
}

enum ary_status node_try_become_leader(struct node *node, uint64_t term)
{
	struct task task = {.seq = term};

	return do_task(node, do_lead, &task);
}

void node_become_leader(struct node *node, uint64_t term)
{
	struct ary_replicated_log log;

	must_work(node, node_try_become_leader(node, term));
	node_describe(node, &log);
	send_term(node, log.last, term);
}

void node_become_follower(struct node *node)
{
	atomic_store(&node->is_leader, false);
	ary_raft_log_become_follower(node->test.store, 0);
}

enum ary_status node_try_append(struct node *node, struct ary_bytes lines, uint64_t last)
{
	struct ary_replicated_log log;

	node_describe(node, &log);
	/* A leader sends a group only after all records before it are committed. */
	struct task task = {.lines = lines, .seq = last, .committed = log.last};

	return do_task(node, do_take, &task);
}

void node_deliver(struct node *node, struct node *other)
{
	must_work(other, node_try_append(other, ary_buf_view(&node->sent), node->sent_last));
	node->sent.size = 0;
}

enum ary_status node_try_commit(struct node *node, uint64_t seq)
{
	struct task task = {.seq = seq};

	return do_task(node, do_commit, &task);
}

void node_commit(struct node *node, uint64_t seq)
{
	must_work(node, node_try_commit(node, seq));
}

enum ary_status node_try_cut(struct node *node, uint64_t seq)
{
	struct task task = {.seq = seq};

	return do_task(node, do_cut, &task);
}

void node_cut(struct node *node, uint64_t seq)
{
	must_work(node, node_try_cut(node, seq));
}

enum ary_status node_try_restore(struct node *node, const char *key, uint64_t source_seq)
{
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of(key),
				  .value = ary_bytes_of(key),
				  .source_seq = source_seq};
	enum ary_status status = ary_store_write(node->test.store, &write);

	node->error = write.error;
	return status;
}

enum ary_status node_try_read(struct node *node, uint64_t seq)
{
	struct task task = {.seq = seq};

	return do_task(node, do_read, &task);
}

uint64_t node_trim_terms(struct node *node)
{
	struct task task = {.status = ARY_OK};

	must_work(node, do_task(node, do_trim, &task));
	return task.seq;
}

void node_describe(struct node *node, struct ary_replicated_log *out)
{
	struct task task = {.log = out};

	(void)do_task(node, do_describe, &task);
}
