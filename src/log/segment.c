/* SPDX-License-Identifier: MIT */
#include "log/segment.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "log/filename.h"
#include "log/record.h"

enum { REPAIR_CHUNK_BYTES = 1024 * 1024 };

struct ary_segment {
	/* Constant after construction. */
	struct ary_file pinned_file; /* first, so that it leads to the segment */
	struct ary_file *file;
	uint64_t number;
	uint32_t slot;

	atomic_uint refs;
	atomic_uint pins; /* all references together count as one more */
	atomic_bool is_revoked;
	/* Written by the appending thread, read by any. */
	_Atomic uint64_t bytes;
	_Atomic uint64_t durable_bytes;
	/* Used only by the appending thread. */
	uint64_t file_bytes; /* upper bound of the file's size, with preallocated newlines */
	bool uncertain;	     /* a failed fsync or truncation left the contents on disk unknown */
};

/* ---- The file of a pin ---- */

static enum ary_status read_pinned(struct ary_file *file, bool may_block, uint64_t offset,
				   struct ary_span out, size_t *read_out, struct ary_error *err)
{
	struct ary_segment *segment = ary_segment_try_ref((struct ary_segment *)file);

	if (segment == NULL)
		return ary_fail(err, ARY_BUSY,
				"writes have needed the disk space that this read held; try again");
	enum ary_status status = (may_block ? ary_file_read_at
					    : ary_file_read_cached)(segment->file, offset, out.data,
								    out.size, read_out, err);
	ary_segment_unref(segment);
	return status;
}

static enum ary_status pinned_read_at(struct ary_file *file, uint64_t offset, void *data,
				      size_t size, size_t *read_out, struct ary_error *err)
{
	return read_pinned(file, true, offset, (struct ary_span){data, size}, read_out, err);
}

static enum ary_status pinned_read_cached(struct ary_file *file, uint64_t offset, void *data,
					  size_t size, size_t *read_out, struct ary_error *err)
{
	return read_pinned(file, false, offset, (struct ary_span){data, size}, read_out, err);
}

static enum ary_status pinned_size(struct ary_file *file, uint64_t *out, struct ary_error *err)
{
	(void)err;
	*out = ary_segment_bytes((struct ary_segment *)file);
	return ARY_OK;
}

static const struct ary_env_ops pinned_ops = {
	.file_size = pinned_size,
	.file_read_at = pinned_read_at,
	.file_read_cached = pinned_read_cached,
};

static struct ary_env pinned_env = {&pinned_ops};

/* ---- Segments ---- */

static void create(struct ary_file *file, uint64_t number, uint32_t slot, struct ary_segment **out)
{
	struct ary_segment *segment = ARY_NEW(struct ary_segment);

	segment->file = file;
	segment->number = number;
	segment->slot = slot;
	segment->pinned_file.env = &pinned_env;
	atomic_init(&segment->refs, 1);
	atomic_init(&segment->pins, 1);
	atomic_init(&segment->bytes, 0);
	atomic_init(&segment->durable_bytes, 0);
	*out = segment;
}

enum ary_status ary_segment_create(struct ary_dir *dir, uint64_t number, bool temporary,
				   uint32_t slot, struct ary_segment **out, struct ary_error *err)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_file *file;

	if (temporary)
		ary_filename_temporary(number, name);
	else
		ary_filename_segment(number, name);
	enum ary_status status = ary_file_open(dir, name, ARY_OPEN_CREATE_NEW, &file, err);
	if (status != ARY_OK)
		return status;
	create(file, number, slot, out);
	return ARY_OK;
}

enum ary_status ary_segment_open(struct ary_dir *dir, uint64_t number, uint32_t slot,
				 struct ary_segment **out, struct ary_error *err)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_file *file;
	uint64_t bytes;

	ary_filename_segment(number, name);
	enum ary_status status = ary_file_open(dir, name, ARY_OPEN_READ, &file, err);
	if (status != ARY_OK)
		return status;
	status = ary_file_size(file, &bytes, err);
	if (status != ARY_OK) {
		(void)ary_file_close(file, NULL);
		return status;
	}
	create(file, number, slot, out);
	atomic_store(&(*out)->bytes, bytes);
	(*out)->file_bytes = bytes;
	return ARY_OK;
}

