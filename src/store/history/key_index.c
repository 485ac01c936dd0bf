/* SPDX-License-Identifier: MIT */
#include "store/history/key_index.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/table.h"
#include "store/core/state.h"

/* The ASCII text "ary-keys", read as a big-endian number. */
static const uint64_t MAGIC = 0x6172792d6b657973;

/* The fingerprint that identifies an indexed file is a hash of at most this many bytes of a line.
 * These bytes include the line's seq and time. */
enum { FINGERPRINT_BYTES = 512 };

/* Radix sort of 64-bit numbers, in six passes of DIGIT_BITS bits each. For fewer than
 * RADIX_COUNT_MIN numbers, qsort is faster. */
enum { DIGIT_BITS = 11, DIGITS = 1 << DIGIT_BITS, RADIX_COUNT_MIN = 512 };

static const struct ary_hash_secret secret;

uint64_t ary_key_index_hash(struct ary_bytes key)
{
	return ary_hash(&secret, key);
}

static int compare(const void *a, const void *b)
{
	const uint64_t *one = a;
	const uint64_t *other = b;
	return *one < *other ? -1 : *one > *other;
}

/* Copies FROM to TO, stably sorted by the digit at bit SHIFT. */
static void sort_by_digit(const uint64_t *from, uint64_t *to, size_t count, unsigned shift)
{
	size_t positions[DIGITS] = {0};
	size_t position = 0;
	for (size_t i = 0; i < count; i++)
		positions[(from[i] >> shift) % DIGITS]++;
	for (size_t digit = 0; digit < DIGITS; digit++) {
		size_t digit_count = positions[digit];
		positions[digit] = position;
		position += digit_count;
	}
	for (size_t i = 0; i < count; i++)
		to[positions[(from[i] >> shift) % DIGITS]++] = from[i];
}

/* LSD radix sort, whose time does not depend on how many lines have the same key. qsort is only the
 * fallback: with it, sorting takes half of the time to index a block. */
static void sort_with_copy(uint64_t *numbers, size_t count)
{
	uint64_t *copy = count >= RADIX_COUNT_MIN ? ary_try_alloc(count * sizeof(*copy)) : NULL;
	if (copy == NULL) {
		if (count > 0)
			qsort(numbers, count, sizeof(*numbers), compare);
		return;
	}
	for (unsigned shift = 0; shift < 64; shift += 2 * DIGIT_BITS) {
		sort_by_digit(numbers, copy, count, shift);
		sort_by_digit(copy, numbers, count, shift + DIGIT_BITS);
	}
	free(copy);
}

/* Moves the NUMBERS that lack BIT to the front, and returns how many they are. */
static size_t partition(uint64_t *numbers, size_t count, uint64_t bit)
{
	size_t lower = 0;
	for (size_t i = 0; i < count; i++) {
		uint64_t number = numbers[i];
		numbers[i] = numbers[lower];
		numbers[lower] = number;
		lower += (number & bit) == 0;
	}
	return lower;
}

/* Binary MSD radix sort of NUMBERS, which are equal above BIT. It splits them in place until there
 * is memory for the copy of a part. Calls nest at most 65 deep. */
/* NOLINTNEXTLINE(misc-no-recursion): no deeper than that */
static void sort_from_bit(uint64_t *numbers, size_t count, uint64_t bit)
{
	if (count * sizeof(*numbers) <= ary_memory_cap(ARY_MEMORY_KEY_INDEX)) {
		sort_with_copy(numbers, count);
	} else if (bit != 0) {
		size_t lower = partition(numbers, count, bit);
		sort_from_bit(numbers, lower, bit >> 1);
		sort_from_bit(numbers + lower, count - lower, bit >> 1);
	}
}

void ary_key_index_sort(uint64_t *numbers, size_t count)
{
	sort_from_bit(numbers, count, UINT64_C(1) << 63);
}

/* ---- Headers ---- */

static uint64_t hash_header(const struct ary_key_index_header *header)
{
	return ary_hash(&secret, (struct ary_bytes){(const uint8_t *)header,
						    offsetof(struct ary_key_index_header, hash)});
}

void ary_key_index_header_sign(struct ary_key_index_header *header)
{
	header->magic = MAGIC;
	header->hash = hash_header(header);
}

static enum ary_status add_line(const struct ary_line_file *file, uint64_t offset, uint64_t *hash,
				struct ary_error *err)
{
	uint8_t bytes[FINGERPRINT_BYTES];
	size_t size;
	enum ary_status status =
		ary_file_read_at(file->file, offset, bytes, sizeof(bytes), &size, err);
	if (status != ARY_OK)
		return status;
	const uint8_t *newline = memchr(bytes, '\n', size);
	if (newline != NULL)
		size = (size_t)(newline - bytes);
	*hash = *hash * 3 + ary_hash(&secret, (struct ary_bytes){bytes, size});
	return ARY_OK;
}

enum ary_status ary_key_index_fingerprint(const struct ary_line_file *file, uint64_t last,
					  uint64_t *out, struct ary_error *err)
{
	uint64_t hash = 0;
	enum ary_status status = add_line(file, 0, &hash, err);
	if (status == ARY_OK)
		status = add_line(file, last, &hash, err);
	if (status == ARY_OK)
		*out = hash;
	return status;
}

/* Reads the header of one block's table, at OFFSET of the key index FILE. Returns false if there is
 * no valid header. */
static bool read_header(struct ary_file *file, uint64_t offset, struct ary_key_index_header *out)
{
	size_t size;
	return ary_file_read_at(file, offset, out, sizeof(*out), &size, NULL) == ARY_OK &&
	       size == sizeof(*out) && out->magic == MAGIC && out->hash == hash_header(out);
}

/* ---- Tables ---- */

