/* SPDX-License-Identifier: MIT */
#include "store/datadir/inventory.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "log/filename.h"
#include "log/record.h"

/* The first line of a segment is shorter than this. */
enum { FIRST_LINE_BYTES_MAX = 4096 };

/* The result of listing a directory. Both buffers are arrays of uint64_t segment numbers. */
struct listing {
	struct ary_buf segments;
	struct ary_buf temporary;
	size_t foreign_count;
	bool out_of_memory;
	bool skip_unreadable; /* an I/O error on a segment's first line does not fail the listing */
};

static bool note_name(void *context, const char *name)
{
	struct listing *listing = context;
	uint64_t number;
	enum ary_filename_kind kind = ary_filename_parse(name, &number);
	const struct ary_bytes bytes = {(const uint8_t *)&number, sizeof(number)};
	if (kind == ARY_FILENAME_CACHE)
		return true;
	if (kind == ARY_FILENAME_FOREIGN)
		listing->foreign_count++;
	else if (!ary_buf_append(kind == ARY_FILENAME_SEGMENT ? &listing->segments
							      : &listing->temporary,
				 bytes))
		listing->out_of_memory = true;
	return !listing->out_of_memory;
}

static int compare_numbers(const void *a, const void *b)
{
	uint64_t left = *(const uint64_t *)a;
	uint64_t right = *(const uint64_t *)b;
	return (left > right) - (left < right);
}

/* The fields of the first line of a segment. */
struct first_line {
	bool is_base;
	uint64_t version; /* the segment's format version */
	bool is_damaged;
	/* for a merged segment: the lowest segment number that it replaces; otherwise its own
	 * number */
	uint64_t base;
	struct ary_inventory_merge merge;
};

/* Decodes LINE, the first line of segment NUMBER. A damaged line is not an error here: the segment
 * counts as not merged, and the log reader reports the damage later. */
static enum ary_status decode_first_line(uint64_t number, struct ary_bytes line,
					 struct first_line *out, struct ary_error *err)
{
	struct ary_buf scratch = {0};
	struct ary_record record;
	enum ary_status status = ary_record_decode_head(line, &scratch, &record, err);
	*out = (struct first_line){.base = number, .is_damaged = true};
	if (status == ARY_OK && record.log == number && record.base <= number) {
		out->is_damaged = false;
		out->version = record.version;
		out->is_base = record.op == ARY_OP_BASE;
		if (out->is_base || record.op == ARY_OP_MERGE) {
			out->base = record.base;
			out->merge = (struct ary_inventory_merge){
				.crc_digits = ary_record_crc_digits(line),
				.cleaned = record.cleaned,
				.merges = record.merges,
				.others = record.others,
			};
		}
	}
	ary_buf_release(&scratch);
	return status == ARY_NO_MEMORY ? status : ARY_OK;
}

/* Reads the first line of segment NUMBER, and sets *BYTES_OUT to the size of the file. */
static enum ary_status inspect_segment(struct ary_dir *dir, uint64_t number, struct first_line *out,
				       uint64_t *bytes_out, struct ary_error *err)
{
	char name[ARY_FILENAME_BYTES];
	ary_filename_segment(number, name);
	struct ary_file *file;
	enum ary_status status = ary_file_open(dir, name, ARY_OPEN_READ, &file, err);
	if (status != ARY_OK)
		return status;
	uint8_t bytes[FIRST_LINE_BYTES_MAX];
	size_t size = 0;
	status = ary_file_size(file, bytes_out, err);
	if (status == ARY_OK)
		status = ary_file_read_at(file, 0, bytes, sizeof(bytes), &size, err);
	ary_file_close(file, NULL);
	/* A short read must fail. It could hide a Base record, which declares all lower segments
	 * obsolete. Those segments would then be treated as in use. */
	if (status == ARY_OK && size < sizeof(bytes) && size < *bytes_out)
		status = ary_fail(err, ARY_IO, "%s: became shorter while it was read", name);
	if (status != ARY_OK)
		return status;
	const uint8_t *newline = memchr(bytes, '\n', size);
	size_t line_bytes = newline == NULL ? 0 : (size_t)(newline - bytes) + 1;
	return decode_first_line(number, (struct ary_bytes){bytes, line_bytes}, out, err);
}

/* Walks the sorted segments of LISTING from the highest number downwards. Adds each to OUT as in
 * use or as obsolete, so both lists are in descending order. */
