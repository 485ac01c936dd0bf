/* SPDX-License-Identifier: MIT */
/* Polling file watcher, for the hot reload of files that `serve` is given.
 *
 * A thread reads the files once a second and compares their bytes. So it does not matter how they
 * are replaced, or through how many symbolic links. Changes are debounced: the bytes must be stable
 * for a second, because an editor may still be writing. Files that keep changing are reloaded
 * anyway, or a revoked token would stay valid forever. Related files, such as a certificate and its
 * key, are polled together.
 * Threads: call all functions from one thread. */
#ifndef ARY_APP_SERVE_FILE_WATCHER_H
#define ARY_APP_SERVE_FILE_WATCHER_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/thread.h"

enum {
	ARY_WATCHED_FILES_MAX = 3,
	/* A token file of this size has some ten thousand tokens. */
	ARY_WATCHED_FILE_BYTES_MAX = 4 * 1024 * 1024,
};

/* The contents of the watched files, in the order of their paths. */
struct ary_file_contents {
	struct ary_buf bytes[ARY_WATCHED_FILES_MAX];
};

/* The callback for changed files, and the names of the watcher's thread and log event. */
struct ary_file_listener {
	const char *thread;	 /* name of the watcher thread */
	const char *error_event; /* log event for a file that cannot be read */
	/* Applies or rejects CONTENTS (borrowed), which differ from the contents of the last call.
	 * Returns false if memory ran out; the watcher then calls it again after the next poll.
	 * Runs on the watcher thread. */
	bool (*reload)(void *context, const struct ary_file_contents *contents);
	void *context;
	/* Called after each poll, changed or not, on the watcher thread. FAILURE is NULL if the
	 * files could be read. May be NULL. */
	void (*on_poll)(void *context, const struct ary_error *failure);
};

/* All fields are private. The exception is `known`, which the caller may read before the watcher
 * thread is started. */
struct ary_file_watcher {
	const char *paths[ARY_WATCHED_FILES_MAX]; /* unused entries are NULL */
	struct ary_file_listener listener;
	struct ary_file_contents known; /* the contents last applied or rejected */
	bool is_unreadable;		/* the last poll could not read a file */
	bool is_running;
	struct ary_thread thread;
	struct ary_mutex lock;
	struct ary_cond stop_cond;
	bool is_stopping; /* protected by `lock` */
};

/* Initializes WATCHER, and reads the files at PATHS. Unused entries at the end of PATHS are NULL.
 * The strings are borrowed until WATCHER is closed. An error text names the file. After a failure,
 * WATCHER needs no close, and `known` is empty. It may still be started, to wait for the files. */
ARY_MUST_CHECK enum ary_status ary_file_watcher_open(struct ary_file_watcher *watcher,
						     const char *const paths[ARY_WATCHED_FILES_MAX],
						     struct ary_error *err);

/* Starts the thread that polls the files and calls LISTENER for each change. If one of the files
 * can be read only once, such as a pipe, only `on_poll` is called. Fails with BUSY if no thread can
 * be started. */
ARY_MUST_CHECK enum ary_status ary_file_watcher_start(struct ary_file_watcher *watcher,
						      const struct ary_file_listener *listener,
						      struct ary_error *err);

/* Stops the thread, and frees what WATCHER holds. Idempotent, and safe for a zeroed WATCHER. */
void ary_file_watcher_close(struct ary_file_watcher *watcher);

#endif
