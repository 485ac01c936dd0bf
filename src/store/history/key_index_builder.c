/* SPDX-License-Identifier: MIT */
#include "store/history/key_index_builder.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/hash.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/table.h"
#include "store/core/rate_limit.h"
#include "store/history/key_index.h"
#include "store/history/key_table_writer.h"
#include "store/history/sources.h"
#include "store/space/space.h"

/* A file is indexed only if it has at least this part of a block's size. */
enum { SHORT_FILE_DIVISOR = 16 };

/* The sizes of a table's pages and runs. A run also gets the memory of ARY_MEMORY_KEY_INDEX. The
 * small blocks of tests have several of both, too. */
enum { PAGE_BYTES = 4096, PAGES_MIN = 16, RUN_BYTES = 512 * 1024, RUN_DIVISOR = 4 };

/* A table is built only if the free disk space beyond the reserve is at least 1/FREE_DIVISOR of the
 * size of the files to index. That is less than the reserve that history leaves. */
enum { FREE_DIVISOR = 32 };

/* A pass asks whether to yield once in this many key indexes that it reads. Asking after each one
 * could starve the building, because every pass reads the key index of the active segment. */
enum { READS_PER_YIELD = 64 };

/* How much of a segment or archive file already has a key index: the number of its indexed blocks,
 * the total size of their tables, and the offset of the last indexed line. */
struct progress {
	size_t count;
	uint64_t bytes;
	uint64_t last;
};

/* What the builder knows of one segment or archive file. */
struct ary_key_index_note {
	char name[ARY_FILENAME_BYTES]; /* of the file's key index */
	/* A merged segment has the name of a segment that it replaces, but another slot. */
	uint32_t slot;
	uint64_t end;	 /* the size of the file's lines */
	size_t number;	 /* the file's position among the files of the current pass */
	bool is_present; /* the folder has a key index with `name`, which may be invalid */
	bool is_known;	 /* `done` is true of the key index */
	struct progress done;
};

/* The size of the shortest file that is indexed. */
static uint64_t indexed_bytes_min(const struct ary_store *store)
{
	return store->options.key_index_block_bytes / SHORT_FILE_DIVISOR;
}

/* ---- Building the table for one block of a file ---- */

struct build {
	struct ary_store *store;
	struct ary_pacer *pacer;
	uint64_t start; /* file offset of the block */
	struct ary_key_index_header header;
	struct ary_key_table_writer table;
};

static enum ary_status add_line(void *context, const struct ary_history_line *line,
				struct ary_error *err)
{
	struct build *build = context;
	struct ary_key_index_summary *summary = &build->header.summary;
	const struct ary_record *record = line->record;
	ary_pacer_throttle(build->store, build->pacer, line->location.size);
	build->header.last = line->location.offset;
	*summary = (struct ary_key_index_summary){
		.seq_min = ary_min_u64(summary->seq_min, record->seq),
		.seq_max = record->seq,
		.time_min = ary_min_u64(summary->time_min, record->time_ms),
		.time_max = ary_max_u64(summary->time_max, record->time_ms),
		.is_ordered = summary->is_ordered != 0 && record->time_ms >= summary->time_max,
	};
	if (record->op == ARY_OP_PART)
		return ARY_OK;
	return ary_key_table_writer_add(&build->table, record->key,
					(uint32_t)(line->location.offset - build->start),
					line->location.size, err);
}

/* Opens the key index of FILE for writing. Creates it if no block has been indexed yet. */
static enum ary_status open_file(struct ary_store *store, const struct ary_history_source *file,
				 const struct progress *done, struct ary_file **out,
				 struct ary_error *err)
{
	struct ary_dir *dir;
	char name[ARY_FILENAME_BYTES];
	enum ary_status status = ary_archive_dir(store, true, &dir, err);
	ary_filename_key_index(file->name, name);
	if (status == ARY_OK)
		status = ary_file_open(dir, name,
				       done->count > 0 ? ARY_OPEN_WRITE : ARY_OPEN_CREATE_NEW, out,
				       err);
	return status;
}

