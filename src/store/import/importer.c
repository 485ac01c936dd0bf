/* SPDX-License-Identifier: MIT */
/* Says what each line means. Most lines are submitted at once. What must wait until earlier writes
 * are done is `pending`: no further line is read before it. */
#include "store/import/importer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/commit/precondition.h"
#include "store/core/scan_prefixes.h"
#include "store/core/state.h"
#include "store/feed/feed.h"
#include "store/feed/store_id.h"
#include "store/import/importer_private.h"
#include "store/placement/placement.h"

enum {
	/* How much memory the prefixes of Resets in a row may take. This also limits the time to
	 * add one, because they are kept in order. */
	RESET_BYTES_MAX = 256 * 1024,
};

/* ---- Memory ---- */

enum ary_status ary_intake_charge(struct ary_intake *intake, uint64_t bytes, struct ary_error *err)
{
	const struct ary_intake_options *options = &intake->options;
	if (options->budget == NULL)
		return ARY_OK;
	if (!ary_budget_take(options->budget, bytes))
		return ary_fail(err, ARY_BUSY, "too many bytes are being received or sent");
	intake->charged_bytes += bytes;
	if (options->caller_bytes == NULL ||
	    atomic_fetch_add(options->caller_bytes, bytes) + bytes <= options->caller_bytes_max)
		return ARY_OK;
	ary_intake_give_back(intake, bytes);
	return ary_fail(err, ARY_BUSY,
			"the imports of one token for a prefix may hold %" PRIu64 " bytes",
			options->caller_bytes_max);
}

void ary_intake_give_back(struct ary_intake *intake, uint64_t bytes)
{
	if (intake->options.budget == NULL)
		return;
	ary_budget_give(intake->options.budget, bytes);
	if (intake->options.caller_bytes != NULL)
		atomic_fetch_sub(intake->options.caller_bytes, bytes);
	intake->charged_bytes -= bytes;
}

