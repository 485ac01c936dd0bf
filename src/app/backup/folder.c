/* SPDX-License-Identifier: MIT */
#include "app/backup/folder.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/message/date.h"
#include "base/alloc.h"
#include "base/number.h"
#include "env/thread.h"

#define LOCK_NAME ".lock"
#define NAME_START "backup-"
#define NAME_END ".jsonl"
#define NAME_EXTRA "-move"
#define INTENT ".append-"

enum {
	LOCK_POLL_MS = 20,
	COPY_BYTES = 256 * 1024,
	INTENT_NAME_BYTES = ARY_BACKUP_NAME_BYTES + sizeof(INTENT) + ARY_U64_DIGITS_MAX,
};

/* ---- Names ---- */

/* Whether *TEXT begins like FORM, in which # is any digit. If so, advances *TEXT beyond that. */
static bool take_form(const char **text, const char *form)
{
	const char *at = *text;

	for (; *form != '\0'; form++, at++) {
		if (*form == '#' ? *at < '0' || *at > '9' : *at != *form)
			return false;
	}
	*text = at;
	return true;
}

/* Whether TEXT is like FORM, perhaps with the suffix of gzip. */
static bool has_form(const char *text, const char *form)
{
	return take_form(&text, form) && ary_gzip_file_stem(text).size == 0;
}

/* Takes a number above 0 from the front of *TEXT. It may have leading zeros. */
static bool take_number(const char **text, uint64_t *out)
{
	struct ary_bytes rest;

	*text += strspn(*text, "0");
	struct ary_bytes digits = ary_cut_digits(ary_bytes_of(*text), &rest);
	*text += digits.size;
	return ary_parse_u64(digits, out) && *out <= ARY_SEQ_MAX;
}

/* Takes a time such as 2026-12-15T143000Z from the front of *TEXT. The time has no colons, which
 * some file systems and scp do not take. */
static bool take_time(const char **text, uint64_t *ms_out)
{
	const char *at = *text;
	char date[ARY_DATE_RFC3339_BYTES];

	if (!take_form(text, "####-##-##T######Z"))
		return false;
	snprintf(date, sizeof(date), "%.13s:%.2s:%.3s", at, at + 13, at + 15);
	return ary_date_parse_rfc3339(ary_bytes_of(date), ms_out);
}

/* Whether NAME is that of a backup by the command backup. If so, sets what it says in OUT. */
static bool parse_name(const char *name, struct ary_backup_file *out)
{
	struct ary_backup_file file = *out;

	if (!take_form(&name, NAME_START) || !take_number(&name, &file.number) ||
	    !take_form(&name, "-") || !take_time(&name, &file.begun_ms) || !take_form(&name, "-") ||
	    !take_number(&name, &file.store))
		return false;
	file.is_extra = take_form(&name, NAME_EXTRA);
	if (!has_form(name, NAME_END))
		return false;
	*out = file;
	return true;
}

static bool is_name_of_script(const char *name)
{
	return has_form(name, "#" NAME_END) || has_form(name, "####-##-##-######" NAME_END);
}

/* ---- The order of the backups ---- */

/* NAME and NAME.gz are equal. */
static int compare_names(const void *a, const void *b)
{
	const struct ary_backup_file *one = a;
	const struct ary_backup_file *other = b;

	return ary_bytes_compare(ary_gzip_file_stem(one->name), ary_gzip_file_stem(other->name));
}

/* Sorts by falling numbers, and the same number of two series by falling revisions. The scripts'
 * files have no number, and come last. Among those, a damaged one comes first, because it could be
 * the newest. */
static int compare(const void *a, const void *b)
{
	const struct ary_backup_file *one = a;
	const struct ary_backup_file *other = b;

	if (one->number != other->number)
		return one->number > other->number ? -1 : 1;
	if (one->number > 0 && one->last.seq != other->last.seq)
		return one->last.seq > other->last.seq ? -1 : 1;
	if ((one->last.end == 0) != (other->last.end == 0))
		return one->last.end == 0 ? -1 : 1;
	return compare_names(other, one);
}

