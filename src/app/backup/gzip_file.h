/* SPDX-License-Identifier: MIT */
/* Reads a file that may be compressed with gzip as if it were not, without a temporary copy.
 *
 * Threads: one for each file. Limits: about 150 KiB of memory. A compressed file is for sequential
 * reads: one that goes back by more than ARY_GZIP_FILE_BACK_BYTES decompresses from the start. */
#ifndef ARY_APP_BACKUP_GZIP_FILE_H
#define ARY_APP_BACKUP_GZIP_FILE_H

#include "env/env.h"

#define ARY_GZIP_SUFFIX ".gz"

enum { ARY_GZIP_FILE_BACK_BYTES = 256 };

/* Opens NAME, only for ary_file_size, ary_file_read_at and ary_file_close. Its first bytes say
 * whether it is compressed. Borrows NAME until the close. Fails like ary_file_open.
 *
 * SIZE is the decompressed size. If it is 0, ary_file_size reads a compressed file to its end.
 * A call that reaches damage or a truncated end fails with CORRUPT. Even then, ary_file_size sets
 * its result: to the number of bytes that can be read. */
ARY_MUST_CHECK enum ary_status ary_gzip_file_open(struct ary_dir *dir, const char *name,
						  uint64_t size, struct ary_file **out,
						  struct ary_error *err);

bool ary_gzip_file_is_compressed(const struct ary_file *file);

/* Returns NAME without ARY_GZIP_SUFFIX. */
struct ary_bytes ary_gzip_file_stem(const char *name);

bool ary_gzip_file_has_suffix(const char *name);

#endif
