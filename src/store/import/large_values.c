/* SPDX-License-Identifier: MIT */
/* Values that an intake stores in parts. Such a value comes either as Part lines and a Set that
 * names them, or as one long line. The lines of several values may be mixed, as in a log. */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/core/state.h"
#include "store/import/importer_private.h"

/* What an unfinished value takes of the budget, besides the bytes of one part. */
enum { VALUE_BYTES = 1024 };

/* Forgotten values are in no budget. With so many, the intake waits until it can close them. */
enum { FORGOTTEN_MAX = 256 };

static uint64_t value_bytes(const struct ary_intake *intake)
{
	const struct ary_store *store = intake->options.store;
	return VALUE_BYTES + (store != NULL ? ary_upload_part_bytes(store) : 0);
}

static struct ary_intake_value *find(struct ary_intake *intake, uint64_t number)
{
	/* There is mostly only one, or it is the last one. */
	for (size_t i = intake->value_count; i > 0; i--) {
		if (intake->values[i - 1].number == number)
			return &intake->values[i - 1];
	}
	return NULL;
}

static bool grow_values(struct ary_intake *intake)
{
	size_t capacity = 2 * intake->value_capacity + 4;
	struct ary_intake_value *values =
		ary_try_realloc(intake->values, capacity * sizeof(*values));
	if (values == NULL)
		return false;
	intake->values = values;
	intake->value_capacity = capacity;
	return true;
}

/* Begins a value whose first part has PART_BYTES. NULL: that failed, and ERR has the reason. */
static struct ary_intake_value *begin(struct ary_intake *intake, uint64_t number,
				      uint64_t part_bytes, struct ary_error *err)
{
	struct ary_intake_value value = {.number = number, .part_bytes = part_bytes};
	if (ary_intake_charge(intake, value_bytes(intake), err) != ARY_OK)
		return NULL;
	/* The array may hold forgotten values, which need no place of their own. */
	if (ary_intake_is_idle(intake))
		ary_intake_tidy_values(intake);
	if (intake->value_count < intake->value_capacity || grow_values(intake))
		value.sha2 = ary_sha2_create(ARY_SHA256_BYTES);
	if (value.sha2 == NULL ||
	    (intake->options.store != NULL &&
	     ary_upload_begin(intake->options.store, &value.upload, err) != ARY_OK)) {
		ary_sha2_destroy(value.sha2);
		ary_intake_give_back(intake, value_bytes(intake));
		(void)ary_fail(err, ARY_NO_MEMORY, "no memory for a value in parts");
		return NULL;
	}
	intake->values[intake->value_count] = value;
	return &intake->values[intake->value_count++];
}

/* Forgets VALUE. Its parts may still be in progress, so its upload is closed later. */
static void end(struct ary_intake *intake, struct ary_intake_value *value)
{
	ary_sha2_destroy(value->sha2);
	ary_buf_release(&value->rest);
	ary_intake_give_back(intake, value_bytes(intake));
	value->sha2 = NULL;
	value->number = 0;
	intake->forgotten_count++;
}

void ary_intake_tidy_values(struct ary_intake *intake)
{
	size_t kept = 0;
	for (size_t i = 0; i < intake->value_count; i++) {
		if (intake->values[i].number > 0)
			intake->values[kept++] = intake->values[i];
		else
			ary_upload_close(intake->values[i].upload);
	}
	intake->value_count = kept;
	intake->forgotten_count = 0;
}

void ary_intake_release_values(struct ary_intake *intake)
{
	for (size_t i = 0; i < intake->value_count; i++) {
		if (intake->values[i].number > 0)
			end(intake, &intake->values[i]);
	}
	ary_intake_tidy_values(intake);
	free(intake->values);
	intake->values = NULL;
	intake->value_capacity = 0;
}

/* ---- Storing a value in parts of this store ---- */

/* Submits the bytes that VALUE holds as a part. If it is shorter than the others, it is the last
 * one. */