static enum ary_status walk_down(struct ary_dir *dir, const struct listing *listing,
				 struct ary_inventory *out, struct ary_error *err)
{
	const uint64_t *all = (const void *)listing->segments.data;
	size_t count = listing->segments.size / sizeof(*all);
	uint64_t bound = UINT64_MAX; /* segments from this number upwards are replaced by a merge */
	for (size_t i = count; i > 0; i--) {
		uint64_t number = all[i - 1];
		struct first_line first = {.base = number, .is_damaged = true};
		uint64_t bytes = 0;
		if (out->has_base || number >= bound) {
			out->obsolete[out->obsolete_count++] = number;
			continue;
		}
		enum ary_status status = inspect_segment(dir, number, &first, &bytes, err);
		if (status != ARY_OK && !(status == ARY_IO && listing->skip_unreadable))
			return status;
		out->segments[out->segment_count] = number;
		out->merges[out->segment_count] = first.merge;
		out->bases[out->segment_count++] = first.base;
		out->has_damaged = out->has_damaged || (first.is_damaged && i < count);
		out->bytes += bytes;
		out->last_empty = out->last_empty || (i == count && i > 1 && bytes == 0);
		out->has_base = first.is_base;
		out->is_replicated = out->is_replicated ||
				     ary_record_version_is_replicated(first.version);
		out->is_sharded = out->is_sharded || ary_record_version_is_sharded(first.version);
		bound = first.base;
	}
	return ARY_OK;
}

/* Puts the segments in use into ascending order, by reversing their arrays in INVENTORY. walk_down
 * has filled these in descending order. */
static void reverse(struct ary_inventory *inventory)
{
	for (size_t i = 0; i < inventory->segment_count / 2; i++) {
		size_t j = inventory->segment_count - 1 - i;
		uint64_t number = inventory->segments[i];
		uint64_t base = inventory->bases[i];
		struct ary_inventory_merge merge = inventory->merges[i];
		inventory->segments[i] = inventory->segments[j];
		inventory->bases[i] = inventory->bases[j];
		inventory->merges[i] = inventory->merges[j];
		inventory->segments[j] = number;
		inventory->bases[j] = base;
		inventory->merges[j] = merge;
	}
}

static void sort(uint64_t *numbers, size_t count)
{
	if (count > 0)
		qsort(numbers, count, sizeof(*numbers), compare_numbers);
}

/* Divides the segments of LISTING into those in use and obsolete ones, and fills OUT. */
static enum ary_status classify(struct ary_dir *dir, struct listing *listing,
				struct ary_inventory *out, struct ary_error *err)
{
	uint64_t *all = (void *)listing->segments.data;
	size_t count = listing->segments.size / sizeof(*all);
	struct ary_inventory inventory = {
		.segments = ary_try_alloc(count * sizeof(*all)),
		.bases = ary_try_alloc(count * sizeof(*all)),
		.merges = ary_try_alloc(count * sizeof(*inventory.merges)),
		.obsolete = ary_try_alloc(count * sizeof(*all)),
		.foreign_count = listing->foreign_count,
	};
	enum ary_status status;
	sort(all, count);
	if (inventory.segments == NULL || inventory.bases == NULL || inventory.merges == NULL ||
	    inventory.obsolete == NULL)
		status = ary_fail(err, ARY_NO_MEMORY, "no memory to list the segments");
	else
		status = walk_down(dir, listing, &inventory, err);
	if (status != ARY_OK) {
		ary_inventory_release(&inventory);
		return status;
	}
	reverse(&inventory);
	sort(inventory.obsolete, inventory.obsolete_count);
	inventory.temporary = (void *)listing->temporary.data;
	inventory.temporary_count = listing->temporary.size / sizeof(*all);
	listing->temporary = (struct ary_buf){.size = 0};
	*out = inventory;
	return ARY_OK;
}

static enum ary_status load(struct ary_dir *dir, bool skip_unreadable, struct ary_inventory *out,
			    struct ary_error *err)
{
	struct listing listing = {.skip_unreadable = skip_unreadable};
	enum ary_status status = ary_dir_list(dir, note_name, &listing, err);
	if (status == ARY_OK && listing.out_of_memory)
		status = ary_fail(err, ARY_NO_MEMORY, "no memory to list the segments");
	if (status == ARY_OK)
		status = classify(dir, &listing, out, err);
	ary_buf_release(&listing.segments);
	ary_buf_release(&listing.temporary);
	return status;
}

enum ary_status ary_inventory_load_unchecked(struct ary_dir *dir, struct ary_inventory *out,
					     struct ary_error *err)
{
	return load(dir, false, out, err);
}

