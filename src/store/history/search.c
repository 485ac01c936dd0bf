/* SPDX-License-Identifier: MIT */
#include "store/history/search.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "store/core/state.h"
#include "store/history/key_index.h"
#include "store/history/key_index_builder.h"

/* Makes file NUMBER of FILES readable until `unpin`, and opens its key index. */
static enum ary_status pin(struct ary_history_files *files, size_t number,
			   struct ary_key_index *key_index, struct ary_error *err)
{
	enum ary_status status = ary_history_files_pin(files, number, err);
	if (status != ARY_OK)
		return status;
	ary_key_index_open(files->store, &files->files[number].lines, key_index);
	ary_key_index_builder_report(files->store, &files->files[number], key_index->count);
	return ARY_OK;
}

static void unpin(struct ary_history_files *files, size_t number, struct ary_key_index *key_index)
{
	ary_key_index_close(key_index);
	ary_history_files_unpin(files, number);
}

/* ---- Finding the lines of given keys ---- */

struct search {
	struct ary_history_files *files;
	struct ary_index *keys;
	uint64_t last;
	size_t wanted;
	ary_history_visit visit;
	void *context;
	uint64_t *hashes; /* hashes of the searched keys, sorted; owned */
	size_t count;
	struct ary_key_index key_index; /* of the file that is being searched */
	/* The bucket and the line that were read last: */
	struct ary_key_index_bucket bucket;
	struct ary_buf text;
	struct ary_buf scratch;
	struct ary_record record;
	struct ary_history_line line;
};

static enum ary_status visit_line(void *context, const struct ary_history_line *line,
				  struct ary_error *err)
{
	const struct search *search = context;
	struct ary_entry entry;
	if (line->record->op == ARY_OP_PART ||
	    !ary_index_get(search->keys, line->record->key, &entry))
		return ARY_OK;
	return search->visit(search->context, line, err);
}

/* Reads the line that entry NUMBER of `search->bucket`, a hash bucket of the key index, points to.
 * BLOCK is the range of the file that contains the line. */
static enum ary_status read_entry(struct search *search, const struct ary_history_extent *block,
				  size_t number, struct ary_error *err)
{
	struct ary_location *location = &search->line.location;
	*location = (struct ary_location){
		.offset = block->from + ary_key_index_bucket_offset(&search->bucket, number),
		.slot = (uint32_t)block->file,
	};
	search->line.record = &search->record;
	enum ary_status status = ary_history_files_read(search->files, location, &search->text,
							&search->scratch, &search->record, err);
	location->size = (uint32_t)search->text.size;
	return status;
}

/* Calls the search's visitor for the newest WANTED lines with a seq up to `search->last`. The lines
 * come from `search->bucket`, the result of a look-up in the key index of BLOCK. */
static enum ary_status visit_entries(struct search *search, const struct ary_history_extent *block,
				     size_t wanted, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	size_t low = search->bucket.first;
	size_t high = search->bucket.end;
	/* Binary search for seq `last`: seqs rise with the offsets. */
	while (status == ARY_OK && low < high) {
		size_t middle = low + (high - low) / 2;
		status = read_entry(search, block, middle, err);
		if (search->record.seq <= search->last)
			low = middle + 1;
		else
			high = middle;
	}
	for (; status == ARY_OK && low > search->bucket.first && wanted > 0; low--) {
		struct ary_entry entry;
		status = read_entry(search, block, low - 1, err);
		if (status != ARY_OK || !ary_index_get(search->keys, search->record.key, &entry))
			continue;
		wanted--;
		status = search->visit(search->context, &search->line, err);
	}
	return status;
}

/* Searches BLOCK, which is block NUMBER of its file, for the wanted keys. Uses the block's hash
 * table in the key index. */
