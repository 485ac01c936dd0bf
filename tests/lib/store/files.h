/* SPDX-License-Identifier: MIT */
/* Helpers for tests that inspect, damage or fabricate the files of a store. PATH is the store's
 * directory. NAME is a file in its folder of segments, or "../" and the name of a file in PATH
 * itself.
 *
 * Any failure fails the test. Threads: any, on different directories. */
#ifndef ARY_TESTS_LIB_STORE_FILES_H
#define ARY_TESTS_LIB_STORE_FILES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

/* Copies the segments and the archive of the store at FROM to TO, which must not exist yet. Files
 * that vanish meanwhile are left out. */
void store_copy(const char *from, const char *to);
/* Whether any file in the directory of the store has TEXT. */
bool store_has_text(const char *path, const char *text);
/* Removes the directory PATH and all in it. */
void store_erase(const char *path);

bool file_exists(const char *path, const char *name);
/* The contents of a file, owned by the caller (ary_buf_release). */
struct ary_buf file_read(const char *path, const char *name);
/* Replaces the contents of the file with BYTES. Creates the file if it does not exist. */
void file_write(const char *path, const char *name, struct ary_bytes bytes);
void file_append(const char *path, const char *name, struct ary_bytes bytes);
void file_truncate(const char *path, const char *name, uint64_t size);
void file_remove(const char *path, const char *name);
/* Inverts the bits of MASK in the byte at OFFSET. */
void file_flip(const char *path, const char *name, uint64_t offset, uint8_t mask);
uint64_t file_bytes(const char *path, const char *name);

/* Returns a checksum over the names and contents of all files in the folder of segments. */
uint64_t store_sum(const char *path);
/* Returns the number of files in the folder of segments. */
int store_count(const char *path);

/* Whether a file in the folder of segments has the line with SEQ. */
bool store_has_seq(const char *path, uint64_t seq);

/* line_start returns the offset of line INDEX in BYTES, and line_count the number of lines. With
 * INDEX equal to that number, line_start returns the end of the last line. */
uint64_t line_start(struct ary_bytes bytes, uint64_t index);
uint64_t line_count(struct ary_bytes bytes);

#endif
