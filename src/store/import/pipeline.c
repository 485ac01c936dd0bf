/* SPDX-License-Identifier: MIT */
/* Pipelines the writes of an importer, with a bounded window. The importer's thread counts the
 * writes that it has submitted, and the commit thread counts the completed ones. They share only
 * `results`. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "env/latch.h"
#include "store/commit/precondition.h"
#include "store/import/importer_private.h"

/* A slot holds one write in flight. A free slot keeps its buffer for reuse only up to this size, so
 * all free slots together keep at most 1 MiB. */
enum { RETAINED_BYTES_MAX = 512 };

/* Updates the importer's count of completed writes. If the importer has no free slot (the struct of
 * one write in flight), takes over the slots of the completed writes. */
static void poll_results(struct ary_importer *importer)
{
	struct ary_importer_results *results = &importer->results;
	ary_mutex_lock(&results->lock);
	importer->seen_count = results->count;
	importer->seen_bytes = results->bytes;
	if (importer->free == NULL) {
		importer->free = results->free;
		results->free = NULL;
	}
	ary_mutex_unlock(&results->lock);
}

static uint64_t window_writes(const struct ary_importer *importer)
{
	return (importer->base_bytes + importer->loan_bytes) /
	       (ARY_IMPORTER_BASE_BYTES / ARY_IMPORTER_WRITES_MAX);
}

static uint64_t window_bytes(const struct ary_importer *importer)
{
	return (importer->base_bytes + importer->loan_bytes) / 2;
}

static bool has_room(const struct ary_importer *importer)
{
	return importer->sent_count - importer->seen_count < window_writes(importer) &&
	       importer->sent_bytes - importer->seen_bytes < window_bytes(importer);
}

bool ary_importer_has_room(struct ary_importer *importer)
{
	if (!has_room(importer))
		poll_results(importer);
	if (!has_room(importer))
		ary_importer_widen(importer);
	if (!has_room(importer))
		ary_importer_borrow(importer);
	return has_room(importer) &&
	       importer->sent_count - importer->step_begin < ARY_IMPORTER_STEP_WRITES;
}

bool ary_importer_is_idle(struct ary_importer *importer)
{
	if (importer->sent_count != importer->seen_count)
		poll_results(importer);
	return importer->sent_count == importer->seen_count;
}

/* Writes in flight. */
struct load {
	uint64_t count;
	uint64_t bytes;
};

/* Returns the load at which an importer that waits can go on. Without a pending action that is half
 * of the window, so that the commit thread never runs out of work. */
static struct load resume_load(const struct ary_importer *importer)
{
	const uint64_t count = window_writes(importer), bytes = window_bytes(importer);

	if (importer->pending == ARY_IMPORTER_SWEEP && importer->scanned.is_cut &&
	    importer->loan_bytes > 0)
		return (struct load){count - ARY_SCAN_KEYS_MAX, bytes / 2};
	if (importer->pending != ARY_IMPORTER_NOTHING || importer->has_ended)
		return (struct load){0, 0};
	return (struct load){count / 2, bytes / 2};
}

bool ary_importer_may_run_pending(struct ary_importer *importer)
{
	const struct load load = resume_load(importer);

	return ary_importer_is_idle(importer) ||
	       (importer->sent_count - importer->seen_count <= load.count &&
		importer->sent_bytes - importer->seen_bytes <= load.bytes);
}

/* ---- Slots: each holds one write in flight ---- */

static struct ary_importer_slot *get_slot(struct ary_importer *importer)
{
	if (importer->free == NULL)
		poll_results(importer);
	struct ary_importer_slot *slot = importer->free;
	if (slot == NULL)
		return ary_try_alloc_zeroed(sizeof(*slot));
	importer->free = slot->next;
	return slot;
}

/* Copies VIEW to BUF, which has room for it, and makes VIEW refer to the copy. */
static void copy_view(struct ary_buf *buf, struct ary_bytes *view)
{
	uint8_t *copy = buf->data + buf->size;
	if (view->size == 0)
		return;
	memcpy(copy, view->data, view->size);
	buf->size += view->size;
	view->data = copy;
}

