/* SPDX-License-Identifier: MIT */
#include "cluster/transport/write_codec.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

static bool put_set(struct ary_buf *out, const struct ary_match_set *set)
{
	bool done = ary_wire_put_number(out, (uint64_t)set->kind) &&
		    ary_wire_put_number(out, set->count);

	for (size_t i = 0; done && i < set->count; i++)
		done = ary_wire_put_number(out, set->seqs[i]);
	return done;
}

/* This flag is added to the encoded op of a write that belongs to a shard migration. The
 * migration's number and its placement step then follow the encoded write. An earlier version of
 * the program refuses an op with this flag, and so cannot mistake the write for an ordinary one. */
enum { OF_MOVE = 256 };

/* The same kind of flag for a write with a `quota`, which follows the fields of a migration. */
enum { HAS_QUOTA = 512 };

static bool put_move(struct ary_buf *out, const struct ary_write *write)
{
	return ary_wire_put_number(out, write->move) &&
	       ary_wire_put_text(out, write->step != NULL ? write->step->all : ary_bytes_of(""));
}

static bool put_one(struct ary_buf *out, const struct ary_write *write)
{
	bool is_of_move = write->move != 0 || write->step != NULL;
	bool has_quota = write->quota.size > 0;
	const uint64_t numbers[] = {(uint64_t)write->op + (is_of_move ? OF_MOVE : 0) +
					    (has_quota ? HAS_QUOTA : 0),
				    write->attributes.expires_ms, write->ttl_ms, write->part,
				    write->source_seq};
	struct ary_attributes attributes = write->attributes;
	struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS];
	bool done = true;

	for (size_t i = 0; done && i < sizeof(numbers) / sizeof(numbers[0]); i++)
		done = ary_wire_put_number(out, numbers[i]);
	/* The value of a step is borrowed from the commit thread that has last tried it. */
	done = done && ary_wire_put_text(out, write->key) &&
	       ary_wire_put_text(out, write->step == NULL ? write->value : ary_bytes_of(""));
	ary_attributes_texts(&attributes, texts);
	for (size_t i = 0; done && i < ARY_ATTRIBUTE_TEXTS; i++)
		done = ary_wire_put_text(out, *texts[i]);
	return done && put_set(out, &write->if_match) && put_set(out, &write->if_none_match) &&
	       (!is_of_move || put_move(out, write)) &&
	       (!has_quota || ary_wire_put_text(out, write->quota));
}

static const struct ary_write *next_of(const struct ary_write *first, const struct ary_write *write)
{
	return first->is_batch ? write->batch_next : NULL;
}

uint64_t ary_write_codec_count(const struct ary_write *first)
{
	uint64_t count = 0;

	for (const struct ary_write *write = first; write != NULL; write = next_of(first, write))
		count++;
	return count;
}

/* ---- Membership changes ----
 * On the wire, a change uses the fields `part`, `key` and `value` of an ordinary write. */

static struct ary_write flatten(const struct ary_write *write)
{
	struct ary_write flat = *write;

	flat.part = write->membership->op;
	flat.key = write->membership->address;
	flat.value = write->membership->successor;
	return flat;
}

static void unflatten(struct ary_decoded_write *decoded)
{
	struct ary_write *write = &decoded->writes[0];

	decoded->change = (struct ary_membership_request){
		.op = write->part < ARY_MEMBER_OPS ? (enum ary_member_op)write->part
						   : ARY_MEMBER_OPS,
		.address = write->key,
		.successor = write->value,
	};
	write->membership = &decoded->change;
}

/* ---- Updates ----
 * Their own fields come last, in a write and in a result. A node sends an update only to a leader
 * that knows the op (struct ary_hello). */

static bool put_update(struct ary_buf *out, const struct ary_update *update)
{
	return ary_wire_put_number(out, update->kind) &&
	       ary_wire_put_number(out, (uint64_t)update->delta) &&
	       ary_wire_put_number(out, (uint64_t)update->min) &&
	       ary_wire_put_number(out, (uint64_t)update->max) &&
	       ary_wire_put_number(out, update->sets_ttl ? 1 : 0);
}

