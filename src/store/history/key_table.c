/* SPDX-License-Identifier: MIT */
#include "store/history/key_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "base/number.h"

/* ---- Offsets ---- */

/* False: out of memory. */
static bool add_offset(struct ary_offsets *offsets, uint32_t offset)
{
	if (offsets->count == offsets->capacity) {
		size_t capacity = offsets->capacity > 0 ? 2 * offsets->capacity : 16;
		uint32_t *items = ary_try_realloc(offsets->items, capacity * sizeof(*items));
		if (items == NULL)
			return false;
		offsets->items = items;
		offsets->capacity = capacity;
	}
	offsets->items[offsets->count++] = offset;
	return true;
}

/* LSD radix sort in two passes. For fewer than RADIX_COUNT_MIN offsets, qsort is faster. */
enum {
	DIGIT_BITS = ARY_KEY_TABLE_OFFSET_BITS / 2,
	DIGITS = 1 << DIGIT_BITS,
	RADIX_COUNT_MIN = 512
};

static int compare_offsets(const void *a, const void *b)
{
	const uint32_t *one = a;
	const uint32_t *other = b;
	return *one < *other ? -1 : *one > *other;
}

/* Copies FROM to TO, stably sorted by the digit at bit SHIFT. */
static void sort_by_digit(const uint32_t *from, uint32_t *to, size_t count, unsigned shift)
{
	uint32_t positions[DIGITS] = {0};
	uint32_t position = 0;
	for (size_t i = 0; i < count; i++)
		positions[(from[i] >> shift) % DIGITS]++;
	for (size_t digit = 0; digit < DIGITS; digit++) {
		uint32_t digit_count = positions[digit];
		positions[digit] = position;
		position += digit_count;
	}
	for (size_t i = 0; i < count; i++)
		to[positions[(from[i] >> shift) % DIGITS]++] = from[i];
}

void ary_offsets_sort(struct ary_offsets *offsets)
{
	uint32_t *items = offsets->items;
	size_t count = offsets->count;
	if (count < 2)
		return;
	uint32_t *copy = count >= RADIX_COUNT_MIN ? ary_try_alloc(count * sizeof(*copy)) : NULL;
	if (copy != NULL) {
		sort_by_digit(items, copy, count, 0);
		sort_by_digit(copy, items, count, DIGIT_BITS);
	} else {
		qsort(items, count, sizeof(*items), compare_offsets);
	}
	free(copy);
	offsets->count = 1;
	for (size_t i = 1; i < count; i++) {
		if (items[i] != items[offsets->count - 1])
			items[offsets->count++] = items[i];
	}
}

void ary_offsets_release(struct ary_offsets *offsets)
{
	free(offsets->items);
	*offsets = (struct ary_offsets){.count = 0};
}

/* ---- Opening ---- */

struct page {
	uint64_t offset; /* in the file */
	struct ary_key_table_row row;
	struct ary_bytes fence; /* borrowed from the directory */
};

/* A place in a run: before the entry at the byte `at` of a page. */
struct cursor {
	size_t page;
	size_t at;
	size_t stub_bytes;
	uint8_t stub[ARY_KEY_TABLE_STUB_BYTES_MAX]; /* of the entry at that place, or before it */
};

struct run {
	size_t end;	    /* the number of the page after the run's last */
	struct cursor next; /* all keys before it sort before the text of the last look-up */
	const struct page *loaded;
	struct ary_buf bytes; /* of `loaded` */
};

struct ary_key_table {
	struct ary_file *file;
	struct ary_buf directory;
	struct ary_buf pages; /* struct page */
	struct run *runs;
	size_t run_count;
};

static enum ary_status refuse_damaged(struct ary_error *err)
{
	return ary_fail(err, ARY_CORRUPT, "a key index is damaged");
}

static enum ary_status refuse_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the locations of keys");
}

/* Replaces OUT by the SIZE bytes at OFFSET of FILE, whose checksum must be CRC. */
static enum ary_status read_checked(struct ary_file *file, uint64_t offset, size_t size,
				    uint32_t crc, struct ary_buf *out, struct ary_error *err)
{
	out->size = 0;
	if (!ary_buf_reserve(out, size + 1))
		return refuse_memory(err);
	enum ary_status status = ary_file_read_at(file, offset, out->data, size, &out->size, err);
	if (status == ARY_OK && (out->size < size || ary_crc32c(out->data, size) != crc))
		return refuse_damaged(err);
	return status;
}

