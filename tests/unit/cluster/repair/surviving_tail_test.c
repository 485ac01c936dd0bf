/* SPDX-License-Identifier: MIT */
/* Promise: whatever damages the segments of a node in a cluster, it gets a whole store by copying
 * another node's, and still has every record that it has confirmed. If it cannot know that, it says
 * so. An interruption or a failure at any point changes nothing about this.
 *
 * ARYAVARTH_HEALINGS sets how many stores are damaged. A failure prints its seed, and
 * ARYAVARTH_SEED repeats it. */
/* Tier: tsan */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "base/number.h"
#include "lib/cluster/heal.h"
#include "lib/cluster/script.h"
#include "lib/cluster/writes.h"
#include "lib/crash/damage.h"
#include "lib/settings.h"
#include "lib/sim/fault_env.h"
#include "lib/sim/thread_use.h"
#include "lib/test.h"
#include "log/filename.h"
#include "log/watermark.h"

GROUP(test_print_errors_only, NULL);

enum {
	HEALINGS = SANITIZED ? 200 : 15000,
	HEALINGS_EACH = 8,  /* of one script */
	STORES_MAX = 50000, /* to meet each case of a Jump */
	DAMAGES_MAX = 4,
	COPIES = 2,
	BREAKS_MAX = 3,
};

struct stats {
	uint64_t stores;
	uint64_t healed;
	uint64_t added;		 /* of them, with records that the copy lacked */
	uint64_t replaced;	 /* with records that others have replaced */
	uint64_t jumps_added;	 /* with a Jump among the records that the copy lacked */
	uint64_t jumps_replaced; /* with a Jump among the replaced records */
	uint64_t given_up;	 /* the end may be lost */
	uint64_t too_early;	 /* no copy had enough */
	uint64_t breaks;
};

/* One script. The files of its node at one step are damaged. Its files at other steps serve as the
 * copies for the repair. */
struct story {
	struct stats *stats;
	struct sim_random random;
	uint64_t damaged_at; /* so many steps before the end */
	uint64_t copied_at[COPIES];
	struct sim_disk disk; /* segments and WATERMARK before the damage */
	struct model model;
	bool has_crashed; /* the power failed, so the log may have a torn end */
	struct heal_copy copies[COPIES];
};

/* One damaged store. */
struct patient {
	struct story *story;
	struct sim_node *node;
	struct sim_disk damaged;
	sim_hook hook; /* the node's own hook, for the time after the copy */
	void *hook_context;
	uint64_t calls_left;	      /* the process ends before the last of them; 0: it does not */
	const struct heal_copy *copy; /* the one that was begun last; in the end, the whole one */
};

static uint64_t draw(struct story *story, uint64_t below)
{
	return sim_draw(&story->random, below);
}

static bool give_up(struct patient *patient, const char *what, uint64_t seq)
{
	return sim_node_fail(patient->node, "seq %" PRIu64 " %s", seq, what);
}

/* ---- What the damage has left ---- */

static bool is_log(struct sim_entry file, uint64_t *number_out)
{
	return !sim_name_outer(file.name) &&
	       ary_filename_parse(file.name, number_out) == ARY_FILENAME_SEGMENT;
}

/* Finds RECORD in the segments of DISK. Its newline may be missing. */
static bool find_record(const struct sim_disk *disk, const struct model *model,
			const struct model_record *record, uint64_t *log_out, uint64_t *end_out)
{
	struct ary_bytes line = model_line(model, record);

	for (size_t i = 0; i < disk->cache.count; i++) {
		struct sim_entry file = sim_disk_entry(disk, i);
		const uint8_t *at = NULL;

		if (is_log(file, log_out) && file.bytes->size > 0)
			at = memmem(file.bytes->data, file.bytes->size, line.data, line.size - 1);
		if (at == NULL)
			continue;
		*end_out = (uint64_t)(at - file.bytes->data) + line.size;
		return true;
	}
	return false;
}

/* The highest seq that a line without data in LOG knows. */
static uint64_t stated_in(const struct ary_buf *log)
{
	struct ary_buf scratch = {0};
	struct ary_record record;
	uint64_t stated = 0;
	size_t at = 0;

	while (at < log->size) {
		const uint8_t *start = log->data + at;
		const uint8_t *newline = memchr(start, '\n', log->size - at);
		size_t size = newline != NULL ? (size_t)(newline - start) + 1 : log->size - at;

		at += size;
		if (ary_record_decode_head((struct ary_bytes){start, size}, &scratch, &record,
					   NULL) == ARY_OK &&
		    ary_record_is_local(record.op))
			stated = ary_max_u64(stated, ary_max_u64(record.seq, record.committed));
	}
	ary_buf_release(&scratch);
	return stated;
}

