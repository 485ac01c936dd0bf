/* SPDX-License-Identifier: MIT */
#include "app/serve/file_watcher.h"

#include "base/diag.h"
#include "change/transcode.h"
#include "env/input.h"

enum {
	POLL_MS = 1000,
	/* The shorter poll interval once a change of a file was seen. It is short because the docs
	 * promise a reload within three seconds. */
	DEBOUNCE_POLL_MS = 250,
	QUIET_POLLS = 4,
	DEBOUNCE_POLLS_MAX = 5,
	LAST_POLLS = 2,
};

/* ---- Reading ---- */

static enum ary_status read_file(const char *path, struct ary_buf *out, struct ary_error *err)
{
	enum ary_status status = ary_input_read_all(path, ARY_WATCHED_FILE_BYTES_MAX, out, err);

	/* Windows PowerShell writes files as UTF-16. */
	if (status == ARY_OK && !ary_transcode_utf16(out))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for %s", path);
	return status;
}

static void release(struct ary_file_contents *contents)
{
	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX; i++)
		ary_buf_release(&contents->bytes[i]);
}

/* Reads all files. The caller releases *OUT also after a failure. */
static enum ary_status read_files(const struct ary_file_watcher *watcher,
				  struct ary_file_contents *out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	*out = (struct ary_file_contents){{{.size = 0}}};
	for (unsigned i = 0;
	     i < ARY_WATCHED_FILES_MAX && watcher->paths[i] != NULL && status == ARY_OK; i++)
		status = read_file(watcher->paths[i], &out->bytes[i], err);
	return status;
}

/* ---- Detecting changes ---- */

static bool are_equal(const struct ary_file_contents *a, const struct ary_file_contents *b)
{
	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX; i++)
		if (!ary_bytes_equal(ary_buf_view(&a->bytes[i]), ary_buf_view(&b->bytes[i])))
			return false;
	return true;
}

static size_t size_of(const struct ary_file_contents *contents)
{
	size_t size = 0;

	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX; i++)
		size += contents->bytes[i].size;
	return size;
}

/* Waits WAIT_MS. Returns false if the watcher is stopping. */
static bool pause_for(struct ary_file_watcher *watcher, uint64_t wait_ms)
{
	ary_mutex_lock(&watcher->lock);
	while (!watcher->is_stopping &&
	       ary_cond_wait_ms(&watcher->stop_cond, &watcher->lock, wait_ms))
		continue;
	bool is_stopping = watcher->is_stopping;
	ary_mutex_unlock(&watcher->lock);
	return !is_stopping;
}

/* Waits WAIT_MS, and reads the files into *OUT (owned). Returns false, with nothing in *OUT, if the
 * watcher is stopping or a file cannot be read. */
static bool poll_files(struct ary_file_watcher *watcher, uint64_t wait_ms,
		       struct ary_file_contents *out)
{
	struct ary_error err;

	if (!pause_for(watcher, wait_ms))
		return false;
	bool was_unreadable = watcher->is_unreadable;
	watcher->is_unreadable = read_files(watcher, out, &err) != ARY_OK;
	if (watcher->listener.on_poll != NULL)
		watcher->listener.on_poll(watcher->listener.context,
					  watcher->is_unreadable ? &err : NULL);
	if (!watcher->is_unreadable)
		return true;
	if (!was_unreadable)
		ary_diag_failure(ARY_DIAG_ERROR, watcher->listener.error_event, &err);
	release(out);
	return false;
}

/* Debounce: polls until the files are stable, at most DEBOUNCE_POLLS_MAX times, and replaces
 * *CONTENTS by the result. If they never get stable, the longer of the last two reads wins, because
 * a file that is being rewritten in place is too short. Returns false if poll_files does. */
static bool debounce(struct ary_file_watcher *watcher, struct ary_file_contents *contents)
{
	unsigned quiet = 0;

	for (unsigned left = DEBOUNCE_POLLS_MAX; left > 0 && quiet < QUIET_POLLS; left--) {
		struct ary_file_contents next;

		if (!poll_files(watcher, DEBOUNCE_POLL_MS, &next))
			return false;
		quiet = are_equal(&next, contents) ? quiet + 1 : 0;
		if (left < LAST_POLLS && size_of(&next) < size_of(contents)) {
			release(&next);
			continue;
		}
		struct ary_file_contents previous = *contents;

		*contents = next;
		release(&previous);
	}
	return true;
}

static bool should_stop(struct ary_file_watcher *watcher)
{
	ary_mutex_lock(&watcher->lock);
	bool is_stopping = watcher->is_stopping;
	ary_mutex_unlock(&watcher->lock);
	return is_stopping;
}

static void run(void *context)
{
	struct ary_file_watcher *watcher = context;

	while (!should_stop(watcher)) {
		struct ary_file_contents now;

		if (!poll_files(watcher, POLL_MS, &now))
			continue;
		if (!are_equal(&now, &watcher->known) && debounce(watcher, &now) &&
		    !are_equal(&now, &watcher->known) &&
		    watcher->listener.reload(watcher->listener.context, &now)) {
			release(&watcher->known);
			watcher->known = now;
		} else {
			release(&now);
		}
	}
}

/* For files that can be read only once. */
static void run_without_reads(void *context)
{
	struct ary_file_watcher *watcher = context;

	while (pause_for(watcher, POLL_MS))
		watcher->listener.on_poll(watcher->listener.context, NULL);
}

/* ---- Open, start and close ---- */

enum ary_status ary_file_watcher_open(struct ary_file_watcher *watcher,
				      const char *const paths[ARY_WATCHED_FILES_MAX],
				      struct ary_error *err)
{
	*watcher = (struct ary_file_watcher){.is_unreadable = false};
	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX; i++)
		watcher->paths[i] = paths[i];
	enum ary_status status = read_files(watcher, &watcher->known, err);
	watcher->is_unreadable = status != ARY_OK;
	if (status != ARY_OK)
		ary_file_watcher_close(watcher);
	return status;
}

static bool are_repeatable(const struct ary_file_watcher *watcher)
{
	uint64_t bytes;

	for (unsigned i = 0; i < ARY_WATCHED_FILES_MAX && watcher->paths[i] != NULL; i++)
		if (!ary_input_repeatable(watcher->paths[i], &bytes))
			return false;
	return true;
}

enum ary_status ary_file_watcher_start(struct ary_file_watcher *watcher,
				       const struct ary_file_listener *listener,
				       struct ary_error *err)
{
	bool can_poll = are_repeatable(watcher);
	enum ary_status status;

	if (!can_poll && listener->on_poll == NULL)
		return ARY_OK;
	watcher->listener = *listener;
	ary_mutex_init(&watcher->lock);
	ary_cond_init(&watcher->stop_cond);
	status = ary_thread_start(&watcher->thread, listener->thread,
				  can_poll ? run : run_without_reads, watcher, err);
	watcher->is_running = status == ARY_OK;
	if (status != ARY_OK) {
		ary_cond_release(&watcher->stop_cond);
		ary_mutex_release(&watcher->lock);
	}
	return status;
}

void ary_file_watcher_close(struct ary_file_watcher *watcher)
{
	if (watcher->is_running) {
		ary_mutex_lock(&watcher->lock);
		watcher->is_stopping = true;
		ary_cond_signal(&watcher->stop_cond);
		ary_mutex_unlock(&watcher->lock);
		ary_thread_join(&watcher->thread);
		ary_cond_release(&watcher->stop_cond);
		ary_mutex_release(&watcher->lock);
		watcher->is_running = false;
	}
	release(&watcher->known);
}
