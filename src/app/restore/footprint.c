/* SPDX-License-Identifier: MIT */
#include "app/restore/footprint.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "log/record.h"
#include "store/datadir/snapshot_file.h"

enum {
	TABLE_BYTES_MIN = 32 << 20,
	MEMORY_DIVISOR = 16,
	PROBES = 16,
	BY_BYTES = sizeof(",\"by\":\"\"") - 1,
	PART_OVERHEAD_BYTES = 192, /* a Part record without its value */
};

/* The most that a seq jump skips. */
static const uint64_t JUMP_MAX = 4 * ARY_SEQ_JUMP_MIN;

/* The sizes of one key's value. */
struct key {
	uint64_t hash;
	uint64_t bytes;	     /* 0: the key is removed */
	uint64_t bytes_max;  /* 0: the slot is free */
	uint64_t full_bytes; /* `bytes_max` in the full backup, which ends at the first Mark */
};

struct dry_run {
	const struct ary_restore_footprint_query *query;
	struct ary_hash_secret secret;
	struct key *keys; /* a hash table with linear probing */
	size_t capacity;
	bool is_in_increments;
	uint64_t seq_digits; /* in the target */
	/* Sums over all keys. */
	uint64_t live_bytes;
	uint64_t hint_bytes;
	uint64_t union_bytes;  /* of `bytes_max` */
	uint64_t growth_bytes; /* of `bytes` beyond `full_bytes` */
	/* The highest values of those sums. */
	uint64_t live_bytes_max;
	uint64_t growth_bytes_max;
	struct ary_restore_footprint footprint;
};

static uint64_t count_digits(uint64_t number)
{
	uint8_t digits[ARY_U64_DIGITS_MAX];

	return ary_format_u64(number, digits);
}

static uint64_t size_by(size_t name_bytes)
{
	return name_bytes > 0 ? BY_BYTES + name_bytes : 0;
}

/* Returns the size in the target of RECORD and its parts. The backup has RECORD in LINE_BYTES. */
static uint64_t size_in_target(const struct dry_run *run, const struct ary_record *record,
			       uint64_t line_bytes)
{
	uint64_t dropped = count_digits(record->seq) + size_by(record->by.size);
	uint64_t added = run->seq_digits + size_by(run->query->by_bytes);

	return ary_less_u64(line_bytes, dropped) + added + record->large.size / 3 * 4 +
	       record->large.count * PART_OVERHEAD_BYTES;
}

/* Returns the slot of NAME. A new key gets a free slot, or evicts another key. */
static struct key *find(struct dry_run *run, struct ary_bytes name)
{
	uint64_t hash = ary_hash(&run->secret, name);
	struct key *key = NULL;

	for (unsigned i = 0; i < PROBES && (key == NULL || key->bytes_max > 0); i++) {
		key = &run->keys[(hash + i) % run->capacity];
		if (key->hash == hash)
			return key;
	}
	*key = (struct key){.hash = hash};
	return key;
}

/* Gives the key NAME a value of BYTES. 0: removes the key. */
static void set_size(struct dry_run *run, struct ary_bytes name, uint64_t bytes)
{
	struct ary_restore_footprint *footprint = &run->footprint;
	uint64_t hint_bytes = sizeof(struct ary_snapshot_key) + sizeof(uint64_t) + name.size;
	struct key *key = find(run, name);

	if (key->bytes > 0)
		run->hint_bytes -= hint_bytes;
	if (bytes > 0) {
		run->hint_bytes += hint_bytes;
		footprint->overwritten_bytes =
			ary_max_u64(footprint->overwritten_bytes, key->bytes);
	}
	run->live_bytes = run->live_bytes - key->bytes + bytes;
	run->union_bytes += ary_less_u64(bytes, key->bytes_max);
	key->bytes_max = ary_max_u64(key->bytes_max, bytes);
	if (!run->is_in_increments)
		key->full_bytes = key->bytes_max;
	run->growth_bytes -= ary_less_u64(key->bytes, key->full_bytes);
	run->growth_bytes += ary_less_u64(bytes, key->full_bytes);
	key->bytes = bytes;
}