/* Whether the Marks say that ONE is newer than OTHER. Revisions count before clocks. */
static bool is_newer(const struct ary_backup_state *one, const struct ary_backup_state *other)
{
	if (one->end == 0 || other->end == 0)
		return false;
	if (one->store == other->store && one->store != 0 && one->seq != other->seq)
		return one->seq > other->seq;
	return one->time_ms > other->time_ms;
}

/* Sorts the COUNT intact FILES of scripts by their Marks. This is an insertion sort, because
 * is_newer is not a total order. It takes linear time, as the names have nearly sorted them. */
static void sort_by_marks(struct ary_backup_file *files, size_t count)
{
	for (size_t i = 1; i < count; i++) {
		const struct ary_backup_file file = files[i];
		size_t to = i;

		for (; to > 0 && is_newer(&file.last, &files[to - 1].last); to--)
			files[to] = files[to - 1];
		files[to] = file;
	}
}

/* Sorts the files of FOLDER. Only its last Mark says where a script's file belongs. */
static enum ary_status sort(struct ary_backup_folder *folder, struct ary_error *err)
{
	struct ary_backup_file *files = folder->files;
	size_t count = folder->count;
	size_t others = 0; /* how many files come before the intact ones of scripts */

	if (count == 0)
		return ARY_OK;
	qsort(files, count, sizeof(*files), compare);
	while (others < count && (files[others].number > 0 || files[others].last.end == 0))
		others++;
	sort_by_marks(files + others, count - others);
	struct ary_backup_file *merged = ary_try_alloc(count * sizeof(*merged));
	if (merged == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the backups");
	for (size_t i = 0, other = 0, script = others; i < count; i++) {
		bool takes_script =
			script < count &&
			(other == others || is_newer(&files[script].last, &files[other].last));

		merged[i] = files[takes_script ? script++ : other++];
	}
	free(files);
	folder->files = merged;
	folder->capacity = count;
	return ARY_OK;
}

/* ---- Torn tails ---- */

/* Truncates FILE to its `size`, durably, and then removes the intent record INTENT_NAME, unless
 * that is compressed, or gzip may have read the torn tail. */
static enum ary_status end_append(struct ary_dir *dir, const struct ary_backup_file *file,
				  const char *intent_name, struct ary_error *err)
{
	struct ary_file *handle;
	enum ary_status status = ary_file_open(dir, file->name, ARY_OPEN_WRITE, &handle, err);

	if (status != ARY_OK)
		return status;
	status = ary_file_truncate(handle, file->size, err);
	if (status == ARY_OK)
		status = ary_file_sync(handle, err);
	(void)ary_file_close(handle, NULL);
	if (status == ARY_OK && !ary_gzip_file_has_suffix(intent_name) &&
	    !ary_backup_file_has_gzip(dir, file))
		status = ary_dir_unlink_if_there(dir, intent_name, err);
	return status == ARY_OK ? ary_dir_sync_if_able(dir, err) : status;
}

/* What a scan finds of the append that began at `offset`. */
struct append {
	uint64_t offset;
	struct ary_backup_state last;
	bool has_ended;
};

static void note_state(void *context, const struct ary_backup_state *state)
{
	struct append *append = context;

	append->last = *state;
	append->has_ended = append->has_ended || (state->end > append->offset && state->has_offset);
}

/* Leaves the torn tail of an append that began at OFFSET out of FILE's `size` and `last`. */
static enum ary_status skip_torn_tail(struct ary_dir *dir, struct ary_backup_file *file,
				      uint64_t offset, struct ary_error *err)
{
	struct append append = {.offset = offset};
	/* The scan begins with the Mark before OFFSET. */
	const struct ary_backup_scan scan = {
		.from = offset - ary_min_u64(offset, ARY_BACKUP_MARK_BYTES_MAX),
		.to = UINT64_MAX,
		.found = note_state,
		.context = &append,
	};
	enum ary_status status = ary_backup_file_verify(dir, file, &scan, err);

	/* After an error of a read, it is unknown whether the tail is torn. */
	if (status != ARY_OK && status != ARY_CORRUPT)
		return status;
	/* Damage before or after the append must stay visible. A copy of the folder that never
	 * deletes keeps the intent records of appends that have ended. */
	if (append.last.end >= offset && !append.has_ended) {
		file->size = append.last.end;
		file->last = append.last;
	}
	return ARY_OK;
}

/* ---- Opening ---- */

struct listing {
	const struct ary_backup_folder_options *options;
	struct ary_backup_folder *folder;
	bool has_manifest;
	enum ary_status status;
	struct ary_error *err;
};

static bool add_file(void *context, const char *name)
{
	struct listing *listing = context;
	struct ary_backup_folder *folder = listing->folder;
	const char *only = listing->options->only;
	struct ary_backup_file file = {.number = 0};
	bool is_backup = parse_name(name, &file) || is_name_of_script(name);

	listing->has_manifest = listing->has_manifest || has_form(name, ARY_BACKUP_MANIFEST);
	if ((only != NULL ? strcmp(name, only) != 0 : !is_backup) ||
	    strlen(name) >= sizeof(file.name))
		return true;
	if (folder->count == folder->capacity) {
		size_t capacity = 2 * folder->capacity + 16;
		struct ary_backup_file *files =
			ary_try_realloc(folder->files, capacity * sizeof(*files));

		if (files == NULL) {
			listing->status =
				ary_fail(listing->err, ARY_NO_MEMORY, "no memory for the backups");
			return false;
		}
		folder->files = files;
		folder->capacity = capacity;
	}
	snprintf(file.name, sizeof(file.name), "%s", name);
	file.is_compressed = ary_gzip_file_has_suffix(name);
	folder->files[folder->count++] = file;
	return true;
}

/* Makes one entry of each NAME and its NAME.gz. The entry has the plain name. */
static void merge_pairs(struct ary_backup_folder *folder)
{
	struct ary_backup_file *files = folder->files;
	size_t last = 0;

	qsort(files, folder->count, sizeof(*files), compare_names);
	for (size_t i = 1; i < folder->count; i++) {
		bool is_pair = compare_names(&files[last], &files[i]) == 0;

		last += !is_pair;
		if (!is_pair || !files[i].is_compressed)
			files[last] = files[i];
		files[last].is_paired = is_pair;
	}
	folder->count = last + 1;
}

/* Replaces FILE, which is loaded, by its NAME.gz if that has more, as after an interrupted gunzip.
 * The shorter file must not hide damage in the longer one. */
static void choose_of_pair(struct ary_dir *dir, struct ary_backup_file *file)
{
	struct ary_backup_file gzip = ary_backup_file_gzip_of(file);

	ary_backup_file_load(dir, &gzip);
	bool are_intact = file->last.end > 0 && gzip.last.end > 0;
	if (are_intact ? is_newer(&gzip.last, &file->last) : gzip.size > file->size)
		*file = gzip;
}

/* Loads the plain files, and the compressed ones down to the newest intact backup. A restore also
 * needs the Marks of the scripts' files, to sort them. */
static void load_files(const struct listing *listing)
{
	struct ary_backup_folder *folder = listing->folder;
	/* Beside a manifest, new backups go to the folders of the shards. */
	bool needs_newest = !folder->is_for_writing || !listing->has_manifest;

	qsort(folder->files, folder->count, sizeof(*folder->files), compare);
	for (size_t i = 0; i < folder->count; i++) {
		struct ary_backup_file *file = &folder->files[i];

		if (!file->is_compressed || needs_newest ||
		    (file->number == 0 && !folder->is_for_writing))
			ary_backup_file_load(folder->dir, file);
		if (file->is_paired && (needs_newest || !folder->is_for_writing))
			choose_of_pair(folder->dir, file);
		needs_newest = needs_newest && (file->number == 0 || file->last.end == 0);
	}
}

void ary_backup_folder_load(const struct ary_backup_folder *folder, size_t index)
{
	for (size_t i = index; i < folder->count; i++) {
		const struct ary_backup_file *first = &folder->files[index];

		if (first->number > 0 && folder->files[i].begun_ms >= first->begun_ms)
			ary_backup_file_load(folder->dir, &folder->files[i]);
	}
}

/* If NAME is the intent record of a backup, deals with that backup's torn tail. The folder's files
 * are sorted by compare_names. */
static bool recover(void *context, const char *name)
{
	struct listing *listing = context;
	struct ary_backup_folder *folder = listing->folder;
	const char *rest = strstr(name, INTENT);
	struct ary_backup_file wanted = {0};
	uint64_t offset;

	if (rest == NULL || !ary_parse_u64(ary_gzip_file_stem(rest + strlen(INTENT)), &offset))
		return true;
	snprintf(wanted.name, sizeof(wanted.name), "%.*s", (int)(rest - name), name);
	struct ary_backup_file *file =
		bsearch(&wanted, folder->files, folder->count, sizeof(wanted), compare_names);
	if (file == NULL || file->number == 0 || (folder->is_for_writing && !file->is_loaded))
		return true;
	ary_backup_file_load(folder->dir, file);
	listing->status = skip_torn_tail(folder->dir, file, offset, listing->err);
	/* A compressed or paired file keeps its torn tail, and so its intent record. */
	if (listing->status == ARY_OK && folder->is_for_writing && !file->is_compressed &&
	    !file->is_paired)
		listing->status = end_append(folder->dir, file, name, listing->err);
	return listing->status == ARY_OK;
}

static enum ary_status try_lock(struct ary_backup_folder *folder, bool is_exclusive,
				struct ary_error *err)
{
	struct ary_dir *dir = folder->dir;

