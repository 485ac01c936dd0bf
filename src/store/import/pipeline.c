/* SPDX-License-Identifier: MIT */
/* The writes of an intake that are in progress. The intake's own thread and the commit thread meet
 * only in `answers`: the first counts what it has sent, the second what is done. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "env/latch.h"
#include "store/commit/precondition.h"
#include "store/import/importer_private.h"

/* A slot frees a larger buffer after use. All slots together then keep 1 MiB. */
enum { KEPT_BYTES_MAX = 512 };

/* Learns what is done by now. */
static void look(struct ary_intake *intake)
{
	struct ary_intake_answers *answers = &intake->answers;
	ary_mutex_lock(&answers->lock);
	intake->seen_count = answers->count;
	intake->seen_bytes = answers->bytes;
	if (intake->free == NULL) {
		intake->free = answers->free;
		answers->free = NULL;
	}
	ary_mutex_unlock(&answers->lock);
}

static bool has_room(const struct ary_intake *intake)
{
	return intake->sent_count - intake->seen_count < ARY_INTAKE_WRITES_MAX &&
	       intake->sent_bytes - intake->seen_bytes < ARY_INTAKE_BYTES_MAX;
}

bool ary_intake_has_room(struct ary_intake *intake)
{
	if (!has_room(intake))
		look(intake);
	return has_room(intake);
}

bool ary_intake_is_idle(struct ary_intake *intake)
{
	if (intake->sent_count != intake->seen_count)
		look(intake);
	return intake->sent_count == intake->seen_count;
}

/* ---- Slots ---- */

