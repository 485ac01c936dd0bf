/* SPDX-License-Identifier: MIT */
#include "store/update/round.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/number.h"
#include "change/merge_patch.h"
#include "log/lock_mark.h"
#include "store/commit/precondition.h"
#include "store/commit/quota.h"
#include "store/core/listed.h"
#include "store/core/state.h"
#include "store/core/upload.h"
#include "store/update/holder.h"

#define COUNTER_TYPE "text/plain; charset=utf-8"

/* ---- Reading ---- */

static enum ary_status read_parts(struct ary_update_round *round, struct ary_error *err)
{
	if (ary_charge_raise(&round->charge,
			     ary_value_memory_bytes(&round->read) + round->read.size,
			     err) != ARY_OK)
		return ARY_BUSY;
	while (round->parts.size < round->read.size) {
		struct ary_bytes part;
		enum ary_status status =
			ary_value_read(&round->read, round->parts.size, &part, err);
		if (status != ARY_OK)
			return status;
		if (!ary_buf_append(&round->parts, part))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for the value");
	}
	round->write.value = ary_buf_view(&round->parts);
	return ARY_OK;
}

enum ary_status ary_update_round_init(struct ary_update_round *round, struct ary_store *store,
				      struct ary_bytes key, struct ary_budget *budget,
				      struct ary_error *err)
{
	*round = (struct ary_update_round){.write = {.key = key}, .charge = {.budget = budget}};
	enum ary_status status =
		ary_listed_get_charged(store, key, &round->charge, &round->read, err);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	round->exists = true;
	round->read_seq = round->read.seq;
	round->write.value = round->read.value;
	round->write.attributes = round->read.attributes;
	round->is_too_large = round->read.size > ARY_UPDATE_BYTES_MAX;
	return ary_value_is_large(&round->read) && !round->is_too_large ? read_parts(round, err)
									: ARY_OK;
}

void ary_update_round_release(struct ary_update_round *round)
{
	if (round->read_seq != 0)
		ary_value_release(&round->read);
	ary_buf_release(&round->parts);
	ary_charge_lower(&round->charge, 0);
}

/* ---- Computing ---- */

static bool is_space(uint8_t byte)
{
	return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

bool ary_update_parse_counter(struct ary_bytes text, int64_t *out)
{
	uint64_t magnitude;

	while (text.size > 0 && is_space(text.data[text.size - 1]))
		text.size--;
	while (text.size > 0 && is_space(text.data[0]))
		text = ary_bytes_skip(text, 1);
	bool is_negative = text.size > 0 && text.data[0] == '-';
	if (is_negative || (text.size > 0 && text.data[0] == '+'))
		text = ary_bytes_skip(text, 1);
	while (text.size > 1 && text.data[0] == '0')
		text = ary_bytes_skip(text, 1);
	if (!ary_parse_u64(text, &magnitude) || magnitude > (uint64_t)INT64_MAX + is_negative)
		return false;
	*out = is_negative && magnitude > 0 ? -(int64_t)(magnitude - 1) - 1 : (int64_t)magnitude;
	return true;
}

static enum ary_status refuse(struct ary_write *write, enum ary_update_refusal refusal,
			      enum ary_status status)
{
	write->update->refusal = refusal;
	return status;
}

static enum ary_status increment(const struct ary_update_round *round, struct ary_write *write)
{
	struct ary_update *update = write->update;
	struct ary_error *err = &write->error;
	int64_t before = 0;
	int64_t after;

	if (round->exists && (round->is_too_large || round->write.attributes.encoding.size > 0 ||
			      !ary_update_parse_counter(round->write.value, &before)))
		return refuse(write, ARY_UPDATE_NOT_A_NUMBER,
			      ary_fail(err, ARY_INVALID,
				       "the value is not a signed 64-bit decimal integer"));
	if (__builtin_add_overflow(before, update->delta, &after))
		return refuse(write, ARY_UPDATE_OUT_OF_RANGE,
			      ary_fail(err, ARY_INVALID,
				       "the counter is %" PRId64
				       "; the result would exceed 64 bits",
				       before));
	if (after < update->min || after > update->max)
		return refuse(write, ARY_UPDATE_OUT_OF_RANGE,
			      ary_fail(err, ARY_INVALID,
				       "the counter is %" PRId64 "; %" PRId64
				       " would be %s %" PRId64,
				       before, after, after < update->min ? "below" : "above",
				       after < update->min ? update->min : update->max));
	if (!ary_buf_printf(&update->result, "%" PRId64, after))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the counter");
	return ARY_OK;
}

static enum ary_status merge(struct ary_update_round *round, struct ary_write *write)
{
	struct ary_error *err = &write->error;

	if (round->write.attributes.encoding.size > 0)
		return refuse(write, ARY_UPDATE_NOT_JSON,
			      ary_fail(err, ARY_INVALID, "the value has a Content-Encoding"));
	struct ary_bytes target = round->write.value;
	uint64_t read_bytes = round->charge.bytes;

	round->charge.other_bytes = write->value.size + ary_min_u64(target.size + write->value.size,
								    ARY_UPDATE_BYTES_MAX);
	enum ary_status status = ary_charge_raise(
		&round->charge, read_bytes + ary_merge_patch_work_bytes(target, write->value), err);
	if (status == ARY_OK)
		status = ary_merge_patch_apply(target, write->value, ARY_UPDATE_BYTES_MAX,
					       &write->update->result, err);
	ary_charge_lower(&round->charge, read_bytes);
	return status == ARY_INVALID ? refuse(write, ARY_UPDATE_NOT_JSON, status) : status;
}

bool ary_update_describe_lock(struct ary_update *update, uint64_t bytes,
			      const struct ary_attributes *attributes)
{
	struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS];
	struct ary_buf *copies = &update->result;

	copies->size = 0;
	if (!ary_buf_reserve(copies, ary_attributes_size(attributes) + 1))
		return false;
	update->lock_bytes = bytes;
	update->lock_attributes = *attributes;
	ary_attributes_texts(&update->lock_attributes, texts);
	for (size_t i = 0; i < ARY_ATTRIBUTE_TEXTS; i++) {
		const uint8_t *copy = copies->data + copies->size;

		ARY_CHECK(ary_buf_append(copies, *texts[i]));
		texts[i]->data = copy;
	}
	return true;
}

