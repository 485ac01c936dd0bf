/* SPDX-License-Identifier: MIT */
/* A temporary file without a name, for what may not fit into memory. Whatever ends the process,
 * nothing of the file is left. It is in the directory that TMPDIR names, or else in /tmp.
 *
 * Threads: one. */
#ifndef ARY_APP_CLIENT_TEMP_FILE_H
#define ARY_APP_CLIENT_TEMP_FILE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"

struct ary_temp_file {
	uint64_t size; /* of all bytes that were added */
	/* Private. */
	struct ary_file *file;
	struct ary_buf pending; /* the last bytes, which are not in the file yet */
};

/* Opens an empty file. Close it after OK only. Errors as those of ary_file_open. */
ARY_MUST_CHECK enum ary_status ary_temp_file_open(struct ary_temp_file *out, struct ary_error *err);

/* Adds BYTES at the end. NO_SPACE, NO_MEMORY, IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_append(struct ary_temp_file *temp,
						    struct ary_bytes bytes, struct ary_error *err);

/* Appends the SIZE bytes at OFFSET, which were added before, to OUT. NO_SPACE, NO_MEMORY, IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_read(struct ary_temp_file *temp, uint64_t offset,
						  size_t size, struct ary_buf *out,
						  struct ary_error *err);

/* Removes all bytes. IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_clear(struct ary_temp_file *temp,
						   struct ary_error *err);

void ary_temp_file_close(struct ary_temp_file *temp);

#endif