static struct ary_intake_slot *take_slot(struct ary_intake *intake)
{
	if (intake->free == NULL)
		look(intake);
	struct ary_intake_slot *slot = intake->free;
	if (slot == NULL)
		return ary_try_alloc_zeroed(sizeof(*slot));
	intake->free = slot->next;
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

static struct ary_intake_slot *hold(struct ary_intake *intake, const struct ary_write *write,
				    size_t bytes)
{
	struct ary_intake_slot *slot = take_slot(intake);
	if (slot == NULL)
		return NULL;
	slot->bytes.size = 0;
	if (!ary_buf_reserve(&slot->bytes, bytes)) {
		ary_intake_drop(slot);
		return NULL;
	}
	slot->intake = intake;
	slot->upload = NULL;
	slot->line = intake->report.lines;
	slot->is_swept = false;
	slot->write = *write;
	if (write->if_match.kind == ARY_MATCH_LIST) {
		slot->if_seq = write->if_match.seqs[0];
		slot->write.if_match.seqs = &slot->if_seq;
	}
	return slot;
}

struct ary_intake_slot *ary_intake_hold(struct ary_intake *intake, const struct ary_write *write)
{
	struct ary_bytes *texts[ARY_ABOUT_TEXTS];
	size_t bytes = write->key.size + write->value.size + ary_about_size(&write->about);
	struct ary_intake_slot *slot = hold(intake, write, bytes);
	if (slot == NULL)
		return NULL;
	copy_view(&slot->bytes, &slot->write.key);
	copy_view(&slot->bytes, &slot->write.value);
	ary_about_texts(&slot->write.about, texts);
	for (size_t i = 0; i < ARY_ABOUT_TEXTS; i++)
		copy_view(&slot->bytes, texts[i]);
	return slot;
}

struct ary_intake_slot *ary_intake_hold_value(struct ary_intake *intake,
					      const struct ary_write *write, struct ary_buf *bytes)
{
	struct ary_intake_slot *slot = hold(intake, write, 0);
	if (slot == NULL)
		return NULL;
	ary_buf_release(&slot->bytes);
	slot->bytes = *bytes;
	slot->write.value = ary_buf_view(bytes);
	*bytes = (struct ary_buf){.size = 0};
	return slot;
}

void ary_intake_drop(struct ary_intake_slot *slot)
{
	if (slot == NULL)
		return;
	ary_upload_close(slot->upload);
	ary_buf_release(&slot->bytes);
	free(slot);
}

/* ---- Answers ---- */

/* Whether WRITE has done what its line asks for. */
static bool is_done(const struct ary_intake_slot *slot)
{
	enum ary_status status = slot->write.status;
	if (status == ARY_OK || ary_decide_is_skip(&slot->write, status))
		return true;
	return status == ARY_NOT_FOUND && slot->write.op == ARY_WRITE_REMOVE;
}

static void note_answer_locked(struct ary_intake_answers *answers,
			       const struct ary_intake_slot *slot) ARY_REQUIRES(&answers->lock)
{
	const struct ary_write *write = &slot->write;
	if (!is_done(slot)) {
		if (answers->error.status != ARY_OK && answers->error_line <= slot->line)
			return;
		answers->error = write->error;
		answers->error.status = write->status;
		answers->error_line = slot->line;
		return;
	}
	if (write->status == ARY_OK) {
		answers->seq = ary_max_u64(answers->seq, write->seq);
		ary_intake_own_add(&answers->own, write->seq);
		answers->durability = write->durability;
	}
	if (slot->is_swept)
		answers->swept += write->status == ARY_OK;
	else if (ary_decide_is_restore_end(write))
		return;
	else if (write->status == ARY_CONFLICT)
		answers->conflicts++;
	else
		answers->applied += write->op != ARY_WRITE_PART;
}

/* Receives a result, on the store's commit thread. */
static void take_answer(struct ary_write *write)
{
	struct ary_intake_slot *slot = write->context;
	struct ary_intake *intake = slot->intake;
	struct ary_intake_answers *answers = &intake->answers;
	size_t bytes = slot->bytes.size;
	void (*wake)(void *context) = NULL;
	bool is_last = false;

	ary_upload_close(slot->upload);
	slot->upload = NULL;
	if (slot->bytes.capacity > KEPT_BYTES_MAX)
		ary_buf_release(&slot->bytes);
	ary_mutex_lock(&answers->lock);
	note_answer_locked(answers, slot);
	if (!is_done(slot))
		ary_decide_note_failure(&intake->failed_place, slot->write.place);
	answers->count++;
	answers->bytes += bytes;
	slot->next = answers->free;
	answers->free = slot;
	if (answers->count >= answers->wake_count && answers->bytes >= answers->wake_bytes) {
		wake = answers->wake;
		answers->wake = NULL;
		is_last = answers->is_closed;
	}
	void *context = answers->wake_context;
	ary_mutex_unlock(&answers->lock);
	if (wake != NULL)
		wake(context);
	else if (is_last)
		ary_intake_free(intake);
}

void ary_intake_submit(struct ary_intake *intake, struct ary_intake_slot *slot)
{
	slot->write.place = ++intake->sent_count;
	intake->sent_bytes += slot->bytes.size;
	if (slot->write.source_seq > 0 && !ary_intake_allows_all(intake))
		slot->write.source_seq = 0;
	slot->write.is_bounded = true;
	slot->write.durability = intake->options.durability;
	slot->write.by = intake->options.by;
	slot->write.move = intake->options.move;
	slot->write.done = take_answer;
	slot->write.context = slot;
	slot->write.failed_place = &intake->failed_place;
	if (intake->options.submit != NULL)
		intake->options.submit(intake->options.submit_context, &slot->write);
	else
		ary_store_submit(intake->options.store, &slot->write);
}

/* ---- Waiting ---- */

void ary_intake_await(struct ary_intake *intake, void (*wake)(void *context), void *context)
{
	struct ary_intake_answers *answers = &intake->answers;
	bool drains = intake->pending != ARY_INTAKE_NOTHING || intake->has_ended;
	/* The commit thread has something left to do while this one is woken. */
	uint64_t left_count = drains ? 0 : ARY_INTAKE_WRITES_MAX / 2;
	uint64_t left_bytes = drains ? 0 : ARY_INTAKE_BYTES_MAX / 2;

	ary_mutex_lock(&answers->lock);
	answers->wake_count = intake->sent_count - ary_min_u64(intake->sent_count, left_count);
	answers->wake_bytes = intake->sent_bytes - ary_min_u64(intake->sent_bytes, left_bytes);
	bool is_ready = answers->count >= answers->wake_count &&
			answers->bytes >= answers->wake_bytes;
	answers->wake = is_ready ? NULL : wake;
	answers->wake_context = context;
	ary_mutex_unlock(&answers->lock);
	if (is_ready)
		wake(context);
}

static void open_latch(void *latch)
{
	ary_latch_open(latch);
}

void ary_intake_wait(struct ary_intake *intake)
{
	struct ary_latch latch;
	ary_latch_init(&latch);
	ary_intake_await(intake, open_latch, &latch);
	ary_latch_pass(&latch);
}

void ary_intake_close(struct ary_intake *intake)
{
	if (intake == NULL)
		return;
	struct ary_intake_answers *answers = &intake->answers;
	if (intake->options.caller_bytes != NULL)
		atomic_fetch_sub(intake->options.caller_bytes, intake->charged_bytes);
	intake->options.caller_bytes = NULL;
	ary_mutex_lock(&answers->lock);
	bool is_idle = answers->count == intake->sent_count;
	answers->wake = NULL;
	answers->wake_count = intake->sent_count;
	answers->wake_bytes = 0;
	answers->is_closed = !is_idle;
	ary_mutex_unlock(&answers->lock);
	if (is_idle)
		ary_intake_free(intake);
}