/* Checks that the update WRITE names the holder of the lock. Describes a lock that it renews. */
static enum ary_status check_lock(const struct ary_update_round *round, struct ary_write *write)
{
	struct ary_attributes attributes = round->read.attributes;
	struct ary_buf meta = {0};

	if (!ary_holder_is(&round->read, write->value))
		return ary_fail(&write->error, ARY_CONFLICT, "another client holds the lock");
	if (write->update->kind == ARY_UPDATE_RELEASE_LOCK)
		return ARY_OK;
	enum ary_status status = ary_lock_mark_add(attributes.meta, &meta, &write->error);
	attributes.meta = ary_buf_view(&meta);
	if (status == ARY_OK &&
	    !ary_update_describe_lock(write->update, round->read.size, &attributes))
		status = ary_fail(&write->error, ARY_NO_MEMORY, "no memory for the lock");
	ary_buf_release(&meta);
	return status;
}

/* Computes the `result` of the update WRITE, and leaves ROUND as it was. */
static enum ary_status compute(struct ary_update_round *round, struct ary_write *write)
{
	const struct ary_key_state state = {.exists = round->exists, .seq = round->read_seq};
	enum ary_status status = ary_precondition_check(write, state);

	if (status == ARY_OK && write->update->kind == ARY_UPDATE_INCREMENT)
		return increment(round, write);
	if (status == ARY_OK && !round->exists)
		status = ARY_NOT_FOUND;
	if (status != ARY_OK)
		return ary_fail(&write->error, status, "%s", ary_status_text(status));
	if (round->is_too_large)
		return ary_fail(&write->error, ARY_TOO_LARGE,
				"the value has %" PRIu64 " bytes, and only one of up to %d can be "
				"changed in place; PUT it again",
				round->read.size, ARY_UPDATE_BYTES_MAX);
	if (ary_update_is_of_lock(write->update))
		return check_lock(round, write);
	return write->update->kind == ARY_UPDATE_MERGE ? merge(round, write) : ARY_OK;
}

