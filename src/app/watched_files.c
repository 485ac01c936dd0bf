/* SPDX-License-Identifier: MIT */
#include "app/watched_files.h"

#include "base/diag.h"
#include "env/input.h"

enum {
	LOOK_MS = 1000,
	BLOCK_BYTES = 16 * 1024,
	/* Room for some ten thousand tokens. */
	FILE_BYTES_MAX = 4 * 1024 * 1024,
};

/* ---- Reading ---- */

static enum ary_status read_all(struct ary_input *input, const char *path, struct ary_buf *out,
				struct ary_error *err)
{
	size_t got = 0;

	do {
		enum ary_status status;

		if (out->size > FILE_BYTES_MAX)
			return ary_fail(err, ARY_TOO_LARGE, "%s has more than %d bytes", path,
					FILE_BYTES_MAX);
		if (!ary_buf_reserve(out, BLOCK_BYTES))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for %s", path);
		status = ary_input_read(input, out->data + out->size, BLOCK_BYTES, &got, err);
		if (status != ARY_OK)
			return status;
		out->size += got;
	} while (got > 0);
	return ARY_OK;
}

static void release(struct ary_file_texts *texts)
{
	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX; i++)
		ary_buf_release(&texts->bytes[i]);
}

/* Reads all files. The caller releases *OUT also after a failure. */
static enum ary_status read_files(const struct ary_watched_files *files, struct ary_file_texts *out,
				  struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	*out = (struct ary_file_texts){{{.size = 0}}};
	for (unsigned i = 0;
	     i < ARY_WATCHED_FILES_MAX && files->paths[i] != NULL && status == ARY_OK; i++) {
		struct ary_input *input;

		status = ary_input_open(files->paths[i], &input, err);
		if (status != ARY_OK)
			break;
		status = read_all(input, files->paths[i], &out->bytes[i], err);
		ary_input_close(input);
	}
	return status;
}

/* ---- Changes ---- */

static bool are_equal(const struct ary_file_texts *a, const struct ary_file_texts *b)
{
	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX; i++)
		if (!ary_bytes_equal(ary_buf_view(&a->bytes[i]), ary_buf_view(&b->bytes[i])))
			return false;
	return true;
}

static void look(struct ary_watched_files *files)
{
	struct ary_file_texts now;
	struct ary_error err;
	bool is_settled;

	if (read_files(files, &now, &err) != ARY_OK) {
		if (!files->is_lost)
			ary_diag_failure(ARY_DIAG_ERROR, files->user.lost_event, &err);
		files->is_lost = true;
		release(&now);
		return;
	}
	files->is_lost = false;
	is_settled = !are_equal(&now, &files->known) && are_equal(&now, &files->seen);
	release(&files->seen);
	files->seen = now;
	if (is_settled && files->user.take(files->user.context, &now)) {
		files->seen = files->known;
		files->known = now;
	}
}

static void run(void *context)
{
	struct ary_watched_files *files = context;

	ary_mutex_lock(&files->lock);
	while (!files->wants_end) {
		if (ary_cond_wait_ms(&files->ending, &files->lock, LOOK_MS))
			continue;
		ary_mutex_unlock(&files->lock);
		look(files);
		ary_mutex_lock(&files->lock);
	}
	ary_mutex_unlock(&files->lock);
}

/* ---- The whole ---- */

enum ary_status ary_watched_files_open(struct ary_watched_files *files,
				       const char *const paths[ARY_WATCHED_FILES_MAX],
				       struct ary_error *err)
{
	*files = (struct ary_watched_files){.is_lost = false};
	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX; i++)
		files->paths[i] = paths[i];
	enum ary_status status = read_files(files, &files->known, err);
	/* A change in the first second must be seen twice, too. */
	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX && status == ARY_OK; i++)
		if (!ary_buf_append(&files->seen.bytes[i], ary_buf_view(&files->known.bytes[i])))
			status = ary_fail(err, ARY_NO_MEMORY, "no memory for %s", paths[i]);
	if (status != ARY_OK)
		ary_watched_files_close(files);
	return status;
}

static bool are_repeatable(const struct ary_watched_files *files)
{
	uint64_t bytes;

	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX && files->paths[i] != NULL; i++)
		if (!ary_input_repeatable(files->paths[i], &bytes))
			return false;
	return true;
}

enum ary_status ary_watched_files_watch(struct ary_watched_files *files,
					const struct ary_files_user *user, struct ary_error *err)
{
	enum ary_status status;

	if (!are_repeatable(files))
		return ARY_OK;
	files->user = *user;
	ary_mutex_init(&files->lock);
	ary_cond_init(&files->ending);
	status = ary_thread_start(&files->thread, user->thread, run, files, err);
	files->is_watched = status == ARY_OK;
	if (status != ARY_OK) {
		ary_cond_release(&files->ending);
		ary_mutex_release(&files->lock);
	}
	return status;
}

void ary_watched_files_close(struct ary_watched_files *files)
{
	if (files->is_watched) {
		ary_mutex_lock(&files->lock);
		files->wants_end = true;
		ary_cond_signal(&files->ending);
		ary_mutex_unlock(&files->lock);
		ary_thread_join(&files->thread);
		ary_cond_release(&files->ending);
		ary_mutex_release(&files->lock);
		files->is_watched = false;
	}
	release(&files->known);
	release(&files->seen);
}
