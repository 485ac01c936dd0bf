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
struct ary_file_texts {
	struct ary_buf bytes[ARY_WATCHED_FILES_MAX];
};

/* What to do with a change. */
struct ary_files_user {
	const char *thread;	/* its name */
	const char *lost_event; /* for the report that a file cannot be read */
	/* Takes or refuses TEXTS (borrowed), which are not those of the last call. False: it could
	 * do neither for lack of memory, and is called again after the next look. Called on the
	 * thread. */
	bool (*take)(void *context, const struct ary_file_texts *texts);
	void *context;
};

/* All fields are private, except that `known` can be read until the watch begins. */
struct ary_watched_files {
	const char *paths[ARY_WATCHED_FILES_MAX]; /* NULL behind the last one */
	struct ary_files_user user;
	struct ary_file_texts known; /* taken or refused last */
	bool is_lost;		     /* the last look failed */
	bool is_watched;
	struct ary_thread thread;
	struct ary_mutex lock;
	struct ary_cond ending;
	bool wants_end; /* protected by `lock` */
};

/* Reads the files at PATHS (NULL behind the last one; the texts are borrowed until close). The
 * error names the file. Close FILES after OK only. */
ARY_MUST_CHECK enum ary_status ary_watched_files_open(
	struct ary_watched_files *files, const char *const paths[ARY_WATCHED_FILES_MAX],
	struct ary_error *err);

/* Begins to look for changes, and to tell USER of them. If one of the files can be read only once,
 * such as a pipe, none is looked at again. BUSY: there is no thread. */
ARY_MUST_CHECK enum ary_status ary_watched_files_watch(struct ary_watched_files *files,
						       const struct ary_files_user *user,
						       struct ary_error *err);

/* Ends the thread, and frees what FILES holds. It can be called again, and for zeroed FILES. */
void ary_watched_files_close(struct ary_watched_files *files);

#endif
