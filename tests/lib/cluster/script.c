/* SPDX-License-Identifier: MIT */
#include "lib/cluster/script.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "lib/cluster/writes.h"
#include "lib/store/compaction.h"
#include "log/filename.h"

enum {
	EXHAUSTIVE_MAX = 200,
	MIXES = 40,
};

struct script {
	struct sim_node node;
	struct cluster_script_stats *stats; /* NULL: the power is not cut */
	struct sim_random random; /* of the states, so that they do not change the script */
	bool is_compacting;
	enum sim_op beside; /* before the compaction's next call of this kind, something else
				   * happens */
};

/* ---- Going on after a crash ---- */

/* Makes NODE a follower of a new leader. That leader may lack the end of the log, and sends the
 * record that begins its term. */
static bool follow(struct sim_node *node)
{
	struct model *model = &node->model;
	uint64_t term = model_next_term(model);
	uint64_t uncommitted = model_count_after(model, model->committed);
	struct ary_buf lines = {0};

	node->is_leader = false;
	if (!sim_node_vote(node, term, sim_draw(&node->random, 4)))
		return false;
	uint64_t kept = uncommitted > 0 ? sim_draw(&node->random, uncommitted) : 0;
	uint64_t first = model_nth_after(model, model->committed, kept) + 1;
	/* Batches are never divided. */
	while (model_splits_batch(model, first - 1))
		first--;
	bool cuts = uncommitted > 0 && first > model->committed && sim_draw(&node->random, 2) == 0;
	if (cuts && !sim_node_cut(node, first))
		return false;
	cluster_writes_make(node, term, &lines);
	bool is_correct = sim_node_append(node, ary_buf_view(&lines));
	ary_buf_release(&lines);
	return is_correct;
}

/* The store takes new records, which another crash does not take back. */
static bool go_on(struct sim_node *node)
{
	node->fate = SIM_NODE_COMMITTED;
	bool is_correct = sim_draw(&node->random, 2) == 0
				  ? follow(node)
				  : sim_node_become_leader(node) && cluster_writes_send(node);
	if (!is_correct || !sim_node_check(node))
		return false;
	sim_node_kill(node, true);
	return sim_node_open(node);
}

/* ---- Cutting the power ---- */

/* Opens the store on DISK (taken), and lets it go on. */
static bool check_state(struct script *script, struct sim_disk *disk, uint64_t hash)
{
	struct sim_node *again = ARY_NEW(struct sim_node);

	sim_node_restore(again, &script->node, disk, hash);
	if (!sim_node_open(again) || !go_on(again))
		sim_node_fail(&script->node, "after a crash: %s", again->why);
	sim_node_release(again);
	free(again);
	return !script->node.failed;
}

static bool visit_state(void *context, struct sim_disk *disk)
{
	struct script *script = context;
	const struct model *model = &script->node.model;
	uint64_t hash = sim_crash_hash(disk);

	(void)crash_set_add(&script->stats->images, hash);
	hash ^= (UINT64_C(0x9e3779b97f4a7c15) * (model->synced + 1)) ^
		(UINT64_C(0xc2b2ae3d27d4eb4f) * (model_last(model) + 1)) ^
		(UINT64_C(0x165667b19e3779f9) * (model->vote.term + model->next_vote.term));
	return !crash_set_add(&script->stats->checks, hash) || check_state(script, disk, hash);
}

static void cut_power(struct script *script, struct sim_env *sim)
{
	const struct sim_crash_options options = {
		.exhaustive_max = EXHAUSTIVE_MAX,
		.mixes = MIXES,
		.random = &script->random,
	};

	script->stats->points++;
	script->stats->cuts += script->node.work == SIM_NODE_CUTS;
	script->stats->votes += script->node.work == SIM_NODE_VOTES;
	if (model_has_jump_after(&script->node.model, script->node.model.committed)) {
		script->stats->jumps += !script->node.is_leader;
		script->stats->own_jumps += script->node.is_leader;
		script->stats->jump_cuts += script->node.work == SIM_NODE_CUTS;
	}
	(void)sim_crash_states(sim, &options, visit_state, script);
}

/* ---- The steps ---- */

static bool take_more(struct sim_node *node)
{
	struct ary_buf lines = {0};

	if (node->led_term == node->model.vote.term)
		return follow(node);
	cluster_writes_make(node, 0, &lines);
	bool is_correct = sim_node_append(node, ary_buf_view(&lines));
	ary_buf_release(&lines);
	return is_correct;
}

