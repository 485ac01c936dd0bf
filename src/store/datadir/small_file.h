/* SPDX-License-Identifier: MIT */
/* One-line files in the data directory: a flat JSON object with a checksum, replaced atomically
 * (write, fsync, rename).
 *
 * Threads: one at a time for each file. */
#ifndef ARY_STORE_DATADIR_SMALL_FILE_H
#define ARY_STORE_DATADIR_SMALL_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"

enum { ARY_SMALL_FILE_BYTES_MAX = 512 };

/* Replaces the contents of file NAME by LINE. On entry, LINE has PRINTED bytes: a JSON object
 * without its closing brace. This function appends the checksum trailer. After a failure, the file
 * has either the old or the new contents. */
ARY_MUST_CHECK enum ary_status ary_small_file_replace(struct ary_dir *root, const char *name,
						      char line[ARY_SMALL_FILE_BYTES_MAX],
						      int printed, struct ary_error *err);

/* As ary_small_file_replace, for a file that must be replaced on a full disk too. Double buffering:
 * overwrites the *spare* file NAME.tmp, and exchanges the two names, so that no block is allocated
 * or freed. Makes a spare if there is none. If the process was killed during an earlier call, sync
 * ROOT first. */
ARY_MUST_CHECK enum ary_status ary_small_file_swap(struct ary_dir *root, const char *name,
						   char line[ARY_SMALL_FILE_BYTES_MAX], int printed,
						   struct ary_error *err);

/* Gives file NAME a spare, if it has none and there is space. */
void ary_small_file_make_spare(struct ary_dir *root, const char *name);

/* Reads file NAME and verifies its checksum. *SIZE_OUT is 0 if the file does not exist. CORRUPT,
 * IO. */
ARY_MUST_CHECK enum ary_status ary_small_file_read(struct ary_dir *root, const char *name,
						   uint8_t out[ARY_SMALL_FILE_BYTES_MAX],
						   size_t *size_out, struct ary_error *err);

/* As the two functions above, for a line of any length. For the first, LINE has room for
 * ARY_RECORD_TRAILER_BYTES after its PRINTED bytes. */
ARY_MUST_CHECK enum ary_status ary_small_file_replace_from(struct ary_dir *root, const char *name,
							   uint8_t *line, size_t printed,
							   struct ary_error *err);
ARY_MUST_CHECK enum ary_status ary_small_file_read_into(struct ary_dir *root, const char *name,
							struct ary_span out, size_t *size_out,
							struct ary_error *err);

/* Finds the value of the JSON member NAME in LINE, whose checksum was verified. A plain text search
 * is enough: no version writes a name twice, or inside a string. *OUT borrows from LINE. */
bool ary_small_file_find(struct ary_bytes line, const char *name, struct ary_bytes *out);

#endif
