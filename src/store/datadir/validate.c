/* SPDX-License-Identifier: MIT */
#include "store/datadir/validate.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/number.h"
#include "log/durability.h"
#include "log/members.h"

uint64_t ary_validator_seq_first(const struct ary_record *record)
{
	return ary_record_version_is_replicated(record->version) ? record->seq + 1 : record->seq;
}

void ary_validator_begin(struct ary_validator *validator, uint64_t number)
{
	*validator = (struct ary_validator){
		.number = number,
		.base = number,
		.clean = validator->clean,
		.strict = validator->strict,
		.seq_last = validator->seq_last,
		.required_seq = validator->required_seq,
		.required_by = validator->required_by,
	};
}

enum ary_status ary_validator_fail(const struct ary_validator *validator,
				   const struct ary_scan_line *line, const char *what,
				   struct ary_error *err)
{
	return ary_fail(err, ARY_CORRUPT,
			"%" PRIu64 ".log: damaged at offset %" PRIu64 ", seq %" PRIu64 ": %s",
			validator->number, line->offset, line->record->seq, what);
}

static enum ary_status fail_unknown(const struct ary_validator *validator,
				    const struct ary_scan_line *line, struct ary_error *err)
{
	return ary_fail(err, ARY_UNSUPPORTED,
			"%" PRIu64 ".log: offset %" PRIu64 ", seq %" PRIu64
			": a command that only a later version understands",
			validator->number, line->offset, line->record->seq);
}

static void note_mode(struct ary_validator *validator, struct ary_bytes durability)
{
	validator->strict =
		ary_bytes_equal(durability,
				ary_bytes_of(ary_durability_name(ARY_DURABILITY_ALWAYS)));
}

/* Notes that the log must reach at least SEQ: the merge that made the current segment has dropped
 * values because of records up to that seq. */
static void require_seq(struct ary_validator *validator, uint64_t seq)
{
	if (seq <= validator->required_seq)
		return;
	validator->required_seq = seq;
	validator->required_by = validator->number;
}

/* Checks the first line of a segment, which states its number, kind and format version. */
static enum ary_status check_first_line(struct ary_validator *validator,
					const struct ary_scan_line *line, struct ary_error *err)
{
	const struct ary_record *record = line->record;

	if (record->op == ARY_OP_UNKNOWN)
		return fail_unknown(validator, line, err);
	bool merged = record->op == ARY_OP_BASE || record->op == ARY_OP_MERGE;
	if (record->op != ARY_OP_LOG && !merged)
		return ary_validator_fail(validator, line, "not the first line of a segment", err);
	if (record->version > ARY_FORMAT_VERSION_MAX)
		return ary_fail(err, ARY_UNSUPPORTED,
				"%" PRIu64 ".log: format version %" PRIu64
				" is later than this program's, %d",
				validator->number, record->version, ARY_FORMAT_VERSION_MAX);
	if (record->log != validator->number)
		return ary_validator_fail(validator, line, "this is another segment's first line",
					  err);
	if (record->op == ARY_OP_LOG)
		note_mode(validator, record->durability);
	else
		/* No crash can have lost lines of a merged segment: it gets its final name only
		 * after all its lines are synced, whatever the durability mode. */
		validator->strict = true;
	if (merged && record->base > record->log)
		return ary_validator_fail(validator, line, "a merge of segments that come after it",
					  err);
	validator->merged = merged;
	validator->base = merged ? record->base : record->log;
	validator->cleaned = record->cleaned;
	require_seq(validator, record->cleaned);
	validator->version = record->version;
	validator->seq_first = ary_validator_seq_first(record);
	return ARY_OK;
}

/* Whether whole lines are missing before LINE.
 * - In a merged segment seq gaps are normal. Only the line count in its Seal shows a loss.
 * - A replicated store skips seqs only by a Jump, which names the seq before it. Any other gap is a
 *   loss.
 * - A single node may skip seqs. There, lines are missing if LINE states more durable bytes than
 *   come before it. */