enum ary_status ary_inventory_load_lenient(struct ary_dir *dir, struct ary_inventory *out,
					   struct ary_error *err)
{
	return load(dir, true, out, err);
}

enum ary_status ary_inventory_check_gap(const struct ary_inventory *inventory, size_t i,
					struct ary_error *err)
{
	const uint64_t *segments = inventory->segments;
	uint64_t base = inventory->bases[i];
	if (i == 0 && !inventory->has_base && base != 0)
		return ary_fail(err, ARY_CORRUPT,
				"0.log is missing: the segments begin with %" PRIu64
				".log, which is not a merge of all those before it",
				segments[0]);
	if (i > 0 && base != segments[i - 1] + 1)
		return ary_fail(err, ARY_CORRUPT,
				"%" PRIu64 ".log is missing: %" PRIu64
				".log is not a merge that replaces it",
				segments[i - 1] + 1, segments[i]);
	return ARY_OK;
}

size_t ary_inventory_last_merge(const struct ary_inventory *inventory)
{
	size_t last = inventory->segment_count;
	for (size_t i = 0; i < inventory->segment_count; i++) {
		uint64_t merges = inventory->merges[i].merges;
		if (merges > 0 &&
		    (last == inventory->segment_count || merges > inventory->merges[last].merges))
			last = i;
	}
	return last;
}

uint32_t ary_inventory_crc_others(const struct ary_inventory *inventory, size_t i)
{
	uint32_t sum = 0;
	for (size_t j = 0; j < inventory->segment_count; j++) {
		uint64_t crc_digits = inventory->merges[j].crc_digits;
		if (crc_digits != 0 && j != i)
			sum = ary_crc32c_more(sum, &crc_digits, sizeof(crc_digits));
	}
	return sum;
}

enum ary_status ary_inventory_check_merges(const struct ary_inventory *inventory, size_t i,
					   struct ary_error *err)
{
	const struct ary_inventory_merge *last = &inventory->merges[i];
	bool is_known = !inventory->has_damaged;
	for (size_t j = 0; j < inventory->segment_count; j++) {
		const struct ary_inventory_merge *merge = &inventory->merges[j];
		/* `last` has a checksum over the other merged segments. That checksum cannot be
		 * verified if a segment is missing, since it may have been a merged one. */
		is_known = is_known && ary_inventory_check_gap(inventory, j, NULL) == ARY_OK;
		if (merge->crc_digits == 0 || j == i)
			continue;
		/* Earlier program versions do not number their merges (`merges` is 0). Such a merge
		 * may be newer than `last`, whose checksum then does not cover it. */
		if (merge->merges == 0 && (merge->cleaned == 0 || merge->cleaned >= last->cleaned))
			is_known = false;
	}
	if (!is_known || ary_inventory_crc_others(inventory, i) == last->others)
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT,
			"%" PRIu64
			".log: the other segments are older or newer, as if a compaction ran "
			"during a copy, so deleted keys could be back; copy them again from a "
			"stopped server or a file system snapshot, or save /changes",
			inventory->segments[i]);
}

enum ary_status ary_inventory_load(struct ary_dir *dir, struct ary_inventory *out,
				   struct ary_error *err)
{
	struct ary_inventory inventory;
	enum ary_status status = load(dir, false, &inventory, err);
	if (status != ARY_OK)
		return status;
	for (size_t i = 0; status == ARY_OK && i < inventory.segment_count; i++)
		status = ary_inventory_check_gap(&inventory, i, err);
	if (status == ARY_OK)
		*out = inventory;
	else
		ary_inventory_release(&inventory);
	return status;
}

void ary_inventory_release(struct ary_inventory *inventory)
{
	free(inventory->segments);
	free(inventory->bases);
	free(inventory->merges);
	free(inventory->obsolete);
	free(inventory->temporary);
}

enum ary_status ary_inventory_remove_unused(struct ary_dir *dir,
					    const struct ary_inventory *inventory,
					    struct ary_error *err)
{
	char name[ARY_FILENAME_BYTES];
	enum ary_status status = ARY_OK;
	for (size_t i = 0; status == ARY_OK && i < inventory->temporary_count; i++) {
		ary_filename_temporary(inventory->temporary[i], name);
		status = ary_dir_unlink(dir, name, err);
	}
	/* Unlink the obsolete segments in ascending order, so that a crash in between leaves no gap
	 * in the segment numbers. */
	for (size_t i = 0; status == ARY_OK && i < inventory->obsolete_count; i++) {
		ary_filename_segment(inventory->obsolete[i], name);
		status = ary_dir_unlink(dir, name, err);
	}
	return status;
}
