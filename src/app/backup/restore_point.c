/* SPDX-License-Identifier: MIT */
#include "app/backup/restore_point.h"

#include <inttypes.h>

#include "api/message/date.h"
#include "app/options/console.h"
#include "base/number.h"

/* ---- The series ---- */

enum { SERIES_MAX = 16 }; /* how many series a message names */

/* The files of a series that were found so far, by falling numbers. */
struct series {
	const struct ary_backup_file *newest;
	const struct ary_backup_file *oldest;
	const struct ary_backup_file *oldest_intact; /* with a `last`; NULL: none */
	uint64_t id;				     /* 0: no file has one */
};

/* Whether FILE can be the next older backup of SERIES. Within a series, numbers are unique,
 * revisions rise with them, and all series IDs are the same. Released versions write no ID. A clock
 * may be wrong, so it counts only if there is another reason for doubt: FILE is of another store,
 * or has an ID that the newer files lack. */
static bool fits(const struct series *series, const struct ary_backup_file *file)
{
	const struct ary_backup_file *intact = series->oldest_intact;
	uint64_t id = file->last.series;

	if (file->number == series->oldest->number)
		return false;
	if (intact != NULL && intact->store == file->store && intact->last.seq < file->last.seq)
		return false;
	if (id != 0 && series->id != 0)
		return id == series->id;
	bool is_suspect = file->store != series->oldest->store || (id != 0 && intact != NULL);
	return !is_suspect || file->begun_ms <= series->oldest->begun_ms;
}

static void add(struct series *series, const struct ary_backup_file *file)
{
	if (series->newest == NULL)
		series->newest = file;
	series->oldest = file;
	if (file->last.end > 0)
		series->oldest_intact = file;
	if (series->id == 0)
		series->id = file->last.series;
}

static void announce(const struct ary_backup_folder *folder, size_t count)
{
	ary_warn("%s has %zu series of backups, so their numbers do not say which is the "
		 "newest. Each series ends with one of these files:",
		 folder->path, count);
}

static void show(const struct ary_backup_folder *folder, const char *name)
{
	ary_warn("  %s/%s", folder->path, name);
}

bool ary_backup_series_is_single(const struct ary_backup_folder *folder)
{
	struct series all[SERIES_MAX] = {{.id = 0}};
	size_t count = 0;

	for (size_t i = 0; i < folder->count; i++) {
		const struct ary_backup_file *file = &folder->files[i];
		size_t at = 0;

		/* The command backup never removes a compressed file, whatever its series. */
		if (file->number == 0 || !file->is_loaded ||
		    (file->is_compressed && folder->is_for_writing))
			continue;
		while (at < count && !fits(&all[at], file))
			at++;
		if (at == SERIES_MAX)
			continue;
		add(&all[at], file);
		count += at == count;
	}
	if (count <= 1)
		return true;
	announce(folder, count);
	for (size_t i = 0; i < count; i++)
		show(folder, all[i].newest->name);
	return false;
}

/* Whether FILE was saved after the shards of MANIFEST. */
static bool is_later(const struct ary_config *config, const struct ary_backup_file *file,
		     const struct ary_backup_manifest *manifest)
{
	struct ary_backup_folder first;
	struct ary_error err;
	bool has_later_time = false;

	for (size_t i = 0; i < manifest->count; i++) {
		const struct ary_backup_shard *shard = &manifest->shards[i];

		if (shard->store == file->store)
			return file->last.seq > shard->seq;
		if (shard->id == file->store)
			return false;
	}
	/* The restore reports a folder that it needs and cannot open. */
	if (ary_backup_shard_open(config, manifest->shards, false, &first, &err) == ARY_OK) {
		has_later_time = first.count > 0 && first.files->last.end > 0 &&
				 file->last.time_ms > first.files->last.time_ms;
		ary_backup_folder_close(&first);
	}
	return has_later_time;
}

bool ary_backup_series_ends_with(const struct ary_config *config,
				 const struct ary_backup_folder *folder,
				 const struct ary_backup_manifest *manifest)
{
	size_t i = 0;

	ary_backup_folder_load(folder, 0);
	if (!ary_backup_series_is_single(folder))
		return false;
	while (i < folder->count &&
	       (folder->files[i].number == 0 || folder->files[i].last.end == 0))
		i++;
	if (i == folder->count || !is_later(config, &folder->files[i], manifest))
		return true;
	announce(folder, 2);
	show(folder, folder->files[i].name);
	show(folder, ARY_BACKUP_MANIFEST);
	return false;
}

/* ---- The state ---- */

/* The search in one file. */
struct search {
	const struct ary_point_in_time *at; /* NULL: the newest state */
	struct ary_backup_state found;	    /* the last intact state at or before `at` */
	/* The states after the last intact one are too late anyway, so damage there is harmless. */
	bool has_reached;
};

static void consider(void *context, const struct ary_backup_state *state)
{
	struct search *search = context;
	const struct ary_point_in_time *at = search->at;
	uint64_t position = at != NULL && at->is_seq ? state->seq : state->time_ms;

	if (at == NULL || position <= at->number)
		search->found = *state;
	search->has_reached = at != NULL && position >= at->number;
}

