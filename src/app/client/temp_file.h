/* SPDX-License-Identifier: MIT */
/* An unlinked temporary file, for data that may not fit into memory. However the process ends,
 * nothing is left behind. The file is in the directory that TMPDIR names, or else in /tmp.
 *
 * Threads: one. */
#ifndef ARY_APP_CLIENT_TEMP_FILE_H
#define ARY_APP_CLIENT_TEMP_FILE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"

struct ary_temp_file {
	uint64_t size; /* total bytes appended */
	/* Private. */
	struct ary_file *file;
	struct ary_buf pending; /* write buffer: the last bytes, not yet in the file */
};

/* Opens an empty temporary file as OUT. The caller must close OUT only if this succeeds. Fails like
 * ary_file_open. */
ARY_MUST_CHECK enum ary_status ary_temp_file_open(struct ary_temp_file *out, struct ary_error *err);

/* Appends BYTES. Fails with NO_SPACE, NO_MEMORY or IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_append(struct ary_temp_file *temp,
						    struct ary_bytes bytes, struct ary_error *err);

/* Reads SIZE bytes at OFFSET, all of which must exist, and appends them to OUT. Fails with
 * NO_SPACE, NO_MEMORY or IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_read(struct ary_temp_file *temp, uint64_t offset,
						  size_t size, struct ary_buf *out,
						  struct ary_error *err);

/* Truncates the file to zero bytes. Fails with IO. */
ARY_MUST_CHECK enum ary_status ary_temp_file_clear(struct ary_temp_file *temp,
						   struct ary_error *err);

void ary_temp_file_close(struct ary_temp_file *temp);

#endif