	if (is_exclusive)
		return ary_dir_lock(dir, LOCK_NAME, dir, &folder->lock, err);
	/* A copy of the folder may lack the lock file, or be on a file system without locks. */
	return ary_dir_lock_shared(dir, LOCK_NAME, dir, &folder->lock, err) == ARY_LOCKED
		       ? ARY_LOCKED
		       : ARY_OK;
}

static enum ary_status lock(const struct ary_backup_folder_options *options,
			    struct ary_backup_folder *folder, struct ary_error *err)
{
	uint64_t end_ms = ary_monotonic_ms(options->env) + options->wait_ms;
	bool is_exclusive = options->is_for_writing || options->lock == ARY_BACKUP_LOCK_EXCLUSIVE;
	enum ary_status status;

	while ((status = try_lock(folder, is_exclusive, err)) == ARY_LOCKED) {
		if (ary_monotonic_ms(options->env) >= end_ms)
			return ary_error_wrap(err, status, "another backup or restore is running");
		ary_thread_sleep(LOCK_POLL_MS);
	}
	return status;
}

/* Opens the directory. Unlike that of a store, it may be a symbolic link. */
static enum ary_status open_dir(const struct ary_backup_folder_options *options,
				struct ary_dir **out, struct ary_error *err)
{
	const unsigned flags = ARY_DIR_FOLLOW | (options->is_for_writing ? ARY_DIR_CREATE : 0);
	struct ary_buf inside = {.size = 0};