enum ary_status ary_segment_make_writable(struct ary_segment *segment, struct ary_dir *dir,
					  struct ary_error *err)
{
	char name[ARY_FILENAME_BYTES];
	struct ary_file *file;

	ary_filename_segment(segment->number, name);
	enum ary_status status = ary_file_open(dir, name, ARY_OPEN_WRITE, &file, err);
	if (status != ARY_OK)
		return status;
	(void)ary_file_close(segment->file, NULL);
	segment->file = file;
	return ARY_OK;
}

struct ary_segment *ary_segment_ref(struct ary_segment *segment)
{
	atomic_fetch_add_explicit(&segment->refs, 1, memory_order_relaxed);
	return segment;
}

void ary_segment_unref(struct ary_segment *segment)
{
	if (segment == NULL)
		return;
	unsigned before = atomic_fetch_sub_explicit(&segment->refs, 1, memory_order_acq_rel);
	ARY_CHECK(before > 0);
	if (before > 1)
		return;
	/* Ignore a failed close: everything that was promised as durable is already synced. */
	(void)ary_file_close(segment->file, NULL);
	ary_segment_unpin(segment);
}

struct ary_segment *ary_segment_pin(struct ary_segment *segment)
{
	atomic_fetch_add_explicit(&segment->pins, 1, memory_order_relaxed);
	return segment;
}

void ary_segment_unpin(struct ary_segment *segment)
{
	if (atomic_fetch_sub_explicit(&segment->pins, 1, memory_order_acq_rel) == 1)
		free(segment);
}

bool ary_segment_is_pinned(const struct ary_segment *segment)
{
	return atomic_load(&segment->pins) > 1;
}

struct ary_segment *ary_segment_try_ref(struct ary_segment *segment)
{
	unsigned refs = atomic_load(&segment->is_revoked) ? 0 : atomic_load(&segment->refs);

	while (refs > 0 && !atomic_compare_exchange_weak(&segment->refs, &refs, refs + 1))
		continue;
	return refs > 0 ? segment : NULL;
}

struct ary_file *ary_segment_pinned_file(struct ary_segment *segment)
{
	return &segment->pinned_file;
}

void ary_segment_revoke(struct ary_segment *segment)
{
	atomic_store(&segment->is_revoked, true);
}

bool ary_segment_is_revoked(const struct ary_segment *segment)
{
	return atomic_load(&segment->is_revoked);
}

bool ary_segment_has_other_refs(const struct ary_segment *segment)
{
	return atomic_load(&segment->refs) > 1;
}

uint64_t ary_segment_number(const struct ary_segment *segment)
{
	return segment->number;
}

uint32_t ary_segment_slot(const struct ary_segment *segment)
{
	return segment->slot;
}

uint64_t ary_segment_bytes(const struct ary_segment *segment)
{
	return atomic_load(&segment->bytes);
}

uint64_t ary_segment_durable_bytes(const struct ary_segment *segment)
{
	return atomic_load(&segment->durable_bytes);
}

struct ary_record ary_segment_seal(const struct ary_segment *merge, uint64_t lines,
				   uint64_t purged_seq)
{
	struct ary_record seal = {.op = ARY_OP_SEAL, .lines = lines, .purged_seq = purged_seq};

	seal.has_durable = seal.has_purged_seq = merge != NULL;
	if (seal.has_durable)
		seal.durable_bytes = ary_segment_durable_bytes(merge);
	return seal;
}

struct ary_file *ary_segment_file(struct ary_segment *segment)
{
	return segment->file;
}

static enum ary_status check_certain(const struct ary_segment *segment, struct ary_error *err)
{
	if (!segment->uncertain)
		return ARY_OK;
	return ary_fail(err, ARY_UNCERTAIN,
			"segment %" PRIu64 " takes no more writes: the outcome of one is unknown",
			segment->number);
}

/* Notes that the contents of SEGMENT on disk are unknown, because an fsync or a truncation failed.
 * Returns UNCERTAIN, with the text of CAUSE in ERR. */