/* Writes the table of BLOCK. Its header is written last, so that no reader finds a header without
 * its table. */
static enum ary_status write_table(struct build *build, struct ary_history_files *files,
				   const struct ary_history_extent *block, struct ary_error *err)
{
	const struct ary_line_file *lines = &files->files[block->file].lines;
	struct ary_key_index_header *header = &build->header;
	size_t written;
	enum ary_status status = ary_history_files_scan(files, block, add_line, build, err);
	/* The scan sets `end` to 0 if the file is damaged. Do not index such a file: an incomplete
	 * key index would hide the damage after a restart. */
	if (status == ARY_OK && lines->end == 0)
		status = ary_fail(err, ARY_CORRUPT, "%s is damaged", lines->name);
	if (status == ARY_OK)
		status = ary_key_index_fingerprint(lines, header->last, &header->fingerprint, err);
	if (status == ARY_OK)
		status = ary_key_table_writer_end(&build->table, err);
	if (status != ARY_OK)
		return status;
	header->layout = build->table.layout;
	ary_key_index_header_sign(header);
	return ary_file_write_at(build->table.file, build->table.offset - sizeof(*header), header,
				 sizeof(*header), &written, err);
}

/* Extends the key index of file NUMBER: builds the table for the file's first block that has none
 * yet, and advances DONE. The caller must have pinned the file, so that it stays open. */
static enum ary_status build_next(struct ary_history_files *files, struct ary_pacer *pacer,
				  size_t number, struct progress *done, struct ary_error *err)
{
	struct ary_store *store = files->store;
	const struct ary_history_source *file = &files->files[number];
	uint64_t block_bytes = store->options.key_index_block_bytes;
	uint64_t run_bytes = RUN_BYTES + ary_memory_cap(ARY_MEMORY_KEY_INDEX) / 2;
	struct build build = {
		.store = store,
		.pacer = pacer,
		.start = done->count * block_bytes,
		.header = {.end = ary_key_index_block_end(store, &file->lines, done->count),
			   .last = done->last,
			   .summary = {.seq_min = UINT64_MAX,
				       .time_min = UINT64_MAX,
				       .is_ordered = 1}},
		.table = {.offset = done->bytes + sizeof(build.header),
			  .run_bytes = (size_t)ary_min_u64(run_bytes, block_bytes / RUN_DIVISOR),
			  .page_bytes = (size_t)ary_min_u64(PAGE_BYTES, block_bytes / PAGES_MIN)},
	};
	const struct ary_history_extent block = {.file = number,
						 .from = build.start,
						 .to = build.header.end,
						 .last = UINT64_MAX};
	enum ary_status status = open_file(store, file, done, &build.table.file, err);
	if (status == ARY_OK)
		status = write_table(&build, files, &block, err);
	if (status == ARY_OK) {
		done->count++;
		done->bytes = build.table.offset + ary_key_table_bytes(&build.header.layout);
		done->last = build.header.last;
	}
	(void)ary_file_close(build.table.file, NULL);
	ary_key_table_writer_release(&build.table);
	return status;
}

/* ---- The key indexes of all files ---- */

/* Whether FILE has a block that is not in its key index yet, and that no longer grows, so that it
 * can be indexed now. FILE has COUNT tables. */
static bool lacks_table(const struct ary_store *store, const struct ary_history_source *file,
			size_t count)
{
	uint64_t bytes = store->options.key_index_block_bytes;
	uint64_t start = count * bytes;
	uint64_t rest = file->lines.end - ary_min_u64(file->lines.end, start);
	/* A full block is final. A partial block is final unless FILE is the last segment, which
	 * still grows and has no `seq_end` yet. */
	return rest >= bytes || (file->seq_end != UINT64_MAX && rest > 0 &&
				 file->lines.end >= indexed_bytes_min(store));
}