	if (options->subfolder != NULL)
		return ary_dir_open_child(options->env, options->path, options->subfolder, flags,
					  out, err);
	enum ary_status status =
		ary_dir_open(options->env, options->path, options->is_for_writing, out, err);

	if (status == ARY_IO && ary_buf_printf(&inside, "%s/.", options->path) &&
	    ary_buf_append_nul(&inside))
		status = ary_dir_open(options->env, (const char *)inside.data, false, out, err);
	ary_buf_release(&inside);
	return status;
}

/* Returns the folder's path, owned. */
static char *path_of(const struct ary_backup_folder_options *options)
{
	if (options->subfolder == NULL)
		return ary_strdup(options->path);
	const size_t size = strlen(options->path) + strlen(options->subfolder) + sizeof("/");
	char *path = ary_alloc(size);

	snprintf(path, size, "%s/%s", options->path, options->subfolder);
	return path;
}

enum ary_status ary_backup_folder_open(const struct ary_backup_folder_options *options,
				       struct ary_backup_folder *out, struct ary_error *err)
{
	struct ary_backup_folder folder = {.path = path_of(options),
					   .is_for_writing = options->is_for_writing};
	struct listing listing = {.options = options, .folder = &folder, .err = err};
	enum ary_status status = open_dir(options, &folder.dir, err);

