/* SPDX-License-Identifier: MIT */
#include "store/history/key_index.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/table.h"
#include "store/core/state.h"

/* "ary keys", as a number in the byte order of the machine. */
static const uint64_t MAGIC = 0x6172792d6b657973;

/* Only so much of a long line counts. It has more than the seq and the time. */
enum { FIT_BYTES = 512 };

/* Six digits cover a number. Fewer numbers than RADIX_COUNT_MIN are sorted faster by qsort. */
enum { DIGIT_BITS = 11, DIGITS = 1 << DIGIT_BITS, RADIX_COUNT_MIN = 512 };

static const struct ary_hash_secret secret;

uint64_t ary_past_hash(struct ary_bytes key)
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
	size_t places[DIGITS] = {0};
	size_t place = 0;
	for (size_t i = 0; i < count; i++)
		places[(from[i] >> shift) % DIGITS]++;
	for (size_t digit = 0; digit < DIGITS; digit++) {
		size_t digit_count = places[digit];
		places[digit] = place;
		place += digit_count;
	}
	for (size_t i = 0; i < count; i++)
		to[places[(from[i] >> shift) % DIGITS]++] = from[i];
}

/* LSD radix sort: its time does not depend on how many lines have the same key. With qsort alone,
 * sorting is half of the work for a table. */
void ary_past_sort(uint64_t *numbers, size_t count)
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

/* ---- Heads ---- */

static uint64_t hash_head(const struct ary_past_head *head)
{
	return ary_hash(&secret, (struct ary_bytes){(const uint8_t *)head,
						    offsetof(struct ary_past_head, hash)});
}

void ary_past_head_sign(struct ary_past_head *head)
{
	head->magic = MAGIC;
	head->hash = hash_head(head);
}