static bool has_gap(const struct ary_validator *validator, const struct ary_scan_line *line)
{
	const struct ary_record *record = line->record;
	if (validator->merged || record->op == ARY_OP_UNKNOWN)
		return false;
	if (!ary_record_version_is_replicated(validator->version))
		return record->has_durable && record->durable_bytes > line->offset;
	if (record->op == ARY_OP_JUMP)
		return record->prev != validator->seq_last;
	return record->seq > validator->seq_last + !ary_record_is_local(record->op);
}

/* Checks a line that only a replicated store may have. */
static enum ary_status check_raft_line(const struct ary_validator *validator,
				       const struct ary_scan_line *line, struct ary_error *err)
{
	struct ary_members members;

	if (!ary_record_version_is_replicated(validator->version))
		return ary_validator_fail(validator, line, "only a cluster has such a line", err);
	if (line->record->op != ARY_OP_MEMBERS)
		return ARY_OK;
	enum ary_status status = ary_members_read(line->record->members, &members, err);
	return status == ARY_CORRUPT
		       ? ary_validator_fail(validator, line, "it names no members", err)
		       : status;
}

/* Checks any line of a segment except the first. */
static enum ary_status check_later_line(struct ary_validator *validator,
					const struct ary_scan_line *line, struct ary_error *err)
{
	const struct ary_record *record = line->record;

	if (has_gap(validator, line))
		return ary_validator_fail(validator, line, "lines are missing before it", err);
	switch (record->op) {
	case ARY_OP_PART:
		break;
	case ARY_OP_TERM:
	case ARY_OP_MEMBERS:
	case ARY_OP_DROP:
	case ARY_OP_PLACEMENT:
	case ARY_OP_JUMP:
		return check_raft_line(validator, line, err);
	case ARY_OP_SET:
	case ARY_OP_RM:
	case ARY_OP_EXPIRE:
		if (record->key.size > ARY_INDEX_KEY_BYTES_MAX)
			return ary_validator_fail(validator, line, "the key is too long", err);
		break;
	case ARY_OP_SEAL:
		if (record->lines != validator->lines)
			return ary_validator_fail(validator, line,
						  "lines are missing before this Seal", err);
		validator->sealed = true;
		require_seq(validator, record->needs);
		break;
	case ARY_OP_MARK:
		validator->clean = record->clean;
		if (record->durability.size > 0)
			note_mode(validator, record->durability);
		break;
	case ARY_OP_LOG:
	case ARY_OP_BASE:
	case ARY_OP_MERGE:
		return ary_validator_fail(validator, line,
					  "a segment's first line stands in its middle", err);
	case ARY_OP_UNKNOWN:
		return fail_unknown(validator, line, err);
	}
	return ARY_OK;
}

enum ary_status ary_validator_check_line(struct ary_validator *validator,
					 const struct ary_scan_line *line, struct ary_error *err)
{
	if (validator->sealed)
		return ary_validator_fail(validator, line, "a line follows the Seal", err);
	validator->clean = false;
	enum ary_status status = validator->lines == 0 ? check_first_line(validator, line, err)
						       : check_later_line(validator, line, err);
	validator->lines++;
	validator->seq_last = line->record->seq;
	return status;
}

enum ary_status ary_validator_check_end(const struct ary_validator *validator,
					const struct ary_scan_report *scan, bool may_tear,
					struct ary_error *err)
{
	const char *what;

	/* A merged segment cannot be torn: it was complete and synced before its rename. */
	if (may_tear && !validator->merged)
		return ARY_OK;
	if (scan->torn)
		what = "a sealed segment may not end here";
	else if (!validator->sealed)
		what = "the Seal line is missing";
	else
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT,
			"%" PRIu64 ".log: damaged at offset %" PRIu64 ", after seq %" PRIu64 ": %s",
			validator->number, scan->end, scan->seq_last, what);
}

enum ary_status ary_validator_finish(const struct ary_validator *validator, struct ary_error *err)
{
	if (validator->required_seq <= validator->seq_last)
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT,
			"the last line of the log is seq %" PRIu64
			", and lines after it are gone: %" PRIu64
			".log took those up to seq %" PRIu64 " into account",
			validator->seq_last, validator->required_by, validator->required_seq);
}