/* Returns the bit of FILE in `suspect_files`. A false positive costs one read of a key index. */
static uint64_t suspect_bit(const struct ary_history_source *file)
{
	return UINT64_C(1) << (ary_crc32c((const uint8_t *)file->name, strlen(file->name)) % 64);
}

void ary_key_index_builder_report(struct ary_store *store, const struct ary_history_source *file,
				  size_t count)
{
	if (lacks_table(store, file, count))
		atomic_fetch_or(&store->suspect_files, suspect_bit(file));
}

static int compare_names(const void *a, const void *b)
{
	const struct ary_key_index_note *one = a;
	const struct ary_key_index_note *other = b;
	return strcmp(one->name, other->name);
}

static int compare_name(const void *name, const void *element)
{
	const struct ary_key_index_note *note = element;
	return strcmp(name, note->name);
}

/* Returns the note of the key index with NAME, or NULL. */
static struct ary_key_index_note *find_note(const struct ary_key_index_builder *builder,
					    const char *name)
{
	if (builder->count == 0)
		return NULL;
	return bsearch(name, builder->notes, builder->count, sizeof(*builder->notes), compare_name);
}

/* Gives BUILDER one note for each of FILES that is long enough for a key index. A file that has not
 * changed keeps its progress, unless a query has reported it. Returns false if out of memory. */
static bool renew_notes(struct ary_key_index_builder *builder,
			const struct ary_history_files *files)
{
	struct ary_key_index_note *notes = ary_try_alloc((files->count + 1) * sizeof(*notes));
	uint64_t bytes_min = indexed_bytes_min(files->store);
	size_t count = 0;
	if (notes == NULL)
		return false;
	uint64_t suspects = atomic_exchange(&files->store->suspect_files, 0);
	for (size_t i = 0; i < files->count; i++) {
		const struct ary_history_source *file = &files->files[i];
		if (file->lines.end < bytes_min)
			continue;
		struct ary_key_index_note *note = &notes[count++];
		*note = (struct ary_key_index_note){.slot = file->slot,
						    .end = file->lines.end,
						    .number = i};
		ary_filename_key_index(file->name, note->name);
		const struct ary_key_index_note *old = find_note(builder, note->name);
		if (old != NULL && old->slot == note->slot && old->end == note->end &&
		    (suspects & suspect_bit(file)) == 0) {
			note->is_known = old->is_known;
			note->done = old->done;
		}
	}
	qsort(notes, count, sizeof(*notes), compare_names);
	free(builder->notes);
	*builder = (struct ary_key_index_builder){.notes = notes, .count = count};
	return true;
}

struct sweep {
	struct ary_dir *dir;
	const struct ary_key_index_builder *builder;
	bool has_removed;
	struct ary_error failure; /* of the last removal that has failed; its status may be OK */
};

static bool sweep_file(void *context, const char *name)
{
	struct sweep *sweep = context;
	struct ary_error err;
	if (!ary_filename_is_key_index(name))
		return true;
	struct ary_key_index_note *note = find_note(sweep->builder, name);
	if (note != NULL)
		note->is_present = true;
	else if (ary_dir_unlink_if_there(sweep->dir, name, &err) == ARY_OK)
		sweep->has_removed = true;
	else
		sweep->failure = err;
	return true;
}

/* Removes the key indexes that BUILDER has no note of, such as those of segments that a merge has
 * replaced. Marks the others as present. Returns false if the folder cannot be listed. */
static bool sweep_tables(struct ary_store *store, const struct ary_key_index_builder *builder)
{
	struct sweep sweep = {.builder = builder};
	struct ary_error err;
	enum ary_status status = ary_archive_dir(store, false, &sweep.dir, NULL);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND;
	if (ary_dir_list(sweep.dir, sweep_file, &sweep, &err) == ARY_OK)
		return true;
	ary_diag_failure(ARY_DIAG_WARN, "leftover_kept", &err);
	return false;
}

