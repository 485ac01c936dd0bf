/* SPDX-License-Identifier: MIT */
#include "store/history/lookup.h"

#include "base/number.h"
#include "store/core/scan_prefixes.h"
#include "store/core/state.h"
#include "store/history/key_index_builder.h"

/* ---- The keys of a query ---- */

bool ary_history_keys_contain(const struct ary_history_keys *keys, struct ary_bytes key)
{
	return ary_bytes_start_with(key, keys->prefix) &&
	       ary_store_key_in_prefixes(keys->only, key);
}

bool ary_history_keys_overlap(const struct ary_history_keys *keys, struct ary_bytes prefix)
{
	struct ary_bytes longer = prefix.size > keys->prefix.size ? prefix : keys->prefix;
	return ary_bytes_start_with(longer, prefix) && ary_bytes_start_with(longer, keys->prefix) &&
	       (keys->only == NULL || ary_prefixes_overlap(keys->only, longer));
}

bool ary_history_keys_are_filtered(const struct ary_history_keys *keys)
{
	return keys->only != NULL && !ary_prefixes_contain(keys->only, keys->prefix);
}

bool ary_history_keys_next(const struct ary_history_keys *keys, size_t *at, struct ary_bytes *out)
{
	if (keys->only != NULL)
		return ary_prefixes_next_below(keys->only, keys->prefix, at, out);
	*out = keys->prefix;
	return (*at)++ == 0;
}

/* ---- One file, block by block ---- */

enum ary_status ary_lookup_open(struct ary_history_files *files, size_t number,
				struct ary_lookup *out, struct ary_error *err)
{
	enum ary_status status = ary_history_files_pin(files, number, err);
	if (status != ARY_OK)
		return status;
	*out = (struct ary_lookup){.files = files, .file = number};
	ary_key_index_open(files->store, &files->files[number].lines, &out->key_index);
	ary_key_index_builder_report(files->store, &files->files[number], out->key_index.count);
	return ARY_OK;
}

/* Call this before a scan, which has its own buffer. One line may have megabytes. */
static void release_buffers(struct ary_lookup *lookup)
{
	ary_offsets_release(&lookup->candidates);
	ary_buf_release(&lookup->text);
	ary_buf_release(&lookup->scratch);
}

void ary_lookup_close(struct ary_lookup *lookup)
{
	release_buffers(lookup);
	ary_key_index_close(&lookup->key_index);
	ary_history_files_unpin(lookup->files, lookup->file);
}

static const struct ary_line_file *lines_of(const struct ary_lookup *lookup)
{
	return &lookup->files->files[lookup->file].lines;
}

size_t ary_lookup_block_count(const struct ary_lookup *lookup)
{
	uint64_t bytes = lookup->files->store->options.key_index_block_bytes;
	return (size_t)((lines_of(lookup)->end + bytes - 1) / bytes);
}

struct ary_history_extent ary_lookup_extent(const struct ary_lookup *lookup, size_t block)
{
	const struct ary_store *store = lookup->files->store;
	return (struct ary_history_extent){
		.file = lookup->file,
		.from = block * store->options.key_index_block_bytes,
		.to = ary_key_index_block_end(store, lines_of(lookup), block),
		.last = UINT64_MAX,
	};
}

const struct ary_key_index_summary *ary_lookup_summary(const struct ary_lookup *lookup,
						       size_t block)
{
	return block < lookup->key_index.count ? &lookup->key_index.blocks[block].summary : NULL;
}

static enum ary_status open_table(struct ary_lookup *lookup, size_t number,
				  struct ary_key_table **out, struct ary_error *err)
{
	const struct ary_key_index_block *block = &lookup->key_index.blocks[number];
	lookup->start = ary_lookup_extent(lookup, number).from;
	lookup->candidates.count = 0;
	return ary_key_table_open(lookup->key_index.file, block->offset, &block->layout, out, err);
}

static enum ary_status add_candidates(struct ary_lookup *lookup, struct ary_key_table *table,
				      struct ary_bytes text, bool is_prefix, struct ary_error *err)
{
	enum ary_status status = ary_history_files_note_read(lookup->files, 0, err);
	return status == ARY_OK
		       ? ary_key_table_find(table, text, is_prefix, &lookup->candidates, err)
		       : status;
}

enum ary_status ary_lookup_find(struct ary_lookup *lookup, size_t block,
				const struct ary_history_keys *keys, struct ary_error *err)
{
	struct ary_key_table *table = NULL;
	struct ary_bytes prefix;
	enum ary_status status = open_table(lookup, block, &table, err);
	for (size_t at = 0; status == ARY_OK && ary_history_keys_next(keys, &at, &prefix);)
		status = add_candidates(lookup, table, prefix, true, err);
	ary_key_table_close(table);
	ary_offsets_sort(&lookup->candidates);
	return status;
}

