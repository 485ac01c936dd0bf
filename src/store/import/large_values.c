/* SPDX-License-Identifier: MIT */
/* Imports large values, which are stored in parts. Such a value comes either as Part lines and a
 * Set that refers to them, or as one long line. The lines of several values may be interleaved, as
 * in a log. */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/core/state.h"
#include "store/import/importer_private.h"

/* Each large value that is being imported is charged this much to the memory budget, plus the size
 * of one part. */
enum { VALUE_BYTES = 1024 };

/* The upload of a discarded large value stays open while writes are in flight, and is charged to no
 * budget. Once there are this many such uploads, the importer waits for its writes, and then closes
 * them. */
enum { DISCARDED_MAX = 256 };

static uint64_t value_bytes(const struct ary_importer *importer)
{
	const struct ary_store *store = importer->options.store;
	return VALUE_BYTES + (store != NULL ? ary_upload_part_bytes(store) : 0);
}

static struct ary_importer_value *find(struct ary_importer *importer, uint64_t number)
{
	/* Searches backwards: the wanted value is mostly the last or the only one. */
	for (size_t i = importer->value_count; i > 0; i--) {
		if (importer->values[i - 1].number == number)
			return &importer->values[i - 1];
	}
	return NULL;
}

static bool grow_values(struct ary_importer *importer)
{
	size_t capacity = 2 * importer->value_capacity + 4;
	struct ary_importer_value *values =
		ary_try_realloc(importer->values, capacity * sizeof(*values));
	if (values == NULL)
		return false;
	importer->values = values;
	importer->value_capacity = capacity;
	return true;
}

/* Begins to collect the parts of the large value whose upload number in the input is NUMBER.
 * PART_BYTES is the size of its first part. Returns NULL on failure, with the reason in ERR. */
static struct ary_importer_value *begin(struct ary_importer *importer, uint64_t number,
					uint64_t part_bytes, struct ary_error *err)
{
	struct ary_importer_value value = {.number = number, .part_bytes = part_bytes};
	if (ary_importer_charge(importer, value_bytes(importer), err) != ARY_OK)
		return NULL;
	/* Frees the entries of discarded values first, so that the array need not grow. */
	if (ary_importer_is_idle(importer))
		ary_importer_close_discarded(importer);
	if (importer->value_count < importer->value_capacity || grow_values(importer))
		value.sha2 = ary_sha2_create(ARY_SHA256_BYTES);
	if (value.sha2 == NULL ||
	    (importer->options.store != NULL &&
	     ary_upload_begin(importer->options.store, &value.upload, err) != ARY_OK)) {
		ary_sha2_destroy(value.sha2);
		ary_importer_refund(importer, value_bytes(importer));
		(void)ary_fail(err, ARY_NO_MEMORY, "no memory for a value in parts");
		return NULL;
	}
	importer->values[importer->value_count] = value;
	return &importer->values[importer->value_count++];
}

/* Discards VALUE. Its parts may still be in flight, so its upload is closed later. */
static void discard(struct ary_importer *importer, struct ary_importer_value *value)
{
	ary_sha2_destroy(value->sha2);
	ary_buf_release(&value->rest);
	ary_importer_refund(importer, value_bytes(importer));
	value->sha2 = NULL;
	value->number = 0;
	importer->discarded_count++;
}

void ary_importer_close_discarded(struct ary_importer *importer)
{
	size_t count = 0;
	for (size_t i = 0; i < importer->value_count; i++) {
		if (importer->values[i].number > 0)
			importer->values[count++] = importer->values[i];
		else
			ary_upload_close(importer->values[i].upload);
	}
	importer->value_count = count;
	importer->discarded_count = 0;
}

void ary_importer_release_values(struct ary_importer *importer)
{
	for (size_t i = 0; i < importer->value_count; i++) {
		if (importer->values[i].number > 0)
			discard(importer, &importer->values[i]);
	}
	ary_importer_close_discarded(importer);
	free(importer->values);
	importer->values = NULL;
	importer->value_capacity = 0;
}

/* ---- Splitting a value into parts of this store's size ---- */