/* Whether anything on the damaged disk shows that the record with SEQ, which is lost, was there. */
static bool shows(const struct patient *patient, uint64_t seq)
{
	const struct story *story = patient->story;
	const struct sim_entry file =
		sim_disk_find(&patient->damaged, SIM_OUTER ARY_FILENAME_WATERMARK);
	struct ary_watermark mark = {.seq = 0};
	uint64_t number;
	uint64_t end;

	for (size_t i = 0; i < patient->damaged.cache.count; i++) {
		struct sim_entry log = sim_disk_entry(&patient->damaged, i);
		if (is_log(log, &number) && stated_in(log.bytes) >= seq)
			return true;
	}
	if (file.bytes == NULL ||
	    ary_watermark_decode(ary_buf_view(file.bytes), &mark, NULL) != ARY_OK)
		return false;
	return mark.seq >= seq || (find_record(&story->disk, &story->model,
					       model_find(&story->model, seq), &number, &end) &&
				   mark.log == number && mark.durable_bytes >= end);
}

/* Returns the seq of the last record that is left, or of the last one that the node had
 * acknowledged. *IS_SHOWN_OUT: the files show that acknowledged records came after it. */
static uint64_t find_last(const struct patient *patient, bool *is_shown_out)
{
	const struct model *model = &patient->story->model;
	uint64_t seq = model->synced;
	uint64_t log;
	uint64_t end;

	*is_shown_out = false;
	for (size_t i = model->count; i > 0; i--) {
		const struct model_record *record = &model->records[i - 1];

		if (record->seq > model->synced)
			continue;
		if (find_record(&patient->damaged, model, record, &log, &end))
			break;
		*is_shown_out = *is_shown_out || shows(patient, record->seq);
		seq = i > 1 ? record[-1].seq : record->seq - 1;
	}
	while (model_splits_batch(model, seq))
		seq--;
	return seq;
}

/* Returns the last segment that was not empty before the damage. */
static struct sim_entry find_last_log(const struct sim_disk *whole)
{
	struct sim_entry last = {.bytes = NULL};
	uint64_t last_number = 0;
	uint64_t number;

	for (size_t i = 0; i < whole->cache.count; i++) {
		struct sim_entry file = sim_disk_entry(whole, i);

		if (!is_log(file, &number) || file.bytes->size == 0 ||
		    (last.bytes != NULL && number < last_number))
			continue;
		last = file;
		last_number = number;
	}
	return last;
}

/* Whether nothing was damaged that says which records the end of the log had. */
static bool has_whole_end(const struct patient *patient)
{
	struct sim_entry last = find_last_log(&patient->story->disk);
	const struct ary_buf *left =
		last.bytes != NULL ? sim_disk_find(&patient->damaged, last.name).bytes : NULL;

	/* A merge may lack the last records. */
	return !patient->story->has_crashed && left != NULL &&
	       ary_bytes_equal(ary_buf_view(left), ary_buf_view(last.bytes)) &&
	       memmem(left->data, left->size, "\"cmd\":\"Log\"", 11) != NULL &&
	       memmem(left->data, left->size, "\"key\":", 6) != NULL;
}

/* ---- What must come of it ---- */

/* Whether the node had the same records as COPY, up to the end of COPY. */
static bool is_same(const struct model *model, const struct heal_copy *copy)
{
	const struct model_record *own = model_find(model, copy->head);
	const struct model_record *other = model_find(&copy->model, copy->head);

	return own != NULL && other != NULL && own->term == other->term &&
	       ary_bytes_equal(model_line(model, own), model_line(&copy->model, other));
}

/* Makes OUT the model of the node after the repair. Its acknowledged records up to LAST have
 * survived. */