	if (status == ARY_OK && options->lock != ARY_BACKUP_LOCK_HELD)
		status = lock(options, &folder, err);
	if (status == ARY_OK)
		status = ary_dir_list(folder.dir, add_file, &listing, err);
	if (status == ARY_OK && listing.status == ARY_OK && folder.count > 0) {
		merge_pairs(&folder);
		load_files(&listing);
		qsort(folder.files, folder.count, sizeof(*folder.files), compare_names);
		status = ary_dir_list(folder.dir, recover, &listing, err);
	}
	if (status == ARY_OK)
		status = listing.status;
	if (status == ARY_OK)
		status = sort(&folder, err);
	if (status != ARY_OK) {
		ary_backup_folder_close(&folder);
		return status;
	}
	*out = folder;
	return ARY_OK;
}

void ary_backup_folder_close(struct ary_backup_folder *folder)
{
	(void)ary_file_close(folder->lock, NULL);
	ary_dir_close(folder->dir);
	free(folder->files);
	free(folder->path);
}

bool ary_backup_folder_is_of_shard(const struct ary_backup_folder *folder)
{
	for (size_t i = 0; i < folder->count; i++)
		if (folder->files[i].last.is_of_shard)
			return true;
	return false;
}

/* ---- Writing ---- */

/* Plain files come first, because released versions began a new series beside compressed files. */
uint64_t ary_backup_folder_series(const struct ary_backup_folder *folder)
{
	uint64_t series = 0;

	for (size_t i = 0; i < folder->count; i++) {
		const struct ary_backup_file *file = &folder->files[i];

		if (file->number == 0 || file->last.series == 0)
			continue;
		if (!file->is_compressed)
			return file->last.series;
		if (series == 0)
			series = file->last.series;
	}
	return series;
}

uint64_t ary_backup_folder_last_number(const struct ary_backup_folder *folder)
{
	uint64_t number = folder->note.is_pending ? folder->note.after : 0;

	for (size_t i = 0; i < folder->count; i++)
		number = ary_max_u64(number, folder->files[i].number);
	return number;
}

/* Only the first backup draws an ID. A later draw could give one series two IDs in a copy of the
 * folder. */
static enum ary_status draw_series(struct ary_env *env, uint64_t *out, struct ary_error *err)
{
	uint32_t bits;
	enum ary_status status = ary_random(env, &bits, sizeof(bits), err);