static const struct page *page_at(const struct ary_key_table *table, size_t number)
{
	return (const struct page *)(const void *)table->pages.data + number;
}

/* Lists the pages, of which the first is at OFFSET, and counts the runs. */
static enum ary_status parse_directory(struct ary_key_table *table, uint64_t offset,
				       struct ary_error *err)
{
	struct ary_bytes rest = ary_buf_view(&table->directory);
	while (rest.size > 0) {
		struct page page = {.offset = offset};
		if (rest.size < sizeof(page.row))
			return refuse_damaged(err);
		memcpy(&page.row, rest.data, sizeof(page.row));
		rest = ary_bytes_skip(rest, sizeof(page.row));
		table->run_count += page.row.begins_run != 0;
		if (table->run_count == 0 ||
		    page.row.fence_bytes > ary_min_u64(rest.size, ARY_KEY_TABLE_STUB_BYTES_MAX))
			return refuse_damaged(err);
		page.fence = (struct ary_bytes){rest.data, page.row.fence_bytes};
		rest = ary_bytes_skip(rest, page.fence.size);
		offset += page.row.bytes;
		if (!ary_buf_append(&table->pages,
				    (struct ary_bytes){(const uint8_t *)&page, sizeof(page)}))
			return refuse_memory(err);
	}
	return ARY_OK;
}

static void move_to_page(const struct ary_key_table *table, struct cursor *cursor, size_t number)
{
	struct ary_bytes fence = page_at(table, number)->fence;
	cursor->page = number;
	cursor->at = 0;
	cursor->stub_bytes = fence.size;
	memcpy(cursor->stub, fence.data, fence.size);
}

static enum ary_status list_runs(struct ary_key_table *table, struct ary_error *err)
{
	size_t count = 0;
	table->runs = ary_try_alloc_zeroed((table->run_count + 1) * sizeof(*table->runs));
	if (table->runs == NULL)
		return refuse_memory(err);
	for (size_t i = 0; i < table->pages.size / sizeof(struct page); i++) {
		if (page_at(table, i)->row.begins_run != 0)
			move_to_page(table, &table->runs[count++].next, i);
		table->runs[count - 1].end = i + 1;
	}
	return ARY_OK;
}

enum ary_status ary_key_table_open(struct ary_file *file, uint64_t offset,
				   const struct ary_key_table_layout *layout,
				   struct ary_key_table **out, struct ary_error *err)
{
	struct ary_key_table *table = ary_try_alloc_zeroed(sizeof(*table));
	if (table == NULL)
		return refuse_memory(err);
	table->file = file;
	enum ary_status status = read_checked(file, offset + layout->pages_bytes,
					      layout->directory_bytes, layout->directory_crc,
					      &table->directory, err);
	if (status == ARY_OK)
		status = parse_directory(table, offset, err);
	if (status == ARY_OK)
		status = list_runs(table, err);
	if (status == ARY_OK)
		*out = table;
	else
		ary_key_table_close(table);
	return status;
}

void ary_key_table_close(struct ary_key_table *table)
{
	if (table == NULL)
		return;
	for (size_t i = 0; table->runs != NULL && i < table->run_count; i++)
		ary_buf_release(&table->runs[i].bytes);
	free(table->runs);
	ary_buf_release(&table->pages);
	ary_buf_release(&table->directory);
	free(table);
}

/* ---- Look-ups ---- */

struct pattern {
	struct ary_bytes text;
	bool is_prefix;
};

enum order { BEFORE, MAY_MATCH, AFTER };

/* Where a key that begins with STUB sorts, compared with the keys that match PATTERN. */
static enum order compare(struct ary_bytes stub, bool is_whole, const struct pattern *pattern)
{
	size_t size = (size_t)ary_min_u64(stub.size, pattern->text.size);
	int order = size > 0 ? memcmp(stub.data, pattern->text.data, size) : 0;
	if (order != 0)
		return order < 0 ? BEFORE : AFTER;
	if (stub.size < pattern->text.size)
		return is_whole ? BEFORE : MAY_MATCH;
	return stub.size == pattern->text.size || pattern->is_prefix ? MAY_MATCH : AFTER;
}

static enum order compare_fence(const struct page *page, const struct pattern *pattern)
{
	return compare(page->fence, page->fence.size < ARY_KEY_TABLE_STUB_BYTES_MAX, pattern);
}