static void expect(struct patient *patient, uint64_t last, struct model *out)
{
	const struct model *own = &patient->story->model;
	const struct heal_copy *copy = patient->copy;
	struct stats *stats = patient->story->stats;
	bool adds = is_same(own, copy);

	model_copy(&copy->model, out);
	model_cut(out, copy->head + 1);
	for (size_t i = 0; i < out->count; i++)
		out->records[i].stated = 0;
	for (size_t i = 0; adds && i < own->count; i++) {
		const struct model_record *record = &own->records[i];
		if (record->seq <= copy->head)
			continue;
		model_add_lines(out, model_line(own, record));
		out->records[out->count - 1].term = record->term;
	}
	out->synced = adds ? ary_max_u64(copy->head, last) : copy->head;
	out->committed = copy->head;
	out->stated = 0;
	out->void_from = 0;
	out->vote = out->next_vote = own->vote;
	out->node = out->next_node = (struct ary_node){.id = own->node.id};
	stats->healed++;
	stats->added += out->synced > copy->head;
	stats->replaced += !adds && model_last(own) > copy->head;
	stats->jumps_added += model_has_jump_after(out, copy->head) &&
			      out->synced == model_last(out);
	stats->jumps_replaced += !adds && model_has_jump_after(own, copy->head);
}

/* Opens the new store, and lets it go on. */
static bool check_store(struct patient *patient, uint64_t last)
{
	struct sim_node *node = patient->node;

	node->sim.hook = patient->hook;
	node->sim.hook_context = patient->hook_context;
	model_release(&node->model);
	expect(patient, last, &node->model);
	if (!sim_node_open(node))
		return false;
	if (draw(patient->story, 4) != 0)
		return true;
	return sim_node_become_leader(node) && cluster_writes_send(node) && sim_node_check(node);
}

/* ---- Interruptions ---- */

/* The hook before each change of the disk: ends the node's process when `calls_left` reaches 0. */
static enum sim_verdict count_call(void *context, struct sim_call *call)
{
	struct patient *patient = context;

	(void)call;
	if (patient->calls_left == 1)
		patient->node->sim.frozen = true;
	if (patient->calls_left > 0)
		patient->calls_left--;
	return SIM_DO;
}

/* The process has ended, and perhaps the power has failed. */
static void restart(struct patient *patient)
{
	struct sim_env *sim = &patient->node->sim;
	struct sim_disk left = {.inode_count = 0};

	patient->calls_left = 0;
	sim->frozen = false;
	if (draw(patient->story, 2) == 0)
		return;
	sim_crash_draw(&sim->disk, &patient->story->random, &left);
	sim_disk_release(&sim->disk);
	sim->disk = left;
}

/* Takes one of the copies that have enough. False: there is none. */
static bool choose_copy(struct patient *patient, const struct heal *heal)
{
	struct story *story = patient->story;
	size_t first = draw(story, COPIES);

	for (size_t i = 0; i < COPIES; i++) {
		const struct heal_copy *copy = &story->copies[(first + i) % COPIES];
		if (!heal_accepts(heal, copy))
			continue;
		patient->copy = copy;
		return true;
	}
	return false;
}

/* Replaces the segments while a call fails. */
static enum ary_status finish_with_fault(struct patient *patient, struct heal *heal,
					 struct ary_error *err)
{
	struct story *story = patient->story;
	struct ary_env *env = heal->env;
	struct fault_env *faults = fault_env_create(env);

	fault_env_fail(faults, (struct fault){.kind = FAULT_KINDS,
					      .nth = 1 + draw(story, 150),
					      .os_errno = draw(story, 2) == 0 ? EIO : ENOSPC});
	heal->env = fault_env_env(faults);
	enum ary_status status = heal_finish(heal, patient->copy, err);
	heal->env = env;
	fault_env_destroy(faults);
	return status;
}

/* Lets the node install a copy, and interrupts it up to BREAKS times. */
static bool heal_it(struct patient *patient, struct heal *heal, uint64_t breaks)
{
	struct story *story = patient->story;
	struct ary_error err = {.status = ARY_OK};

	while (heal->node.cluster == HEAL_DAMAGED) {
		enum ary_status status;

		/* What was enough once is enough again. */
		if (!choose_copy(patient, heal))
			return patient->copy != NULL &&
			       give_up(patient, "is missing now", heal->surviving_tail.first - 1);
		uint64_t way = breaks > 0 ? draw(story, 2) : 2;
		if (way == 0)
			patient->calls_left = 1 + draw(story, 20 + 4 * story->disk.cache.count);
		if (way == 1)
			status = finish_with_fault(patient, heal, &err);
		else
			status = heal_finish(heal, patient->copy, &err);
		if (breaks == 0 && status != ARY_OK)
			return sim_node_fail(patient->node, "no copy: %s", err.text);
		if (breaks == 0)
			continue;
		breaks--;
		story->stats->breaks++;
		/* After a failure, the program tries again, or is started again. */
		if (way == 1 && draw(story, 2) == 0)
			continue;
		restart(patient);
		if (heal_start(heal, heal->env, &err) != ARY_OK)
			return sim_node_fail(patient->node, "no start: %s", err.text);
	}
	for (size_t i = 0; i < COPIES; i++) {
		if (story->copies[i].cluster == heal->node.cluster)
			patient->copy = &story->copies[i];
	}
	return true;
}

