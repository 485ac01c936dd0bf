/* SPDX-License-Identifier: MIT */
/* Turns each input line into writes, and submits most of them at once. An action that must wait for
 * the writes in flight is kept in `pending`. No line is read until it has run. */
#include "store/import/importer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "change/restoring.h"
#include "store/commit/precondition.h"
#include "store/core/blank.h"
#include "store/core/scan_prefixes.h"
#include "store/core/state.h"
#include "store/core/visibility.h"
#include "store/feed/store_id.h"
#include "store/import/importer_private.h"

enum {
	/* Limits the memory for consecutive Resets, and so the time to sort their prefixes. */
	RESET_BYTES_MAX = 256 * 1024,
	/* The base is at least so many times their size. It also has `mirrored`, and a window. */
	RESET_COPIES = 4,
};

/* ---- Opening and freeing ---- */

enum ary_status ary_importer_open(const struct ary_importer_options *options,
				  struct ary_importer **out, struct ary_error *err)
{
	struct ary_importer *importer = ary_try_alloc_zeroed(sizeof(*importer));
	if (importer == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for changes");
	importer->options = *options;
	importer->base_bytes = ary_importer_first_base_bytes();
	enum ary_status status = ARY_OK;
	if (!ary_buf_append(&importer->by, options->by))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for changes");
	importer->options.by = ary_buf_view(&importer->by);
	if (status == ARY_OK)
		status = ary_importer_charge(importer, importer->base_bytes, err);
	if (status != ARY_OK) {
		ary_buf_release(&importer->by);
		free(importer);
		return status;
	}
	importer->had_keys = options->store != NULL && ary_importer_has_keys(options->store);
	ary_mutex_init(&importer->results.lock);
	*out = importer;
	return ARY_OK;
}

static void free_slots(struct ary_importer_slot *slot)
{
	while (slot != NULL) {
		struct ary_importer_slot *next = slot->next;
		ary_importer_slot_free(slot);
		slot = next;
	}
}

void ary_importer_free(struct ary_importer *importer)
{
	ary_importer_slot_free(importer->pending_set);
	ary_importer_release_values(importer);
	ary_index_destroy(importer->incomplete);
	free_slots(importer->free);
	free_slots(importer->results.free);
	ary_transcode_release(&importer->transcoder);
	ary_buf_release(&importer->by);
	ary_buf_release(&importer->line);
	ary_buf_release(&importer->scratch);
	ary_prefixes_release(&importer->resets);
	ary_prefixes_release(&importer->mirrored);
	ary_prefixes_release(&importer->unchecked);
	ary_buf_release(&importer->scanned.last);
	ary_mutex_release(&importer->results.lock);
	if (importer->options.budget != NULL)
		ary_budget_give(importer->options.budget, importer->charged_bytes);
	if (importer->loan_bytes > 0)
		ary_budget_give(importer->options.loan_budget, importer->loan_bytes);
	free(importer);
}

void ary_importer_report(struct ary_importer *importer, struct ary_importer_report *out)
{
	struct ary_importer_results *results = &importer->results;
	ary_mutex_lock(&results->lock);
	*out = importer->report;
	out->applied = results->applied;
	out->conflicts += results->conflicts;
	out->swept = results->swept;
	out->seq = results->seq;
	out->durability = results->durability;
	/* A write error overrides a parse error, because the write came from an earlier line. */
	if (results->error.status != ARY_OK) {
		out->error = results->error;
		out->line = results->error_line;
	}
	ary_mutex_unlock(&results->lock);
}

/* ---- Applying a line ---- */

void ary_importer_fail(struct ary_importer *importer, uint64_t line, enum ary_status status,
		       const struct ary_error *err)
{
	importer->report.error = *err;
	importer->report.error.status = status;
	importer->report.line = line;
	importer->pending = ARY_IMPORTER_FAIL;
}

static enum ary_status check_sizes(const struct ary_importer *importer,
				   const struct ary_change *line, struct ary_error *err)
{
	const struct ary_importer_options *options = &importer->options;
	uint64_t value_bytes = line->large.count > 0 ? line->large.size : line->value.size;
	if (line->key.size > options->key_bytes_max)
		return ary_fail(err, ARY_TOO_LARGE,
				"the key has %zu bytes, and --max-key-bytes is %" PRIu64,
				line->key.size, options->key_bytes_max);
	if (value_bytes > options->value_bytes_max)
		return ary_fail(err, ARY_TOO_LARGE,
				"the value has %" PRIu64
				" bytes, and --max-value-bytes is %" PRIu64,
				value_bytes, options->value_bytes_max);
	return ARY_OK;
}

/* Verifies the SHA-256 of SET, because the server will send that digest with the value. People who
 * edit the value in a line often forget to update its digest. */
static enum ary_status check_value(const struct ary_change *set, struct ary_error *err)
{
	uint8_t digest[ARY_SHA256_BYTES];
	if (set->attributes.sha256.size == 0)
		return ARY_OK;
	ary_sha256(set->value, digest);
	return ary_importer_check_sha256(set, digest, err);
}

static enum ary_status submit(struct ary_importer *importer, const struct ary_write *write,
			      struct ary_error *err)
{
	if (importer->options.store == NULL)
		return ARY_OK;
	struct ary_importer_slot *slot = ary_importer_slot_new(importer, write);
	if (slot == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a write");
	ary_importer_submit(importer, slot);
	return ARY_OK;
}

static enum ary_status apply_large(struct ary_importer *importer, const struct ary_change *line,
				   struct ary_error *err)
{
	struct ary_importer_slot *set = NULL;
	enum ary_status status = ary_importer_apply_large(importer, line, &set, err);
	if (status == ARY_NOT_FOUND && line->has_if_seq) {
		importer->report.conflicts++;
		return ARY_OK;
	}
	if (status == ARY_NOT_FOUND)
		return ary_importer_incomplete_add(importer, line->key, importer->report.lines,
						   err);
	if (set != NULL)
		ary_importer_defer(importer, set);
	return status;
}

static enum ary_status check_access(const struct ary_importer *importer, struct ary_bytes key,
				    struct ary_error *err)
{
	const struct ary_importer_options *options = &importer->options;
	if (options->allows == NULL || options->allows(options->allows_context, key))
		return ARY_OK;
	return ary_fail(err, ARY_DENIED, "the caller has no permission to change this key");
}

/* Submits the placement step STEP instead of LINE, the placement map of a backup. */
static enum ary_status submit_step(struct ary_importer *importer, const struct ary_change *line,
				   struct ary_bytes step, struct ary_error *err)
{
	/* The step takes only the seq of LINE. Its TTL would let the map expire, its precondition
	 * would make the step a repair, and its other attributes describe another value. */
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = line->key,
		.value = step,
		.attributes = {.type = ary_bytes_of("application/json")},
		.source_seq = line->seq,
	};
	/* A restore must begin with a seq jump. An export has no seqs to cause one, so force it. */
	if (write.source_seq == 0)
		write.source_seq = ary_visibility_seq(importer->options.store) + 1;
	importer->input_kind = ARY_IMPORTER_INPUT_OTHER;
	struct ary_importer_slot *slot = ary_importer_slot_new(importer, &write);
	if (slot == NULL ||
	    ary_placement_step_read(slot->write.value, &slot->step, err) != ARY_OK) {
		ary_importer_slot_free(slot);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a write");
	}
	slot->write.value.size = 0;
	slot->write.step = &slot->step;
	/* The step waits, or the store would refuse the writes of its key in flight. */
	ary_importer_defer(importer, slot);
	return ARY_OK;
}

/* Applies LINE, which changes ARY_PLACEMENT_KEY. *IS_DONE_OUT is false for an ordinary change. */
static enum ary_status apply_map(struct ary_importer *importer, const struct ary_change *line,
				 bool *is_done_out, struct ary_error *err)
{
	struct ary_buf step = {.size = 0};
	enum ary_status status = ary_importer_read_map(importer, line, is_done_out, &step, err);
	if (status == ARY_OK && step.size > 0 && importer->options.store != NULL)
		status = submit_step(importer, line, ary_buf_view(&step), err);
	ary_buf_release(&step);
	return status;
}

/* Tracks whether the input looks like a point-in-time export. LINE is a Set or a removal. */
static void note_input_kind(struct ary_importer *importer, const struct ary_change *line)
{
	importer->has_data |= line->op == ARY_CHANGE_SET && !line->has_if_seq;
	if (line->op == ARY_CHANGE_RM || line->seq > 0 || line->has_if_seq)
		importer->input_kind = ARY_IMPORTER_INPUT_OTHER;
	else if (importer->input_kind == ARY_IMPORTER_INPUT_EMPTY)
		importer->input_kind = ARY_IMPORTER_INPUT_EXPORT;
}

/* If MARK ends a point-in-time export of another store, causes a seq jump, as every restore does.
 * The export's Sets have no seqs, so an extra no-op write causes the jump and records its time. A
 * backup without keys needs that write too, or a blank store would not know that it is restored. */
static enum ary_status finish_export(struct ary_importer *importer, const struct ary_change *mark,
				     struct ary_error *err)
{
	struct ary_store *store = importer->options.store;
	bool is_export = importer->input_kind == ARY_IMPORTER_INPUT_EXPORT;
	/* Only the first Mark may cause a seq jump: an export has one Mark, but a feed has many. */
	importer->input_kind = ARY_IMPORTER_INPUT_OTHER;
	if (store == NULL || store->is_sharded || mark->store == 0 ||
	    mark->store == ary_store_id(store, NULL) || !ary_importer_allows_all(importer) ||
	    (!is_export && (importer->has_data || !ary_store_is_blank(store))))
		return ARY_OK;
	importer->has_data = true;
	const struct ary_write write =
		ary_commit_restore_marker(ary_max_u64(mark->seq, ary_visibility_seq(store) + 1));
	return submit(importer, &write, err);
}

/* Whether LINE is about the restore flag of another store. Each shard has its own such key, so a
 * migration leaves the key behind, whatever its value. */
static bool is_foreign_flag(const struct ary_importer *importer, const struct ary_change *line)
{
	if (!ary_restoring_is_key(line->key) || importer->options.may_set_restoring)
		return false;
	return importer->options.move != 0 ||
	       (line->op == ARY_CHANGE_SET ? ary_restoring_names_backup(line->value)
					   : line->seq > 0);
}

/* Applies a Set, a removal or a Part. */
static enum ary_status apply_write(struct ary_importer *importer, const struct ary_change *line,
				   struct ary_error *err)
{
	enum ary_status status = check_sizes(importer, line, err);
	if (status == ARY_OK && line->op != ARY_CHANGE_PART)
		status = check_access(importer, line->key, err);
	if (line->op == ARY_CHANGE_PART)
		importer->loose_bytes += line->value.size;
	if (status == ARY_OK && importer->options.admit != NULL)
		status = importer->options.admit(importer->options.allows_context, line,
						 importer->loose_bytes, &importer->quota, err);
	bool is_done = is_foreign_flag(importer, line);
	if (status == ARY_OK && line->op != ARY_CHANGE_PART &&
	    ary_bytes_equal(line->key, ary_bytes_of(ARY_PLACEMENT_KEY)))
		status = apply_map(importer, line, &is_done, err);
	if (status != ARY_OK || is_done)
		return status;
	if (line->op != ARY_CHANGE_PART)
		ary_importer_incomplete_clear(importer, line->key);
	if (ary_importer_is_large(line))
		return apply_large(importer, line, err);
	status = check_value(line, err);
	if (status != ARY_OK)
		return status;
	struct ary_write write = ary_write_of(line);
	write.quota = importer->quota;
	return submit(importer, &write, err);
}

/* Handles the first of one or more consecutive Reset lines in the input. */
static void begin_reset_run(struct ary_importer *importer)
{
	if (importer->is_first_run) {
		ary_prefixes_release(&importer->mirrored);
		importer->mirrored = importer->resets;
		importer->resets = (struct ary_prefixes){.count = 0};
	}
	ary_prefixes_release(&importer->resets);
	importer->reset_bytes = 0;
	importer->reset_seq = UINT64_MAX;
	importer->is_first_run = !importer->has_begun;
	importer->pending = ARY_IMPORTER_RESET;
}

static enum ary_status apply_reset(struct ary_importer *importer, const struct ary_change *line,
				   struct ary_error *err)
{
	enum ary_status status = check_sizes(importer, line, err);
	if (status == ARY_OK)
		status = check_access(importer, line->key, err);
	if (status != ARY_OK)
		return status;
	/* Consecutive Resets form one run. Keys written after its first Reset are not removed. */
	if (!importer->is_after_reset)
		begin_reset_run(importer);
	importer->reset_bytes += sizeof(struct ary_prefix) + 2 * line->key.size;
	if (importer->resets.count > 0 && importer->reset_bytes > RESET_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "there are too many Resets in a row");
	status = ary_importer_raise_base(importer, RESET_COPIES * importer->reset_bytes, err);
	if (status != ARY_OK)
		return status;
	bool needs_check = !importer->is_first_run && importer->options.store != NULL &&
			   !ary_prefixes_contain(&importer->mirrored, line->key);
	if (!ary_prefixes_add(&importer->resets, line->key) ||
	    (needs_check && !ary_prefixes_add(&importer->unchecked, line->key)))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a prefix");
	if (needs_check)
		importer->pending = ARY_IMPORTER_RESET;
	importer->reset_line = importer->report.lines;
	return ARY_OK;
}

static enum ary_status apply(struct ary_importer *importer, const struct ary_change *line,
			     struct ary_error *err)
{
	struct ary_importer_report *report = &importer->report;
	report->is_partial = report->is_partial || line->partial;
	report->sets += line->op == ARY_CHANGE_SET;
	report->removes += line->op == ARY_CHANGE_RM;
	report->conditions += line->has_if_seq;
	importer->has_begun = importer->has_begun ||
			      (line->op != ARY_CHANGE_RESET && line->op != ARY_CHANGE_NONE);
	if (line->op == ARY_CHANGE_SET || line->op == ARY_CHANGE_RM)
		note_input_kind(importer, line);
	switch (line->op) {
	case ARY_CHANGE_SET:
	case ARY_CHANGE_RM:
	case ARY_CHANGE_PART:
		return apply_write(importer, line, err);
	case ARY_CHANGE_RESET:
		report->skipped++;
		return apply_reset(importer, line, err);
	case ARY_CHANGE_MARK:
		report->skipped++;
		if (importer->reset_line > 0)
			importer->pending = ARY_IMPORTER_SWEEP;
		return finish_export(importer, line, err);
	case ARY_CHANGE_CHECK:
	case ARY_CHANGE_NONE:
		break;
	}
	report->skipped++;
	return ARY_OK;
}

void ary_importer_apply(struct ary_importer *importer, const struct ary_change *line,
			uint64_t number)
{
	struct ary_error err;
	importer->report.lines = number;
	if (!ary_importer_check_seq(importer, line))
		return;
	enum ary_status status = apply(importer, line, &err);
	if (status != ARY_OK)
		ary_importer_fail(importer, number, status, &err);
	if (line->op != ARY_CHANGE_NONE)
		importer->is_after_reset = line->op == ARY_CHANGE_RESET;
}

/* ---- Pending actions, which wait for the writes in flight ---- */

enum ary_status ary_importer_scan(struct ary_importer *importer,
				  const struct ary_prefixes *prefixes, ary_store_visit visit,
				  void *context)
{
	struct ary_key_range range = {.reverse = false};
	struct ary_buf from = importer->scanned.last;
	if (importer->scanned.is_cut) {
		range.from = ary_buf_view(&from);
		range.after = true;
	}
	importer->scanned.last = (struct ary_buf){.size = 0};
	enum ary_status status = ary_store_scan_prefixes(importer->options.store, prefixes, &range,
							 visit, context, &importer->scanned);
	ary_buf_release(&from);
	return status;
}

/* A key that a Reset may remove. In the buffer of such keys, the key's bytes follow this struct. */
struct stale_key {
	uint64_t seq;
	size_t size;
};

/* The keys that one step of the sweep removes: those not written since the Reset. */
struct stale_keys {
	const struct ary_importer *importer;
	uint64_t seq_max;
	struct ary_buf keys;
	size_t count;
	bool has_failed;
};

static bool note_stale_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct stale_keys *stale = context;
	const struct stale_key head = {.seq = seq, .size = key.size};
	if (seq > stale->seq_max || ary_importer_is_protected(stale->importer, key) ||
	    ary_importer_is_exempt(stale->importer, key))
		return true;
	stale->count++;
	stale->has_failed = !ary_buf_append(&stale->keys, (struct ary_bytes){(const uint8_t *)&head,
									     sizeof(head)}) ||
			    !ary_buf_append(&stale->keys, key);
	return !stale->has_failed;
}

