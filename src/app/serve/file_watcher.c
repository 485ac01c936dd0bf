/* SPDX-License-Identifier: MIT */
#include "app/serve/file_watcher.h"

#include "base/diag.h"
#include "env/input.h"

enum {
	LOOK_MS = 1000,
	/* After a change. The docs promise that it counts within three seconds. */
	SETTLE_LOOK_MS = 250,
	QUIET_LOOKS = 4,
	SETTLE_LOOKS_MAX = 5,
	LAST_LOOKS = 2,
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

static size_t size_of(const struct ary_file_texts *texts)
{
	size_t size = 0;

	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX; i++)
		size += texts->bytes[i].size;
	return size;
}

/* Waits WAIT_MS, and reads the files into *OUT (owned). False: the watch ends, or a file cannot be
 * read; *OUT is not set. */
static bool look(struct ary_watched_files *files, uint64_t wait_ms, struct ary_file_texts *out)
{
	struct ary_error err;

	ary_mutex_lock(&files->lock);
	while (!files->wants_end && ary_cond_wait_ms(&files->ending, &files->lock, wait_ms))
		continue;
	bool wants_end = files->wants_end;
	ary_mutex_unlock(&files->lock);
	if (wants_end)
		return false;
	bool was_lost = files->is_lost;
	files->is_lost = read_files(files, out, &err) != ARY_OK;
	if (!files->is_lost)
		return true;
	if (!was_lost)
		ary_diag_failure(ARY_DIAG_ERROR, files->user.lost_event, &err);
	release(out);
	return false;
}

/* Debounce: follows a change until the files stay as they are, for at most SETTLE_LOOKS_MAX looks.
 * Replaces *TEXTS by the result. A file that is being rewritten in place is too short, so of the
 * last looks the longest counts. False: as for `look`. */
static bool settle(struct ary_watched_files *files, struct ary_file_texts *texts)
{
	unsigned quiet = 0;

	for (unsigned left = SETTLE_LOOKS_MAX; left > 0 && quiet < QUIET_LOOKS; left--) {
		struct ary_file_texts next;

		if (!look(files, SETTLE_LOOK_MS, &next))
			return false;
		quiet = are_equal(&next, texts) ? quiet + 1 : 0;
		if (left < LAST_LOOKS && size_of(&next) < size_of(texts)) {
			release(&next);
			continue;
		}
		release(texts);
		*texts = next;
	}
	return true;
}

static bool has_ended(struct ary_watched_files *files)
{
	ary_mutex_lock(&files->lock);
	bool wants_end = files->wants_end;
	ary_mutex_unlock(&files->lock);
	return wants_end;
}

static void run(void *context)
{
	struct ary_watched_files *files = context;

	while (!has_ended(files)) {
		struct ary_file_texts now;

		if (!look(files, LOOK_MS, &now))
			continue;
		if (!are_equal(&now, &files->known) && settle(files, &now) &&
		    !are_equal(&now, &files->known) &&
		    files->user.take(files->user.context, &now)) {
			release(&files->known);
			files->known = now;
		} else {
			release(&now);
		}
	}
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
}