static enum ary_status search_table(struct search *search, const struct ary_history_extent *block,
				    size_t number, struct ary_error *err)
{
	const struct ary_key_index *key_index = &search->key_index;
	const atomic_bool *stopped = search->files->stopped;
	enum ary_status status = ARY_OK;
	size_t next;
	for (size_t i = 0; status == ARY_OK && i < search->count; i = next) {
		uint64_t hash = search->hashes[i];
		next = i + 1;
		while (next < search->count &&
		       ary_key_index_entry(search->hashes[next], 0) == ary_key_index_entry(hash, 0))
			next++;
		if (stopped != NULL && atomic_load(stopped))
			return ary_fail(err, ARY_SHUTDOWN, "the server is shutting down");
		if (ary_history_files_note_read(search->files, 0, err) != ARY_OK)
			return ARY_BUSY;
		status = ary_key_index_find(key_index, number, hash, &search->bucket, err);
		/* If several searched keys share this hash, their entries are mixed. Then visit all
		 * entries, not only the newest `wanted`. */
		if (status == ARY_OK)
			status = visit_entries(search, block,
					       next == i + 1 ? search->wanted : SIZE_MAX, err);
	}
	return status;
}

/* The assumed size of a short line. If a query looks for at least one key per SHORT_BYTES of a
 * block, scanning the block is faster than looking each key up in the key index. */
enum { SHORT_BYTES = 128 };

/* Searches the file with index FILE in `search->files`, block by block. Uses the block's table in
 * the key index. Scans the block instead if that table is missing or damaged, or if a scan is
 * faster. */
static enum ary_status search_file(struct search *search, size_t file, struct ary_error *err)
{
	const struct ary_history_source *source = &search->files->files[file];
	struct ary_history_extent block = {.file = file, .last = search->last};
	enum ary_status status = pin(search->files, file, &search->key_index, err);
	if (status != ARY_OK)
		return status;
	search->bucket.block = NULL;
	for (size_t i = 0; status == ARY_OK && block.to < source->lines.end; i++) {
		block.from = block.to;
		block.to = ary_key_index_block_end(search->files->store, &source->lines, i);
		bool uses_table = i < search->key_index.count &&
				  search->count < (block.to - block.from) / SHORT_BYTES;
		if (uses_table)
			status = search_table(search, &block, i, err);
		if (status == ARY_CORRUPT || status == ARY_IO) {
			ary_key_index_drop(search->files->store, &source->lines);
			uses_table = false;
		}
		/* The scan has its own buffer, and one line may have megabytes. */
		ary_buf_release(&search->text);
		ary_buf_release(&search->scratch);
		if (!uses_table)
			status = ary_history_files_scan(search->files, &block, visit_line, search,
							err);
	}
	unpin(search->files, file, &search->key_index);
	/* FORGOTTEN means a damaged archive file. That is not an error here, because the history
	 * horizon has been raised past that file. */
	return status == ARY_FORGOTTEN ? ARY_OK : status;
}

static bool add_hash(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	struct search *search = context;
	(void)entry;
	search->hashes[search->count++] = ary_key_index_hash(key);
	return true;
}

