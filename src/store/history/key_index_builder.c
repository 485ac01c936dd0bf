/* SPDX-License-Identifier: MIT */
#include "store/history/key_index_builder.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/hash.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/table.h"
#include "store/core/rate_limit.h"
#include "store/history/key_index.h"
#include "store/history/sources.h"

/* A key index covers its file in blocks of a fixed size. A shorter last block is indexed only if it
 * has at least 1/PARTIAL_BLOCK_DIVISOR of that size. */
enum { PARTIAL_BLOCK_DIVISOR = 16 };

/* Key indexes are built only if the free disk space is at least 1/FREE_DIVISOR of the size of the
 * files to index. That is enough, because the key indexes take at most an eighth of that size. */
enum { FREE_DIVISOR = 4 };

/* How much of a segment or archive file already has a key index: the number of its indexed blocks,
 * the total size of their tables, and the offset of the last indexed line. */
struct progress {
	size_t count;
	uint64_t bytes;
	uint64_t last;
};

/* ---- Building the table for one block of a file ---- */

struct build {
	struct ary_store *store;
	struct ary_pacer *pacer;
	const struct ary_history_source *file;
	const struct progress *done;
	uint64_t start; /* file offset of the block */
	uint64_t time_last;
	struct ary_key_index_header header;
	struct ary_buf entries;
};

static enum ary_status add_entry(void *context, const struct ary_history_line *line,
				 struct ary_error *err)
{
	struct build *build = context;
	struct ary_key_index_header *header = &build->header;
	uint64_t time_ms = line->record->time_ms;
	ary_pacer_throttle(build->store, build->pacer, line->location.size);
	header->last = line->location.offset;
	header->time_min = ary_min_u64(header->time_min, time_ms);
	header->is_ordered = header->is_ordered != 0 && time_ms >= build->time_last;
	build->time_last = time_ms;
	if (line->record->op == ARY_OP_PART)
		return ARY_OK;
	uint64_t entry = ary_key_index_entry(ary_key_index_hash(line->record->key),
					     line->location.offset - build->start);
	if (ary_buf_append(&build->entries,
			   (struct ary_bytes){(const uint8_t *)&entry, sizeof(entry)}))
		return ARY_OK;
	return ary_fail(err, ARY_NO_MEMORY, "no memory for a key index");
}

/* Sorts the entries, and stores the end and the checksum of each bucket in the header. */
static void sort_entries(struct build *build)
{
	uint64_t *entries = (uint64_t *)(void *)build->entries.data;
	size_t count = build->entries.size / sizeof(*entries);
	size_t end = 0;
	ary_key_index_sort(entries, count);
	for (size_t i = 0; i < ARY_KEY_INDEX_BUCKETS; i++) {
		size_t first = end;
		while (end < count && entries[end] >> (64 - ARY_KEY_INDEX_BUCKET_BITS) == i)
			end++;
		build->header.buckets[i].end = (uint32_t)end;
		build->header.buckets[i].crc =
			ary_crc32c(build->entries.data + first * sizeof(*entries),
				   (end - first) * sizeof(*entries));
	}
}

/* Opens the key index file for writing. Creates the file if no block has been indexed yet. */
static enum ary_status open_file(struct build *build, struct ary_file **out, struct ary_error *err)
{
	struct ary_dir *dir;
	char name[ARY_FILENAME_BYTES];
	bool exists = build->done->count > 0;
	enum ary_status status = ary_archive_dir(build->store, true, &dir, err);
	ary_filename_key_index(build->file->name, name);
	if (status == ARY_OK)
		status = ary_file_open(dir, name, exists ? ARY_OPEN_WRITE : ARY_OPEN_CREATE_NEW,
				       out, err);
	return status;
}

/* Appends one block's table to the key index file. The table's header is written last, so that no
 * reader finds a header without its entries. */
static enum ary_status write_table(struct build *build, struct ary_error *err)
{
	uint64_t offset = build->done->bytes;
	struct ary_file *file = NULL;
	size_t written;
	enum ary_status status = open_file(build, &file, err);
	if (status == ARY_OK)
		status = ary_file_write_at(file, offset + sizeof(build->header),
					   build->entries.data, build->entries.size, &written, err);
	if (status == ARY_OK)
		status = ary_file_write_at(file, offset, &build->header, sizeof(build->header),
					   &written, err);
	(void)ary_file_close(file, NULL);
	return status;
}

