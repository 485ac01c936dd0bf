/* SPDX-License-Identifier: MIT */
/* Files that a user names for `serve`, which are read again whenever they change.
 *
 * A thread looks at them once a second and compares their bytes, so it does not matter how they are
 * replaced, nor by how many symbolic links. A change counts once the bytes have stayed the same for
 * a second, because an editor may still be writing. It also counts if they keep changing, or a
 * withdrawn token would work for good. Files that belong together, such as a certificate and its
 * key, are looked at together.
 * Threads: those who call the functions below are one. */
#ifndef ARY_APP_SERVE_FILE_WATCHER_H
#define ARY_APP_SERVE_FILE_WATCHER_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/thread.h"

enum { ARY_WATCHED_FILES_MAX = 3 };

/* The bytes of all files, in their order. */
struct ary_file_contents {
	struct ary_buf bytes[ARY_WATCHED_FILES_MAX];
};

/* What to do with a change. */
struct ary_file_listener {
	const char *thread;	 /* its name */
	const char *error_event; /* for the report that a file cannot be read */
	/* Takes or refuses CONTENTS (borrowed), which are not those of the last call. False: it
	 * could do neither for lack of memory, and is called again after the next look. Called on
	 * the thread. */
	bool (*reload)(void *context, const struct ary_file_contents *contents);
	void *context;
};

/* All fields are private, except that `known` can be read until the watch begins. */
struct ary_file_watcher {
	const char *paths[ARY_WATCHED_FILES_MAX]; /* NULL behind the last one */
	struct ary_file_listener listener;
	struct ary_file_contents known; /* taken or refused last */
	bool is_unreadable;		/* the last look failed */
	bool is_running;
	struct ary_thread thread;
	struct ary_mutex lock;
	struct ary_cond stop_cond;
	bool is_stopping; /* protected by `lock` */
};

/* Reads the files at PATHS (NULL behind the last one; the texts are borrowed until close). The
 * error names the file. Close WATCHER after OK only. */
ARY_MUST_CHECK enum ary_status ary_file_watcher_open(struct ary_file_watcher *watcher,
						     const char *const paths[ARY_WATCHED_FILES_MAX],
						     struct ary_error *err);

/* Begins to look for changes, and to tell LISTENER of them. If one of the files can be read only
 * once, such as a pipe, none is looked at again. BUSY: there is no thread. */
ARY_MUST_CHECK enum ary_status ary_file_watcher_start(struct ary_file_watcher *watcher,
						      const struct ary_file_listener *listener,
						      struct ary_error *err);

/* Ends the thread, and frees what WATCHER holds. It can be called again, and for zeroed WATCHER. */
void ary_file_watcher_close(struct ary_file_watcher *watcher);

#endif