enum ary_status ary_history_search(struct ary_history_files *files, struct ary_index *keys,
				   uint64_t last, size_t wanted, ary_history_visit visit,
				   void *context, struct ary_error *err)
{
	static const struct ary_key_range all;
	struct search search = {
		.files = files,
		.keys = keys,
		.last = ary_min_u64(last, files->last),
		.wanted = wanted,
		.visit = visit,
		.context = context,
		.hashes = ary_try_alloc(ary_index_count(keys) * sizeof(uint64_t)),
	};
	enum ary_status status = ARY_OK;
	if (search.hashes == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to search for keys");
	ary_index_scan(keys, &all, add_hash, &search);
	ary_key_index_sort(search.hashes, search.count);
	for (size_t i = files->count; status == ARY_OK && i > 0; i--) {
		/* If only the newest version up to seq LAST is wanted, skip an archive file whose
		 * lines were all superseded by then. The file is not needed. And if it is damaged,
		 * reading half of it could yield a value without its tombstone. */
		bool is_replaced = wanted == 1 && i <= files->archive.count &&
				   files->files[i - 1].seq_end <= last;
		if (files->files[i - 1].seq_first <= last && !is_replaced)
			status = search_file(&search, i - 1, err);
	}
	free(search.hashes);
	ary_buf_release(&search.bucket.entries);
	return status;
}

/* ---- Points in time ---- */

/* A scan visitor that copies the seq and time of the first change to CONTEXT. It then returns
 * NOT_FOUND, only to stop the scan. */
static enum ary_status visit_first(void *context, const struct ary_history_line *line,
				   struct ary_error *err)
{
	struct ary_history_stamp *first = context;
	const struct ary_record *record = line->record;
	*first = (struct ary_history_stamp){record->seq, record->time_ms, record->batch};
	return ary_fail(err, ARY_NOT_FOUND, "later lines");
}

/* After so many probes, 16 KiB are left of a block of 16 MiB. */
enum { TIME_PROBES = 10 };

/* Binary search in LINES, whose times never decrease. Returns LINES from shortly before the last
 * change up to TIME_MS. A failed probe skips nothing, so the caller's scan meets the error if it
 * needs that line. */
static struct ary_history_extent skip_to_time(struct ary_history_files *files,
					      struct ary_history_extent lines, uint64_t time_ms)
{
	struct ary_history_extent probe = {
		.file = lines.file,
		.to = ary_min_u64(lines.to, files->files[lines.file].lines.end),
		.last = UINT64_MAX,
	};
	for (int i = 0; i < TIME_PROBES && lines.from < probe.to; i++) {
		struct ary_history_stamp found = {.seq = 0};
		struct ary_error ignored;
		probe.from = lines.from + (probe.to - lines.from) / 2;
		enum ary_status status =
			ary_history_files_scan(files, &probe, visit_first, &found, &ignored);
		if (status == ARY_NOT_FOUND && found.seq > 0 && found.time_ms <= time_ms)
			lines.from = probe.from;
		else
			probe.to = probe.from;
	}
	return lines;
}

struct latest {
	uint64_t time_max;
	bool is_ordered; /* the times in the current block never decrease */
	struct ary_history_stamp change;
};

/* Scan callback: keeps the last change whose time is at most `time_max`. Returns NOT_FOUND to end
 * the scan early, once all remaining lines must have later times. */
static enum ary_status visit_latest(void *context, const struct ary_history_line *line,
				    struct ary_error *err)
{
	struct latest *latest = context;
	const struct ary_record *record = line->record;
	if (record->time_ms > latest->time_max)
		return latest->is_ordered ? ary_fail(err, ARY_NOT_FOUND, "later lines") : ARY_OK;
	if (record->seq > latest->change.seq)
		latest->change =
			(struct ary_history_stamp){record->seq, record->time_ms, record->batch};
	return ARY_OK;
}

/* Searches file NUMBER, from its last block backwards, for the last change whose time is at most
 * `latest->time_max`. Stores that change in LATEST if it is newer than the one there. */
static enum ary_status search_latest(struct ary_history_files *files, size_t number,
				     struct latest *latest, struct ary_error *err)
{
	const struct ary_history_source *file = &files->files[number];
	uint64_t bytes = files->store->options.key_index_block_bytes;
	uint64_t before = latest->change.seq;
	uint64_t start = 0;
	struct ary_key_index key_index;
	enum ary_status status = pin(files, number, &key_index, err);
	if (status != ARY_OK)
		return status;
	status = ary_history_files_seek(files, number, before, &start, err);
	for (size_t i = (size_t)(file->lines.end / bytes + 1);
	     status == ARY_OK && i > start / bytes && latest->change.seq == before; i--) {
		const struct ary_key_index_block *block =
			i <= key_index.count ? &key_index.blocks[i - 1] : NULL;
		struct ary_history_extent lines = {
			.file = number,
			.from = ary_max_u64(start, (i - 1) * bytes),
			.to = i * bytes,
			.first = before + 1,
			.last = UINT64_MAX,
		};
		if (block != NULL && block->time_min > latest->time_max)
			continue;
		latest->is_ordered = block != NULL && block->is_ordered;
		if (latest->is_ordered)
			lines = skip_to_time(files, lines, latest->time_max);
		status = ary_history_files_scan(files, &lines, visit_latest, latest, err);
		if (status == ARY_NOT_FOUND)
			status = ARY_OK;
	}
	unpin(files, number, &key_index);
	return status;
}

/* Searches the files from the newest to the oldest. In each file, reads only the lines whose seq is
 * higher than that of the best match so far. */
enum ary_status ary_history_search_time(struct ary_history_files *files, uint64_t time_ms,
					struct ary_history_stamp *out, struct ary_error *err)
{
	struct latest latest = {.time_max = time_ms};
	enum ary_status status = ARY_OK;
	for (size_t i = files->count; status == ARY_OK && i > 0; i--) {
		if (files->files[i - 1].seq_end > latest.change.seq)
			status = search_latest(files, i - 1, &latest, err);
	}
	*out = latest.change;
	return status;
}

/* The state of the scan of one file for changes that are out of time order, because the clock was
 * set back. */
struct disorder_scan {
	struct ary_history_disorder *disorder;
	/* time of the current block's last line; 0 if the times in that block may decrease */
	uint64_t block_ms;
	bool is_over; /* the rest of the file is after the last seq to search, `disorder->last` */
	struct ary_buf text;
	struct ary_buf scratch;
};

/* Adds LINE to the result if it is out of time order. Ends the scan with NOT_FOUND if no later line
 * of the block can change the result. */
static enum ary_status visit_disorder(void *context, const struct ary_history_line *line,
				      struct ary_error *err)
{
	struct disorder_scan *scan = context;
	struct ary_history_disorder *disorder = scan->disorder;
	const struct ary_record *record = line->record;
	scan->is_over = record->seq > disorder->last;
	if (scan->is_over)
		return ary_fail(err, ARY_NOT_FOUND, "later lines");
	if (record->time_ms <= disorder->after_ms || record->time_ms > disorder->until_ms)
		return ARY_OK;
	if (disorder->first == 0 || record->seq < disorder->first)
		disorder->first = record->seq;
	uint64_t time_ms =
		ary_min_u64(ary_max_u64(record->time_ms, scan->block_ms), disorder->until_ms);
	disorder->latest_ms = ary_max_u64(disorder->latest_ms, time_ms);
	return scan->block_ms > 0 ? ary_fail(err, ARY_NOT_FOUND, "later lines") : ARY_OK;
}

/* Searches LINES, one block of a file, for changes that are out of time order. BLOCK is the key
 * index's summary of that block, or NULL if the block is not indexed. */
static enum ary_status search_block_disorder(struct ary_history_files *files,
					     const struct ary_history_extent *lines,
					     const struct ary_key_index_block *block,
					     struct disorder_scan *scan, struct ary_error *err)
{
	struct ary_history_extent rest = *lines;
	enum ary_status status;
	scan->block_ms = 0;
	if (block != NULL && block->time_min > scan->disorder->until_ms)
		return ARY_OK;
	if (block != NULL && block->is_ordered) {
		const struct ary_location location = {.offset = block->last,
						      .slot = (uint32_t)lines->file};
		struct ary_record last;
		status = ary_history_files_read(files, &location, &scan->text, &scan->scratch,
						&last, err);
		if (status != ARY_OK || last.time_ms <= scan->disorder->after_ms)
			return status;
		scan->block_ms = last.time_ms;
		/* In a later block, the scan ends at the first line. */
		if (block->time_min <= scan->disorder->after_ms)
			rest = skip_to_time(files, rest, scan->disorder->after_ms);
	}
	status = ary_history_files_scan(files, &rest, visit_disorder, scan, err);
	return status == ARY_NOT_FOUND ? ARY_OK : status;
}

static enum ary_status search_file_disorder(struct ary_history_files *files, size_t number,
					    struct disorder_scan *scan, struct ary_error *err)
{
	const struct ary_line_file *file = &files->files[number].lines;
	struct ary_history_extent lines = {.file = number, .last = UINT64_MAX};
	struct ary_key_index key_index;
	enum ary_status status = pin(files, number, &key_index, err);
	if (status != ARY_OK)
		return status;
	scan->is_over = false;
	for (size_t i = 0; status == ARY_OK && !scan->is_over && lines.to < file->end; i++) {
		lines.from = lines.to;
		lines.to = ary_key_index_block_end(files->store, file, i);
		status = search_block_disorder(files, &lines,
					       i < key_index.count ? &key_index.blocks[i] : NULL,
					       scan, err);
	}
	unpin(files, number, &key_index);
	return status;
}

enum ary_status ary_history_search_disorder(struct ary_history_files *files,
					    struct ary_history_disorder *disorder,
					    struct ary_error *err)
{
	struct disorder_scan scan = {.disorder = disorder};
	enum ary_status status = ARY_OK;
	for (size_t i = 0; status == ARY_OK && i < files->count; i++) {
		if (files->files[i].seq_first <= disorder->last)
			status = search_file_disorder(files, i, &scan, err);
	}
	ary_buf_release(&scan.text);
	ary_buf_release(&scan.scratch);
	return status;
}

/* Finds the last change up to SEQ in file NUMBER. */
static enum ary_status search_near(struct ary_history_files *files, size_t number, uint64_t seq,
				   struct ary_history_stamp *out, struct ary_error *err)
{
	struct latest latest = {.time_max = UINT64_MAX};
	struct ary_history_extent near = {.file = number, .to = UINT64_MAX, .last = seq};
	enum ary_status status = ary_history_files_seek(files, number, seq, &near.from, err);
	/* There may be only control lines from the seek offset on. Then scan backwards, in growing
	 * steps, until a change is found. */
	for (uint64_t back = 4096; status == ARY_OK && latest.change.seq == 0 && near.to > 0;
	     back *= 2) {
		status = ary_history_files_scan(files, &near, visit_latest, &latest, err);
		near.to = near.from;
		near.from -= ary_min_u64(near.from, back);
	}
	*out = latest.change;
	return status;
}

enum ary_status ary_history_search_seq(struct ary_history_files *files, uint64_t seq,
				       struct ary_history_stamp *out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	*out = (struct ary_history_stamp){.seq = 0};
	for (size_t i = files->count; status == ARY_OK && i > 0 && out->seq < seq; i--) {
		const struct ary_history_source *file = &files->files[i - 1];
		struct ary_history_stamp found;
		if (file->seq_first > seq || file->seq_end <= out->seq)
			continue;
		status = search_near(files, i - 1, seq, &found, err);
		if (found.seq > out->seq)
			*out = found;
	}
	return status;
}

enum ary_status ary_history_search_after(struct ary_history_files *files, uint64_t seq,
					 struct ary_history_stamp *out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	*out = (struct ary_history_stamp){.seq = 0};
	for (size_t i = 0; status == ARY_OK && i < files->count; i++) {
		const struct ary_history_source *file = &files->files[i];
		struct ary_history_extent rest = {.file = i,
						  .to = UINT64_MAX,
						  .first = seq + 1,
						  .last = out->seq > 0 ? out->seq : UINT64_MAX};
		if (file->seq_end <= seq || file->seq_first > rest.last)
			continue;
		status = ary_history_files_seek(files, i, seq, &rest.from, err);
		if (status == ARY_OK)
			status = ary_history_files_scan(files, &rest, visit_first, out, err);
		if (status == ARY_NOT_FOUND)
			status = ARY_OK;
	}
	return status;
}