/* Submits the buffered bytes of VALUE as one part. Only the last part may be shorter than the
 * others. */
static enum ary_status store_part(struct ary_importer *importer, struct ary_importer_value *value,
				  struct ary_error *err)
{
	struct ary_bytes bytes = ary_buf_view(&value->rest);
	const struct ary_write write = ary_upload_next(value->upload, &bytes);
	struct ary_importer_slot *slot =
		ary_importer_slot_new_value(importer, &write, &value->rest);
	if (slot == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a part of a value");
	ary_importer_submit(importer, slot);
	return ARY_OK;
}

/* Appends BYTES to VALUE, and submits each part that becomes full. */
static enum ary_status add(struct ary_importer *importer, struct ary_importer_value *value,
			   struct ary_bytes bytes, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	ary_sha2_add(value->sha2, bytes);
	value->size += bytes.size;
	if (importer->options.store == NULL)
		return ARY_OK;
	size_t part_bytes = (size_t)ary_upload_part_bytes(importer->options.store);
	while (status == ARY_OK && bytes.size > 0) {
		size_t size = (size_t)ary_min_u64(part_bytes - value->rest.size, bytes.size);
		if (!ary_buf_append(&value->rest, (struct ary_bytes){bytes.data, size}))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for a part of a value");
		bytes = ary_bytes_skip(bytes, size);
		if (value->rest.size == part_bytes)
			status = store_part(importer, value, err);
	}
	return status;
}

/* Completes VALUE: checks its SHA-256 against SET, and prepares the write that refers to its
 * parts. */
static enum ary_status finish(struct ary_importer *importer, struct ary_importer_value *value,
			      const struct ary_change *set, struct ary_importer_slot **set_out,
			      struct ary_error *err)
{
	uint8_t digest[ARY_SHA256_BYTES];
	struct ary_write write = ary_write_of(set);
	ary_sha2_digest(value->sha2, digest);
	enum ary_status status = ary_importer_check_sha256(set, digest, err);
	if (status != ARY_OK || importer->options.store == NULL)
		return status;
	if (value->rest.size > 0)
		status = store_part(importer, value, err);
	if (status != ARY_OK)
		return status;
	write.value = (struct ary_bytes){NULL, 0};
	write.upload = value->upload;
	write.quota = importer->quota;
	struct ary_importer_slot *slot = ary_importer_slot_new(importer, &write);
	if (slot == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a write");
	slot->upload = value->upload;
	value->upload = NULL;
	*set_out = slot;
	return ARY_OK;
}

/* ---- Applying Part and Set lines ---- */

static bool is_next_part(const struct ary_importer_value *value, const struct ary_change *part)
{
	return part->part == value->parts && !value->has_last_part &&
	       part->value.size <= value->part_bytes;
}

/* Applies PART, a chunk of a large value. Ignores PART if it is not the next part of its upload.
 * That is safe: either the value was overwritten later, or its Set will be refused for the missing
 * parts. */
static enum ary_status apply_part(struct ary_importer *importer, const struct ary_change *part,
				  struct ary_error *err)
{
	struct ary_importer_value *value = find(importer, part->upload);
	if (part->value.size == 0)
		return ary_fail(err, ARY_CORRUPT, "a Part line is empty");
	if (value != NULL && !is_next_part(value, part)) {
		discard(importer, value);
		value = NULL;
		if (importer->discarded_count >= DISCARDED_MAX)
			importer->pending = ARY_IMPORTER_SUBMIT_SET;
	}
	if (value == NULL && part->part > 0)
		return ARY_OK;
	if (value == NULL)
		value = begin(importer, part->upload, part->value.size, err);
	if (value == NULL)
		return err->status;
	value->parts++;
	value->has_last_part = part->value.size < value->part_bytes;
	return add(importer, value, part->value, err);
}

/* Applies a Set that refers to earlier Part lines. */
static enum ary_status apply_parts_set(struct ary_importer *importer, const struct ary_change *set,
				       struct ary_importer_slot **set_out, struct ary_error *err)
{
	struct ary_importer_value *value = find(importer, set->large.upload);
	if (value == NULL || value->parts != set->large.count || value->size != set->large.size)
		return ary_fail(err, ARY_NOT_FOUND, "the Set precedes some of its Part lines");
	importer->loose_bytes -= value->size;
	enum ary_status status = finish(importer, value, set, set_out, err);
	discard(importer, value);
	return status;
}

/* Applies SET, whose whole large value is in this one input line. Splits the value into parts. */
static enum ary_status apply_long_set(struct ary_importer *importer, const struct ary_change *set,
				      struct ary_importer_slot **set_out, struct ary_error *err)
{
	/* UINT64_MAX is a placeholder for the upload number: no upload in the input has it. */
	struct ary_importer_value *value = begin(importer, UINT64_MAX, set->value.size, err);
	if (value == NULL)
		return err->status;
	enum ary_status status = add(importer, value, set->value, err);
	if (status == ARY_OK)
		status = finish(importer, value, set, set_out, err);
	discard(importer, value);
	return status;
}

bool ary_importer_is_large(const struct ary_change *line)
{
	return line->op == ARY_CHANGE_PART || line->large.count > 0 ||
	       line->value.size > ARY_IMPORTER_PLAIN_BYTES_MAX;
}

enum ary_status ary_importer_apply_large(struct ary_importer *importer,
					 const struct ary_change *line,
					 struct ary_importer_slot **set_out, struct ary_error *err)
{
	*set_out = NULL;
	if (line->op == ARY_CHANGE_PART)
		return apply_part(importer, line, err);
	return line->large.count > 0 ? apply_parts_set(importer, line, set_out, err)
				     : apply_long_set(importer, line, set_out, err);
}

enum ary_status ary_importer_check_sha256(const struct ary_change *set,
					  const uint8_t digest[ARY_SHA256_BYTES],
					  struct ary_error *err)
{
	if (set->attributes.sha256.size == 0 ||
	    ary_bytes_equal(set->attributes.sha256, (struct ary_bytes){digest, ARY_SHA256_BYTES}))
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT, "field \"sha256\" is not that of the value");
}

/* ---- Sets whose parts are missing ---- */

/* The bytes that are charged to the budget for each key whose Set lacks parts
 * (`importer->incomplete`), in addition to the key's own size. */
enum { INCOMPLETE_KEY_BYTES = 128 };

enum ary_status ary_importer_incomplete_add(struct ary_importer *importer, struct ary_bytes key,
					    uint64_t line, struct ary_error *err)
{
	const struct ary_store *store = importer->options.store;
	struct ary_hash_secret secret = {.bytes = {0}};
	const struct ary_entry entry = {.seq = line};
	struct ary_entry old;
	bool had;
	enum ary_status status =
		ary_importer_charge(importer, INCOMPLETE_KEY_BYTES + key.size, err);
	/* A random hash secret prevents hash flooding: a client cannot send keys that all
	 * collide. */
	if (status == ARY_OK && importer->incomplete == NULL && store != NULL)
		status = ary_random(store->options.env, secret.bytes, sizeof(secret.bytes), err);
	if (status != ARY_OK)
		return status;
	if (importer->incomplete == NULL)
		importer->incomplete = ary_index_create(&secret);
	if (ary_index_put(importer->incomplete, key, &entry, &had, &old) != ARY_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a key");
	return ARY_OK;
}

void ary_importer_incomplete_clear(struct ary_importer *importer, struct ary_bytes key)
{
	struct ary_entry old;
	if (importer->incomplete != NULL)
		(void)ary_index_remove(importer->incomplete, key, &old);
}

static bool note_first(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	uint64_t *first = context;
	(void)key;
	if (*first == 0 || entry->seq < *first)
		*first = entry->seq;
	return true;
}

uint64_t ary_importer_incomplete_first(const struct ary_importer *importer)
{
	const struct ary_key_range all = {.reverse = false};
	uint64_t first = 0;
	if (importer->incomplete != NULL)
		ary_index_scan(importer->incomplete, &all, note_first, &first);
	return first;
}
