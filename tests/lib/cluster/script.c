/* SPDX-License-Identifier: MIT */
#include "lib/cluster/script.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "lib/cluster/writes.h"
#include "lib/store/compaction.h"
#include "log/filename.h"
#include "store/compaction/compactor_private.h"
#include "store/recovery/snapshot.h"

enum {
	EXHAUSTIVE_MAX = 200,
	MIXES = 40,
};

struct script {
	struct shared_machine machine;
	struct shared_figures *figures; /* NULL: the power is not cut */
	struct sim_random random;	/* of the states, so that they do not change the script */
	bool is_compacting;
	enum sim_op beside; /* before the compaction's next call of this kind, something else
				   * happens */
};

/* ---- Going on after a crash ---- */

/* Another machine leads: it may lack the end of the log, and has a record of its own. */
static bool follow(struct shared_machine *machine)
{
	struct model *model = &machine->model;
	uint64_t term = model_next_term(model);
	uint64_t tail = model_last(model) - model->committed;
	struct ary_buf lines = {0};

	machine->leads = false;
	if (!shared_machine_vote(machine, term, sim_draw(&machine->random, 4)))
		return false;
	uint64_t first = model->committed + 1 + (tail > 0 ? sim_draw(&machine->random, tail) : 0);
	/* Batches are never divided. */
	while (model_splits_batch(model, first - 1))
		first--;
	bool cuts = tail > 0 && first > model->committed && sim_draw(&machine->random, 2) == 0;
	if (cuts && !shared_machine_cut(machine, first))
		return false;
	shared_writes_make(machine, term, &lines);
	bool is_right = shared_machine_take(machine, ary_buf_view(&lines));
	ary_buf_release(&lines);
	return is_right;
}

/* The store takes new records, which another crash does not take back. */
static bool go_on(struct shared_machine *machine)
{
	machine->fate = SHARED_COMMITTED;
	bool is_right = sim_draw(&machine->random, 2) == 0
				? follow(machine)
				: shared_machine_lead(machine) && shared_writes_send(machine);
	if (!is_right || !shared_machine_check(machine))
		return false;
	shared_machine_kill(machine, true);
	return shared_machine_open(machine);
}

/* ---- Cutting the power ---- */

/* Opens the store on DISK (taken), and lets it go on. */
static bool check_state(struct script *script, struct sim_disk *disk, uint64_t hash)
{
	struct shared_machine *again = ARY_NEW(struct shared_machine);

	shared_machine_restore(again, &script->machine, disk, hash);
	if (!shared_machine_open(again) || !go_on(again))
		shared_machine_fail(&script->machine, "after a crash: %s", again->why);
	shared_machine_release(again);
	free(again);
	return !script->machine.failed;
}

static bool visit_state(void *context, struct sim_disk *disk)
{
	struct script *script = context;
	const struct model *model = &script->machine.model;
	uint64_t hash = sim_crash_hash(disk);

	(void)crash_set_add(&script->figures->images, hash);
	hash ^= (UINT64_C(0x9e3779b97f4a7c15) * (model->synced + 1)) ^
		(UINT64_C(0xc2b2ae3d27d4eb4f) * (model_last(model) + 1)) ^
		(UINT64_C(0x165667b19e3779f9) * (model->vote.term + model->next_vote.term));
	return !crash_set_add(&script->figures->checks, hash) || check_state(script, disk, hash);
}

static void cut_power(struct script *script, const struct sim_disk *disk)
{
	const struct sim_crash_options options = {
		.exhaustive_max = EXHAUSTIVE_MAX,
		.mixes = MIXES,
		.random = &script->random,
	};

	script->figures->points++;
	script->figures->cuts += script->machine.work == SHARED_CUTS;
	script->figures->votes += script->machine.work == SHARED_VOTES;
	(void)sim_crash_states(disk, &options, visit_state, script);
}

/* ---- The steps ---- */

static bool take_more(struct shared_machine *machine)
{
	struct ary_buf lines = {0};

	if (machine->led_term == machine->model.vote.term)
		return follow(machine);
	shared_writes_make(machine, 0, &lines);
	bool is_right = shared_machine_take(machine, ary_buf_view(&lines));
	ary_buf_release(&lines);
	return is_right;
}