enum ary_status ary_intake_open(const struct ary_intake_options *options, struct ary_intake **out,
				struct ary_error *err)
{
	struct ary_intake *intake = ary_try_alloc_zeroed(sizeof(*intake));
	if (intake == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for changes");
	intake->options = *options;
	enum ary_status status = ARY_OK;
	if (!ary_buf_append(&intake->by, options->by))
		status = ary_fail(err, ARY_NO_MEMORY, "no memory for changes");
	intake->options.by = ary_buf_view(&intake->by);
	if (status == ARY_OK)
		status = ary_intake_charge(intake, ARY_INTAKE_OWN_BYTES, err);
	if (status != ARY_OK) {
		ary_buf_release(&intake->by);
		free(intake);
		return status;
	}
	intake->had_keys = options->store != NULL && ary_intake_has_keys(options->store);
	ary_mutex_init(&intake->answers.lock);
	*out = intake;
	return ARY_OK;
}

static void free_slots(struct ary_intake_slot *slot)
{
	while (slot != NULL) {
		struct ary_intake_slot *next = slot->next;
		ary_intake_drop(slot);
		slot = next;
	}
}

void ary_intake_free(struct ary_intake *intake)
{
	ary_intake_drop(intake->named);
	ary_intake_release_values(intake);
	ary_index_destroy(intake->lacking);
	free_slots(intake->free);
	free_slots(intake->answers.free);
	ary_recode_release(&intake->recode);
	ary_buf_release(&intake->by);
	ary_buf_release(&intake->line);
	ary_buf_release(&intake->scratch);
	ary_prefixes_release(&intake->resets);
	ary_prefixes_release(&intake->copied);
	ary_prefixes_release(&intake->doubtful);
	ary_buf_release(&intake->scanned.last);
	ary_mutex_release(&intake->answers.lock);
	if (intake->options.budget != NULL)
		ary_budget_give(intake->options.budget, intake->charged_bytes);
	free(intake);
}

void ary_intake_report(struct ary_intake *intake, struct ary_intake_report *out)
{
	struct ary_intake_answers *answers = &intake->answers;
	ary_mutex_lock(&answers->lock);
	*out = intake->report;
	out->applied = answers->applied;
	out->conflicts += answers->conflicts;
	out->swept = answers->swept;
	out->seq = answers->seq;
	out->durability = answers->durability;
	/* A write that failed comes before the line at which the reading stopped. */
	if (answers->error.status != ARY_OK) {
		out->error = answers->error;
		out->line = answers->error_line;
	}
	ary_mutex_unlock(&answers->lock);
}

/* ---- The meaning of a line ---- */

void ary_intake_fail(struct ary_intake *intake, uint64_t line, enum ary_status status,
		     const struct ary_error *err)
{
	intake->report.error = *err;
	intake->report.error.status = status;
	intake->report.line = line;
	intake->pending = ARY_INTAKE_FAIL;
}

static enum ary_status check_sizes(const struct ary_intake *intake, const struct ary_change *line,
				   struct ary_error *err)
{
	const struct ary_intake_options *options = &intake->options;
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

/* Servers send the stored digest with the value, so a wrong one must not be stored. People who edit
 * a line often forget to change it. */
static enum ary_status check_value(const struct ary_change *set, struct ary_error *err)
{
	uint8_t digest[ARY_SHA256_BYTES];
	if (set->about.sha256.size == 0)
		return ARY_OK;
	ary_sha256(set->value, digest);
	return ary_intake_check_sha256(set, digest, err);
}

static enum ary_status submit(struct ary_intake *intake, const struct ary_write *write,
			      struct ary_error *err)
{
	if (intake->options.store == NULL)
		return ARY_OK;
	struct ary_intake_slot *slot = ary_intake_hold(intake, write);
	if (slot == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a write");
	ary_intake_submit(intake, slot);
	return ARY_OK;
}

static enum ary_status take_large(struct ary_intake *intake, const struct ary_change *line,
				  struct ary_error *err)
{
	enum ary_status status = ary_intake_take_large(intake, line, &intake->named, err);
	if (status == ARY_NOT_FOUND && line->has_if_seq) {
		intake->report.conflicts++;
		return ARY_OK;
	}
	if (status == ARY_NOT_FOUND)
		return ary_intake_lack_add(intake, line->key, intake->report.lines, err);
	if (intake->named != NULL)
		intake->pending = ARY_INTAKE_NAME;
	return status;
}

static enum ary_status check_right(const struct ary_intake *intake, struct ary_bytes key,
				   struct ary_error *err)
{
	const struct ary_intake_options *options = &intake->options;
	if (options->allows == NULL || options->allows(options->allows_context, key))
		return ARY_OK;
	return ary_fail(err, ARY_DENIED, "the caller has no right to change this key");
}

bool ary_intake_keeps(const struct ary_intake *intake, struct ary_bytes key)
{
	const struct ary_store *store = intake->options.store;
	return store != NULL && ary_bytes_equal(key, ary_bytes_of(ARY_PLACES_KEY)) &&
	       (store->has_places || !ary_intake_allows_all(intake));
}

/* Whether LIST is what an operator gives a store that owns all keys and never moved any. */
static bool is_unsharded(const struct ary_place_list *list)
{
	const struct ary_place *place = list->all;
	return list->count == 1 && place->prefix.size == 0 && place->state == ARY_PLACE_HERE &&
	       place->move == 0;
}

/* Whether LINE is from a store with places, and has them. *IS_UNSHARDED_OUT: see is_unsharded. */
static bool tells_places(const struct ary_change *line, bool *is_unsharded_out)
{
	struct ary_place_list list = {.count = 0};
	bool is_told = line->op == ARY_CHANGE_SET &&
		       ary_bytes_equal(line->key, ary_bytes_of(ARY_PLACES_KEY)) &&
		       ary_place_list_read(line->value, &list, NULL) == ARY_OK && list.count > 0;
	*is_unsharded_out = is_unsharded(&list);
	ary_place_list_free(&list);
	return is_told;
}

/* Carries out LINE, which says where the keys of another store live. That may have changed since
 * the backup, so from now on nobody knows it, until an operator finds out. */
static enum ary_status take_places(struct ary_intake *intake, const struct ary_change *line,
				   struct ary_error *err)
{
	static const struct ary_place_step unknown = {.place = {.state = ARY_PLACE_UNKNOWN},
						      .count = 1};
	struct ary_write write = ary_write_of(line);
	if (intake->options.store != NULL && intake->options.store->is_shared)
		return ary_fail(err, ARY_CONFLICT,
				"some keys of the store that this is from live elsewhere; restore "
				"it on one machine, and make that a cluster");
	write.value.size = 0;
	write.step = &unknown;
	/* The lines of an export have no seq, so no other line causes the jump of a restore. */
	if (write.source_seq == 0 && intake->options.store != NULL)
		write.source_seq = ary_feed_last_seq(intake->options.store) + 1;
	intake->unnumbered = ARY_INTAKE_NO_STATE;
	return submit(intake, &write, err);
}

/* Notes whether the Set or removal LINE can belong to the reply to a point-in-time read. */
static void note_unnumbered(struct ary_intake *intake, const struct ary_change *line)
{
	if (line->op == ARY_CHANGE_RM || line->seq > 0 || line->has_if_seq)
		intake->unnumbered = ARY_INTAKE_NO_STATE;
	else if (intake->unnumbered == ARY_INTAKE_NO_LINE)
		intake->unnumbered = ARY_INTAKE_STATE;
}

/* Only its MARK shows that Sets without seqs were the state of another store. The revisions then
 * jump after the Sets, and ary_decide_restore_end gives the jump its change and its time. */
static enum ary_status end_state(struct ary_intake *intake, const struct ary_change *mark,
				 struct ary_error *err)
{
	struct ary_store *store = intake->options.store;
	bool is_state = intake->unnumbered == ARY_INTAKE_STATE;
	/* A state has one Mark. A feed without seqs must not cause a jump at every Mark. */
	intake->unnumbered = ARY_INTAKE_NO_STATE;
	if (!is_state || store == NULL || store->is_shared || store->has_places ||
	    mark->store == 0 || mark->store == ary_store_id(store, NULL) ||
	    !ary_intake_allows_all(intake))
		return ARY_OK;
	const struct ary_write write =
		ary_decide_restore_end(ary_max_u64(mark->seq, ary_feed_last_seq(store) + 1));
	return submit(intake, &write, err);
}

/* Whether LINE, which has the places of another store, restores that store. Only the first such
 * line does. An export (no seq, no Reset) is merged into a store that has keys of its own. */
static bool restores_shard(struct ary_intake *intake, const struct ary_change *line)
{
	bool is_merged = line->seq == 0 && intake->reset_line == 0 && intake->had_keys;
	intake->report.is_of_shard = true;
	if (is_merged || intake->has_restored_shard)
		return false;
	intake->has_restored_shard = true;
	return true;
}

/* Carries out a Set, a removal or a Part. */
static enum ary_status take_write(struct ary_intake *intake, const struct ary_change *line,
				  struct ary_error *err)
{
	enum ary_status status = check_sizes(intake, line, err);
	if (status == ARY_OK && line->op != ARY_CHANGE_PART)
		status = check_right(intake, line->key, err);
	if (status != ARY_OK)
		return status;
	if (line->op != ARY_CHANGE_PART && ary_intake_keeps(intake, line->key))
		return ARY_OK;
	bool has_no_shards;
	if (tells_places(line, &has_no_shards))
		return has_no_shards || !restores_shard(intake, line)
			       ? ARY_OK
			       : take_places(intake, line, err);
	/* The store lets all lines pass while its places are unknown, so that a restore can end. */
	if (!ary_intake_allows_all(intake) &&
	    ary_places_check(intake->options.store, line->key) == ARY_UNPLACED)
		return ary_fail(err, ARY_UNPLACED, "%s", ary_status_text(ARY_UNPLACED));
	if (line->op != ARY_CHANGE_PART)
		ary_intake_lack_clear(intake, line->key);
	if (ary_intake_is_large(line))
		return take_large(intake, line, err);
	status = check_value(line, err);
	if (status != ARY_OK)
		return status;
	struct ary_write write = ary_write_of(line);
	return submit(intake, &write, err);
}

/* Begins a row of Resets. */
static void begin_row(struct ary_intake *intake)
{
	if (intake->is_first_row) {
		ary_prefixes_release(&intake->copied);
		intake->copied = intake->resets;
		intake->resets = (struct ary_prefixes){.count = 0};
	}
	ary_prefixes_release(&intake->resets);
	intake->reset_bytes = 0;
	intake->reset_seq = UINT64_MAX;
	intake->is_first_row = !intake->has_begun;
	intake->pending = ARY_INTAKE_RESET;
}

static enum ary_status take_reset(struct ary_intake *intake, const struct ary_change *line,
				  struct ary_error *err)
{
	enum ary_status status = check_sizes(intake, line, err);
	if (status == ARY_OK)
		status = check_right(intake, line->key, err);
	if (status != ARY_OK)
		return status;
	/* What other clients write after the first Reset of a row stays. */
	if (!intake->is_after_reset)
		begin_row(intake);
	intake->reset_bytes += sizeof(struct ary_prefix) + 2 * line->key.size;
	if (intake->resets.count > 0 && intake->reset_bytes > RESET_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "there are too many Resets in a row");
	bool is_doubtful = !intake->is_first_row && intake->options.store != NULL &&
			   !ary_prefixes_contain(&intake->copied, line->key);
	if (!ary_prefixes_add(&intake->resets, line->key) ||
	    (is_doubtful && !ary_prefixes_add(&intake->doubtful, line->key)))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a prefix");
	if (is_doubtful)
		intake->pending = ARY_INTAKE_RESET;
	intake->reset_line = intake->report.lines;
	return ARY_OK;
}

static enum ary_status apply(struct ary_intake *intake, const struct ary_change *line,
			     struct ary_error *err)
{
	struct ary_intake_report *report = &intake->report;
	report->is_partial = report->is_partial || line->partial;
	report->sets += line->op == ARY_CHANGE_SET;
	report->removes += line->op == ARY_CHANGE_RM;
	report->conditions += line->has_if_seq;
	intake->has_begun = intake->has_begun ||
			    (line->op != ARY_CHANGE_RESET && line->op != ARY_CHANGE_NONE);
	if (line->op == ARY_CHANGE_SET || line->op == ARY_CHANGE_RM)
		note_unnumbered(intake, line);
	switch (line->op) {
	case ARY_CHANGE_SET:
	case ARY_CHANGE_RM:
	case ARY_CHANGE_PART:
		return take_write(intake, line, err);
	case ARY_CHANGE_RESET:
		report->skipped++;
		return take_reset(intake, line, err);
	case ARY_CHANGE_MARK:
		report->skipped++;
		if (intake->reset_line > 0)
			intake->pending = ARY_INTAKE_SWEEP;
		return end_state(intake, line, err);
	case ARY_CHANGE_CHECK:
	case ARY_CHANGE_NONE:
		break;
	}
	report->skipped++;
	return ARY_OK;
}

void ary_intake_carry_out(struct ary_intake *intake, const struct ary_change *line, uint64_t number)
{
	struct ary_error err;
	intake->report.lines = number;
	if (!ary_intake_order_take(intake, line))
		return;
	enum ary_status status = apply(intake, line, &err);
	if (status != ARY_OK)
		ary_intake_fail(intake, number, status, &err);
	if (line->op != ARY_CHANGE_NONE)
		intake->is_after_reset = line->op == ARY_CHANGE_RESET;
}

/* ---- What waits for earlier writes ---- */

enum ary_status ary_intake_scan(struct ary_intake *intake, const struct ary_prefixes *prefixes,
				ary_store_visit visit, void *context)
{
	struct ary_key_range range = {.reverse = false};
	struct ary_buf from = intake->scanned.last;
	if (intake->scanned.is_cut) {
		range.from = ary_buf_view(&from);
		range.after = true;
	}
	intake->scanned.last = (struct ary_buf){.size = 0};
	enum ary_status status = ary_store_scan_within(intake->options.store, prefixes, &range,
						       visit, context, &intake->scanned);
	ary_buf_release(&from);
	return status;
}

/* A key that a Reset may remove. Its bytes follow in the same buffer. */
struct stale_key {
	uint64_t seq;
	size_t size;
};

/* The keys of one step. */
struct stale_keys {
	const struct ary_intake *intake;
	uint64_t seq_max;
	struct ary_buf keys;
	bool has_failed;
};

static bool note_stale_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct stale_keys *stale = context;
	const struct stale_key head = {.seq = seq, .size = key.size};
	if (seq > stale->seq_max || ary_intake_keeps(stale->intake, key))
		return true;
	stale->has_failed = !ary_buf_append(&stale->keys, (struct ary_bytes){(const uint8_t *)&head,
									     sizeof(head)}) ||
			    !ary_buf_append(&stale->keys, key);
	return !stale->has_failed;
}

/* Submits a removal of each key, on the condition that nobody has written it meanwhile. */
static enum ary_status remove_stale_keys(struct ary_intake *intake, struct ary_bytes keys)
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
		struct ary_intake_slot *slot = ary_intake_hold(intake, &write);
		if (slot == NULL)
			return ARY_NO_MEMORY;
		slot->is_swept = true;
		ary_intake_submit(intake, slot);
		keys = ary_bytes_skip(keys, head.size);
	}
	return ARY_OK;
}