/* Submits a compare-and-swap removal for each of KEYS. A key written since the scan stays. */
static enum ary_status remove_stale_keys(struct ary_importer *importer, struct ary_bytes keys)
{
	while (keys.size > 0) {
		struct stale_key head;
		memcpy(&head, keys.data, sizeof(head));
		keys = ary_bytes_skip(keys, sizeof(head));
		const struct ary_write write = {
			.op = ARY_WRITE_REMOVE,
			.key = {keys.data, head.size},
			.if_match = {ARY_MATCH_LIST, &head.seq, 1},
		};
		struct ary_importer_slot *slot = ary_importer_slot_new(importer, &write);
		if (slot == NULL)
			return ARY_NO_MEMORY;
		slot->is_swept = true;
		ary_importer_submit(importer, slot);
		keys = ary_bytes_skip(keys, head.size);
	}
	return ARY_OK;
}

/* Removes the keys not written since the Reset, one page at a time to let other clients run. */
static enum ary_status sweep(struct ary_importer *importer, struct ary_error *err)
{
	struct stale_keys stale = {.importer = importer, .seq_max = importer->reset_seq};
	enum ary_status status =
		ary_importer_scan(importer, &importer->resets, note_stale_key, &stale);
	if (status == ARY_OK && stale.has_failed)
		status = ARY_NO_MEMORY;
	if (status == ARY_OK)
		status = ary_importer_raise_base(importer,
						 stale.count * sizeof(struct ary_importer_slot) +
							 stale.keys.size,
						 err);
	if (status == ARY_OK)
		status = remove_stale_keys(importer, ary_buf_view(&stale.keys));
	ary_buf_release(&stale.keys);
	if (status == ARY_NO_MEMORY)
		return ary_fail(err, status, "no memory to delete what a Reset replaces");
	return status;
}

