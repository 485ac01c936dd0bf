/* SPDX-License-Identifier: MIT */
/* An unlinked temporary file, for data that may not fit into memory. However the process ends,
 * nothing is left behind. The file is in the directory that TMPDIR names, or else in /tmp.
 * A named temporary file is the exception: it can outlive the process.
 *
 * Threads: one. */
#ifndef ARY_APP_CLIENT_TEMP_FILE_H
#define ARY_APP_CLIENT_TEMP_FILE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"

enum { ARY_TEMP_FILE_NAME_BYTES = 64 };

struct ary_temp_file {
	uint64_t size; /* total bytes appended */
	/* Private. */
	struct ary_dir *dir; /* of a named file that the close must remove; or NULL */
	char name[ARY_TEMP_FILE_NAME_BYTES];
	struct ary_file *file;
	struct ary_buf pending; /* write buffer: the last bytes, not yet in the file */
};

/* Opens an empty temporary file as OUT. The caller must close OUT only if this succeeds. Fails like
 * ary_file_open. */
ARY_MUST_CHECK enum ary_status ary_temp_file_open(struct ary_temp_file *out, struct ary_error *err);

/* As ary_temp_file_open, but the file keeps its name, aryavarth-RANDOM, until it is closed. */
ARY_MUST_CHECK enum ary_status ary_temp_file_open_named(struct ary_temp_file *out,
							struct ary_error *err);

/* Syncs a named file, and then appends SUFFIX to its name to show that the file is complete.
 * Appends its path and a NUL to PATH_OUT. Fails with NO_SPACE, NO_MEMORY or IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_complete(struct ary_temp_file *temp,
						      const char *suffix, struct ary_buf *path_out,
						      struct ary_error *err);

/* Makes ary_temp_file_close leave a named file in its directory. */
void ary_temp_file_keep(struct ary_temp_file *temp);

/* Appends BYTES. Fails with NO_SPACE, NO_MEMORY or IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_append(struct ary_temp_file *temp,
						    struct ary_bytes bytes, struct ary_error *err);

/* Reads SIZE bytes at OFFSET, all of which must exist, and appends them to OUT. Fails with
 * NO_SPACE, NO_MEMORY or IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_read(struct ary_temp_file *temp, uint64_t offset,
						  size_t size, struct ary_buf *out,
						  struct ary_error *err);

/* As ary_temp_file_read, but fills OUT, or reads up to the end of the file. */
ARY_MUST_CHECK enum ary_status ary_temp_file_read_some(struct ary_temp_file *temp, uint64_t offset,
						       struct ary_span out, size_t *got_out,
						       struct ary_error *err);

/* Keeps only the first SIZE bytes, all of which must exist. Fails with IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_truncate(struct ary_temp_file *temp, uint64_t size,
						      struct ary_error *err);

void ary_temp_file_close(struct ary_temp_file *temp);

#endif