enum ary_status ary_lookup_read(struct ary_lookup *lookup, size_t number, struct ary_error *err)
{
	lookup->line = (struct ary_history_line){
		.record = &lookup->record,
		.location = {.offset = lookup->start + lookup->candidates.items[number],
			     .slot = (uint32_t)lookup->file},
	};
	enum ary_status status = ary_history_files_read_head(lookup->files, &lookup->line.location,
							     &lookup->text, &lookup->scratch,
							     &lookup->record, err);
	lookup->line.location.size = (uint32_t)lookup->text.size;
	return status;
}

/* Binary search: seqs rise with the offsets. */
enum ary_status ary_lookup_cut(struct ary_lookup *lookup, uint64_t last, struct ary_error *err)
{
	const struct ary_store *store = lookup->files->store;
	size_t block = (size_t)(lookup->start / store->options.key_index_block_bytes);
	size_t *high = &lookup->candidates.count;
	if (lookup->key_index.blocks[block].summary.seq_max <= last)
		return ARY_OK;
	for (size_t low = 0; low < *high;) {
		size_t middle = low + (*high - low) / 2;
		enum ary_status status = ary_lookup_read(lookup, middle, err);
		if (status != ARY_OK)
			return status;
		if (lookup->record.seq <= last)
			low = middle + 1;
		else
			*high = middle;
	}
	return ARY_OK;
}

bool ary_lookup_has_dropped(struct ary_lookup *lookup, enum ary_status status)
{
	if (status != ARY_CORRUPT && status != ARY_IO)
		return false;
	ary_key_index_close(&lookup->key_index);
	ary_key_index_drop(lookup->files->store, lines_of(lookup));
	return true;
}

/* ---- All files ---- */

/* Reading a line alone takes as long as scanning LINE_COST_BYTES. A scan costs at least as much as
 * reading SCAN_COST_LINES. */
enum { LINE_COST_BYTES = 1024, SCAN_COST_LINES = 4 };

struct search {
	const struct ary_history_keys *range;
	struct ary_index *listed; /* the wanted keys of `range`; NULL: all */
	struct ary_buf keys; /* a struct ary_bytes for each of them, in order; empty: too many */
	uint64_t first;
	uint64_t last;
	size_t wanted; /* the lines of each key in `listed`, newest first */
	ary_history_visit visit;
	void *context;
	struct ary_lookup lookup;
};

static enum ary_status visit_match(void *context, const struct ary_history_line *line,
				   struct ary_error *err)
{
	const struct search *search = context;
	const struct ary_record *record = line->record;
	struct ary_entry entry;
	if (record->op == ARY_OP_PART ||
	    (search->listed != NULL ? !ary_index_get(search->listed, record->key, &entry)
				    : !ary_history_keys_contain(search->range, record->key)))
		return ARY_OK;
	return search->visit(search->context, line, err);
}

/* Visits the candidates, newest first. With a KEY, stops after `wanted` lines of that key. */
static enum ary_status visit_candidates(struct search *search, struct ary_bytes key,
					struct ary_error *err)
{
	struct ary_lookup *lookup = &search->lookup;
	enum ary_status status = ary_lookup_cut(lookup, search->last, err);
	size_t wanted = key.size > 0 ? search->wanted : SIZE_MAX;
	for (size_t i = lookup->candidates.count; status == ARY_OK && i > 0 && wanted > 0; i--) {
		status = ary_lookup_read(lookup, i - 1, err);
		if (status != ARY_OK || lookup->record.seq < search->first)
			break;
		if (key.size > 0 && !ary_bytes_equal(lookup->record.key, key))
			continue;
		wanted--;
		status = visit_match(search, &lookup->line, err);
	}
	return status;
}

/* Looks up each key of `listed` in the table of BLOCK. */
static enum ary_status probe_keys(struct search *search, size_t block, struct ary_error *err)
{
	const struct ary_bytes *keys = (const struct ary_bytes *)(const void *)search->keys.data;
	struct ary_lookup *lookup = &search->lookup;
	struct ary_key_table *table = NULL;
	enum ary_status status = open_table(lookup, block, &table, err);
	for (size_t i = 0; status == ARY_OK && i < search->keys.size / sizeof(*keys); i++) {
		lookup->candidates.count = 0;
		status = add_candidates(lookup, table, keys[i], false, err);
		ary_offsets_sort(&lookup->candidates);
		if (status == ARY_OK)
			status = visit_candidates(search, keys[i], err);
	}
	ary_key_table_close(table);
	return status;
}

/* Up to how many lines it is faster to read them one by one than to scan BYTES. */
static uint64_t few_lines(uint64_t bytes)
{
	return bytes / LINE_COST_BYTES + SCAN_COST_LINES;
}