	if (status == ARY_OK)
		*out = (uint64_t)bits + 1;
	return status;
}

enum ary_status ary_backup_folder_add(struct ary_backup_folder *folder, struct ary_file *incoming,
				      uint64_t store, bool is_extra, struct ary_error *err)
{
	char date[ARY_DATE_RFC3339_BYTES];
	struct ary_feed_position start = {.series = ary_backup_folder_series(folder)};
	struct ary_backup_state state;
	uint64_t number = ary_backup_folder_last_number(folder);

	ary_date_format_rfc3339(ary_min_u64(ary_wall_ms(folder->dir->env), ARY_DATE_MS_MAX), date);
	snprintf(folder->added, sizeof(folder->added),
		 NAME_START "%06" PRIu64 "-%.13s%.2s%.2sZ-%" PRIu64 "%s" NAME_END, number + 1, date,
		 date + 14, date + 17, store, is_extra ? NAME_EXTRA : "");
	enum ary_status status = number == 0 ? draw_series(folder->dir->env, &start.series, err)
					     : ARY_OK;
	if (status == ARY_OK)
		status = ary_backup_file_add_position(incoming, start, &state, err);
	if (status == ARY_OK)
		status = ary_file_sync(incoming, err);
	if (status == ARY_OK)
		status = ary_dir_rename(folder->dir, ARY_BACKUP_INCOMING, folder->added, err);
	return status == ARY_OK ? ary_dir_sync_if_able(folder->dir, err) : status;
}

/* Creates the intent record NAME, durably. */
static enum ary_status begin_append(struct ary_dir *dir, const char *name, struct ary_error *err)
{
	struct ary_file *handle;
	enum ary_status status = ary_file_open(dir, name, ARY_OPEN_CREATE_NEW, &handle, err);

	if (status == ARY_OK)
		status = ary_file_close(handle, err);
	return status == ARY_OK ? ary_dir_sync_if_able(dir, err) : status;
}

/* Copies the first SIZE bytes of FROM to OFFSET in TO, durably. */
static enum ary_status copy(struct ary_file *from, uint64_t size, struct ary_file *to,
			    uint64_t offset, struct ary_error *err)
{
	uint8_t *chunk = ary_alloc(COPY_BYTES);
	enum ary_status status = ARY_OK;
	size_t got = 0;

	for (uint64_t at = 0; status == ARY_OK && at < size; at += got) {
		status = ary_file_read_at(from, at, chunk, COPY_BYTES, &got, err);
		if (status == ARY_OK && got == 0)
			status = ary_fail(err, ARY_IO, ARY_BACKUP_INCOMING " has become shorter");
		if (status == ARY_OK)
			status = ary_file_write_bulk(to, offset + at,
						     (struct ary_bytes){chunk, got}, err);
	}
	free(chunk);
	return status == ARY_OK ? ary_file_sync(to, err) : status;
}

enum ary_status ary_backup_folder_append(struct ary_backup_folder *folder,
					 struct ary_backup_file *file, struct ary_file *incoming,
					 struct ary_error *err)
{
	char intent_name[INTENT_NAME_BYTES];
	const struct ary_feed_position start = {.series = ary_backup_folder_series(folder),
						.offset = file->size};
	struct ary_backup_state state;
	struct ary_file *handle;
	enum ary_status status = ary_backup_file_add_position(incoming, start, &state, err);

	if (status == ARY_OK)
		status = ary_file_open(folder->dir, file->name, ARY_OPEN_WRITE, &handle, err);
	if (status != ARY_OK)
		return status;
	snprintf(intent_name, sizeof(intent_name), "%s" INTENT "%" PRIu64, file->name, file->size);
	status = begin_append(folder->dir, intent_name, err);
	if (status == ARY_OK)
		status = copy(incoming, state.end, handle, file->size, err);
	(void)ary_file_close(handle, NULL);
	if (status != ARY_OK) {
		/* Roll back. After a failed fsync, the next call could read lines from the page
		 * cache that the disk does not have. If this fails too, the intent record stays. */
		(void)end_append(folder->dir, file, intent_name, NULL);
		return status;
	}
	file->size += state.end;
	file->last = state;
	file->last.end = file->size;
	/* gzip may have read a part of the increment, so the intent record stays. */
	if (ary_backup_file_has_gzip(folder->dir, file))
		return ary_fail(err, ARY_FORGOTTEN, "%s is being compressed", file->name);
	/* The removal need not be durable: an intent record does no harm to a complete append. */
	return ary_dir_unlink(folder->dir, intent_name, err);
}
