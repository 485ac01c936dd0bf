/* SPDX-License-Identifier: MIT */
#include "store/history/key_table_writer.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "base/number.h"

enum {
	/* A stub's suffix has at most this part of its line's size. */
	SUFFIX_DIVISOR = 32,
	/* The pages are written once they have this size. */
	WRITE_BYTES = 128 * 1024,
	/* Up to this many lines, insertion sort is faster than a radix pass. */
	SMALL_COUNT = 16,
	DIGITS = 257, /* the end of a key, and each byte */
	PREFETCH_LINES = 8,
};

/* A line of the current run. Its *handle* is its position in the writer's `lines`. */
struct line {
	uint32_t offset;
	uint16_t key_bytes; /* at most ARY_KEY_TABLE_STUB_BYTES_MAX; the rest is cut off */
	uint16_t suffix_bytes_max;
	uint8_t key[];
};

static size_t size_of(size_t key_bytes)
{
	const size_t unit = _Alignof(struct line);
	return sizeof(struct line) + (key_bytes + unit - 1) / unit * unit;
}

static const struct line *line_at(const uint8_t *lines, uint32_t handle)
{
	return (const struct line *)(const void *)(lines + handle);
}

static struct ary_bytes key_of(const struct line *line)
{
	return (struct ary_bytes){line->key, line->key_bytes};
}

/* How many bytes A and B have in common at their beginning. That is known to be at least FROM. */
static size_t common_bytes(struct ary_bytes a, struct ary_bytes b, size_t from)
{
	size_t end = (size_t)ary_min_u64(a.size, b.size);
	while (from + sizeof(uint64_t) <= end &&
	       memcmp(a.data + from, b.data + from, sizeof(uint64_t)) == 0)
		from += sizeof(uint64_t);
	while (from < end && a.data[from] == b.data[from])
		from++;
	return from;
}

/* ---- MSD radix sort of the handles by their keys ---- */

/* Handles whose keys have their first `depth` bytes in common. */
struct group {
	uint32_t *handles;
	size_t count;
	size_t depth;
};

static unsigned digit_of(const struct line *line, size_t depth)
{
	return depth < line->key_bytes ? line->key[depth] + 1U : 0;
}

static bool is_before(const struct line *a, const struct line *b, size_t depth)
{
	depth = common_bytes(key_of(a), key_of(b), depth);
	return digit_of(a, depth) < digit_of(b, depth);
}

static void sort_small(const uint8_t *lines, struct group group)
{
	for (size_t i = 1; i < group.count; i++) {
		uint32_t handle = group.handles[i];
		size_t at = i;
		for (; at > 0 && is_before(line_at(lines, handle),
					   line_at(lines, group.handles[at - 1]), group.depth);
		     at--)
			group.handles[at] = group.handles[at - 1];
		group.handles[at] = handle;
	}
}

/* Returns how many bytes all keys of GROUP have in common. */
static size_t find_depth(const uint8_t *lines, struct group group)
{
	struct ary_bytes common = key_of(line_at(lines, group.handles[0]));
	for (size_t i = group.count - 1; i > 0 && common.size > group.depth; i--)
		common.size =
			common_bytes(common, key_of(line_at(lines, group.handles[i])), group.depth);
	return common.size;
}

/* Sorts GROUP by the byte at its depth. ENDS gets the end of each digit's handles. */
static void distribute(const uint8_t *lines, struct group group, uint32_t *spare,
		       uint32_t ends[DIGITS])
{
	uint32_t start = 0;
	memset(ends, 0, DIGITS * sizeof(*ends));
	for (size_t i = 0; i < group.count; i++)
		ends[digit_of(line_at(lines, group.handles[i]), group.depth)]++;
	for (size_t digit = 0; digit < DIGITS; digit++) {
		uint32_t count = ends[digit];
		ends[digit] = start;
		start += count;
	}
	memcpy(spare, group.handles, group.count * sizeof(*spare));
	for (size_t i = 0; i < group.count; i++)
		group.handles[ends[digit_of(line_at(lines, spare[i]), group.depth)]++] = spare[i];
}

/* SPARE has room for the handles of GROUP. The loop takes the largest subgroup, so the depth of the
 * calls is logarithmic. */
/* NOLINTNEXTLINE(misc-no-recursion): no deeper than that */
static void sort_group(const uint8_t *lines, struct group group, uint32_t *spare)
{
	while (group.count > SMALL_COUNT) {
		uint32_t ends[DIGITS];
		struct group largest = {.count = 0};
		group.depth = find_depth(lines, group);
		distribute(lines, group, spare, ends);
		for (size_t digit = 1; ends[digit - 1] < group.count; digit++) {
			struct group part = {group.handles + ends[digit - 1],
					     ends[digit] - ends[digit - 1], group.depth + 1};
			if (part.count > largest.count) {
				struct group smaller = largest;
				largest = part;
				part = smaller;
			}
			if (part.count > 1)
				sort_group(lines, part, spare);
		}
		group = largest;
	}
	sort_small(lines, group);
}

/* ---- Pages ---- */