static void note_maxima(struct dry_run *run, uint64_t record_bytes)
{
	struct ary_restore_footprint *footprint = &run->footprint;
	uint64_t live_bytes = run->is_in_increments ? run->live_bytes : run->union_bytes;

	run->live_bytes_max = ary_max_u64(run->live_bytes_max, live_bytes);
	run->growth_bytes_max = ary_max_u64(run->growth_bytes_max, run->growth_bytes);
	footprint->hint_bytes = ary_max_u64(footprint->hint_bytes, run->hint_bytes);
	footprint->largest_bytes = ary_max_u64(footprint->largest_bytes, record_bytes);
}

/* The parts of a large value count at its Set. */
static enum ary_status apply(struct dry_run *run, struct ary_bytes line, struct ary_buf *scratch,
			     struct ary_error *err)
{
	struct ary_record record;
	struct ary_change mark;

	if (ary_change_read_mark(line, &mark)) {
		run->is_in_increments = true;
		return ARY_OK;
	}
	enum ary_status status = ary_record_decode_head(line, scratch, &record, err);
	/* The lines were validated. One that is no record has no value. */
	if (status != ARY_OK || record.key.size == 0)
		return status == ARY_NO_MEMORY ? status : ARY_OK;
	uint64_t bytes = size_in_target(run, &record, line.size);
	run->footprint.appended_bytes += bytes;
	set_size(run, record.key, record.op == ARY_OP_SET ? bytes : 0);
	note_maxima(run, bytes);
	return ARY_OK;
}

static enum ary_status apply_all(struct dry_run *run, struct ary_line_reader *reader,
				 struct ary_error *err)
{
	struct ary_buf scratch = {.size = 0};
	enum ary_status status = ARY_OK;
	struct ary_line line;

	for (uint64_t number = 1; status == ARY_OK; number++) {
		if (number == run->query->failed_line)
			run->footprint.applied_bytes = run->live_bytes;
		status = ary_line_reader_next(reader, &line, err);
		if (status != ARY_OK || line.kind == ARY_LINE_NONE)
			break;
		status = line.kind == ARY_LINE_WHOLE
				 ? apply(run, line.bytes, &scratch, err)
				 : ary_fail(err, ARY_IO, "%s has changed", reader->name);
	}
	ary_buf_release(&scratch);
	return status;
}

static enum ary_status create_table(struct dry_run *run, struct ary_error *err)
{
	uint64_t bytes_max = ary_max_u64(ary_memory_limit() / MEMORY_DIVISOR, TABLE_BYTES_MIN);

	run->capacity =
		(size_t)ary_min_u64(2 * run->query->sets + PROBES, bytes_max / sizeof(struct key));
	run->keys = ary_try_alloc_zeroed(run->capacity * sizeof(struct key));
	if (run->keys == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the sizes of the keys");
	return ary_random(ary_env_posix(), run->secret.bytes, sizeof(run->secret.bytes), err);
}

enum ary_status ary_restore_footprint_measure(const struct ary_restore_footprint_query *query,
					      struct ary_restore_footprint *out,
					      struct ary_error *err)
{
	const struct ary_import_slice *lines = query->lines;
	struct dry_run run = {.query = query, .seq_digits = count_digits(query->seq + JUMP_MAX)};
	struct ary_line_reader reader;
	enum ary_status status = ary_line_reader_open(&reader, lines->file, lines->path,
						      lines->offset, lines->offset + lines->size,
						      err);

	if (status != ARY_OK)
		return status;
	status = create_table(&run, err);
	if (status == ARY_OK)
		status = apply_all(&run, &reader, err);
	ary_line_reader_close(&reader);
	free(run.keys);
	if (status != ARY_OK)
		return status;
	*out = run.footprint;
	/* Until a repeated restore reaches a key, the key keeps its value from a later line. The
	 * first bound is tight if keys stay, and the second if they come and go. */
	out->live_bytes_max =
		ary_min_u64(run.union_bytes, run.live_bytes_max + run.growth_bytes_max);
	return ARY_OK;
}