static struct ary_importer_slot *new_slot(struct ary_importer *importer,
					  const struct ary_write *write, size_t bytes)
{
	struct ary_importer_slot *slot = get_slot(importer);
	if (slot == NULL)
		return NULL;
	slot->bytes.size = 0;
	if (!ary_buf_reserve(&slot->bytes, bytes)) {
		ary_importer_slot_free(slot);
		return NULL;
	}
	slot->importer = importer;
	slot->upload = NULL;
	slot->line = importer->report.lines;
	slot->is_swept = false;
	slot->write = *write;
	if (write->if_match.kind == ARY_MATCH_LIST) {
		slot->if_seq = write->if_match.seqs[0];
		slot->write.if_match.seqs = &slot->if_seq;
	}
	return slot;
}

struct ary_importer_slot *ary_importer_slot_new(struct ary_importer *importer,
						const struct ary_write *write)
{
	struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS];
	size_t bytes = write->key.size + write->value.size + write->quota.size +
		       ary_attributes_size(&write->attributes);
	struct ary_importer_slot *slot = new_slot(importer, write, bytes);
	if (slot == NULL)
		return NULL;
	copy_view(&slot->bytes, &slot->write.key);
	copy_view(&slot->bytes, &slot->write.value);
	copy_view(&slot->bytes, &slot->write.quota);
	ary_attributes_texts(&slot->write.attributes, texts);
	for (size_t i = 0; i < ARY_ATTRIBUTE_TEXTS; i++)
		copy_view(&slot->bytes, texts[i]);
	return slot;
}

struct ary_importer_slot *ary_importer_slot_new_value(struct ary_importer *importer,
						      const struct ary_write *write,
						      struct ary_buf *bytes)
{
	struct ary_importer_slot *slot = new_slot(importer, write, 0);
	if (slot == NULL)
		return NULL;
	ary_buf_release(&slot->bytes);
	slot->bytes = *bytes;
	slot->write.value = ary_buf_view(bytes);
	*bytes = (struct ary_buf){.size = 0};
	return slot;
}

void ary_importer_slot_free(struct ary_importer_slot *slot)
{
	if (slot == NULL)
		return;
	ary_upload_close(slot->upload);
	ary_placement_step_release(&slot->step);
	ary_buf_release(&slot->bytes);
	free(slot);
}

/* ---- Results ---- */

/* Whether the import can go on after the write of SLOT. It can if the write succeeded, if only its
 * precondition failed, or if it tried to remove a missing key. */
static bool has_succeeded(const struct ary_importer_slot *slot)
{
	enum ary_status status = slot->write.status;
	if (status == ARY_OK || ary_precondition_has_failed(&slot->write, status))
		return true;
	return status == ARY_NOT_FOUND && slot->write.op == ARY_WRITE_REMOVE;
}

static void note_result_locked(struct ary_importer_results *results,
			       const struct ary_importer_slot *slot) ARY_REQUIRES(&results->lock)
{
	const struct ary_write *write = &slot->write;
	if (!has_succeeded(slot)) {
		if (results->error.status != ARY_OK && results->error_line <= slot->line)
			return;
		results->error = write->error;
		results->error.status = write->status;
		results->error_line = slot->line;
		return;
	}
	if (write->status == ARY_OK) {
		results->seq = ary_max_u64(results->seq, write->seq);
		ary_importer_own_seqs_add(&results->own, write->seq);
		results->durability = write->durability;
	}
	if (slot->is_swept)
		results->swept += write->status == ARY_OK;
	else if (ary_commit_is_restore_marker(write))
		return;
	else if (write->status == ARY_CONFLICT)
		results->conflicts++;
	else
		results->applied += write->op != ARY_WRITE_PART;
}

