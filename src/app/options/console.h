/* SPDX-License-Identifier: MIT */
/* Standard input, output and error for the commands.
 *
 * Output goes through stdio. ary_console_finish detects write errors at the end.
 *
 * Any client can choose a key, and a terminal obeys control characters. So on a terminal, messages
 * and all writes but ary_console_write_value escape them. Never pass a key to printf.
 *
 * Threads: one. */
#ifndef ARY_APP_OPTIONS_CONSOLE_H
#define ARY_APP_OPTIONS_CONSOLE_H

#include <stdbool.h>
#include <stdint.h>

#include "app/command.h"
#include "base/attr.h"
#include "base/bytes.h"
#include "base/status.h"

/* Prints `aryavarth: ` and a line made from FORMAT to standard error, after erasing the progress
 * meter. */
void ary_warn(const char *format, ...) ARY_PRINTF(1, 2);

/* As ary_warn, for the failure that ends a command. Returns CODE. */
ARY_MUST_CHECK enum ary_exit ary_complain(enum ary_exit code, const char *format, ...)
	ARY_PRINTF(2, 3);

/* Reports a miss: prints the message WHAT, a colon and KEY to standard error. Bytes that could
 * control a terminal are shown as \xNN. Returns ARY_EXIT_MISS. */
enum ary_exit ary_console_miss(const char *what, struct ary_bytes key);

/* As ary_console_miss, for a key that is not a miss. */
void ary_console_name(const char *what, struct ary_bytes key);

/* Writes KEY to standard output for people: bytes that could control a terminal become \xNN. */
void ary_console_show(struct ary_bytes key);

/* Writes KEY, or a line's text that quotes one, to standard output: on a terminal as
 * ary_console_show, otherwise as it is. */
void ary_console_write_key(struct ary_bytes key);

/* Writes TEXT, such as JSON lines, to standard output. On a terminal, control characters other than
 * JSON's white space become \u00NN, so JSON keeps its meaning. TEXT may end inside a character. */
void ary_console_write(struct ary_bytes text);

/* Writes BYTES of a value to standard output as they are. */
void ary_console_write_value(struct ary_bytes bytes);

/* Whether all writes to standard output have succeeded so far. */
bool ary_console_good(void);

/* Flushes standard output. Returns whether all writes have succeeded so far. */
bool ary_console_flush(void);

/* Adds a newline if standard output is a terminal, so that the shell's prompt begins a line. */
void ary_console_end_line(void);

/* Reads the next SIZE bytes of standard input into OUT, which is emptied first. Reads fewer only at
 * the end of the input. Fails with IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_console_read_some(size_t size, struct ary_buf *out,
						     struct ary_error *err);

/* Shows a progress meter, WHAT and a percentage, if standard error is a terminal. Erases it when
 * DONE_BYTES reaches TOTAL_BYTES. A TOTAL_BYTES of 0 means that the total is unknown: the meter
 * then counts MiB, until ary_console_clear_progress. Shows nothing for work that is small and
 * quick. A call is cheap enough for each line of the work. */
void ary_console_progress(const char *what, uint64_t done_bytes, uint64_t total_bytes);

/* Erases the progress meter. Call this before printing anything else while one may be shown. */
void ary_console_clear_progress(void);

/* Flushes standard output. Returns CODE, or ARY_EXIT_STORE if some of the output was lost. In that
 * case it also prints the reason, unless the reader has closed the pipe, as in `list | head`. */
enum ary_exit ary_console_finish(enum ary_exit code);

#endif
