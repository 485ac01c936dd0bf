/* SPDX-License-Identifier: MIT */
#include "app/shards/split.h"

#include <stdlib.h>
#include <string.h>

#include "app/shards/fan_out.h"
#include "base/alloc.h"
#include "change/feed_line.h"

/* A Part line that waits for its Set. */
struct ary_split_part {
	uint64_t upload;
	uint64_t number; /* in the input */
	uint64_t offset; /* in `waiting` */
	size_t size;
};

/* ---- Spools ---- */

static struct ary_split_spool *spool_of(struct ary_split *split,
					const struct ary_shard_client *owner)
{
	return &split->spools[ary_fan_out_index(split->topology, owner)];
}

static enum ary_status open_spool(struct ary_split_spool *spool, struct ary_error *err)
{
	enum ary_status status = ary_temp_file_open(&spool->lines, err);

	if (status != ARY_OK)
		return status;
	status = ary_temp_file_open(&spool->numbers, err);
	spool->is_open = status == ARY_OK;
	if (status != ARY_OK)
		ary_temp_file_close(&spool->lines);
	return status;
}

static enum ary_status append(struct ary_split_spool *spool, struct ary_bytes line, uint64_t number,
			      struct ary_error *err)
{
	const struct ary_bytes raw = {(const uint8_t *)&number, sizeof(number)};
	enum ary_status status = spool->is_open ? ARY_OK : open_spool(spool, err);

	if (status == ARY_OK)
		status = ary_temp_file_append(&spool->lines, line, err);
	return status == ARY_OK ? ary_temp_file_append(&spool->numbers, raw, err) : status;
}

uint64_t ary_split_number(struct ary_split_spool *spool, uint64_t line)
{
	struct ary_buf raw = {.size = 0};
	struct ary_error err;
	uint64_t number = 0;

	if (line > 0 && line <= spool->numbers.size / sizeof(number) &&
	    ary_temp_file_read(&spool->numbers, (line - 1) * sizeof(number), sizeof(number), &raw,
			       &err) == ARY_OK)
		memcpy(&number, raw.data, sizeof(number));
	ary_buf_release(&raw);
	return number;
}

enum ary_status ary_split_clear(struct ary_split_spool *spool, struct ary_error *err)
{
	enum ary_status status;

	if (spool->lines.size == 0)
		return ARY_OK;
	spool->has_condition = spool->has_change = spool->has_reset = false;
	spool->seq = 0;
	status = ary_temp_file_truncate(&spool->lines, 0, err);
	return status == ARY_OK ? ary_temp_file_truncate(&spool->numbers, 0, err) : status;
}

void ary_split_release(struct ary_split *split)
{
	for (size_t i = 0; i <= split->topology->count; i++) {
		if (!split->spools[i].is_open)
			continue;
		ary_temp_file_close(&split->spools[i].lines);
		ary_temp_file_close(&split->spools[i].numbers);
	}
	if (split->part_capacity > 0)
		ary_temp_file_close(&split->waiting);
	free(split->parts);
	ary_prefixes_release(&split->mirrored);
}

/* ---- Large values ---- */

static enum ary_status grow_parts(struct ary_split *split, struct ary_error *err)
{
	size_t capacity = 2 * split->part_capacity + 16;
	struct ary_split_part *parts = ary_try_realloc(split->parts, capacity * sizeof(*parts));
	enum ary_status status = ARY_OK;

	if (parts == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a value in parts");
	split->parts = parts;
	if (split->part_capacity == 0)
		status = ary_temp_file_open(&split->waiting, err);
	if (status == ARY_OK)
		split->part_capacity = capacity;
	return status;
}

static enum ary_status hold_part(struct ary_split *split, const struct ary_change *part,
				 struct ary_bytes line, uint64_t number, struct ary_error *err)
{
	enum ary_status status = split->part_count < split->part_capacity ? ARY_OK
									  : grow_parts(split, err);

	if (status != ARY_OK)
		return status;
	split->parts[split->part_count++] =
		(struct ary_split_part){part->upload, number, split->waiting.size, line.size};
	return ary_temp_file_append(&split->waiting, line, err);
}

/* Moves the waiting parts of UPLOAD to SPOOL, and adds their number to *COUNT. */
static enum ary_status pass_parts(struct ary_split *split, uint64_t upload,
				  struct ary_split_spool *spool, uint64_t *count,
				  struct ary_error *err)
{
	struct ary_buf line = {.size = 0};
	enum ary_status status = ARY_OK;
	size_t kept = 0;

	for (size_t i = 0; i < split->part_count && status == ARY_OK; i++) {
		const struct ary_split_part part = split->parts[i];

		if (part.upload != upload) {
			split->parts[kept++] = part;
			continue;
		}
		++*count;
		line.size = 0;
		status = ary_temp_file_read(&split->waiting, part.offset, part.size, &line, err);
		if (status == ARY_OK)
			status = append(spool, ary_buf_view(&line), part.number, err);
	}
	ary_buf_release(&line);
	split->part_count = kept;
	return status == ARY_OK && kept == 0 && *count > 0
		       ? ary_temp_file_truncate(&split->waiting, 0, err)
		       : status;
}

/* ---- Lines ---- */

static enum ary_status refuse_feed(struct ary_error *err)
{
	return ary_fail(err, ARY_INVALID,
			"these are the changes of one shard, and would delete keys in another; "
			"restore them into an empty store, or import an export");
}

static enum ary_status add_change(struct ary_split *split, const struct ary_change *change,
				  struct ary_bytes line, uint64_t number, struct ary_error *err)
{
	struct ary_split_spool *spool =
		spool_of(split, ary_topology_owner(split->topology, change->key));
	enum ary_status status = ARY_OK;
	uint64_t parts = 0;