/* Extends the key index of file NUMBER: builds the table for the file's first block that has none
 * yet. The caller must have pinned the file, so that it stays open. */
static enum ary_status build_next(struct ary_history_files *files, struct ary_pacer *pacer,
				  size_t number, const struct progress *done, struct ary_error *err)
{
	struct ary_store *store = files->store;
	const struct ary_history_source *file = &files->files[number];
	struct build build = {
		.store = store,
		.pacer = pacer,
		.file = file,
		.done = done,
		.start = done->count * store->options.key_index_block_bytes,
		.header = {.end = ary_key_index_block_end(store, &file->lines, done->count),
			   .last = done->last,
			   .time_min = UINT64_MAX,
			   .is_ordered = 1},
	};
	const struct ary_history_extent block = {.file = number,
						 .from = build.start,
						 .to = build.header.end,
						 .last = UINT64_MAX};
	enum ary_status status = ary_history_files_scan(files, &block, add_entry, &build, err);
	/* The scan sets `lines.end` to 0 if the file is damaged. Do not index such a file: an
	 * incomplete key index would hide the damage after a restart. */
	if (status == ARY_OK && file->lines.end == 0)
		status = ary_fail(err, ARY_CORRUPT, "%s is damaged", file->name);
	if (status == ARY_OK)
		status = ary_key_index_fingerprint(&file->lines, build.header.last,
						   &build.header.fingerprint, err);
	if (status == ARY_OK) {
		sort_entries(&build);
		ary_key_index_header_sign(&build.header);
		status = write_table(&build, err);
	}
	ary_buf_release(&build.entries);
	return status;
}

/* ---- The key indexes of all files ---- */

/* Whether FILE has a block that is not in its key index yet, and that no longer grows, so that it
 * can be indexed now. DONE says how far FILE is indexed. */
static bool lacks_table(const struct ary_store *store, const struct ary_history_source *file,
			const struct progress *done)
{
	uint64_t bytes = store->options.key_index_block_bytes;
	uint64_t start = done->count * bytes;
	uint64_t rest = file->lines.end - ary_min_u64(file->lines.end, start);
	/* A full block is final. A partial block is final unless FILE is the last segment, which
	 * still grows and has no `seq_end` yet. */
	return rest >= bytes ||
	       (file->seq_end != UINT64_MAX && rest >= bytes / PARTIAL_BLOCK_DIVISOR);
}

struct sweep {
	struct ary_dir *dir;
	const struct ary_history_files *files; /* files whose key indexes stay; NULL: none */
	const struct progress *done;	       /* for each of `files`, how much of it is indexed */
};

static bool sweep_file(void *context, const char *name)
{
	const struct sweep *sweep = context;
	char keys[ARY_FILENAME_BYTES];
	if (!ary_filename_is_key_index(name))
		return true;
	for (size_t i = 0; sweep->files != NULL && i < sweep->files->count; i++) {
		if (sweep->done[i].count == 0)
			continue;
		ary_filename_key_index(sweep->files->files[i].name, keys);
		if (strcmp(name, keys) == 0)
			return true;
	}
	(void)ary_dir_unlink_if_there(sweep->dir, name, NULL);
	return true;
}

/* Removes the key index files whose segment or archive file is not among FILES, such as those of
 * segments that a merge has replaced. */