/* Binary search: moves the cursor of RUN on to the last page that begins before PATTERN. */
static void skip_pages(const struct ary_key_table *table, struct run *run,
		       const struct pattern *pattern)
{
	size_t low = run->next.page;
	size_t high = run->end;
	while (high - low > 1) {
		size_t middle = low + (high - low) / 2;
		if (compare_fence(page_at(table, middle), pattern) == BEFORE)
			low = middle;
		else
			high = middle;
	}
	if (low > run->next.page)
		move_to_page(table, &run->next, low);
}

static enum ary_status load_page(const struct ary_key_table *table, struct run *run,
				 const struct page *page, struct ary_error *err)
{
	if (run->loaded == page)
		return ARY_OK;
	run->loaded = page;
	return read_checked(table->file, page->offset, page->row.bytes, page->row.crc, &run->bytes,
			    err);
}

struct entry {
	uint32_t offset;
	bool is_whole;
	size_t bytes; /* in the page */
};

/* Decodes the entry at CURSOR of PAGE, and puts its stub into CURSOR. False: it is malformed. */
static bool decode(struct ary_bytes page, struct cursor *cursor, struct entry *out)
{
	struct ary_bytes rest = ary_bytes_skip(page, cursor->at);
	uint32_t first;
	uint16_t second;
	if (rest.size < ARY_KEY_TABLE_ENTRY_BYTES)
		return false;
	memcpy(&first, rest.data, sizeof(first));
	memcpy(&second, rest.data + sizeof(first), sizeof(second));
	size_t suffix = first >> ARY_KEY_TABLE_OFFSET_BITS;
	size_t shared = second % ARY_KEY_TABLE_WHOLE_BIT;
	*out = (struct entry){.offset = first % (UINT32_C(1) << ARY_KEY_TABLE_OFFSET_BITS),
			      .is_whole = second >= ARY_KEY_TABLE_WHOLE_BIT,
			      .bytes = ARY_KEY_TABLE_ENTRY_BYTES + suffix};
	if (out->bytes > rest.size || shared > cursor->stub_bytes ||
	    shared + suffix > sizeof(cursor->stub))
		return false;
	memcpy(cursor->stub + shared, rest.data + ARY_KEY_TABLE_ENTRY_BYTES, suffix);
	cursor->stub_bytes = shared + suffix;
	return true;
}

static void copy_cursor(struct cursor *to, const struct cursor *from)
{
	memcpy(to, from, offsetof(struct cursor, stub) + from->stub_bytes);
}

static enum ary_status find_in_run(const struct ary_key_table *table, struct run *run,
				   const struct pattern *pattern, struct ary_offsets *out,
				   struct ary_error *err)
{
	const size_t count = out->count;
	struct cursor cursor;
	struct entry entry;
	skip_pages(table, run, pattern);
	copy_cursor(&cursor, &run->next);
	for (enum order order = BEFORE; order != AFTER; cursor.at += entry.bytes) {
		if (cursor.at == page_at(table, cursor.page)->row.bytes) {
			if (cursor.page + 1 == run->end)
				break;
			move_to_page(table, &cursor, cursor.page + 1);
		}
		const struct page *page = page_at(table, cursor.page);
		if (cursor.at == 0 && compare_fence(page, pattern) == AFTER)
			break;
		enum ary_status status = load_page(table, run, page, err);
		if (status != ARY_OK)
			return status;
		if (!decode(ary_buf_view(&run->bytes), &cursor, &entry))
			return refuse_damaged(err);
		order = compare((struct ary_bytes){cursor.stub, cursor.stub_bytes}, entry.is_whole,
				pattern);
		if (order == BEFORE) {
			/* The keys are sorted, so the candidates so far were false ones. */
			out->count = count;
			copy_cursor(&run->next, &cursor);
		} else if (order == MAY_MATCH && !add_offset(out, entry.offset)) {
			return refuse_memory(err);
		}
	}
	return ARY_OK;
}

enum ary_status ary_key_table_find(struct ary_key_table *table, struct ary_bytes text,
				   bool is_prefix, struct ary_offsets *out, struct ary_error *err)
{
	const struct pattern pattern = {text, is_prefix};
	enum ary_status status = ARY_OK;
	for (size_t i = 0; status == ARY_OK && i < table->run_count; i++)
		status = find_in_run(table, &table->runs[i], &pattern, out, err);
	return status;
}
