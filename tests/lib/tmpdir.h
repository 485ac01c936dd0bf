/* SPDX-License-Identifier: MIT */
/* A directory of its own for one test, below $TMPDIR (or /tmp).
 *
 * A directory that cannot be made or removed ends the test program. Threads: any. */
#ifndef ARY_TESTS_LIB_TMPDIR_H
#define ARY_TESTS_LIB_TMPDIR_H

#include "env/env.h"

enum { TMPDIR_PATH_BYTES = 512 };

struct tmpdir {
	char path[TMPDIR_PATH_BYTES];
};

/* Makes a new, empty directory. */
void tmpdir_create(struct tmpdir *tmpdir);

/* Removes the directory with everything in it. */
void tmpdir_remove(struct tmpdir *tmpdir);

/* Writes the path of NAME inside the directory to OUT, and returns OUT. */
const char *tmpdir_join(const struct tmpdir *tmpdir, const char *name, char out[TMPDIR_PATH_BYTES]);

/* A temporary directory that is open in the POSIX env. */
struct tmpdir_open {
	struct tmpdir tmpdir;
	struct ary_dir *dir;
};

/* Setup and teardown of a cmocka test whose state is a struct tmpdir_open. */
int tmpdir_setup(void **state);
int tmpdir_teardown(void **state);

#endif