static void read_update(struct ary_wire *wire, struct ary_decoded_write *decoded)
{
	struct ary_update *update = &decoded->update;
	bool is_fenced = decoded->count == 2 && decoded->writes[1].op == ARY_WRITE_CHECK;
	uint64_t kind = ary_wire_number(wire);

	update->delta = (int64_t)ary_wire_number(wire);
	update->min = (int64_t)ary_wire_number(wire);
	update->max = (int64_t)ary_wire_number(wire);
	update->sets_ttl = ary_wire_number(wire) != 0;
	wire->is_bad = wire->is_bad || kind >= ARY_UPDATE_KINDS || decoded->upload != 0 ||
		       decoded->writes[0].is_batch != is_fenced;
	update->kind = wire->is_bad ? ARY_UPDATE_TOUCH : (enum ary_update_kind)kind;
	decoded->writes[0].update = update;
}

/* The `result` of a lock's renewal travels as the lock's size and texts. */
static bool put_lock(struct ary_buf *out, const struct ary_update *update)
{
	struct ary_attributes attributes = update->lock_attributes;
	struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS];
	bool done = ary_wire_put_number(out, update->lock_bytes);

	ary_attributes_texts(&attributes, texts);
	for (size_t i = 0; done && i < ARY_ATTRIBUTE_TEXTS; i++)
		done = ary_wire_put_text(out, *texts[i]);
	return done;
}

static bool read_lock(struct ary_wire *wire, struct ary_update *update)
{
	struct ary_attributes attributes = {.expires_ms = 0};
	struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS];
	uint64_t bytes = ary_wire_number(wire);

	ary_attributes_texts(&attributes, texts);
	for (size_t i = 0; i < ARY_ATTRIBUTE_TEXTS; i++)
		*texts[i] = ary_wire_text(wire);
	return !wire->is_bad && ary_attributes_check(&attributes, NULL) == ARY_OK &&
	       ary_update_describe_lock(update, bytes, &attributes);
}

static bool has_renewed_lock(const struct ary_write *write)
{
	return write->status == ARY_OK && write->update->kind == ARY_UPDATE_RENEW_LOCK;
}

static bool put_update_result(struct ary_buf *out, const struct ary_write *write)
{
	const struct ary_update *update = write->update;

	if (has_renewed_lock(write))
		return put_lock(out, update);
	return ary_wire_put_number(out, update->is_last ? 1 : 0) &&
	       ary_wire_put_number(out, update->refusal) &&
	       ary_wire_put_text(out, write->status == ARY_OK ? ary_buf_view(&update->result)
							      : ary_bytes_of(""));
}

static bool read_update_result(struct ary_wire *wire, const struct ary_write *write)
{
	struct ary_update *update = write->update;

	if (has_renewed_lock(write))
		return read_lock(wire, update);
	update->is_last = ary_wire_number(wire) != 0;
	uint64_t refusal = ary_wire_number(wire);
	struct ary_bytes result = ary_wire_text(wire);
	size_t bytes_max = update->kind == ARY_UPDATE_INCREMENT ? ARY_COUNTER_BYTES_MAX
								: ARY_UPDATE_BYTES_MAX;

	if (wire->is_bad || refusal >= ARY_UPDATE_REFUSALS || result.size > bytes_max)
		return false;
	update->refusal = (enum ary_update_refusal)refusal;
	update->result.size = 0;
	return ary_buf_append(&update->result, result);
}

/* ---- Writes ---- */

