/* SPDX-License-Identifier: MIT */
#include "store/core/upload.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/number.h"
#include "store/core/state.h"

uint64_t ary_upload_part_bytes(const struct ary_store *store)
{
	return store->options.part_bytes;
}

enum ary_status ary_upload_begin(struct ary_store *store, struct ary_upload **out,
				 struct ary_error *err)
{
	struct ary_upload *upload = ary_parts_new(store, 0);
	if (upload == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for an upload");
	*out = upload;
	return ARY_OK;
}

void ary_upload_set_tag(struct ary_upload *upload, uint64_t tag)
{
	upload->tag = tag;
}

uint64_t ary_upload_tag(const struct ary_upload *upload)
{
	return upload->tag;
}

struct ary_write ary_upload_next(struct ary_upload *upload, struct ary_bytes *bytes)
{
	const uint64_t part_bytes = ary_upload_part_bytes(upload->store);
	struct ary_write part = {
		.op = ARY_WRITE_PART,
		.value = {bytes->data, (size_t)ary_min_u64(part_bytes, bytes->size)},
		.upload = upload,
		.part = upload->next_part++,
	};
	*bytes = ary_bytes_skip(*bytes, part.value.size);
	part.following_bytes = bytes->size;
	return part;
}

uint64_t ary_upload_following_space(const struct ary_store *store, const struct ary_write *part)
{
	uint64_t bytes = ary_min_u64(part->following_bytes, store->options.value_bytes_max);
	bool is_base64 = store->options.part_bytes > ARY_RECORD_TEXT_VALUE_BYTES_MAX;
	return is_base64 ? bytes / 3 * 4 : bytes;
}

void ary_upload_close(struct ary_upload *upload)
{
	if (upload == NULL)
		return;
	if (upload->store->callbacks.upload_closed != NULL)
		upload->store->callbacks.upload_closed(upload);
	ary_parts_unref(upload);
}

/* ---- The writes of an upload in a group ---- */

static enum ary_status check_part(const struct ary_store *store, const struct ary_write *write,
				  struct ary_error *err)
{
	const struct ary_upload_state *state = &write->upload->accepted;
	uint64_t size = state->size + write->value.size;
	if (state->is_complete)
		return ary_fail(err, ARY_INVALID, "nothing can follow the last part");
	if (write->part != state->count)
		return ary_fail(err, ARY_INVALID,
				"part %" PRIu64 " of a value comes after %" PRIu64 " parts",
				write->part, state->count);
	if (size > store->options.value_bytes_max)
		return ary_fail(err, ARY_TOO_LARGE, "the value has more than %" PRIu64 " bytes",
				store->options.value_bytes_max);
	if (state->count == ARY_RECORD_PARTS_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the value has more than %d parts",
				ARY_RECORD_PARTS_MAX);
	return ARY_OK;
}

enum ary_status ary_upload_check(const struct ary_store *store, const struct ary_write *write,
				 struct ary_error *err)
{
	const struct ary_upload_state *state = &write->upload->accepted;
	/* A new term has begun since the first part, so all nodes have abandoned the upload. That
	 * holds even if this node was elected again. */
	if (state->count > 0 && state->upload < atomic_load(&store->term_seq))
		return ary_fail(err, ARY_BUSY, "the leader has changed; send the value again");
	if (state->is_uncertain)
		return ary_fail(err, ARY_BUSY, "no quorum stored a part; send the value again");
	if (write->op == ARY_WRITE_PART)
		return check_part(store, write, err);
	if (state->has_set)
		return ary_fail(err, ARY_INVALID, "the upload is complete already");
	if (state->count == 0)
		return ary_fail(err, ARY_INVALID, "nothing was uploaded");
	return ARY_OK;
}

/* Returns the description of the upload in STATE, as its Set record stores it. */
static struct ary_record_large large_of(const struct ary_store *store,
					const struct ary_upload_state *state)
{
	return (struct ary_record_large){
		.upload = state->upload,
		.count = state->count,
		.part_bytes = store->options.part_bytes,
		.size = state->size,
	};
}

enum ary_status ary_upload_fill(const struct ary_store *store, const struct ary_write *write,
				uint64_t seq, struct ary_record *record)
{
	const struct ary_upload_state *state = &write->upload->accepted;
	if (write->op == ARY_WRITE_SET) {
		record->large = large_of(store, state);
		return ARY_OK;
	}
	record->value = write->value;
	record->part = state->count;
	record->upload = state->count == 0 ? seq : state->upload;
	return ary_parts_reserve(write->upload, state->count);
}

/* Updates STATE, the progress of an upload, for WRITE: a part or the final Set. SEQ is the seq of
 * WRITE's record. */
static void advance(const struct ary_store *store, const struct ary_write *write, uint64_t seq,
		    struct ary_upload_state *state)
{
	if (write->op == ARY_WRITE_SET) {
		state->has_set = true;
		state->is_complete = true;
		return;
	}
	if (state->count == 0)
		state->upload = seq;
	state->count++;
	state->size += write->value.size;
	state->is_complete = write->value.size < store->options.part_bytes;
}

void ary_upload_note_accepted(const struct ary_store *store, const struct ary_write *write,
			      uint64_t seq)
{
	advance(store, write, seq, &write->upload->accepted);
}

void ary_upload_roll_back(const struct ary_write *write)
{
	write->upload->accepted = write->upload->stored;
}

void ary_upload_note_stored(const struct ary_store *store, const struct ary_write *write,
			    uint64_t seq, const struct ary_location *location)
{
	struct ary_upload *upload = write->upload;
	const struct ary_upload_state *state = &upload->stored;
	advance(store, write, seq, &upload->stored);
	if (write->op == ARY_WRITE_SET) {
		const struct ary_record_large large = large_of(store, state);
		ary_parts_attach(upload, seq, write->key, &large);
	} else {
		ARY_CHECK(ary_parts_put(upload, state->upload, state->count - 1, location));
	}
}