/* Removes the next keys that nobody has written since the Reset. Each step ends before the next one
 * begins, so that other clients take turns with it. */
static enum ary_status sweep(struct ary_intake *intake)
{
	struct stale_keys stale = {.intake = intake, .seq_max = intake->reset_seq};
	enum ary_status status = ary_intake_scan(intake, &intake->resets, note_stale_key, &stale);
	if (status == ARY_OK && stale.has_failed)
		status = ARY_NO_MEMORY;
	if (status == ARY_OK)
		status = remove_stale_keys(intake, ary_buf_view(&stale.keys));
	ary_buf_release(&stale.keys);
	return status;
}

/* The right to change what the Resets are about may be gone since they came. */
static enum ary_status check_resets(const struct ary_intake *intake, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	for (size_t i = 0; i < intake->resets.count && status == ARY_OK; i++)
		status = check_right(intake, ary_buf_view(&intake->resets.items[i].text), err);
	return status;
}

/* Refuses the first Set whose parts have not come, unless a later line is about its key. False: it
 * did. */
static bool check_lacking(struct ary_intake *intake)
{
	uint64_t line = ary_intake_lack_first(intake);
	struct ary_error err;
	if (line == 0)
		return true;
	(void)ary_fail(&err, ARY_CORRUPT, "the parts of its value have not all come before it");
	ary_intake_fail(intake, line, err.status, &err);
	return false;
}