/* Searches BLOCK by its table. NOT_FOUND: so many lines may match that a scan is faster. */
static enum ary_status search_table(struct search *search, size_t block, struct ary_error *err)
{
	struct ary_lookup *lookup = &search->lookup;
	const struct ary_history_extent lines = ary_lookup_extent(lookup, block);
	uint64_t few = few_lines(ary_less_u64(lines.to, lines.from));
	if (search->keys.size > 0 && search->keys.size / sizeof(struct ary_bytes) <= few)
		return probe_keys(search, block, err);
	enum ary_status status = ary_lookup_find(lookup, block, search->range, err);
	if (status == ARY_OK && lookup->candidates.count > few)
		return ARY_NOT_FOUND;
	return status == ARY_OK ? visit_candidates(search, ary_bytes_of(""), err) : status;
}

static enum ary_status search_file(struct search *search, struct ary_error *err)
{
	struct ary_lookup *lookup = &search->lookup;
	enum ary_status status = ARY_OK;
	uint64_t start = UINT64_MAX; /* no line before this offset is wanted; UINT64_MAX: unknown */
	if (search->first <= lookup->files->files[lookup->file].seq_first + 1)
		start = 0;
	for (size_t i = 0; status == ARY_OK && i < ary_lookup_block_count(lookup); i++) {
		const struct ary_key_index_summary *block = ary_lookup_summary(lookup, i);
		if (block != NULL &&
		    (block->seq_min > search->last || block->seq_max < search->first))
			continue;
		status = block != NULL ? search_table(search, i, err) : ARY_NOT_FOUND;
		if (status != ARY_NOT_FOUND && !ary_lookup_has_dropped(lookup, status))
			continue;
		release_buffers(lookup);
		status = start < UINT64_MAX
				 ? ARY_OK
				 : ary_history_files_seek(lookup->files, lookup->file,
							  search->first - 1, &start, err);
		struct ary_history_extent lines = ary_lookup_extent(lookup, i);
		lines.from = ary_max_u64(lines.from, start);
		lines.first = search->first;
		lines.last = search->last;
		if (status == ARY_OK && lines.from < lines.to)
			status = ary_history_files_scan(lookup->files, &lines, visit_match, search,
							err);
	}
	/* FORGOTTEN means a damaged archive file. That is not an error here, because the history
	 * horizon has been raised past that file. */
	return status == ARY_FORGOTTEN ? ARY_OK : status;
}

static enum ary_status search_files(struct ary_history_files *files, struct search *search,
				    struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	search->last = ary_min_u64(search->last, files->last);
	for (size_t i = files->count; status == ARY_OK && i > 0; i--) {
		const struct ary_history_source *file = &files->files[i - 1];
		/* If only the newest version up to seq LAST is wanted, skip an archive file whose
		 * lines were all superseded by then. The file is not needed. And if it is damaged,
		 * reading half of it could yield a value without its tombstone. */
		bool is_replaced = search->wanted == 1 && i <= files->archive.count &&
				   file->seq_end <= search->last;
		if (is_replaced || file->seq_first > search->last || file->seq_last < search->first)
			continue;
		status = ary_lookup_open(files, i - 1, &search->lookup, err);
		if (status != ARY_OK)
			break;
		status = search_file(search, err);
		ary_lookup_close(&search->lookup);
	}
	return status;
}

static bool add_key(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	(void)entry;
	return ary_buf_append(context, (struct ary_bytes){(const uint8_t *)&key, sizeof(key)});
}

enum ary_status ary_lookup_keys(struct ary_history_files *files,
				const struct ary_history_keys *range, struct ary_index *keys,
				uint64_t last, size_t wanted, ary_history_visit visit,
				void *context, struct ary_error *err)
{
	static const struct ary_key_range all;
	const uint64_t count = ary_index_count(keys);
	struct search search = {.listed = keys,
				.range = range,
				.last = last,
				.wanted = wanted,
				.visit = visit,
				.context = context};
	if (count <= few_lines(files->store->options.key_index_block_bytes)) {
		if (!ary_buf_reserve(&search.keys, count * sizeof(struct ary_bytes)))
			return ary_fail(err, ARY_NO_MEMORY, "no memory to search for keys");
		ary_index_scan(keys, &all, add_key, &search.keys);
	}
	enum ary_status status = search_files(files, &search, err);
	ary_buf_release(&search.keys);
	return status;
}

enum ary_status ary_lookup_prefix(struct ary_history_files *files,
				  const struct ary_history_keys *keys, uint64_t first,
				  uint64_t last, ary_history_visit visit, void *context,
				  struct ary_error *err)
{
	struct search search = {.range = keys,
				.first = first,
				.last = last,
				.visit = visit,
				.context = context};
	return search_files(files, &search, err);
}