/* Removes all key indexes. NOT_FOUND if their folder does not exist. */
static enum ary_status sweep_all(struct ary_store *store, struct sweep *out, struct ary_error *err)
{
	static const struct ary_key_index_builder none;
	*out = (struct sweep){.builder = &none};
	atomic_store(&store->key_index_bytes, 0);
	enum ary_status status = ary_archive_dir(store, false, &out->dir, err);
	return status == ARY_OK ? ary_dir_list(out->dir, sweep_file, out, err) : status;
}

bool ary_key_index_builder_drop_all(struct ary_store *store)
{
	struct sweep sweep;
	return sweep_all(store, &sweep, NULL) == ARY_OK && sweep.has_removed;
}

enum ary_status ary_key_index_builder_erase(struct ary_store *store, struct ary_error *err)
{
	struct sweep sweep;
	enum ary_status status = sweep_all(store, &sweep, err);
	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	if (sweep.failure.status != ARY_OK)
		return ary_fail(err, sweep.failure.status, "%s", sweep.failure.text);
	return sweep.has_removed ? ary_store_sync_dir(store, sweep.dir, err) : ARY_OK;
}

/* A cache without history has no room for key indexes in the bound of its directory. */
static bool is_wanted(const struct ary_store *store)
{
	return store->options.cache_bytes == 0 || store->options.history_ms > 0;
}

bool ary_key_index_builder_is_needed(struct ary_store *store)
{
	return is_wanted(store) &&
	       ary_segment_table_sum(&store->segments).bytes >= indexed_bytes_min(store);
}

/* One pass over all files. */
struct pass {
	struct ary_store *store;
	struct ary_pacer *pacer;
	ary_key_index_yield should_yield;
	uint64_t bytes; /* size of all segments and archive files */
	struct ary_history_files *files;
	size_t built; /* tables */
};

static uint64_t measure_store(struct ary_store *store)
{
	struct ary_stats stats = {.history_bytes = 0};
	ary_archive_stats(store, &stats);
	return ary_segment_table_sum(&store->segments).bytes + stats.history_bytes;
}

static bool must_go(const struct ary_store *store)
{
	return ary_space_yields(ary_space_level(store), ARY_SPACE_KEY_INDEXES, false);
}

/* Whether the store is writable, and the disk has room for the key indexes. */
static bool may_build(const struct pass *pass)
{
	struct ary_store *store = pass->store;
	uint64_t free_bytes;
	return !atomic_load(&store->read_only) && !must_go(store) &&
	       (!ary_space_read(store, &free_bytes) ||
		free_bytes >= ary_space_reserve_bytes(store) + pass->bytes / FREE_DIVISOR);
}

static bool must_yield(const struct pass *pass)
{
	return ary_pacer_is_stopped(pass->pacer) ||
	       (pass->should_yield != NULL && pass->should_yield(pass->store));
}

/* Reads how far the key index of NOTE reaches, and removes the key index if it is invalid. NOTE
 * stays unknown if its file cannot be opened now. */
static void read_progress(struct pass *pass, struct ary_key_index_note *note)
{
	struct ary_key_index key_index;
	struct ary_dir *dir;
	if (ary_history_files_pin(pass->files, note->number, NULL) != ARY_OK)
		return;
	ary_key_index_open(pass->store, &pass->files->files[note->number].lines, &key_index);
	note->done = (struct progress){key_index.count, key_index.bytes, key_index.last};
	note->is_known = true;
	ary_key_index_close(&key_index);
	ary_history_files_unpin(pass->files, note->number);
	if (note->done.count == 0 && ary_archive_dir(pass->store, false, &dir, NULL) == ARY_OK)
		(void)ary_dir_unlink_if_there(dir, note->name, NULL);
}

/* Finds how far each file is indexed. Opens only the files that are new or have changed. Returns
 * false if the pass must end. */