/* Takes one step of the removal at a Mark. */
static enum ary_intake_state step_sweep(struct ary_intake *intake)
{
	struct ary_error err;
	/* The content is not complete, and the old value must stay. */
	if (!check_lacking(intake))
		return ARY_INTAKE_FULL;
	enum ary_status status = check_resets(intake, &err);
	if (status == ARY_OK && intake->options.store != NULL) {
		status = sweep(intake);
		if (status != ARY_OK)
			(void)ary_fail(&err, status, "no memory to remove what a Reset replaces");
	}
	if (status != ARY_OK) {
		ary_intake_fail(intake, intake->report.lines, status, &err);
		return ARY_INTAKE_FULL;
	}
	if (intake->scanned.is_cut)
		return ARY_INTAKE_FULL;
	intake->pending = ARY_INTAKE_NOTHING;
	intake->reset_line = 0;
	return ARY_INTAKE_TAKEN;
}

/* Takes one step of the search for keys that a Reset must not remove. */
static enum ary_intake_state step_reset(struct ary_intake *intake)
{
	struct ary_error err;
	enum ary_status status = ARY_OK;
	if (intake->options.store != NULL && intake->reset_seq == UINT64_MAX)
		intake->reset_seq = ary_feed_last_seq(intake->options.store);
	if (intake->doubtful.count > 0)
		status = ary_intake_check_reset(intake, &err);
	if (status != ARY_OK)
		ary_intake_fail(intake, intake->report.lines, status, &err);
	if (status != ARY_OK || intake->scanned.is_cut)
		return ARY_INTAKE_FULL;
	ary_prefixes_release(&intake->doubtful);
	intake->pending = ARY_INTAKE_NOTHING;
	return ARY_INTAKE_TAKEN;
}