static enum ary_status mark_uncertain(struct ary_segment *segment, const struct ary_error *cause,
				      struct ary_error *err)
{
	segment->uncertain = true;
	ary_fail(err, ARY_UNCERTAIN, "%s", cause->text);
	if (err != NULL)
		err->os_errno = cause->os_errno;
	return ARY_UNCERTAIN;
}

/* Overwrites the file from END on with newlines, which readers ignore. Writes only where other
 * bytes are. Sets *SIZE_OUT to the size of the file. */
static enum ary_status blank_from(struct ary_segment *segment, uint64_t end, uint64_t *size_out,
				  struct ary_error *err)
{
	uint8_t block[4096], newlines[sizeof(block)];
	size_t size = sizeof(block), written;
	enum ary_status status = ARY_OK;

	memset(newlines, '\n', sizeof(newlines));
	for (*size_out = end; status == ARY_OK && size > 0; *size_out += size) {
		status = ary_file_read_at(segment->file, *size_out, block, sizeof(block), &size,
					  err);
		if (status == ARY_OK && memcmp(block, newlines, size) != 0)
			status = ary_file_write_at(segment->file, *size_out, newlines, size,
						   &written, err);
	}
	return status;
}

/* Cuts the file off at END and fsyncs it. After OK, exactly [0, END) is on disk, and perhaps
 * newlines: at the end of a quota, btrfs refuses even a truncation. */
static enum ary_status truncate_and_sync(struct ary_segment *segment, uint64_t end,
					 struct ary_error *err)
{
	struct ary_error cause;
	uint64_t size = end;

	enum ary_status status = ary_file_truncate(segment->file, end, &cause);
	if (status == ARY_NO_SPACE)
		status = blank_from(segment, end, &size, &cause);
	if (status != ARY_OK || ary_file_sync(segment->file, &cause) != ARY_OK)
		return mark_uncertain(segment, &cause, err);
	atomic_store(&segment->bytes, end);
	atomic_store(&segment->durable_bytes, end);
	segment->file_bytes = size;
	return ARY_OK;
}

enum ary_status ary_segment_write(struct ary_segment *segment, struct ary_bytes bytes,
				  struct ary_error *err)
{
	uint64_t end = ary_segment_bytes(segment);
	size_t written;

	enum ary_status status = check_certain(segment, err);
	if (status != ARY_OK || bytes.size == 0)
		return status;
	status = ary_file_write_at(segment->file, end, bytes.data, bytes.size, &written, err);
	if (status != ARY_OK)
		return status;
	atomic_store(&segment->bytes, end + bytes.size);
	if (segment->file_bytes < end + bytes.size)
		segment->file_bytes = end + bytes.size;
	return ARY_OK;
}

enum ary_status ary_segment_roll_back(struct ary_segment *segment, enum ary_status status,
				      struct ary_error *err)
{
	if (segment->uncertain)
		return ARY_UNCERTAIN;
	enum ary_status cut_status = truncate_and_sync(segment, ary_segment_bytes(segment), err);
	return cut_status == ARY_OK ? status : cut_status;
}

enum ary_status ary_segment_append(struct ary_segment *segment, struct ary_bytes bytes,
				   struct ary_error *err)
{
	enum ary_status status = ary_segment_write(segment, bytes, err);

	return status == ARY_OK ? ARY_OK : ary_segment_roll_back(segment, status, err);
}

void ary_segment_preallocate(struct ary_segment *segment, size_t bytes)
{
	uint64_t end = ary_segment_bytes(segment);
	size_t written;

	if (segment->uncertain || segment->file_bytes > end || bytes == 0)
		return;
	uint8_t *newlines = ary_try_alloc(bytes);
	if (newlines == NULL)
		return;
	memset(newlines, '\n', bytes);
	/* Even a write that fails may make the file longer. */
	enum ary_status status =
		ary_file_write_at(segment->file, end, newlines, bytes, &written, NULL);
	(void)status;
	segment->file_bytes = end + bytes;
	free(newlines);
}