/* Makes VALUE, which the update WRITE has computed, the value of ROUND. */
static void adopt(struct ary_update_round *round, struct ary_write *write, struct ary_bytes value)
{
	struct ary_write *set = &round->write;
	const struct ary_update *update = write->update;
	bool sets_ttl = update->kind == ARY_UPDATE_INCREMENT
				? !round->exists
				: update->kind != ARY_UPDATE_MERGE || update->sets_ttl;

	if (!round->exists)
		set->attributes.type = write->attributes.type.size > 0 ? write->attributes.type
								       : ary_bytes_of(COUNTER_TYPE);
	if (set->attributes.sha256.size > 0 && !ary_bytes_equal(value, set->value))
		set->attributes.sha256 = (struct ary_bytes){NULL, 0};
	if (update->kind == ARY_UPDATE_RENEW_LOCK)
		set->attributes.meta = update->lock_attributes.meta;
	if (sets_ttl) {
		set->attributes.expires_ms = 0;
		set->ttl_ms = write->ttl_ms;
	}
	set->value = value;
	round->exists = true;
	round->last = write;
}

/* Makes the outcome of the update WRITE that of ROUND, if the store would accept it. A refusal by
 * the store would fail the other updates of the round too. */
static enum ary_status take_outcome(struct ary_update_round *round, const struct ary_store *store,
				    struct ary_write *write)
{
	const struct ary_update *update = write->update;
	struct ary_write *set = &round->write;
	uint64_t bytes_max = store->options.value_bytes_max;

	if (update->kind == ARY_UPDATE_RELEASE_LOCK) {
		*set = (struct ary_write){.op = ARY_WRITE_REMOVE, .key = set->key};
		round->last = write;
		return ARY_OK;
	}
	bool keeps_value = update->kind == ARY_UPDATE_TOUCH ||
			   update->kind == ARY_UPDATE_RENEW_LOCK;
	struct ary_bytes value = keeps_value ? set->value : ary_buf_view(&update->result);
	if (value.size > bytes_max)
		return ary_fail(&write->error, ARY_TOO_LARGE,
				"the value would have %zu bytes, more than %" PRIu64, value.size,
				bytes_max);
	enum ary_status status =
		ary_quota_check_size(write->quota, value.size, set->attributes.meta, &write->error);
	if (status == ARY_OK)
		adopt(round, write, value);
	return status;
}

void ary_update_round_apply(struct ary_update_round *round, const struct ary_store *store,
			    struct ary_write *write)
{
	struct ary_update *update = write->update;
	struct ary_write *set = &round->write;

	update->result.size = 0;
	update->refusal = ARY_UPDATE_NOT_REFUSED;
	write->replaced = round->exists;
	write->status = compute(round, write);
	if (update->kind == ARY_UPDATE_MERGE)
		round->work_bytes += set->value.size + write->value.size;
	if (write->status == ARY_OK)
		write->status = take_outcome(round, store, write);
	write->attributes.expires_ms = set->attributes.expires_ms;
	update->ttl_ms = set->ttl_ms;
	round->fence = write->batch_next;
	set->by = write->by;
	set->quota = write->quota;
	if (set->durability < write->durability)
		set->durability = write->durability;
}

bool ary_update_round_is_full(const struct ary_update_round *round)
{
	return round->work_bytes >= ARY_UPDATE_BYTES_MAX;
}

/* ---- Storing ---- */

void ary_update_round_seal(struct ary_update_round *round)
{
	struct ary_write *write = &round->write;

	if (round->last == NULL)
		*write = (struct ary_write){.op = ARY_WRITE_CHECK, .key = write->key};
	write->is_batch = round->last == NULL || round->fence != NULL;
	write->batch_next = round->fence;
	write->timing = &round->timing;
	ary_write_pin(write, &round->read_seq);
}

static bool has_fence_failed(const struct ary_update_round *round)
{
	return round->fence != NULL && round->write.batch_failed == round->fence;
}

bool ary_update_round_is_lost(const struct ary_update_round *round)
{
	return round->write.status == ARY_CONFLICT && !has_fence_failed(round);
}

void ary_update_round_report(const struct ary_update_round *round, struct ary_write *write)
{
	const struct ary_write *set = &round->write;
	struct ary_update *update = write->update;

	update->is_last = write == round->last;
	if (write->timing != NULL)
		*write->timing = round->timing;
	/* A refusal fails too, because it may rest on an earlier update that was not stored. */
	if (set->status != ARY_OK) {
		update->refusal = ARY_UPDATE_NOT_REFUSED;
		write->status = set->status;
		write->error = set->error;
		write->batch_failed = has_fence_failed(round) ? round->fence : NULL;
		return;
	}
	write->seq = round->last != NULL ? set->seq : round->read_seq;
	write->time_ms = set->time_ms;
	if (write->status == ARY_OK)
		write->durability = set->durability;
	if (update->ttl_ms > 0)
		write->attributes.expires_ms = set->time_ms + update->ttl_ms;
}