/* Does what is pending. No write is in progress. */
static enum ary_intake_state settle(struct ary_intake *intake)
{
	enum ary_intake_pending pending = intake->pending;
	if (pending == ARY_INTAKE_FAIL)
		return ARY_INTAKE_FAILED;
	if (pending == ARY_INTAKE_SWEEP)
		return step_sweep(intake);
	if (pending == ARY_INTAKE_RESET)
		return step_reset(intake);
	intake->pending = ARY_INTAKE_NOTHING;
	ary_intake_tidy_values(intake);
	if (intake->named != NULL)
		ary_intake_submit(intake, intake->named);
	intake->named = NULL;
	return ARY_INTAKE_TAKEN;
}

enum ary_intake_state ary_intake_go_on(struct ary_intake *intake)
{
	if (atomic_load(&intake->failed_place) > 0)
		intake->pending = ARY_INTAKE_FAIL;
	if (intake->pending == ARY_INTAKE_NOTHING)
		return ary_intake_has_room(intake) ? ARY_INTAKE_TAKEN : ARY_INTAKE_FULL;
	if (!ary_intake_is_idle(intake))
		return ARY_INTAKE_FULL;
	/* The last writes may have failed since the first look. */
	if (atomic_load(&intake->failed_place) > 0)
		intake->pending = ARY_INTAKE_FAIL;
	return settle(intake);
}

void ary_intake_check_end(struct ary_intake *intake)
{
	struct ary_error err;
	if (!ary_intake_order_end(intake) || !check_lacking(intake) || intake->reset_line == 0)
		return;
	(void)ary_fail(&err, ARY_CORRUPT,
		       "no Mark follows this Reset, so the changes are not complete; keys that it "
		       "should remove are still there");
	ary_intake_fail(intake, intake->reset_line, err.status, &err);
}