/* Checks again that the client may write the Resets' prefixes: access may have been revoked. */
static enum ary_status check_resets(const struct ary_importer *importer, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	for (size_t i = 0; i < importer->resets.count && status == ARY_OK; i++)
		status = check_access(importer, ary_buf_view(&importer->resets.items[i].text), err);
	return status;
}

/* Fails the import (returns false) if a key's last Set refers to parts that never arrived. */
static bool check_incomplete(struct ary_importer *importer)
{
	uint64_t line = ary_importer_incomplete_first(importer);
	struct ary_error err;
	if (line == 0)
		return true;
	(void)ary_fail(&err, ARY_CORRUPT, "the Set precedes some of its Part lines");
	ary_importer_fail(importer, line, err.status, &err);
	return false;
}

/* Runs one step of the sweep: a Mark removes the keys that were not written since the Reset. */
static enum ary_importer_state step_sweep(struct ary_importer *importer)
{
	struct ary_error err;
	/* Fail before the sweep if a Set lacks parts, or the sweep would remove its key. */
	if (!check_incomplete(importer))
		return ARY_IMPORTER_FULL;
	enum ary_status status = check_resets(importer, &err);
	if (status == ARY_OK && importer->options.store != NULL)
		status = sweep(importer, &err);
	if (status != ARY_OK) {
		ary_importer_fail(importer, importer->report.lines, status, &err);
		return ARY_IMPORTER_FULL;
	}
	if (importer->scanned.is_cut) {
		ary_importer_borrow(importer);
		return ARY_IMPORTER_FULL;
	}
	importer->pending = ARY_IMPORTER_NOTHING;
	importer->reset_line = 0;
	return ARY_IMPORTER_TAKEN;
}