void ary_segment_trim(struct ary_segment *segment)
{
	uint64_t end = ary_segment_bytes(segment);

	if (!segment->uncertain && segment->file_bytes > end &&
	    ary_file_truncate(segment->file, end, NULL) == ARY_OK)
		segment->file_bytes = end;
	ary_file_trim(segment->file);
}

enum ary_status ary_segment_sync(struct ary_segment *segment, struct ary_error *err)
{
	struct ary_error cause;

	enum ary_status status = check_certain(segment, err);
	if (status != ARY_OK)
		return status;
	if (ary_file_sync(segment->file, &cause) != ARY_OK)
		return mark_uncertain(segment, &cause, err);
	atomic_store(&segment->durable_bytes, ary_segment_bytes(segment));
	return ARY_OK;
}

/* Reads exactly SIZE bytes. CORRUPT if the file ends before that. */
static enum ary_status read_exactly(struct ary_segment *segment, bool may_block, uint64_t offset,
				    void *data, size_t size, struct ary_error *err)
{
	size_t got = 0;

	enum ary_status status =
		may_block ? ary_file_read_at(segment->file, offset, data, size, &got, err)
			  : ary_file_read_cached(segment->file, offset, data, size, &got, err);
	if (status != ARY_OK || got == size)
		return status;
	return ary_fail(err, ARY_CORRUPT,
			"segment %" PRIu64 " ends at %" PRIu64 ", inside a line at %" PRIu64,
			segment->number, offset + got, offset);
}

/* Reads the bytes [FROM, END) of SEGMENT and writes them back unchanged, so that the next fsync
 * stores them again. CHUNK is the buffer. */
static enum ary_status write_back(struct ary_segment *segment, uint64_t from, uint64_t end,
				  uint8_t *chunk, struct ary_error *err)
{
	while (from < end) {
		uint64_t left = end - from;
		size_t size = left < REPAIR_CHUNK_BYTES ? (size_t)left : REPAIR_CHUNK_BYTES;
		size_t written;

		enum ary_status status = read_exactly(segment, true, from, chunk, size, err);
		if (status == ARY_OK)
			status = ary_file_write_at(segment->file, from, chunk, size, &written, err);
		if (status != ARY_OK)
			return status;
		from += size;
	}
	return ARY_OK;
}

enum ary_status ary_segment_repair(struct ary_segment *segment, uint64_t from, uint64_t end,
				   struct ary_error *err)
{
	ARY_CHECK(from <= end && end <= ary_segment_bytes(segment));
	enum ary_status status = check_certain(segment, err);
	if (status != ARY_OK)
		return status;
	if (from < end) {
		uint8_t *chunk = ary_try_alloc(REPAIR_CHUNK_BYTES);
		if (chunk == NULL)
			return ary_fail(err, ARY_NO_MEMORY, "no memory to repair a segment");
		status = write_back(segment, from, end, chunk, err);
		free(chunk);
	}
	return status == ARY_OK ? truncate_and_sync(segment, end, err) : status;
}

static enum ary_status read_line(struct ary_segment *segment, bool may_block, uint64_t offset,
				 uint32_t size, struct ary_buf *out, struct ary_error *err)
{
	out->size = 0;
	if (!ary_buf_reserve(out, size))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read a line of %" PRIu32 " bytes",
				size);
	enum ary_status status = read_exactly(segment, may_block, offset, out->data, size, err);
	/* ENOSPC from a read means a broken disk, not a full one, so report IO. */
	if (status == ARY_NO_SPACE)
		return ary_fail(err, ARY_IO, "cannot read segment %" PRIu64 ", offset %" PRIu64,
				segment->number, offset);
	if (status == ARY_OK)
		out->size = size;
	return status;
}

enum ary_status ary_segment_read_line(struct ary_segment *segment, uint64_t offset, uint32_t size,
				      struct ary_buf *out, struct ary_error *err)
{
	return read_line(segment, true, offset, size, out, err);
}

enum ary_status ary_segment_read_cached_line(struct ary_segment *segment, uint64_t offset,
					     uint32_t size, struct ary_buf *out,
					     struct ary_error *err)
{
	return read_line(segment, false, offset, size, out, err);
}