/* Appends the entry of LINE to PAGE. STUB is the previous stub, and becomes that of LINE. */
static bool put_entry(const struct line *line, struct ary_bytes *stub, struct ary_buf *page)
{
	size_t shared = common_bytes(*stub, key_of(line), 0);
	size_t suffix = (size_t)ary_min_u64(line->key_bytes - shared, line->suffix_bytes_max);
	*stub = (struct ary_bytes){line->key, shared + suffix};
	bool is_whole = stub->size == line->key_bytes && stub->size < ARY_KEY_TABLE_STUB_BYTES_MAX;
	uint32_t first = line->offset | (uint32_t)suffix << ARY_KEY_TABLE_OFFSET_BITS;
	uint16_t second = (uint16_t)(shared | (is_whole ? ARY_KEY_TABLE_WHOLE_BIT : 0));
	size_t bytes = ARY_KEY_TABLE_ENTRY_BYTES + suffix;
	if (page->capacity - page->size < bytes && !ary_buf_reserve(page, bytes))
		return false;
	uint8_t *out = page->data + page->size;
	memcpy(out, &first, sizeof(first));
	memcpy(out + sizeof(first), &second, sizeof(second));
	memcpy(out + ARY_KEY_TABLE_ENTRY_BYTES, line->key + shared, suffix);
	page->size += bytes;
	return true;
}

/* Appends the page that begins with HANDLES[*AT], and advances *AT past its lines. */
static bool put_page(struct ary_key_table_writer *writer, const uint32_t *handles, size_t *at)
{
	const struct ary_bytes fence = key_of(line_at(writer->lines.data, handles[*at]));
	struct ary_key_table_row row = {.begins_run = *at == 0,
					.fence_bytes = (uint16_t)fence.size};
	struct ary_buf *pages = &writer->pages;
	struct ary_bytes stub = fence;
	size_t start = pages->size;
	do {
		if (*at + PREFETCH_LINES < writer->count)
			__builtin_prefetch(writer->lines.data + handles[*at + PREFETCH_LINES]);
		if (!put_entry(line_at(writer->lines.data, handles[*at]), &stub, pages))
			return false;
	} while (++*at < writer->count && pages->size - start < writer->page_bytes);
	row.bytes = (uint32_t)(pages->size - start);
	row.crc = ary_crc32c(pages->data + start, row.bytes);
	return ary_buf_append(&writer->directory,
			      (struct ary_bytes){(const uint8_t *)&row, sizeof(row)}) &&
	       ary_buf_append(&writer->directory, fence);
}

static enum ary_status refuse_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for a key index");
}

/* Writes BYTES after the pages that are in the file already. */
static enum ary_status append(const struct ary_key_table_writer *writer,
			      const struct ary_buf *bytes, struct ary_error *err)
{
	if (bytes->size == 0)
		return ARY_OK;
	return ary_file_write_bulk(writer->file, writer->offset + writer->layout.pages_bytes,
				   ary_buf_view(bytes), err);
}

static enum ary_status write_pages(struct ary_key_table_writer *writer, struct ary_error *err)
{
	enum ary_status status = append(writer, &writer->pages, err);
	writer->layout.pages_bytes += writer->pages.size;
	writer->pages.size = 0;
	return status;
}

static enum ary_status end_run(struct ary_key_table_writer *writer, struct ary_error *err)
{
	const uint8_t *lines = writer->lines.data;
	const size_t count = writer->count;
	enum ary_status status = ARY_OK;
	uint32_t *handles = ary_try_alloc(2 * count * sizeof(*handles));
	uint32_t handle = 0;
	if (handles == NULL)
		return refuse_memory(err);
	for (size_t i = 0; i < count; i++) {
		handles[i] = handle;
		handle += (uint32_t)size_of(line_at(lines, handle)->key_bytes);
	}
	sort_group(lines, (struct group){handles, count, 0}, handles + count);
	for (size_t at = 0; status == ARY_OK && at < count;) {
		if (!put_page(writer, handles, &at))
			status = refuse_memory(err);
		else if (writer->pages.size >= WRITE_BYTES)
			status = write_pages(writer, err);
	}
	free(handles);
	writer->lines.size = 0;
	writer->count = 0;
	return status;
}

enum ary_status ary_key_table_writer_add(struct ary_key_table_writer *writer, struct ary_bytes key,
					 uint32_t offset, size_t line_bytes, struct ary_error *err)
{
	struct ary_buf *lines = &writer->lines;
	size_t key_bytes = (size_t)ary_min_u64(key.size, ARY_KEY_TABLE_STUB_BYTES_MAX);
	/* All at once, because a buffer that doubles could take twice as much. */
	if (lines->capacity == 0 &&
	    !ary_buf_reserve(lines, writer->run_bytes + size_of(ARY_KEY_TABLE_STUB_BYTES_MAX)))
		return refuse_memory(err);
	struct line *line = (struct line *)(void *)(lines->data + lines->size);
	line->offset = offset;
	line->key_bytes = (uint16_t)key_bytes;
	line->suffix_bytes_max = (uint16_t)ary_min_u64(line_bytes / SUFFIX_DIVISOR, UINT8_MAX);
	memcpy(line->key, key.data, key_bytes);
	lines->size += size_of(key_bytes);
	writer->count++;
	return lines->size >= writer->run_bytes ? end_run(writer, err) : ARY_OK;
}

enum ary_status ary_key_table_writer_end(struct ary_key_table_writer *writer, struct ary_error *err)
{
	const struct ary_buf *directory = &writer->directory;
	enum ary_status status = writer->count > 0 ? end_run(writer, err) : ARY_OK;
	if (status == ARY_OK)
		status = write_pages(writer, err);
	writer->layout.directory_bytes = (uint32_t)directory->size;
	writer->layout.directory_crc = ary_crc32c(directory->data, directory->size);
	return status == ARY_OK ? append(writer, directory, err) : status;
}

void ary_key_table_writer_release(struct ary_key_table_writer *writer)
{
	ary_buf_release(&writer->lines);
	ary_buf_release(&writer->pages);
	ary_buf_release(&writer->directory);
}