bool ary_write_codec_put(struct ary_buf *out, const struct ary_write *first, uint64_t upload)
{
	struct ary_write flat;

	if (first->op == ARY_WRITE_MEMBERS) {
		flat = flatten(first);
		first = &flat;
	}
	bool done = ary_wire_put_number(out, first->is_batch ? 1 : 0) &&
		    ary_wire_put_number(out, ary_write_codec_count(first)) &&
		    ary_wire_put_number(out, upload) &&
		    ary_wire_put_number(out, first->timing != NULL ? 1 : 0);

	for (const struct ary_write *write = first; done && write != NULL;
	     write = next_of(first, write))
		done = put_one(out, write);
	done = done && ary_wire_put_text(out, first->by);
	if (first->op == ARY_WRITE_UPDATE)
		return done && put_update(out, first->update);
	/* Optional fields, which earlier program versions ignore. */
	const uint64_t optional[] = {first->may_restore, first->following_bytes, first->position};
	size_t count = sizeof(optional) / sizeof(optional[0]);
	while (count > 0 && optional[count - 1] == 0)
		count--;
	for (size_t i = 0; done && i < count; i++)
		done = ary_wire_put_number(out, optional[i]);
	return done;
}

/* Decodes the set of seqs of an If-Match or If-None-Match precondition. Stores the seqs at *SEQS,
 * and advances *SEQS. There is room for them, because the array is as large as the frame. */
static void read_set(struct ary_wire *wire, uint64_t **seqs, struct ary_match_set *out)
{
	uint64_t kind = ary_wire_number(wire);
	uint64_t count = ary_wire_number(wire);

	wire->is_bad = wire->is_bad || kind > ARY_MATCH_LIST || count > wire->rest.size / 8;
	if (wire->is_bad)
		return;
	*out = (struct ary_match_set){.kind = (enum ary_match)kind,
				      .seqs = *seqs,
				      .count = (size_t)count};
	for (uint64_t i = 0; i < count; i++)
		*(*seqs)++ = ary_wire_number(wire);
}

/* Decodes the migration fields of WRITE, one write of DECODED: the migration's number, and its step
 * if there is one. A migration step inside a batch is invalid. */
static void read_move(struct ary_wire *wire, struct ary_decoded_write *decoded,
		      struct ary_write *write)
{
	write->move = ary_wire_number(wire);
	struct ary_bytes text = ary_wire_text(wire);

	if (text.size == 0)
		return;
	wire->is_bad = decoded->count > 1 ||
		       ary_placement_step_read(text, &decoded->step, NULL) != ARY_OK;
	write->step = &decoded->step;
}

static void read_one(struct ary_wire *wire, uint64_t **seqs, struct ary_decoded_write *decoded,
		     struct ary_write *out)
{
	uint64_t op = ary_wire_number(wire);
	bool is_of_move = (op & OF_MOVE) != 0;
	bool has_quota = (op & HAS_QUOTA) != 0;
	struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS];

	op &= ~(uint64_t)(OF_MOVE | HAS_QUOTA);
	wire->is_bad = wire->is_bad || op > ARY_WRITE_UPDATE ||
		       (op == ARY_WRITE_UPDATE && out != decoded->writes);
	out->op = wire->is_bad ? ARY_WRITE_SET : (enum ary_write_op)op;
	out->attributes.expires_ms = ary_wire_number(wire);
	out->ttl_ms = ary_wire_number(wire);
	out->part = ary_wire_number(wire);
	out->source_seq = ary_wire_number(wire);
	out->key = ary_wire_text(wire);
	out->value = ary_wire_text(wire);
	ary_attributes_texts(&out->attributes, texts);
	for (size_t i = 0; i < ARY_ATTRIBUTE_TEXTS; i++)
		*texts[i] = ary_wire_text(wire);
	out->durability = ARY_DURABILITY_ALWAYS;
	read_set(wire, seqs, &out->if_match);
	read_set(wire, seqs, &out->if_none_match);
	if (is_of_move)
		read_move(wire, decoded, out);
	if (has_quota)
		out->quota = ary_wire_text(wire);
}

/* Decodes `by`, the name of the client's token, and sets it on all writes in WRITE. It follows
 * the writes for compatibility: earlier program versions do not send it, and ignore what
 * follows the writes. */