/* Searches FILE. Fails if the wanted state may be in a part that cannot be read. */
static enum ary_status search_file(struct ary_dir *dir, const struct ary_backup_file *file,
				   struct search *search, struct ary_error *err)
{
	const struct ary_backup_scan scan = {.to = UINT64_MAX,
					     .found = consider,
					     .context = search};
	const struct ary_point_in_time *at = search->at;
	enum ary_status status = ary_backup_file_verify(dir, file, &scan, err);
	bool begins_later = at != NULL && !at->is_seq && search->found.end == 0 &&
			    file->begun_ms > at->number;

	return search->has_reached || begins_later ? ARY_OK : status;
}

/* Says how to restore the newest intact state of the files from FIRST on. False: there is none. */
static bool suggest(const struct ary_backup_folder *folder, size_t first,
		    const struct ary_point_in_time *at)
{
	char date[ARY_DATE_RFC3339_BYTES];

	for (size_t i = first; i < folder->count; i++) {
		struct search search = {.at = at};

		ary_backup_folder_load(folder, i);
		(void)search_file(folder->dir, &folder->files[i], &search, NULL);
		if (search.found.end == 0)
			continue;
		ary_date_format_rfc3339(ary_min_u64(search.found.time_ms, ARY_DATE_MS_MAX), date);
		ary_warn("the last intact state before the damage is from %s; to get it, "
			 "restore --at %" PRIu64 " %s/%s",
			 date, search.found.seq, folder->path, folder->files[i].name);
		ary_warn("keep your other options, such as --dir and --continue");
		return true;
	}
	return false;
}

/* Says why the file at INDEX cannot be restored, and what to do. ERR is from its search. */
static enum ary_exit explain(const struct ary_backup_folder *folder, size_t index,
			     const struct ary_point_in_time *at, const struct ary_error *err)
{
	const struct ary_backup_file *file = &folder->files[index];
	const char *kind = ary_backup_file_diagnose(folder->dir, file);

	if (kind != NULL)
		return ary_complain(ARY_EXIT_STORE, "%s %s; nothing was restored", file->name,
				    kind);
	ary_warn("%s; nothing was restored", err->text);
	if (file->is_paired && file->is_compressed)
		ary_warn("the plain file is shorter, and may lack changes; to try it, "
			 "restore %s/%.*s",
			 folder->path, (int)ary_gzip_file_stem(file->name).size, file->name);
	if (suggest(folder, index, at) || err->status != ARY_CORRUPT || file->size == 0)
		return ARY_EXIT_STORE;
	return ary_complain(ARY_EXIT_STORE,
			    "no state before the damage is intact; 'aryavarth import' takes the "
			    "file if you delete its damaged lines, but keys may then be missing");
}

/* Whether a backup of another store, older than the one at INDEX, goes beyond FOUND. Two stores
 * that were restored from one backup have revisions in no order, so a revision above FOUND may be
 * the other store's. Names both files then. */
static bool has_rival(const struct ary_backup_folder *folder, size_t index,
		      const struct ary_backup_state *found)
{
	for (size_t i = index + 1; i < folder->count; i++) {
		struct ary_backup_file *file = &folder->files[i];

		/* The newest backup of a store has its highest revision. */
		if (file->number == 0 || file->store == folder->files[i - 1].store ||
		    file->store == found->store)
			continue;
		ary_backup_file_load(folder->dir, file);
		if (file->last.seq <= found->seq)
			continue;
		ary_warn("--at may mean a revision of store %" PRIu64 " or of store %" PRIu64
			 ", whose backups include these files:",
			 found->store, file->store);
		show(folder, folder->files[index].name);
		show(folder, file->name);
		return true;
	}
	return false;
}

enum ary_exit ary_restore_point_choose(const struct ary_backup_folder *folder,
				       const struct ary_point_in_time *at,
				       struct ary_restore_point *out)
{
	struct ary_error err;

	for (size_t i = 0; i < folder->count; i++) {
		struct search search = {.at = at};

		ary_backup_folder_load(folder, i);
		if (!ary_backup_series_is_single(folder))
			return ary_complain(ARY_EXIT_STORE,
					    "nothing was restored; " ARY_BACKUP_SERIES_HINT
					    ", or restore one file");
		if (search_file(folder->dir, &folder->files[i], &search, &err) != ARY_OK)
			return explain(folder, i, at, &err);
		if (i == 0 && at != NULL && at->is_seq && !search.has_reached)
			return ary_complain(ARY_EXIT_STORE,
					    "--at %" PRIu64 " is a revision, and the newest backup "
					    "ends at revision %" PRIu64
					    "; write a date with dashes, "
					    "as in 2026-12-15; nothing was restored",
					    at->number, search.found.seq);
		if (search.found.end > 0 && at != NULL && at->is_seq &&
		    search.found.seq != at->number && has_rival(folder, i, &search.found))
			return ary_complain(
				ARY_EXIT_STORE,
				"nothing was restored; give a time, or restore one file");
		if (search.found.end > 0) {
			*out = (struct ary_restore_point){&folder->files[i], search.found};
			return ARY_EXIT_OK;
		}
	}
	*out = (struct ary_restore_point){.file = NULL};
	return ARY_EXIT_OK;
}