	/* A shard ignores the placement map of another store. */
	if (ary_bytes_equal(change->key, ary_bytes_of(ARY_PLACEMENT_KEY))) {
		if (ary_placement_is_map(change->key, change->value))
			split->is_of_shard = true;
		return ARY_OK;
	}
	if (change->op == ARY_CHANGE_RM && change->seq > 0) {
		split->has_removal = true;
		split->has_foreign_removal = split->has_foreign_removal || spool != split->spools;
	}
	/* A server accepts a lower seq only in another input, which an empty line begins. */
	if (change->seq > 0 && change->seq < spool->seq)
		status = append(spool, ary_bytes_of("\n"), number, err);
	if (change->seq > 0)
		spool->seq = change->seq;
	if (status == ARY_OK && change->large.count > 0)
		status = pass_parts(split, change->large.upload, spool, &parts, err);
	/* A Set that lacks parts changes nothing, and a later line replaces it. That line may be in
	 * another request, so the server would refuse the Set. */
	if (status != ARY_OK || (parts < change->large.count && !change->has_if_seq))
		return status;
	spool->has_change = true;
	spool->has_condition = spool->has_condition || change->has_if_seq;
	return append(spool, line, number, err);
}

struct reset {
	struct ary_split *split;
	uint64_t number;
	struct ary_error *err;
};

static bool reset_spool(void *context, struct ary_shard_client *owner, struct ary_bytes prefix)
{
	const struct reset *reset = context;
	struct ary_split_spool *spool = spool_of(reset->split, owner);
	struct ary_buf line = {.size = 0};
	enum ary_status status =
		ary_feed_line_reset(prefix, ary_wall_ms(ary_env_posix()), &line)
			? append(spool, ary_buf_view(&line), reset->number, reset->err)
			: ary_fail(reset->err, ARY_NO_MEMORY, "no memory for a Reset");

	ary_buf_release(&line);
	spool->has_reset = true;
	return status == ARY_OK;
}

static enum ary_status add_reset(struct ary_split *split, struct ary_bytes prefix, uint64_t number,
				 struct ary_error *err)
{
	struct reset reset = {split, number, err};

	if (!split->has_begun && !ary_prefixes_add(&split->mirrored, prefix))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a Reset");
	if (!ary_prefixes_contain(&split->mirrored, prefix))
		return ary_fail(err, ARY_INVALID,
				"this Reset comes after other changes, and may delete keys that "
				"are not from them; send the lines from here on by themselves");
	split->is_in_snapshot = true;
	return ary_fan_out_each_owner(split->topology, prefix, reset_spool, &reset) ? ARY_OK
										    : err->status;
}

/* Takes the Resets of one shard's snapshot back from all shards but the first. */
static enum ary_status confine_snapshot(struct ary_split *split, struct ary_error *err)
{
	enum ary_status status = split->spools[0].has_reset ? ARY_OK : refuse_feed(err);

	for (size_t i = 1; i <= split->topology->count && status == ARY_OK; i++)
		status = split->spools[i].has_change ? refuse_feed(err)
						     : ary_split_clear(&split->spools[i], err);
	return status;
}

/* Whether STORE is the store ID of a shard other than the first. */
static bool is_other_shard(const struct ary_split *split, uint64_t store)
{
	for (size_t i = 1; store != 0 && i < split->topology->count; i++)
		if (store == split->topology->shards[i]->store_id ||
		    store == split->topology->shards[i]->id)
			return true;
	return false;
}

static enum ary_status add_mark(struct ary_split *split, const struct ary_change *mark,
				struct ary_bytes line, uint64_t number, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	split->is_of_shard = split->is_of_shard || mark->elsewhere;
	if (split->is_of_shard &&
	    (split->has_foreign_removal ||
	     ((split->has_removal || split->is_in_snapshot) && is_other_shard(split, mark->store))))
		return refuse_feed(err);
	if (split->is_of_shard && split->is_in_snapshot)
		status = confine_snapshot(split, err);
	for (size_t i = 0; i <= split->topology->count && status == ARY_OK; i++) {
		struct ary_split_spool *spool = &split->spools[i];

		if (!spool->has_reset)
			continue;
		spool->has_reset = false;
		spool->seq = mark->seq;
		status = append(spool, line, number, err);
	}
	if (status == ARY_OK)
		split->is_in_snapshot = split->has_foreign_removal = split->has_removal = false;
	return status;
}

enum ary_status ary_split_add(struct ary_split *split, const struct ary_change *change,
			      struct ary_bytes line, uint64_t number, struct ary_error *err)
{
	enum ary_status status;

	if (change->op == ARY_CHANGE_NONE || change->op == ARY_CHANGE_CHECK)
		return ARY_OK;
	if (change->op == ARY_CHANGE_RESET)
		return add_reset(split, change->key, number, err);
	split->has_begun = true;
	if (change->op == ARY_CHANGE_PART)
		return hold_part(split, change, line, number, err);
	if (change->op == ARY_CHANGE_MARK)
		return add_mark(split, change, line, number, err);
	status = add_change(split, change, line, number, err);
	return status == ARY_OK && split->is_of_shard && split->has_foreign_removal
		       ? refuse_feed(err)
		       : status;
}

enum ary_status ary_split_end(const struct ary_split *split, struct ary_error *err)
{
	if (!split->has_foreign_removal)
		return ARY_OK;
	return ary_fail(
		err, ARY_INVALID,
		"these changes would delete keys in another shard, and end without the Mark "
		"that says whether those keys have only moved; add it, or drop each seq");
}