static bool commit_some(struct shared_machine *machine)
{
	const struct model *model = &machine->model;
	uint64_t tail = model_last(model) - model->committed;

	return shared_machine_commit(machine,
				     model->committed + sim_draw(&machine->random, tail + 1));
}

static bool compact(struct script *script)
{
	static const enum sim_op calls[] = {SIM_OP_CREATE, SIM_OP_SYNC, SIM_OP_RENAME};
	struct shared_machine *machine = &script->machine;

	script->beside = calls[sim_draw(&machine->random, 3)];
	script->is_compacting = true;
	struct ary_compaction_report report =
		compaction_run(machine->store, sim_draw(&machine->random, 2) == 0);
	script->is_compacting = false;
	return report.status == ARY_OK ||
	       shared_machine_fail(machine, "a compaction: %s", report.error.text);
}

static bool restart(struct shared_machine *machine)
{
	uint64_t kind = sim_draw(&machine->random, 3);

	if (kind == 0 && !shared_machine_close(machine))
		return false;
	if (kind > 0)
		shared_machine_kill(machine, kind == 1);
	return shared_machine_open(machine);
}

static bool write_as_leader(struct shared_machine *machine)
{
	uint64_t kind = sim_draw(&machine->random, 12);

	machine->fate = kind == 0   ? SHARED_UNCERTAIN
			: kind == 1 ? SHARED_CANCELLED
				    : SHARED_COMMITTED;
	machine->stays = sim_draw(&machine->random, 2) == 0;
	bool is_right = shared_writes_send(machine);
	machine->fate = SHARED_COMMITTED;
	return is_right;
}

/* Whether CALL is for a file that a compaction writes, or for SNAPSHOT. */
static bool is_beside(const struct sim_call *call)
{
	uint64_t log;
	enum ary_name_kind kind = call->name != NULL ? ary_name_parse(call->name, &log)
						     : ARY_NAME_FOREIGN;

	return kind == ARY_NAME_TEMPORARY || kind == ARY_NAME_CACHE;
}

/* Something that happens during a compaction. */
static bool go_on_beside(struct shared_machine *machine)
{
	if (machine->leads)
		return write_as_leader(machine);
	return sim_draw(&machine->random, 2) == 0 ? follow(machine)
						  : take_more(machine) && commit_some(machine);
}

/* Before every call that changes something. */
static enum sim_verdict hook(void *context, struct sim_call *call)
{
	struct script *script = context;
	struct shared_machine *machine = &script->machine;

	if (is_beside(call) && machine->store != NULL)
		machine->store->options.snapshot_ratio = UINT32_MAX;
	/* After a compaction's job, the commit thread may still be sealing a log. The disk must not
	 * change while its states are looked at. */
	if (!machine->failed && is_beside(call) && call->op != SIM_OP_UNLINK)
		shared_machine_rest(machine);
	if (!machine->failed && call->op != SIM_OP_OPEN && script->figures != NULL)
		cut_power(script, call->disk);
	if (machine->failed)
		machine->sim.frozen = true;
	if (machine->sim.frozen)
		return SIM_SKIP;
	if (script->is_compacting && call->op == script->beside && is_beside(call)) {
		script->is_compacting = false;
		shared_machine_rest(machine);
		(void)go_on_beside(machine);
		shared_machine_rest(machine);
	}
	return shared_machine_judge(machine, call);
}

/* A disk that is full for a moment, or a sync that fails. After that the machine starts again. */
static bool meet_fault(struct shared_machine *machine)
{
	bool is_sync = sim_draw(&machine->random, 2) == 0;

	if (!machine->leads && machine->led_term == machine->model.vote.term && !follow(machine))
		return false;
	/* The thread that writes must not draw, as this one goes on. */
	machine->room = sim_draw(&machine->random, UINT64_MAX);
	*(is_sync ? &machine->fail_sync : &machine->fail_write) = true;
	bool is_right = machine->leads ? write_as_leader(machine) : take_more(machine);
	machine->fail_sync = machine->fail_write = false;
	if (!is_right || ary_store_ready(machine->store, NULL) != ARY_READ_ONLY)
		return is_right;
	shared_machine_kill(machine, sim_draw(&machine->random, 2) == 0);
	return shared_machine_open(machine);
}