static enum ary_status store_part(struct ary_intake *intake, struct ary_intake_value *value,
				  struct ary_error *err)
{
	struct ary_bytes bytes = ary_buf_view(&value->rest);
	const struct ary_write write = ary_upload_next(value->upload, &bytes);
	struct ary_intake_slot *slot = ary_intake_hold_value(intake, &write, &value->rest);
	if (slot == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a part of a value");
	ary_intake_submit(intake, slot);
	return ARY_OK;
}

/* Adds BYTES to the end of VALUE. */
static enum ary_status add(struct ary_intake *intake, struct ary_intake_value *value,
			   struct ary_bytes bytes, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	ary_sha2_add(value->sha2, bytes);
	value->size += bytes.size;
	if (intake->options.store == NULL)
		return ARY_OK;
	size_t part_bytes = (size_t)ary_upload_part_bytes(intake->options.store);
	while (status == ARY_OK && bytes.size > 0) {
		size_t size = (size_t)ary_min_u64(part_bytes - value->rest.size, bytes.size);
		if (!ary_buf_append(&value->rest, (struct ary_bytes){bytes.data, size}))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for a part of a value");
		bytes = ary_bytes_skip(bytes, size);
		if (value->rest.size == part_bytes)
			status = store_part(intake, value, err);
	}
	return status;
}

/* All of VALUE has come: checks it against SET, and prepares the write that names its parts. */
static enum ary_status finish(struct ary_intake *intake, struct ary_intake_value *value,
			      const struct ary_change *set, struct ary_intake_slot **set_out,
			      struct ary_error *err)
{
	uint8_t digest[ARY_SHA256_BYTES];
	struct ary_write write = ary_write_of(set);
	ary_sha2_digest(value->sha2, digest);
	enum ary_status status = ary_intake_check_sha256(set, digest, err);
	if (status != ARY_OK || intake->options.store == NULL)
		return status;
	if (value->rest.size > 0)
		status = store_part(intake, value, err);
	if (status != ARY_OK)
		return status;
	write.value = (struct ary_bytes){NULL, 0};
	write.upload = value->upload;
	struct ary_intake_slot *slot = ary_intake_hold(intake, &write);
	if (slot == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a write");
	slot->upload = value->upload;
	value->upload = NULL;
	*set_out = slot;
	return ARY_OK;
}

/* ---- Lines ---- */

static bool follows(const struct ary_intake_value *value, const struct ary_change *part)
{
	return part->part == value->parts && !value->is_ended &&
	       part->value.size <= value->part_bytes;
}

/* Takes a Part. If it does not continue its upload, it belongs to a value that was replaced.
 * Otherwise the Set that names it will be refused. */
static enum ary_status take_part(struct ary_intake *intake, const struct ary_change *part,
				 struct ary_error *err)
{
	struct ary_intake_value *value = find(intake, part->upload);
	if (part->value.size == 0)
		return ary_fail(err, ARY_CORRUPT, "a part without bytes");
	if (value != NULL && !follows(value, part)) {
		end(intake, value);
		value = NULL;
		if (intake->forgotten_count >= FORGOTTEN_MAX)
			intake->pending = ARY_INTAKE_NAME;
	}
	if (value == NULL && part->part > 0)
		return ARY_OK;
	if (value == NULL)
		value = begin(intake, part->upload, part->value.size, err);
	if (value == NULL)
		return err->status;
	value->parts++;
	value->is_ended = part->value.size < value->part_bytes;
	return add(intake, value, part->value, err);
}

/* Takes a Set that names parts. */
static enum ary_status name_parts(struct ary_intake *intake, const struct ary_change *set,
				  struct ary_intake_slot **set_out, struct ary_error *err)
{
	struct ary_intake_value *value = find(intake, set->large.upload);
	if (value == NULL || value->parts != set->large.count || value->size != set->large.size)
		return ary_fail(err, ARY_NOT_FOUND, "its parts have not all come before it");
	enum ary_status status = finish(intake, value, set, set_out, err);
	end(intake, value);
	return status;
}

/* Takes a Set whose line has a long value. */
static enum ary_status take_long(struct ary_intake *intake, const struct ary_change *set,
				 struct ary_intake_slot **set_out, struct ary_error *err)
{
	/* No line has this number. */
	struct ary_intake_value *value = begin(intake, UINT64_MAX, set->value.size, err);
	if (value == NULL)
		return err->status;
	enum ary_status status = add(intake, value, set->value, err);
	if (status == ARY_OK)
		status = finish(intake, value, set, set_out, err);
	end(intake, value);
	return status;
}

bool ary_intake_is_large(const struct ary_change *line)
{
	return line->op == ARY_CHANGE_PART || line->large.count > 0 ||
	       line->value.size > ARY_INTAKE_PLAIN_BYTES_MAX;
}

enum ary_status ary_intake_take_large(struct ary_intake *intake, const struct ary_change *line,
				      struct ary_intake_slot **set_out, struct ary_error *err)
{
	*set_out = NULL;
	if (line->op == ARY_CHANGE_PART)
		return take_part(intake, line, err);
	return line->large.count > 0 ? name_parts(intake, line, set_out, err)
				     : take_long(intake, line, set_out, err);
}

enum ary_status ary_intake_check_sha256(const struct ary_change *set,
					const uint8_t digest[ARY_SHA256_BYTES],
					struct ary_error *err)
{
	if (set->about.sha256.size == 0 ||
	    ary_bytes_equal(set->about.sha256, (struct ary_bytes){digest, ARY_SHA256_BYTES}))
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT, "field \"sha256\" is not that of the value");
}

/* ---- Sets whose parts are missing ---- */

/* What a key takes of the budget, besides its own bytes. */
enum { LACK_BYTES = 128 };

enum ary_status ary_intake_lack_add(struct ary_intake *intake, struct ary_bytes key, uint64_t line,
				    struct ary_error *err)
{
	const struct ary_store *store = intake->options.store;
	struct ary_hash_secret secret = {.bytes = {0}};
	const struct ary_entry entry = {.seq = line};
	struct ary_entry old;
	bool had;
	enum ary_status status = ary_intake_charge(intake, LACK_BYTES + key.size, err);
	/* A client that knew the secret could send keys that all collide. */
	if (status == ARY_OK && intake->lacking == NULL && store != NULL)
		status = ary_random(store->options.env, secret.bytes, sizeof(secret.bytes), err);
	if (status != ARY_OK)
		return status;
	if (intake->lacking == NULL)
		intake->lacking = ary_index_create(&secret);
	if (ary_index_put(intake->lacking, key, &entry, &had, &old) != ARY_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a key");
	return ARY_OK;
}

void ary_intake_lack_clear(struct ary_intake *intake, struct ary_bytes key)
{
	struct ary_entry old;
	if (intake->lacking != NULL)
		(void)ary_index_remove(intake->lacking, key, &old);
}

static bool note_first(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	uint64_t *first = context;
	(void)key;
	if (*first == 0 || entry->seq < *first)
		*first = entry->seq;
	return true;
}

uint64_t ary_intake_lack_first(const struct ary_intake *intake)
{
	const struct ary_key_range all = {.reverse = false};
	uint64_t first = 0;
	if (intake->lacking != NULL)
		ary_index_page(intake->lacking, &all, note_first, &first);
	return first;
}
