/* SPDX-License-Identifier: MIT */
#include "app/serve/key_files.h"

#include <stdlib.h>
#include <string.h>

#include "api/auth/jwks_source.h"
#include "api/jwt/jwk_set.h"
#include "app/serve/file_watcher.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "env/input.h"

struct ary_key_file {
	SLIST_ENTRY(ary_key_file) link;
	struct ary_key_files *files;
	struct ary_buf path; /* with a terminator */
	struct ary_file_watcher watcher;
	struct ary_jwk_set *keys; /* a reference to the last valid set */
	bool is_named;		  /* by the text that is being parsed */
	bool is_used;		  /* by the last text that parsed */
};

static const char *path_of(const struct ary_key_file *file)
{
	return (const char *)file->path.data;
}

/* ---- One file ---- */

static void log_skipped(void *context, size_t position, const char *reason)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_WARN, "jwk_skipped", "file=%s key=%zu reason=\"%s\"",
		 ary_diag_quote(path_of(context), quoted), position, reason);
}

static enum ary_status parse(struct ary_key_file *file, const struct ary_file_contents *contents,
			     struct ary_jwk_set **out, struct ary_error *err)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];
	enum ary_status status =
		ary_jwk_set_parse(ary_buf_view(&contents->bytes[0]), log_skipped, file, out, err);

	if (status != ARY_OK)
		return ary_error_wrap(err, status, "%s", path_of(file));
	ary_diag((*out)->count > 0 ? ARY_DIAG_INFO : ARY_DIAG_WARN, "jwks_read", "file=%s keys=%zu",
		 ary_diag_quote(path_of(file), quoted), (*out)->count);
	return ARY_OK;
}

static bool reload(void *context, const struct ary_file_contents *contents)
{
	struct ary_key_file *file = context;
	const struct ary_key_listener *listener = &file->files->listener;
	struct ary_jwk_set *keys = NULL;
	struct ary_error err;
	enum ary_status status = parse(file, contents, &keys, &err);
	bool is_applied;

	if (status != ARY_OK) {
		ary_diag_failure(ARY_DIAG_ERROR, "jwks_refused", &err);
		return status != ARY_NO_MEMORY;
	}
	ary_mutex_lock(listener->lock);
	ary_jwk_set_unref(file->keys);
	file->keys = keys;
	is_applied = !file->is_used || listener->on_change(listener->context);
	ary_mutex_unlock(listener->lock);
	return is_applied;
}

static void tick(void *context)
{
	const struct ary_key_file *file = context;

	file->files->listener.tick(file->files->listener.context);
}

static enum ary_status watch(struct ary_key_file *file, struct ary_error *err)
{
	const struct ary_file_listener listener = {"jwks", "jwks_not_read", reload, file, tick};

	return ary_file_watcher_start(&file->watcher, &listener, err);
}

static void destroy(struct ary_key_file *file)
{
	ary_file_watcher_close(&file->watcher);
	ary_jwk_set_unref(file->keys);
	ary_buf_release(&file->path);
	free(file);
}

/* Reads FILE for the first time. A pipe is refused, because it could never withdraw a key. */
static enum ary_status open_file(struct ary_key_file *file, struct ary_error *err)
{
	const char *const paths[ARY_WATCHED_FILES_MAX] = {path_of(file)};
	enum ary_status status;
	uint64_t bytes;

	if (!ary_input_repeatable(paths[0], &bytes))
		return ary_fail(err, ARY_INVALID, "%s must be a regular file", paths[0]);
	status = ary_file_watcher_open(&file->watcher, paths, err);
	if (status == ARY_OK)
		status = parse(file, &file->watcher.known, &file->keys, err);
	return status == ARY_OK && file->files->is_watching ? watch(file, err) : status;
}

/* ---- All files ---- */