/* Checks the next page of keys: the import fails if a Reset would remove another client's key. */
static enum ary_importer_state step_reset(struct ary_importer *importer)
{
	struct ary_error err;
	enum ary_status status = ARY_OK;
	if (importer->options.store != NULL && importer->reset_seq == UINT64_MAX)
		importer->reset_seq = ary_visibility_seq(importer->options.store);
	if (importer->unchecked.count > 0)
		status = ary_importer_check_reset(importer, &err);
	if (status != ARY_OK)
		ary_importer_fail(importer, importer->report.lines, status, &err);
	if (status != ARY_OK || importer->scanned.is_cut)
		return ARY_IMPORTER_FULL;
	ary_prefixes_release(&importer->unchecked);
	importer->pending = ARY_IMPORTER_NOTHING;
	return ARY_IMPORTER_TAKEN;
}

/* Runs the action that had to wait for the writes in flight. */
static enum ary_importer_state run_pending(struct ary_importer *importer)
{
	enum ary_importer_pending pending = importer->pending;
	if (pending == ARY_IMPORTER_FAIL)
		return ary_importer_is_idle(importer) ? ARY_IMPORTER_FAILED : ARY_IMPORTER_FULL;
	if (pending == ARY_IMPORTER_SWEEP)
		return step_sweep(importer);
	if (pending == ARY_IMPORTER_RESET)
		return step_reset(importer);
	importer->pending = ARY_IMPORTER_NOTHING;
	ary_importer_close_discarded(importer);
	if (importer->pending_set != NULL)
		ary_importer_submit(importer, importer->pending_set);
	importer->pending_set = NULL;
	return ARY_IMPORTER_TAKEN;
}

enum ary_importer_state ary_importer_advance(struct ary_importer *importer)
{
	if (atomic_load(&importer->failed_position) > 0)
		importer->pending = ARY_IMPORTER_FAIL;
	if (importer->pending == ARY_IMPORTER_NOTHING)
		return ary_importer_has_room(importer) ? ARY_IMPORTER_TAKEN : ARY_IMPORTER_FULL;
	if (!ary_importer_may_run_pending(importer))
		return ARY_IMPORTER_FULL;
	/* The last writes may have failed since the check above. */
	if (atomic_load(&importer->failed_position) > 0)
		importer->pending = ARY_IMPORTER_FAIL;
	return run_pending(importer);
}

void ary_importer_check_end(struct ary_importer *importer)
{
	struct ary_error err;
	if (!ary_importer_end_input(importer) || !check_incomplete(importer) ||
	    importer->reset_line == 0)
		return;
	(void)ary_fail(&err, ARY_CORRUPT,
		       "no Mark follows this Reset, so the changes are not complete; keys that it "
		       "should delete are still there");
	ary_importer_fail(importer, importer->reset_line, err.status, &err);
}