/* The `done` callback of every write. Runs on the store's commit thread. */
static void on_write_done(struct ary_write *write)
{
	struct ary_importer_slot *slot = write->context;
	struct ary_importer *importer = slot->importer;
	struct ary_importer_results *results = &importer->results;
	size_t bytes = slot->bytes.size;
	void (*wake)(void *context) = NULL;
	bool is_last = false;

	ary_upload_close(slot->upload);
	slot->upload = NULL;
	if (write->step != NULL)
		ary_placement_step_release(&slot->step);
	if (slot->bytes.capacity > RETAINED_BYTES_MAX)
		ary_buf_release(&slot->bytes);
	if (slot->is_charged)
		ary_budget_give(importer->options.budget, bytes);
	ary_mutex_lock(&results->lock);
	note_result_locked(results, slot);
	if (!has_succeeded(slot))
		ary_commit_note_failure(&importer->failed_position, slot->write.position);
	results->count++;
	results->bytes += bytes;
	slot->next = results->free;
	results->free = slot;
	if (results->count >= results->wake_count && results->bytes >= results->wake_bytes) {
		wake = results->wake;
		results->wake = NULL;
		is_last = results->is_closed;
	}
	void *context = results->wake_context;
	ary_mutex_unlock(&results->lock);
	if (wake != NULL)
		wake(context);
	else if (is_last)
		ary_importer_free(importer);
}

void ary_importer_defer(struct ary_importer *importer, struct ary_importer_slot *slot)
{
	importer->pending_set = slot;
	importer->pending = ARY_IMPORTER_SUBMIT_SET;
}

void ary_importer_submit(struct ary_importer *importer, struct ary_importer_slot *slot)
{
	slot->write.position = ++importer->sent_count;
	importer->sent_bytes += slot->bytes.size;
	slot->is_charged = importer->options.budget != NULL &&
			   importer->sent_bytes - importer->seen_bytes > window_bytes(importer);
	if (slot->is_charged)
		ary_budget_charge(importer->options.budget, slot->bytes.size);
	slot->write.may_restore = ary_importer_allows_all(importer);
	if (!slot->write.may_restore)
		slot->write.source_seq = 0;
	slot->write.is_bounded = true;
	slot->write.durability = importer->options.durability;
	slot->write.by = importer->options.by;
	slot->write.move = importer->options.move;
	slot->write.done = on_write_done;
	slot->write.context = slot;
	slot->write.failed_position = &importer->failed_position;
	if (importer->options.submit != NULL)
		importer->options.submit(importer->options.submit_context, &slot->write);
	else
		ary_store_submit(importer->options.store, &slot->write);
}

/* ---- Waiting ---- */

void ary_importer_await(struct ary_importer *importer, void (*wake)(void *context), void *context)
{
	struct ary_importer_results *results = &importer->results;
	bool drains = importer->pending != ARY_IMPORTER_NOTHING || importer->has_ended;
	const struct load left = resume_load(importer);

	importer->step_begin = importer->sent_count;
	if (!drains && has_room(importer)) {
		wake(context);
		return;
	}
	ary_mutex_lock(&results->lock);
	results->wake_count = importer->sent_count - ary_min_u64(importer->sent_count, left.count);
	results->wake_bytes = importer->sent_bytes - ary_min_u64(importer->sent_bytes, left.bytes);
	bool is_ready = results->count >= results->wake_count &&
			results->bytes >= results->wake_bytes;
	results->wake = is_ready ? NULL : wake;
	results->wake_context = context;
	ary_mutex_unlock(&results->lock);
	if (is_ready)
		wake(context);
}

static void open_latch(void *latch)
{
	ary_latch_open(latch);
}

void ary_importer_wait(struct ary_importer *importer)
{
	struct ary_latch latch;
	ary_latch_init(&latch);
	ary_importer_await(importer, open_latch, &latch);
	ary_latch_wait_and_release(&latch);
}

void ary_importer_close(struct ary_importer *importer)
{
	if (importer == NULL)
		return;
	struct ary_importer_results *results = &importer->results;
	if (importer->options.caller_bytes != NULL)
		atomic_fetch_sub(importer->options.caller_bytes, importer->charged_bytes);
	importer->options.caller_bytes = NULL;
	ary_mutex_lock(&results->lock);
	bool is_idle = results->count == importer->sent_count;
	results->wake = NULL;
	results->wake_count = importer->sent_count;
	results->wake_bytes = 0;
	results->is_closed = !is_idle;
	ary_mutex_unlock(&results->lock);
	if (is_idle)
		ary_importer_free(importer);
}