static void read_by(struct ary_wire *wire, struct ary_decoded_write *write)
{
	if (wire->is_bad || wire->rest.size == 0)
		return;
	struct ary_bytes by = ary_wire_text(wire);
	for (size_t i = 0; i < write->count; i++)
		write->writes[i].by = by;
}

static void read_optional(struct ary_wire *wire, struct ary_write *first)
{
	first->may_restore = wire->rest.size > 0 && ary_wire_number(wire) != 0;
	first->following_bytes = wire->rest.size > 0 ? ary_wire_number(wire) : 0;
	first->position = wire->rest.size > 0 ? ary_wire_number(wire) : 0;
}

bool ary_write_codec_read_head(struct ary_wire *wire, struct ary_write_head *out)
{
	out->is_batch = ary_wire_number(wire) != 0;
	out->count = ary_wire_number(wire);
	out->upload = ary_wire_number(wire);
	out->is_timed = ary_wire_number(wire) != 0;
	struct ary_wire first = *wire;
	out->is_update = (ary_wire_number(&first) & ~(uint64_t)(OF_MOVE | HAS_QUOTA)) ==
			 ARY_WRITE_UPDATE;
	return !first.is_bad && out->count > 0 &&
	       out->count <= (out->is_batch ? ARY_BATCH_WRITES_MAX : 1);
}

uint64_t ary_write_codec_decoded_bytes(uint64_t frame_bytes, uint64_t count)
{
	return frame_bytes + count * sizeof(struct ary_write);
}

enum ary_status ary_write_codec_read(struct ary_wire *wire, struct ary_decoded_write *out)
{
	struct ary_write_head head;

	if (!ary_write_codec_read_head(wire, &head))
		return ARY_INVALID;
	uint64_t count = head.count;
	*out = (struct ary_decoded_write){
		.writes = ary_try_alloc_zeroed((size_t)count * sizeof(*out->writes)),
		.count = count,
		.seqs = ary_try_alloc(wire->rest.size + 8),
		.upload = head.upload,
		.is_timed = head.is_timed,
	};
	if (out->writes == NULL || out->seqs == NULL) {
		ary_write_codec_release(out);
		return ARY_NO_MEMORY;
	}
	uint64_t *seqs = out->seqs;
	out->writes[0].is_batch = head.is_batch;
	for (size_t i = 0; i < count; i++) {
		read_one(wire, &seqs, out, &out->writes[i]);
		if (i + 1 < count)
			out->writes[i].batch_next = &out->writes[i + 1];
	}
	read_by(wire, out);
	if (out->writes[0].op == ARY_WRITE_MEMBERS)
		unflatten(out);
	if (out->writes[0].op == ARY_WRITE_UPDATE)
		read_update(wire, out);
	else
		read_optional(wire, out->writes);
	if (!wire->is_bad)
		return ARY_OK;
	ary_write_codec_release(out);
	return ARY_INVALID;
}

void ary_write_codec_release(struct ary_decoded_write *write)
{
	free(write->writes);
	free(write->seqs);
	ary_buf_release(&write->update.result);
	ary_placement_step_release(&write->step);
	*write = (struct ary_decoded_write){.count = 0};
}

/* ---- Results ---- */

/* Returns the 1-based position of the write that made the batch fail; 0: none did. */
static uint64_t failed_of(const struct ary_write *first)
{
	uint64_t number = 1;

	for (const struct ary_write *write = first; write != NULL; write = next_of(first, write)) {
		if (write == first->batch_failed)
			return number;
		number++;
	}
	return 0;
}

static bool put_timing(struct ary_buf *out, const struct ary_write_timing *timing)
{
	static const struct ary_write_timing none;

	if (timing == NULL)
		timing = &none;
	return ary_wire_put_number(out, timing->queue_ns) &&
	       ary_wire_put_number(out, timing->append_ns) &&
	       ary_wire_put_number(out, timing->sync_ns);
}

/* The result has COUNT writes. If FIRST has fewer, its last one is repeated.
 * Version 0.4.0 knows no MEMORY_FULL. So it is sent as NO_SPACE, and recognized by its text. */