static bool find_progress(struct pass *pass, const struct ary_key_index_builder *builder)
{
	size_t reads = 0;
	for (size_t i = 0; i < builder->count; i++) {
		struct ary_key_index_note *note = &builder->notes[i];
		if (!note->is_present) {
			note->done = (struct progress){.count = 0};
			note->is_known = true;
		}
		if (note->is_known)
			continue;
		read_progress(pass, note);
		if (++reads % READS_PER_YIELD == 0 && must_yield(pass))
			return false;
	}
	return true;
}

/* Builds the tables that the file of NOTE lacks. Returns false if the pass must end. */
static bool build_tables(struct pass *pass, struct ary_key_index_note *note)
{
	struct ary_history_files *files = pass->files;
	const struct ary_history_source *file = &files->files[note->number];
	struct ary_error err = {.status = ARY_OK};
	while (note->is_known && lacks_table(pass->store, file, note->done.count) &&
	       ary_history_files_pin(files, note->number, NULL) == ARY_OK) {
		/* If the file was removed meanwhile, `lines.end` is 0, and there is nothing to
		 * build. */
		bool is_gone = file->lines.end == 0;
		enum ary_status status =
			is_gone ? ARY_NOT_FOUND
				: build_next(files, pass->pacer, note->number, &note->done, &err);
		ary_history_files_unpin(files, note->number);
		/* After a failure, the next pass reads what the key index has. This pass goes on
		 * with the other files. */
		note->is_known = status == ARY_OK;
		pass->built += status == ARY_OK;
		if (!is_gone && status != ARY_OK && status != ARY_SHUTDOWN)
			ary_diag_failure(ARY_DIAG_WARN, "table_not_made", &err);
		if (!may_build(pass) || (status == ARY_OK && must_yield(pass)))
			return false;
	}
	return !ary_pacer_is_stopped(pass->pacer);
}

static void remove_all(struct ary_key_index_builder *builder, struct ary_store *store)
{
	ary_key_index_builder_release(builder);
	builder->is_swept = sweep_tables(store, builder);
	atomic_store(&store->key_index_bytes, 0);
}

static uint64_t count_bytes(const struct ary_key_index_builder *builder)
{
	uint64_t bytes = 0;
	for (size_t i = 0; i < builder->count; i++)
		bytes += builder->notes[i].done.bytes;
	return bytes;
}

size_t ary_key_index_builder_run(struct ary_key_index_builder *builder, struct ary_store *store,
				 struct ary_pacer *pacer, ary_key_index_yield should_yield)
{
	struct pass pass = {.store = store, .pacer = pacer, .should_yield = should_yield};
	if (!store->options.scrub || atomic_load(&store->read_only))
		return 0;
	if (must_go(store)) {
		remove_all(builder, store);
		return 0;
	}
	if (is_wanted(store))
		pass.bytes = measure_store(store);
	/* No file needs a key index now. Those of files that a merge has replaced may be left, also
	 * by an earlier process. */
	if (!is_wanted(store) || pass.bytes < indexed_bytes_min(store)) {
		if (builder->notes != NULL || (!builder->is_swept && ary_archive_was_merged(store)))
			remove_all(builder, store);
		return 0;
	}
	if (ary_history_files_open(store, &pacer->stopped, &pass.files, NULL) != ARY_OK)
		return 0;
	/* Lift the limit on the seqs to read. It is not needed, because a block of a file is
	 * indexed only once it no longer grows, and all its lines are committed then. */
	pass.files->last = UINT64_MAX;
	bool should_continue = renew_notes(builder, pass.files) && sweep_tables(store, builder) &&
			       find_progress(&pass, builder) && may_build(&pass);
	for (size_t i = 0; should_continue && i < builder->count; i++)
		should_continue = build_tables(&pass, &builder->notes[i]);
	ary_history_files_unref(pass.files);
	atomic_store(&store->key_index_bytes, count_bytes(builder));
	return pass.built;
}

void ary_key_index_builder_release(struct ary_key_index_builder *builder)
{
	free(builder->notes);
	*builder = (struct ary_key_index_builder){.count = 0};
}