uint64_t ary_key_index_block_end(const struct ary_store *store, const struct ary_line_file *file,
				 size_t number)
{
	return ary_min_u64((number + 1) * store->options.key_index_block_bytes, file->end);
}

/* Appends the block that HEADER describes to the blocks of KEY_INDEX. Returns false if out of
 * memory. */
static bool add_block(struct ary_key_index *key_index, const struct ary_key_index_header *header)
{
	struct ary_key_index_block *blocks =
		ary_try_realloc(key_index->blocks, (key_index->count + 1) * sizeof(*blocks));
	if (blocks == NULL)
		return false;
	key_index->blocks = blocks;
	blocks[key_index->count++] = (struct ary_key_index_block){key_index->bytes,
								  header->time_min, header->last,
								  header->is_ordered != 0};
	key_index->bytes += sizeof(*header) +
			    header->buckets[ARY_KEY_INDEX_BUCKETS - 1].end * sizeof(uint64_t);
	key_index->last = header->last;
	return true;
}

/* Reads the table headers of FILE's key index into KEY_INDEX. Ignores the tables for blocks beyond
 * the end of FILE. These exist if the segment has grown since FILE was opened, or if FILE is an
 * older copy. Returns false if the key index belongs to another file. */
static bool read_blocks(const struct ary_store *store, const struct ary_line_file *file,
			struct ary_key_index *key_index)
{
	struct ary_key_index_header header;
	uint64_t end = 0;
	uint64_t fingerprint = 0;
	uint64_t expected;
	while (end < file->end && read_header(key_index->file, key_index->bytes, &header)) {
		end = ary_key_index_block_end(store, file, key_index->count);
		if (header.end != end || !add_block(key_index, &header))
			break;
		fingerprint = header.fingerprint;
	}
	return key_index->count > 0 &&
	       ary_key_index_fingerprint(file, key_index->last, &expected, NULL) == ARY_OK &&
	       expected == fingerprint;
}

void ary_key_index_open(struct ary_store *store, const struct ary_line_file *file,
			struct ary_key_index *out)
{
	struct ary_key_index key_index = {.file = NULL};
	struct ary_dir *dir;
	char name[ARY_FILENAME_BYTES];
	ary_filename_key_index(file->name, name);
	if (file->end > 0 && ary_archive_dir(store, false, &dir, NULL) == ARY_OK &&
	    ary_file_open(dir, name, ARY_OPEN_READ, &key_index.file, NULL) == ARY_OK &&
	    !read_blocks(store, file, &key_index))
		ary_key_index_close(&key_index);
	*out = key_index;
}

void ary_key_index_close(struct ary_key_index *key_index)
{
	(void)ary_file_close(key_index->file, NULL);
	free(key_index->blocks);
	*key_index = (struct ary_key_index){.file = NULL};
}

void ary_key_index_drop(struct ary_store *store, const struct ary_line_file *file)
{
	struct ary_dir *dir;
	char name[ARY_FILENAME_BYTES];
	ary_filename_key_index(file->name, name);
	if (ary_archive_dir(store, false, &dir, NULL) == ARY_OK)
		(void)ary_dir_unlink_if_there(dir, name, NULL);
	store->callbacks.wake_compactor(store);
}

/* ---- Entries ---- */

/* Reads the entries of bucket NUMBER from the table of BLOCK, and verifies their checksum. */
static enum ary_status read_bucket(struct ary_file *file, const struct ary_key_index_block *block,
				   uint64_t number, struct ary_key_index_bucket *bucket,
				   struct ary_error *err)
{
	const struct ary_key_index_header *header = &bucket->header;
	uint64_t first = number > 0 ? header->buckets[number - 1].end : 0;
	size_t size = (header->buckets[number].end - first) * sizeof(uint64_t);
	uint64_t offset = block->offset + sizeof(*header) + first * sizeof(uint64_t);
	size_t got = 0;
	bucket->entries.size = 0;
	if (!ary_buf_reserve(&bucket->entries, size + 1))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the locations of a key");
	enum ary_status status =
		ary_file_read_at(file, offset, bucket->entries.data, size, &got, err);
	if (status != ARY_OK)
		return status;
	if (got < size || ary_crc32c(bucket->entries.data, size) != header->buckets[number].crc)
		return ary_fail(err, ARY_CORRUPT, "a key index is damaged");
	bucket->entries.size = size;
	return ARY_OK;
}

enum ary_status ary_key_index_find(const struct ary_key_index *key_index, size_t block,
				   uint64_t hash, struct ary_key_index_bucket *bucket,
				   struct ary_error *err)
{
	const struct ary_key_index_block *wanted = &key_index->blocks[block];
	uint64_t number = hash >> (64 - ARY_KEY_INDEX_BUCKET_BITS);
	if (bucket->block != wanted || bucket->number != number) {
		bool has_header = bucket->block == wanted;
		bucket->block = NULL;
		if (!has_header && !read_header(key_index->file, wanted->offset, &bucket->header))
			return ary_fail(err, ARY_CORRUPT, "a key index is damaged");
		enum ary_status status = read_bucket(key_index->file, wanted, number, bucket, err);
		if (status != ARY_OK)
			return status;
		bucket->block = wanted;
		bucket->number = number;
	}
	const uint64_t *entries = (const uint64_t *)(const void *)bucket->entries.data;
	size_t count = bucket->entries.size / sizeof(*entries);
	uint64_t entry = ary_key_index_entry(hash, 0);
	bucket->first = 0;
	while (bucket->first < count && entries[bucket->first] < entry)
		bucket->first++;
	bucket->end = bucket->first;
	while (bucket->end < count && ary_key_index_entry(entries[bucket->end], 0) == entry)
		bucket->end++;
	return ARY_OK;
}