static bool put_result(struct ary_buf *out, const struct ary_write *first, uint64_t count)
{
	enum ary_status status = first->status == ARY_MEMORY_FULL ? ARY_NO_SPACE : first->status;
	bool done = ary_wire_put_number(out, (uint64_t)status) &&
		    ary_wire_put_number(out, first->is_batch ? failed_of(first) : 0) &&
		    ary_wire_put_text(out, ary_bytes_of(first->error.text)) &&
		    put_timing(out, first->timing) && ary_wire_put_number(out, count);
	const struct ary_write *write = first;

	for (uint64_t i = 0; done && i < count; i++) {
		done = ary_wire_put_number(out, write->seq) &&
		       ary_wire_put_number(out, write->time_ms) &&
		       ary_wire_put_number(out, write->attributes.expires_ms) &&
		       ary_wire_put_number(out, write->replaced ? 1 : 0);
		if (write->batch_next != NULL)
			write = write->batch_next;
	}
	return done && (first->op != ARY_WRITE_UPDATE || put_update_result(out, first));
}

bool ary_write_codec_put_result(struct ary_buf *out, const struct ary_write *first)
{
	return put_result(out, first, ary_write_codec_count(first));
}

bool ary_write_codec_put_busy(struct ary_buf *out, const struct ary_write_head *head)
{
	struct ary_update update = {.refusal = ARY_UPDATE_NOT_REFUSED};
	struct ary_write write = {.op = head->is_update ? ARY_WRITE_UPDATE : ARY_WRITE_SET,
				  .update = &update};

	write.status =
		ary_fail(&write.error, ARY_BUSY,
			 "other requests use the leader's memory; nothing was stored, try again");
	return put_result(out, &write, head->count);
}

bool ary_write_codec_read_result(struct ary_wire *wire, struct ary_write *first)
{
	uint64_t status = ary_wire_number(wire);
	uint64_t failed = ary_wire_number(wire);
	struct ary_bytes text = ary_wire_text(wire);
	struct ary_write_timing timing = {.queue_ns = ary_wire_number(wire)};
	timing.append_ns = ary_wire_number(wire);
	timing.sync_ns = ary_wire_number(wire);
	uint64_t count = ary_wire_number(wire);
	uint64_t number = 1;

	if (wire->is_bad || status > ARY_OVER_QUOTA || count != ary_write_codec_count(first))
		return false;
	if (status == ARY_NO_SPACE &&
	    ary_bytes_start_with(text, ary_bytes_of(ary_status_text(ARY_MEMORY_FULL))))
		status = ARY_MEMORY_FULL;
	first->status = (enum ary_status)status;
	first->error = (struct ary_error){.status = first->status};
	size_t size = text.size < sizeof(first->error.text) ? text.size
							    : sizeof(first->error.text) - 1;
	memcpy(first->error.text, text.data, size);
	first->error.text[size] = '\0';
	if (first->timing != NULL)
		*first->timing = timing;
	first->batch_failed = NULL;
	first->durability = ARY_DURABILITY_ALWAYS;
	for (struct ary_write *write = first; write != NULL;
	     write = first->is_batch ? write->batch_next : NULL) {
		uint64_t seq = ary_wire_number(wire);
		uint64_t time_ms = ary_wire_number(wire);
		uint64_t expires_ms = ary_wire_number(wire);
		bool replaced = ary_wire_number(wire) != 0;

		write->seq = seq;
		write->replaced = replaced;
		write->time_ms = time_ms;
		/* A failed write may be retried, so it must keep the expiry that it asked for. For
		 * an update, the expiry is only a result. */
		if (first->status == ARY_OK || first->op == ARY_WRITE_UPDATE)
			write->attributes.expires_ms = expires_ms;
		if (number++ == failed)
			first->batch_failed = write;
	}
	return first->op == ARY_WRITE_UPDATE ? read_update_result(wire, first) : !wire->is_bad;
}