/* As lib/crash/script.c does it, and for the same reason. */
static bool write_snapshot(struct shared_machine *machine)
{
	atomic_store(&machine->store->snapshot_due, false);
	machine->store->options.snapshot_ratio = 0;
	ary_snapshot_consider(machine->store, &machine->store->compactor->pacer,
			      &machine->store->compactor->stopping);
	machine->store->options.snapshot_ratio = UINT32_MAX;
	return !machine->failed;
}

static bool do_step(struct script *script)
{
	struct shared_machine *machine = &script->machine;
	uint64_t kind = sim_draw(&machine->random, 100);

	/* WATERMARK is written now, and never beside a compaction: one thread at a time may change
	 * the disk. */
	if (sim_draw(&machine->random, 2) == 0)
		atomic_fetch_add(&machine->sim.monotonic_ns, UINT64_C(2000000000));
	shared_machine_rest(machine);
	if (sim_draw(&machine->random, 16) == 0)
		return meet_fault(machine);
	if (kind < 6)
		return restart(machine);
	if (kind < 12)
		return compact(script);
	if (kind < 14)
		return write_snapshot(machine);
	if (kind < 17)
		return shared_machine_note_node(machine, sim_draw(&machine->random, 3));
	if (kind < 22)
		return shared_machine_lead(machine);
	if (kind < 35)
		return follow(machine);
	if (machine->leads)
		return write_as_leader(machine);
	return kind < 65 ? take_more(machine) : commit_some(machine);
}

/* The store holds some keys already when it becomes a shared one. */
static bool begin(struct shared_machine *machine)
{
	struct ary_store_options options = machine->options;
	struct ary_store *store;
	struct ary_error err;
	uint64_t count = sim_draw(&machine->random, 4);

	options.order = NULL;
	options.members = NULL;
	machine->sim.hook = NULL;
	if (ary_store_open(&options, &store, &err) != ARY_OK)
		return shared_machine_fail(machine, "no store: %s", err.text);
	for (uint64_t i = 0; i < count; i++) {
		struct ary_write write = {.op = ARY_WRITE_SET,
					  .key = model_key((int)i),
					  .value = ary_bytes_of("from before")};

		if (ary_store_write(store, &write) != ARY_OK)
			return shared_machine_fail(machine, "no write: %s", write.error.text);
	}
	if (ary_store_close(store, &err) != ARY_OK)
		return shared_machine_fail(machine, "no close: %s", err.text);
	const struct sim_entry log = sim_disk_find(&machine->sim.disk, "0.log");
	if (log.bytes != NULL)
		model_add_lines(&machine->model, ary_buf_view(log.bytes));
	machine->model.synced = machine->model.committed = model_last(&machine->model);
	return shared_machine_read_node(machine);
}

static bool stay(void *context, struct shared_machine *machine, uint64_t left)
{
	(void)context;
	(void)machine;
	(void)left;
	return true;
}

/* Runs SCRIPT with SEED. */
static bool run(struct script *script, uint64_t seed, shared_script_visit visit, void *context,
		char why[MODEL_WHY_BYTES])
{
	struct shared_machine *machine = &script->machine;
	shared_bug bug = machine->bug;

	script->random.state = ~seed;
	shared_machine_init(machine, seed);
	machine->bug = bug;
	uint64_t steps = 10 + sim_draw(&machine->random, 30);
	bool is_right = begin(machine);
	machine->sim.hook = hook;
	machine->sim.hook_context = script;
	is_right = is_right && shared_machine_open(machine);
	while (is_right && steps-- > 0)
		is_right = do_step(script) && shared_machine_check(machine) &&
			   visit(context, machine, steps);
	snprintf(why, MODEL_WHY_BYTES, "%s", machine->why);
	is_right = !machine->failed;
	shared_machine_release(machine);
	return is_right;
}

bool shared_script_run(uint64_t seed, shared_bug bug, struct shared_figures *figures,
		       char why[MODEL_WHY_BYTES])
{
	struct script *script = ARY_NEW(struct script);

	script->figures = figures;
	script->machine.bug = bug;
	figures->scripts++;
	bool is_right = run(script, seed, stay, NULL, why);
	free(script);
	return is_right;
}

bool shared_script_play(uint64_t seed, shared_script_visit visit, void *context,
			char why[MODEL_WHY_BYTES])
{
	struct script *script = ARY_NEW(struct script);
	bool is_right = run(script, seed, visit, context, why);

	free(script);
	return is_right;
}