/* ---- Large values ---- */

static enum ary_status fail_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the parts of values");
}

/* Makes room for one more element in ARRAY, which has COUNT elements of SIZE bytes. Returns the
 * array, or NULL if out of memory. */
static void *grow(void *array, size_t *capacity, size_t count, size_t size)
{
	if (count < *capacity)
		return array;
	size_t wanted = *capacity == 0 ? 16 : *capacity * 2;
	void *grown = ary_try_realloc(array, wanted * size);
	if (grown != NULL)
		*capacity = wanted;
	return grown;
}

/* Binary search: returns the index at which upload SEQ is in `uploads`, or would be inserted. */
static size_t find_position(const struct ary_validator_parts *parts, uint64_t seq)
{
	size_t low = 0;
	size_t high = parts->upload_count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (parts->uploads[middle].upload < seq)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Returns the upload whose first part has SEQ, and creates it if there is none. Returns NULL if out
 * of memory. */
static struct ary_validator_upload *upload_of(struct ary_validator_parts *parts, uint64_t seq)
{
	size_t position = find_position(parts, seq);
	if (position < parts->upload_count && parts->uploads[position].upload == seq)
		return &parts->uploads[position];
	struct ary_validator_upload *grown =
		grow(parts->uploads, &parts->upload_capacity, parts->upload_count, sizeof(*grown));
	if (grown == NULL)
		return NULL;
	parts->uploads = grown;
	memmove(grown + position + 1, grown + position,
		(parts->upload_count - position) * sizeof(*grown));
	parts->upload_count++;
	grown[position] = (struct ary_validator_upload){.upload = seq};
	return &grown[position];
}

/* Makes room in UPLOAD for part NUMBER; false: no memory. */
static bool reserve(struct ary_validator_upload *upload, uint64_t number)
{
	if (number < upload->capacity)
		return true;
	uint64_t capacity = upload->capacity * 2 > number ? upload->capacity * 2 : number + 4;
	uint32_t *sizes = ary_try_realloc(upload->sizes, (size_t)capacity * sizeof(*sizes));
	if (sizes == NULL)
		return false;
	memset(sizes + upload->capacity, 0, (size_t)(capacity - upload->capacity) * sizeof(*sizes));
	upload->sizes = sizes;
	upload->capacity = capacity;
	return true;
}

static enum ary_status note_part(struct ary_validator_parts *parts,
				 const struct ary_validator *validator,
				 const struct ary_scan_line *line, struct ary_error *err)
{
	const struct ary_record *record = line->record;
	size_t size = parts->with_values ? record->value.size : 1;
	struct ary_validator_upload *upload = upload_of(parts, record->upload);
	if (upload == NULL || !reserve(upload, record->part))
		return fail_memory(err);
	if (upload->is_complete)
		return ary_validator_fail(validator, line, "a part after the Set that names it",
					  err);
	if (upload->sizes[record->part] > 0)
		return ary_validator_fail(validator, line, "a Part line is repeated", err);
	if (size == 0)
		return ary_validator_fail(validator, line, "a Part line is empty", err);
	upload->sizes[record->part] = (uint32_t)size;
	if (upload->count <= record->part)
		upload->count = record->part + 1;
	return ARY_OK;
}

/* Compares the parts that were read for UPLOAD with LARGE, their description in the Set. Returns
 * the number of the first part that is missing or has the wrong size, or `large->count` if all
 * parts are right. */
static uint64_t first_missing(const struct ary_validator_parts *parts,
			      const struct ary_validator_upload *upload,
			      const struct ary_record_large *large)
{
	uint64_t part = 0;
	while (part < large->count && part < upload->count &&
	       upload->sizes[part] == (parts->with_values ? ary_record_part_bytes(large, part) : 1))
		part++;
	return part;
}

static enum ary_status add_suspect(struct ary_validator_parts *parts,
				   const struct ary_validator *validator,
				   const struct ary_scan_line *line, uint64_t part,
				   struct ary_error *err)
{
	struct ary_suspect *grown = grow(parts->suspects, &parts->suspect_capacity,
					 parts->suspect_count, sizeof(*grown));
	if (grown == NULL)
		return fail_memory(err);
	parts->suspects = grown;
	struct ary_suspect *suspect = &grown[parts->suspect_count];
	*suspect = (struct ary_suspect){
		.segment = validator->number,
		.offset = line->offset,
		.seq = line->record->seq,
		.part = part,
	};
	if (parts->keys == NULL)
		parts->keys = ary_index_create(&parts->secret);
	const struct ary_entry entry = {.seq = parts->suspect_count};
	struct ary_entry old;
	bool had;
	if (ary_index_put(parts->keys, line->record->key, &entry, &had, &old) != ARY_OK)
		return fail_memory(err);
	parts->suspect_count++;
	return ARY_OK;
}

/* Marks UPLOAD as complete, so that no more parts may follow. Call when a Set refers to UPLOAD. */
static void complete_upload(struct ary_validator_upload *upload)
{
	upload->is_complete = true;
	free(upload->sizes);
	upload->sizes = NULL;
	upload->capacity = 0;
}

static enum ary_status note_large(struct ary_validator_parts *parts,
				  const struct ary_validator *validator,
				  const struct ary_scan_line *line, struct ary_error *err)
{
	const struct ary_record_large *large = &line->record->large;
	struct ary_validator_upload *upload = upload_of(parts, large->upload);
	if (upload == NULL)
		return fail_memory(err);
	if (upload->is_complete)
		return ary_validator_fail(validator, line,
					  "the Set names the parts of another value", err);
	if (upload->count > large->count)
		return ary_validator_fail(validator, line,
					  "the value has more parts than its Set names", err);
	uint64_t part = first_missing(parts, upload, large);
	complete_upload(upload);
	return part == large->count ? ARY_OK : add_suspect(parts, validator, line, part, err);
}

/* Call when KEY is overwritten or removed. If the old value of KEY lacks parts (a "suspect"), that
 * no longer counts as damage. */
static void clear_suspect(struct ary_validator_parts *parts, struct ary_bytes key)
{
	struct ary_entry entry;
	if (!ary_index_remove(parts->keys, key, &entry))
		return;
	parts->suspects[entry.seq].cleared = true;
	parts->cleared_count++;
}

enum ary_status ary_validator_parts_check(struct ary_validator_parts *parts,
					  const struct ary_validator *validator,
					  const struct ary_scan_line *line, struct ary_error *err)
{
	const struct ary_record *record = line->record;
	if (record->op == ARY_OP_PART)
		return note_part(parts, validator, line, err);
	if (record->key.size > 0 && parts->cleared_count < parts->suspect_count)
		clear_suspect(parts, record->key);
	return record->large.count > 0 ? note_large(parts, validator, line, err) : ARY_OK;
}

enum ary_status ary_validator_parts_add(struct ary_validator_parts *parts, uint64_t upload,
					uint64_t number, struct ary_error *err)
{
	struct ary_validator_upload *known = upload_of(parts, upload);
	if (known == NULL || !reserve(known, number))
		return fail_memory(err);
	known->sizes[number] = 1;
	known->count = ary_max_u64(known->count, number + 1);
	return ARY_OK;
}

void ary_validator_parts_complete(struct ary_validator_parts *parts, uint64_t upload)
{
	complete_upload(&parts->uploads[find_position(parts, upload)]);
}

enum ary_status ary_validator_check_suspect(const struct ary_validator_parts *parts, size_t number,
					    struct ary_error *err)
{
	const struct ary_suspect *suspect = &parts->suspects[number];
	if (suspect->cleared)
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT,
			"%" PRIu64 ".log: damaged at offset %" PRIu64 ", seq %" PRIu64
			": the value lacks part %" PRIu64,
			suspect->segment, suspect->offset, suspect->seq, suspect->part);
}

void ary_validator_parts_release(struct ary_validator_parts *parts)
{
	for (size_t i = 0; i < parts->upload_count; i++)
		free(parts->uploads[i].sizes);
	ary_index_destroy(parts->keys);
	free(parts->uploads);
	free(parts->suspects);
	*parts = (struct ary_validator_parts){.upload_count = 0};
}