static bool commit_some(struct sim_node *node)
{
	const struct model *model = &node->model;
	uint64_t uncommitted = model_count_after(model, model->committed);

	return sim_node_commit(node, model_nth_after(model, model->committed,
						     sim_draw(&node->random, uncommitted + 1)));
}

static bool compact(struct script *script)
{
	static const enum sim_op calls[] = {SIM_OP_CREATE, SIM_OP_SYNC, SIM_OP_RENAME};
	struct sim_node *node = &script->node;

	script->beside = calls[sim_draw(&node->random, 3)];
	script->is_compacting = true;
	struct ary_compaction_report report =
		compaction_run(node->store, sim_draw(&node->random, 2) == 0);
	script->is_compacting = false;
	return report.status == ARY_OK ||
	       sim_node_fail(node, "a compaction: %s", report.error.text);
}

static bool restart(struct sim_node *node)
{
	uint64_t kind = sim_draw(&node->random, 3);

	if (kind == 0 && !sim_node_close(node))
		return false;
	if (kind > 0)
		sim_node_kill(node, kind == 1);
	return sim_node_open(node);
}

static bool write_as_leader(struct sim_node *node)
{
	uint64_t kind = sim_draw(&node->random, 12);

	node->fate = kind == 0	 ? SIM_NODE_UNCERTAIN
		     : kind == 1 ? SIM_NODE_CANCELLED
				 : SIM_NODE_COMMITTED;
	node->commits_jumps = sim_draw(&node->random, 2) == 0;
	node->stays = sim_draw(&node->random, 2) == 0;
	bool is_correct = cluster_writes_send(node);
	node->fate = SIM_NODE_COMMITTED;
	return is_correct;
}

/* Whether CALL is for a file that a compaction writes, or for SNAPSHOT. */
static bool is_beside(const struct sim_call *call)
{
	uint64_t log;
	enum ary_filename_kind kind = call->name != NULL ? ary_filename_parse(call->name, &log)
							 : ARY_FILENAME_FOREIGN;

	return kind == ARY_FILENAME_TEMPORARY || kind == ARY_FILENAME_CACHE;
}

/* Whether CALL writes the archive, which only a compaction does. */
static bool is_archiving(const struct sim_call *call)
{
	return !call->recovering && call->name != NULL &&
	       strncmp(call->name, SIM_ARCHIVE, strlen(SIM_ARCHIVE)) == 0;
}

/* Something that happens during a compaction. */
static bool go_on_beside(struct sim_node *node)
{
	if (node->is_leader)
		return write_as_leader(node);
	return sim_draw(&node->random, 2) == 0 ? follow(node)
					       : take_more(node) && commit_some(node);
}

/* Before every call that changes something. */
static enum sim_verdict hook(void *context, struct sim_call *call)
{
	struct script *script = context;
	struct sim_node *node = &script->node;

	/* After a compaction's job, the commit thread may still be sealing a segment. This hook and
	 * the model are for one thread at a time. */
	if (!node->failed && (is_beside(call) || is_archiving(call)) && call->op != SIM_OP_UNLINK)
		sim_node_wait_idle(node);
	if (!node->failed && call->op != SIM_OP_OPEN && script->stats != NULL)
		cut_power(script, call->sim);
	if (node->failed)
		node->sim.frozen = true;
	if (node->sim.frozen)
		return SIM_SKIP;
	if (script->is_compacting && call->op == script->beside && is_beside(call)) {
		script->is_compacting = false;
		sim_node_wait_idle(node);
		(void)go_on_beside(node);
		sim_node_wait_idle(node);
	}
	return sim_node_judge(node, call);
}

/* Injects one fault: a full disk, or a failing sync. Restarts the node if its store has become
 * read-only. */
static bool meet_fault(struct sim_node *node)
{
	bool is_sync = sim_draw(&node->random, 2) == 0;

	if (!node->is_leader && node->led_term == node->model.vote.term && !follow(node))
		return false;
	/* The thread that writes must not draw, as this one goes on. */
	node->room = sim_draw(&node->random, UINT64_MAX);
	*(is_sync ? &node->fail_sync : &node->fail_write) = true;
	bool is_correct = node->is_leader ? write_as_leader(node) : take_more(node);
	node->fail_sync = node->fail_write = false;
	if (!is_correct || ary_store_ready(node->store, NULL) != ARY_READ_ONLY)
		return is_correct;
	sim_node_kill(node, sim_draw(&node->random, 2) == 0);
	return sim_node_open(node);
}

