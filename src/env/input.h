/* SPDX-License-Identifier: MIT */
/* Standard streams, and input that a person names on the command line: a file, a pipe, or standard
 * input. Such input is not part of a store, so symbolic links are followed, and input that can be
 * read only once is accepted.
 *
 * Threads: each input belongs to one thread. */
#ifndef ARY_ENV_INPUT_H
#define ARY_ENV_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "base/status.h"

/* Whether descriptor FD is a terminal. */
bool ary_is_terminal(int fd);

/* Whether this process belongs to a terminal, and gets SIGHUP when that is closed. */
bool ary_has_terminal(void);

/* Whether descriptor FD is a pipe whose read end is closed. */
bool ary_is_broken_pipe(int fd);

/* Checks FD for a delayed write error by closing a duplicate of it: some file systems (network
 * shares) report a full disk only on close. Returns the errno; 0: no error, or FD is not open. */
int ary_output_error(int fd);

/* Makes sure that the descriptors 0, 1 and 2 are in use: opens /dev/null on each one that is
 * closed. Otherwise a file of a store could get that number, and printf would write to it. Reading
 * or writing a stream that was closed still fails. */
void ary_standard_streams_secure(void);

struct ary_input;

/* Whether PATH names a file, a folder or a symbolic link. */
bool ary_input_exists(const char *path);

/* Whether PATH can be opened and read more than once. "-", a pipe and a terminal cannot. A PATH
 * that does not exist counts as repeatable: opening it reports the error. *BYTES_OUT is the size of
 * a regular file, otherwise 0. */
bool ary_input_repeatable(const char *path, uint64_t *bytes_out);

/* Returns PATH, owned, or the path that it leads to if PATH is a symbolic link that can be
 * followed. */
char *ary_input_resolve(const char *path);

/* Opens PATH for reading; "-" is standard input. Returns owned. NOT_FOUND, IO. */
ARY_MUST_CHECK enum ary_status ary_input_open(const char *path, struct ary_input **out,
					      struct ary_error *err);

/* Reads up to SIZE bytes; *GOT_OUT of 0 is the end. Bytes that are appended to a named file after
 * it was opened are not read, unless it was empty. IO. */
ARY_MUST_CHECK enum ary_status ary_input_read(struct ary_input *input, void *data, size_t size,
					      size_t *got_out, struct ary_error *err);

/* Appends all of PATH to OUT, which the caller also releases after a failure. TOO_LARGE if OUT then
 * has more than BYTES_MAX. NOT_FOUND, IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_input_read_all(const char *path, size_t bytes_max,
						  struct ary_buf *out, struct ary_error *err);

/* Whether INPUT becomes readable (data or EOF) within WAIT_MS. Always true for a regular file. */
bool ary_input_has_more(const struct ary_input *input, int wait_ms);

/* Takes INPUT (may be NULL); standard input stays open. */
void ary_input_close(struct ary_input *input);

#endif