static enum ary_status add_line(const struct ary_line_file *file, uint64_t offset, uint64_t *hash,
				struct ary_error *err)
{
	uint8_t bytes[FIT_BYTES];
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

enum ary_status ary_past_head_fit(const struct ary_line_file *file, uint64_t last, uint64_t *out,
				  struct ary_error *err)
{
	uint64_t hash = 0;
	enum ary_status status = add_line(file, 0, &hash, err);
	if (status == ARY_OK)
		status = add_line(file, last, &hash, err);
	if (status == ARY_OK)
		*out = hash;
	return status;
}

/* Reads the head at PLACE. False: there is none. */
static bool read_head(struct ary_file *file, uint64_t place, struct ary_past_head *out)
{
	size_t size;
	return ary_file_read_at(file, place, out, sizeof(*out), &size, NULL) == ARY_OK &&
	       size == sizeof(*out) && out->magic == MAGIC && out->hash == hash_head(out);
}

/* ---- Tables ---- */

uint64_t ary_past_block_end(const struct ary_store *store, const struct ary_line_file *file,
			    size_t number)
{
	return ary_min_u64((number + 1) * store->options.past_block_bytes, file->end);
}

/* Adds the block that HEAD describes. */
static bool add_block(struct ary_past_table *table, const struct ary_past_head *head)
{
	struct ary_past_block *blocks =
		ary_try_realloc(table->blocks, (table->count + 1) * sizeof(*blocks));
	if (blocks == NULL)
		return false;
	table->blocks = blocks;
	blocks[table->count++] = (struct ary_past_block){table->bytes, head->time_min, head->last,
							 head->is_ordered != 0};
	table->bytes += sizeof(*head) + head->parts[ARY_PAST_PARTS - 1].end * sizeof(uint64_t);
	table->last = head->last;
	return true;
}

/* Reads the heads of the tables of FILE. The log may have grown since FILE was opened, or it is an
 * older copy; then the last ones do not count. False: they belong to another file. */
static bool read_blocks(const struct ary_store *store, const struct ary_line_file *file,
			struct ary_past_table *table)
{
	struct ary_past_head head;
	uint64_t end = 0;
	uint64_t fit = 0;
	uint64_t expected;
	while (end < file->end && read_head(table->file, table->bytes, &head)) {
		end = ary_past_block_end(store, file, table->count);
		if (head.end != end || !add_block(table, &head))
			break;
		fit = head.fit;
	}
	return table->count > 0 &&
	       ary_past_head_fit(file, table->last, &expected, NULL) == ARY_OK && expected == fit;
}

void ary_past_table_open(struct ary_store *store, const struct ary_line_file *file,
			 struct ary_past_table *out)
{
	struct ary_past_table table = {.file = NULL};
	struct ary_dir *dir;
	char name[ARY_NAME_BYTES];
	ary_name_keys(file->name, name);
	if (file->end > 0 && ary_history_dir(store, false, &dir, NULL) == ARY_OK &&
	    ary_file_open(dir, name, ARY_OPEN_READ, &table.file, NULL) == ARY_OK &&
	    !read_blocks(store, file, &table))
		ary_past_table_close(&table);
	*out = table;
}

void ary_past_table_close(struct ary_past_table *table)
{
	(void)ary_file_close(table->file, NULL);
	free(table->blocks);
	*table = (struct ary_past_table){.file = NULL};
}

void ary_past_table_drop(struct ary_store *store, const struct ary_line_file *file)
{
	struct ary_dir *dir;
	char name[ARY_NAME_BYTES];
	ary_name_keys(file->name, name);
	if (ary_history_dir(store, false, &dir, NULL) == ARY_OK)
		(void)ary_dir_unlink_if_there(dir, name, NULL);
	store->callbacks.wake_compactor(store);
}

/* ---- Entries ---- */

/* Reads the entries with the highest bits NUMBER from the table of BLOCK. */
static enum ary_status read_part(struct ary_file *file, const struct ary_past_block *block,
				 uint64_t number, struct ary_past_part *part, struct ary_error *err)
{
	const struct ary_past_head *head = &part->head;
	uint64_t first = number > 0 ? head->parts[number - 1].end : 0;
	size_t size = (head->parts[number].end - first) * sizeof(uint64_t);
	uint64_t offset = block->place + sizeof(*head) + first * sizeof(uint64_t);
	size_t got = 0;
	part->entries.size = 0;
	if (!ary_buf_reserve(&part->entries, size + 1))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the places of a key");
	enum ary_status status =
		ary_file_read_at(file, offset, part->entries.data, size, &got, err);
	if (status != ARY_OK)
		return status;
	if (got < size || ary_crc32c(part->entries.data, size) != head->parts[number].crc)
		return ary_fail(err, ARY_CORRUPT, "a table of keys is damaged");
	part->entries.size = size;
	return ARY_OK;
}

enum ary_status ary_past_table_find(const struct ary_past_table *table, size_t block, uint64_t hash,
				    struct ary_past_part *part, struct ary_error *err)
{
	const struct ary_past_block *wanted = &table->blocks[block];
	uint64_t number = hash >> (64 - ARY_PAST_PART_BITS);
	if (part->block != wanted || part->number != number) {
		bool has_head = part->block == wanted;
		part->block = NULL;
		if (!has_head && !read_head(table->file, wanted->place, &part->head))
			return ary_fail(err, ARY_CORRUPT, "a table of keys is damaged");
		enum ary_status status = read_part(table->file, wanted, number, part, err);
		if (status != ARY_OK)
			return status;
		part->block = wanted;
		part->number = number;
	}
	const uint64_t *entries = (const uint64_t *)(const void *)part->entries.data;
	size_t count = part->entries.size / sizeof(*entries);
	uint64_t entry = ary_past_entry(hash, 0);
	part->first = 0;
	while (part->first < count && entries[part->first] < entry)
		part->first++;
	part->end = part->first;
	while (part->end < count && ary_past_entry(entries[part->end], 0) == entry)
		part->end++;
	return ARY_OK;
}