static bool write_snapshot(struct sim_node *node)
{
	compaction_write_snapshot(node->store);
	return !node->failed;
}

static bool do_step(struct script *script)
{
	struct sim_node *node = &script->node;
	uint64_t kind = sim_draw(&node->random, 100);

	/* WATERMARK is written now, and never beside a compaction: one thread at a time may change
	 * the disk. */
	if (sim_draw(&node->random, 2) == 0)
		atomic_fetch_add(&node->sim.monotonic_ns, UINT64_C(2000000000));
	sim_node_wait_idle(node);
	if (sim_draw(&node->random, 16) == 0)
		return meet_fault(node);
	if (kind < 6)
		return restart(node);
	if (kind < 12)
		return compact(script);
	if (kind < 14)
		return write_snapshot(node);
	if (kind < 17)
		return sim_node_write_node_file(node, sim_draw(&node->random, 3));
	if (kind < 22)
		return sim_node_become_leader(node) && (kind < 19 || write_as_leader(node));
	if (kind < 35)
		return follow(node);
	if (node->is_leader)
		return write_as_leader(node);
	return kind < 65 ? take_more(node) : commit_some(node);
}

/* Fills the store with some keys before it becomes a replicated store. */
static bool begin(struct sim_node *node)
{
	struct ary_store_options options = node->options;
	struct ary_store *store;
	struct ary_error err;
	uint64_t count = sim_draw(&node->random, 4);

	options.replicator = NULL;
	options.members = NULL;
	node->sim.hook = NULL;
	if (ary_store_open(&options, &store, &err) != ARY_OK)
		return sim_node_fail(node, "no store: %s", err.text);
	for (uint64_t i = 0; i < count; i++) {
		struct ary_write write = {.op = ARY_WRITE_SET,
					  .key = model_key((int)i),
					  .value = ary_bytes_of("from before")};

		if (ary_store_write(store, &write) != ARY_OK)
			return sim_node_fail(node, "no write: %s", write.error.text);
	}
	if (ary_store_close(store, &err) != ARY_OK)
		return sim_node_fail(node, "no close: %s", err.text);
	const struct sim_entry log = sim_disk_find(&node->sim.disk, "0.log");
	if (log.bytes != NULL)
		model_add_lines(&node->model, ary_buf_view(log.bytes));
	node->model.synced = node->model.committed = model_last(&node->model);
	return sim_node_read_node_file(node);
}

static bool stay(void *context, struct sim_node *node, uint64_t left)
{
	(void)context;
	(void)node;
	(void)left;
	return true;
}

/* Runs SCRIPT with SEED. */
static bool run(struct script *script, uint64_t seed, cluster_script_visit visit, void *context,
		char why[MODEL_WHY_BYTES])
{
	struct sim_node *node = &script->node;
	sim_node_bug bug = node->bug;

	script->random.state = ~seed;
	sim_node_init(node, seed);
	node->bug = bug;
	uint64_t steps = 10 + sim_draw(&node->random, 30);
	bool is_correct = begin(node);
	node->sim.hook = hook;
	node->sim.hook_context = script;
	is_correct = is_correct && sim_node_open(node);
	while (is_correct && steps-- > 0)
		is_correct = do_step(script) && sim_node_check(node) && visit(context, node, steps);
	snprintf(why, MODEL_WHY_BYTES, "%s", node->why);
	is_correct = !node->failed;
	sim_node_release(node);
	return is_correct;
}

bool cluster_script_run(uint64_t seed, sim_node_bug bug, struct cluster_script_stats *stats,
			char why[MODEL_WHY_BYTES])
{
	struct script *script = ARY_NEW(struct script);

	script->stats = stats;
	script->node.bug = bug;
	stats->scripts++;
	bool is_correct = run(script, seed, stay, NULL, why);
	free(script);
	return is_correct;
}

bool cluster_script_play(uint64_t seed, cluster_script_visit visit, void *context,
			 char why[MODEL_WHY_BYTES])
{
	struct script *script = ARY_NEW(struct script);
	bool is_correct = run(script, seed, visit, context, why);

	free(script);
	return is_correct;
}