/* ---- One damaged store ---- */

static bool has_bytes(const struct sim_disk *disk)
{
	size_t bytes = 0;

	for (size_t i = 0; i < disk->cache.count; i++)
		bytes += sim_disk_entry(disk, i).bytes->size;
	return bytes > 0;
}

/* Damages the files. In half of the stores, the last segment and WATERMARK are spared. */
static void damage_files(struct patient *patient)
{
	struct story *story = patient->story;
	const char *const spared[] = {find_last_log(&story->disk).name,
				      SIM_OUTER ARY_FILENAME_WATERMARK};
	bool spares = draw(story, 2) == 0;
	struct damage damage;

	sim_disk_copy(&story->disk, &patient->damaged);
	for (size_t i = 0; i < 2 && spares; i++) {
		if (spared[i] != NULL && sim_disk_find(&story->disk, spared[i]).bytes != NULL)
			sim_disk_unlink(&patient->damaged, spared[i]);
	}
	for (uint64_t left = 1 + draw(story, DAMAGES_MAX); left > 0; left--) {
		if (has_bytes(&patient->damaged))
			damage_do(&patient->damaged, DAMAGE_KINDS, &story->random, &damage);
	}
	for (size_t i = 0; i < 2 && spares; i++) {
		struct sim_entry file = {.bytes = NULL};

		if (spared[i] != NULL)
			file = sim_disk_find(&story->disk, spared[i]);
		if (file.bytes != NULL)
			sim_disk_put(&patient->damaged, file.name, ary_buf_view(file.bytes));
	}
}

/* Starts the node on the damaged files. */
static bool treat(struct patient *patient)
{
	struct story *story = patient->story;
	struct sim_node *node = patient->node;
	struct ary_error err = {.status = ARY_OK};
	struct heal heal;
	bool is_shown;

	uint64_t last = find_last(patient, &is_shown);
	if (heal_start(&heal, &node->sim.env, &err) != ARY_OK)
		return sim_node_fail(node, "no start: %s", err.text);
	if (!heal.surviving_tail.is_complete) {
		story->stats->given_up++;
		return !has_whole_end(patient) ||
		       give_up(patient, "is the last one, and counts as lost", last);
	}
	if (is_shown)
		return give_up(patient, "is not the last one, and counts as it", last);
	if (!heal_it(patient, &heal, draw(story, BREAKS_MAX + 1))) {
		story->stats->too_early += !node->failed;
		return !node->failed;
	}
	return check_store(patient, last);
}

/* Puts the damaged files on the node's disk. */
static void fill_disk(const struct patient *patient, struct sim_disk *out)
{
	const struct sim_disk *damaged = &patient->damaged;

	for (size_t i = 0; i < damaged->cache.count; i++) {
		struct sim_entry file = sim_disk_entry(damaged, i);
		sim_disk_put(out, file.name, ary_buf_view(file.bytes));
	}
}

/* Writes TERM and NODE. */
static void write_state(struct patient *patient)
{
	struct model *model = &patient->story->model;
	struct ary_dir *root;

	model->node = (struct ary_node){.id = 1, .cluster = HEAL_DAMAGED};
	ARY_CHECK(ary_dir_open(&patient->node->sim.env, "store", false, &root, NULL) == ARY_OK);
	ARY_CHECK(ary_node_write(root, &model->node, NULL) == ARY_OK);
	if (model->vote.term > 0)
		ARY_CHECK(ary_vote_write(root, &model->vote, NULL) == ARY_OK);
	ary_dir_close(root);
}