static void sweep_tables(struct ary_store *store, const struct ary_history_files *files,
			 const struct progress *done)
{
	struct sweep sweep = {.files = files, .done = done};
	struct ary_error err;
	if (ary_archive_dir(store, false, &sweep.dir, NULL) == ARY_OK &&
	    ary_dir_list(sweep.dir, sweep_file, &sweep, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "leftover_kept", &err);
}

/* A cache without history has no room for key indexes in the bound of its directory. */
static bool is_wanted(const struct ary_store *store)
{
	return store->options.cache_bytes == 0 || store->options.history_ms > 0;
}

bool ary_key_index_builder_is_needed(struct ary_store *store)
{
	struct ary_segment_table_sum sum;
	ary_segment_table_sum(&store->segments, UINT64_MAX, &sum);
	return is_wanted(store) &&
	       sum.bytes >= store->options.key_index_block_bytes / PARTIAL_BLOCK_DIVISOR;
}

/* Whether the store is large enough for a key index, and the disk has room for it. */
static bool may_build(struct ary_store *store)
{
	struct ary_segment_table_sum sum;
	struct ary_stats stats = {.history_bytes = 0};
	uint64_t free_bytes;
	uint64_t total_bytes;
	ary_segment_table_sum(&store->segments, UINT64_MAX, &sum);
	ary_archive_stats(store, &stats);
	uint64_t bytes = sum.bytes + stats.history_bytes;
	return is_wanted(store) &&
	       bytes >= store->options.key_index_block_bytes / PARTIAL_BLOCK_DIVISOR &&
	       (ary_dir_space(store->dir, &free_bytes, &total_bytes, NULL) != ARY_OK ||
		free_bytes >= bytes / FREE_DIVISOR);
}

/* Fills DONE with how far each of FILES is indexed. Returns false if a file cannot be opened
 * now. */
static bool find_progress(struct ary_history_files *files, struct progress *done)
{
	for (size_t i = 0; i < files->count; i++) {
		const struct ary_line_file *lines = &files->files[i].lines;
		struct ary_key_index key_index;
		/* A file this short gets no key index. */
		if (lines->end <
		    files->store->options.key_index_block_bytes / PARTIAL_BLOCK_DIVISOR)
			continue;
		if (ary_history_files_pin(files, i, NULL) != ARY_OK)
			return false;
		ary_key_index_open(files->store, lines, &key_index);
		done[i] = (struct progress){key_index.count, key_index.bytes, key_index.last};
		ary_key_index_close(&key_index);
		ary_history_files_unpin(files, i);
	}
	return true;
}

/* Builds the key index table of one block, in the first of FILES that lacks a table. DONE says for
 * each file how far its key index reaches. Returns whether a table was built. */
static bool build_table(struct ary_history_files *files, struct ary_pacer *pacer,
			const struct progress *done)
{
	struct ary_error err = {.status = ARY_OK};
	for (size_t i = 0; i < files->count; i++) {
		if (!lacks_table(files->store, &files->files[i], &done[i]) ||
		    ary_history_files_pin(files, i, NULL) != ARY_OK)
			continue;
		/* If the file was removed meanwhile, `lines.end` is 0, and there is nothing to
		 * build. */
		enum ary_status status = files->files[i].lines.end > 0
						 ? build_next(files, pacer, i, &done[i], &err)
						 : ARY_OK;
		ary_history_files_unpin(files, i);
		if (status == ARY_OK || status == ARY_SHUTDOWN)
			return status == ARY_OK;
		/* This file may be damaged. Continue, so that the other files get their key
		 * indexes. */
		ary_diag_failure(ARY_DIAG_WARN, "table_not_made", &err);
	}
	return false;
}

bool ary_key_index_builder_step(struct ary_store *store, struct ary_pacer *pacer)
{
	struct ary_history_files *files;
	if (!store->options.scrub || atomic_load(&store->read_only))
		return false;
	/* On a full disk, remove all key indexes: they are only caches. */
	if (atomic_load(&store->disk_full))
		sweep_tables(store, NULL, NULL);
	if (atomic_load(&store->disk_full) || !may_build(store) ||
	    ary_history_files_open(store, &pacer->stopped, &files, NULL) != ARY_OK)
		return false;
	/* Lift the limit on the seqs to read. It is not needed, because a block of a file is
	 * indexed only once it no longer grows, and all its lines are committed then. */
	files->last = UINT64_MAX;
	struct progress *done = ary_try_alloc_zeroed((files->count + 1) * sizeof(*done));
	bool is_built = false;
	if (done != NULL && find_progress(files, done)) {
		sweep_tables(store, files, done);
		is_built = build_table(files, pacer, done);
	}
	free(done);
	ary_history_files_unref(files);
	return is_built;
}