/* Writes the path of NAME, which is relative to the folder of the token file, to OUT. */
static bool resolve(const struct ary_key_files *files, struct ary_bytes name, struct ary_buf *out)
{
	const char *slash = strrchr(files->tokens_path, '/');
	struct ary_bytes folder = ary_bytes_of(files->tokens_path);

	folder.size =
		slash != NULL && name.data[0] != '/' ? (size_t)(slash + 1 - files->tokens_path) : 0;
	return ary_buf_append(out, folder) && ary_buf_append(out, name) && ary_buf_append_nul(out);
}

static struct ary_key_file *find(const struct ary_key_files *files, const struct ary_buf *path)
{
	struct ary_key_file *file = SLIST_FIRST(&files->list);

	while (file != NULL && !ary_bytes_equal(ary_buf_view(&file->path), ary_buf_view(path)))
		file = SLIST_NEXT(file, link);
	return file;
}

/* Adds the file at PATH (taken) to FILES. NULL: ERR says why it cannot be used. */
static struct ary_key_file *add(struct ary_key_files *files, struct ary_buf path,
				struct ary_error *err)
{
	struct ary_key_file *file = ARY_NEW(struct ary_key_file);

	file->files = files;
	file->path = path;
	if (open_file(file, err) != ARY_OK) {
		destroy(file);
		return NULL;
	}
	SLIST_INSERT_HEAD(&files->list, file, link);
	return file;
}

static enum ary_status load(void *context, const struct ary_key_location *location,
			    struct ary_issuer_keys *out, struct ary_error *err)
{
	struct ary_key_files *files = context;
	struct ary_buf path = {0};
	struct ary_key_file *file;

	if (!resolve(files, location->name, &path)) {
		ary_buf_release(&path);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the tokens");
	}
	file = find(files, &path);
	if (file != NULL)
		ary_buf_release(&path);
	else
		file = add(files, path, err);
	if (file == NULL) {
		err->status = ARY_NOT_FOUND;
		return ARY_NOT_FOUND;
	}
	file->is_named = true;
	*out = (struct ary_issuer_keys){ary_jwk_set_ref(file->keys),
					ary_jwks_source_create(ary_env_posix())};
	return ARY_OK;
}

void ary_key_files_init(struct ary_key_files *files, const char *tokens_path,
			const struct ary_key_listener *listener)
{
	*files = (struct ary_key_files){.tokens_path = tokens_path, .listener = *listener};
}

enum ary_status ary_key_files_parse(struct ary_key_files *files, struct ary_bytes text,
				    struct ary_tokens **out, struct ary_error *err)
{
	const struct ary_key_loader source = {load, files};
	enum ary_status status = ary_tokens_parse_with_keys(text, &source, out, err);

	for (struct ary_key_file *file = SLIST_FIRST(&files->list); file != NULL;
	     file = SLIST_NEXT(file, link)) {
		if (status == ARY_OK)
			file->is_used = file->is_named;
		file->is_named = false;
	}
	return status;
}

enum ary_status ary_key_files_watch(struct ary_key_files *files, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	files->is_watching = true;
	for (struct ary_key_file *file = SLIST_FIRST(&files->list);
	     file != NULL && status == ARY_OK; file = SLIST_NEXT(file, link))
		status = watch(file, err);
	return status;
}

/* Closes ALL files, or only the unused ones. */
static void close_files(struct ary_key_files *files, bool all)
{
	struct ary_key_file_list closing = SLIST_HEAD_INITIALIZER(closing);
	struct ary_key_file **link, *file;

	ary_mutex_lock(files->listener.lock);
	for (link = &SLIST_FIRST(&files->list); (file = *link) != NULL;) {
		if (file->is_used && !all) {
			link = &SLIST_NEXT(file, link);
			continue;
		}
		*link = SLIST_NEXT(file, link);
		file->is_used = false;
		SLIST_INSERT_HEAD(&closing, file, link);
	}
	ary_mutex_unlock(files->listener.lock);
	while ((file = SLIST_FIRST(&closing)) != NULL) {
		SLIST_REMOVE_HEAD(&closing, link);
		destroy(file);
	}
}

void ary_key_files_close_unused(struct ary_key_files *files)
{
	close_files(files, false);
}

void ary_key_files_release(struct ary_key_files *files)
{
	close_files(files, true);
}