static bool damage_store(struct story *story, struct sim_node *node)
{
	struct patient patient = {.story = story, .node = ARY_NEW(struct sim_node)};
	struct sim_disk disk = {.inode_count = 0};

	damage_files(&patient);
	fill_disk(&patient, &disk);
	sim_node_restore(patient.node, node, &disk, draw(story, UINT64_MAX));
	patient.hook = patient.node->sim.hook;
	patient.hook_context = patient.node->sim.hook_context;
	write_state(&patient);
	patient.node->sim.hook = count_call;
	patient.node->sim.hook_context = &patient;
	story->stats->stores++;
	bool is_correct = treat(&patient);
	if (!is_correct)
		sim_node_fail(node, "%s", patient.node->why);
	sim_node_release(patient.node);
	free(patient.node);
	sim_disk_release(&patient.damaged);
	return is_correct;
}

/* ---- One script ---- */

/* Takes the files that the node has now: closed, killed, or after a power failure. */
static bool take_disk(struct story *story, struct sim_node *node)
{
	uint64_t way = draw(story, 3);
	struct sim_disk now = {.inode_count = 0};
	struct sim_disk left = {.inode_count = 0};
	uint64_t number;

	if (way == 0 && !sim_node_close(node))
		return false;
	story->has_crashed = way == 2;
	sim_env_copy_disk(&node->sim, &now);
	if (story->has_crashed)
		sim_crash_draw(&now, &story->random, &left);
	for (size_t i = 0; i < (way == 2 ? &left : &now)->cache.count; i++) {
		struct sim_entry file = sim_disk_entry(way == 2 ? &left : &now, i);
		if (is_log(file, &number) ||
		    strcmp(file.name, SIM_OUTER ARY_FILENAME_WATERMARK) == 0)
			sim_disk_put(&story->disk, file.name, ary_buf_view(file.bytes));
	}
	model_copy(&node->model, &story->model);
	sim_disk_release(&now);
	sim_disk_release(&left);
	return way != 0 || sim_node_open(node);
}

static bool visit(void *context, struct sim_node *node, uint64_t left)
{
	struct story *story = context;
	bool is_correct = true;

	if (story->damaged_at == UINT64_MAX) {
		story->damaged_at = draw(story, left + 1);
		for (size_t i = 0; i < COPIES; i++)
			story->copied_at[i] = draw(story, left + 1);
	}
	for (size_t i = 0; i < COPIES; i++) {
		if (left != story->copied_at[i])
			continue;
		story->copies[i].cluster = HEAL_DAMAGED + 1 + i;
		heal_copy_take(node, &story->copies[i]);
	}
	if (left == story->damaged_at)
		is_correct = take_disk(story, node);
	for (int i = 0; is_correct && left == 0 && i < HEALINGS_EACH; i++)
		is_correct = damage_store(story, node);
	return is_correct;
}

static void tell_story(uint64_t seed, struct stats *stats)
{
	struct story story = {.stats = stats, .random = {~seed}, .damaged_at = UINT64_MAX};
	char why[MODEL_WHY_BYTES];

	if (!cluster_script_play(seed, visit, &story, why))
		fail_msg("ARYAVARTH_SEED=%" PRIu64 ": %s", seed, why);
	for (size_t i = 0; i < COPIES; i++)
		heal_copy_release(&story.copies[i]);
	sim_disk_release(&story.disk);
	model_release(&story.model);
}

/* A run under a sanitizer is too short for each case. */
static bool has_met_jumps(const struct stats *stats)
{
	return SANITIZED || (stats->jumps_added > 0 && stats->jumps_replaced > 0);
}

TEST(repair_of_a_damaged_node_keeps_the_entries_that_it_acknowledged)
{
	uint64_t stores = number_from("ARYAVARTH_HEALINGS", HEALINGS / one_in());
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000000);
	struct stats stats = {.stores = 0};

	print_message("ARYAVARTH_SEED=%" PRIu64 "\n", seed);
	while (stats.stores < stores || (!has_met_jumps(&stats) && stats.stores < STORES_MAX))
		tell_story(seed++, &stats);
	print_message("%" PRIu64 " stores: %" PRIu64 " healed (%" PRIu64 " with records of their "
		      "own, %" PRIu64 " with replaced ones), %" PRIu64 " given up, %" PRIu64
		      " without a copy; %" PRIu64 " interruptions\n",
		      stats.stores, stats.healed, stats.added, stats.replaced, stats.given_up,
		      stats.too_early, stats.breaks);
	print_message("%" PRIu64 " kept a Jump of their own, %" PRIu64
		      " had a Jump that was replaced\n",
		      stats.jumps_added, stats.jumps_replaced);
	assert_true(has_met_jumps(&stats));
}
