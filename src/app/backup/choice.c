/* SPDX-License-Identifier: MIT */
#include "app/backup/choice.h"

#include <inttypes.h>

#include "api/message/date.h"
#include "app/options/console.h"
#include "base/number.h"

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
	bool is_later = at != NULL && !at->is_seq && search->found.end == 0 &&
			file->begun_ms > at->number;

	return search->has_reached || is_later ? ARY_OK : status;
}

/* Says how to restore the newest intact state of the files from FIRST on. False: there is none. */
static bool suggest(const struct ary_backup_folder *folder, const char *path, size_t first,
		    const struct ary_point_in_time *at)
{
	char date[ARY_DATE_RFC3339_BYTES];

	for (size_t i = first; i < folder->count; i++) {
		struct search search = {.at = at};

		(void)search_file(folder->dir, &folder->files[i], &search, NULL);
		if (search.found.end == 0)
			continue;
		ary_date_format_rfc3339(ary_min_u64(search.found.time_ms, ARY_DATE_MS_MAX), date);
		(void)ary_complain(ARY_EXIT_STORE,
				   "the last intact state before the damage is from %s; to get it, "
				   "restore --at %" PRIu64 " %s/%s",
				   date, search.found.seq, path, folder->files[i].name);
		return true;
	}
	return false;
}

/* Says why the file at INDEX cannot be restored, and what to do. ERR is from its search. */
static enum ary_exit explain(const struct ary_backup_folder *folder, const char *path, size_t index,
			     const struct ary_point_in_time *at, const struct ary_error *err)
{
	const struct ary_backup_file *file = &folder->files[index];
	const char *kind = ary_backup_file_diagnose(folder->dir, file);

	if (kind != NULL)
		return ary_complain(ARY_EXIT_STORE, "%s %s; nothing was restored", file->name,
				    kind);
	(void)ary_complain(ARY_EXIT_STORE, "%s; nothing was restored", err->text);
	if (suggest(folder, path, index, at) || err->status != ARY_CORRUPT || file->size == 0)
		return ARY_EXIT_STORE;
	return ary_complain(ARY_EXIT_STORE,
			    "no state before the damage is intact; 'aryavarth import' takes the "
			    "file if you delete its damaged lines, but keys may then be missing");
}

enum ary_exit ary_backup_choice_make(const struct ary_backup_folder *folder, const char *path,
				     const struct ary_point_in_time *at,
				     struct ary_backup_choice *out)
{
	struct ary_error err;

	for (size_t i = 0; i < folder->count; i++) {
		struct search search = {.at = at};

		if (search_file(folder->dir, &folder->files[i], &search, &err) != ARY_OK)
			return explain(folder, path, i, at, &err);
		if (i == 0 && at != NULL && at->is_seq && !search.has_reached)
			return ary_complain(ARY_EXIT_STORE,
					    "--at %" PRIu64 " is a revision, and the newest backup "
					    "ends at revision %" PRIu64
					    "; write a date with dashes, "
					    "as in 2026-12-15; nothing was restored",
					    at->number, search.found.seq);
		if (search.found.end > 0) {
			*out = (struct ary_backup_choice){&folder->files[i], search.found};
			return ARY_EXIT_OK;
		}
	}
	*out = (struct ary_backup_choice){.file = NULL};
	return ARY_EXIT_OK;
}
