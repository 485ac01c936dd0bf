/* SPDX-License-Identifier: MIT */
/* Log messages: one line per event to standard error, as logfmt (`level=warn event=sync_failed
 * log=42 error="..."`). The code calls them *diag*, because *log* means the data log. Only src/env
 * reads a clock, so lines have a timestamp only after ary_diag_set_clock.
 *
 * Threads: any; each line is written with one call, so that lines never mix.
 * Limits: a line is truncated at 1024 bytes. */
#ifndef ARY_BASE_DIAG_H
#define ARY_BASE_DIAG_H

#include <stddef.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "base/status.h"

enum ary_diag_level { ARY_DIAG_ERROR, ARY_DIAG_WARN, ARY_DIAG_INFO, ARY_DIAG_DEBUG };

/* Drops the messages that are less serious than LEVEL (the default is ARY_DIAG_INFO). The level is
 * global and has no lock, so set it before threads start. */
void ary_diag_set_level(enum ary_diag_level level);

/* Whether messages of LEVEL are written. For callers whose text is expensive to make. */
bool ary_diag_is_enabled(enum ary_diag_level level);

enum { ARY_DIAG_TIME_BYTES = 25, ARY_DIAG_START_BYTES = 32 };

/* Makes each line begin with a timestamp, which CLOCK writes to OUT as `2026-12-20T08:49:37.123Z`.
 * CLOCK is called on any thread. NULL (the default): lines have no timestamp. Set the clock before
 * threads start. */
void ary_diag_set_clock(void (*clock)(char out[ARY_DIAG_TIME_BYTES]));

/* Writes the prefix of a line to OUT: `time=... `, or nothing if no clock is set. Returns the
 * number of characters, without the terminator. */
size_t ary_diag_start(char out[ARY_DIAG_START_BYTES]);

/* Writes one log message. EVENT is one word that people can search for. FORMAT makes the rest
 * (`key=value ...`). Pass values that have spaces or come from outside through ary_diag_quote. */
ARY_COLD void ary_diag(enum ary_diag_level level, const char *event, const char *format, ...)
	ARY_PRINTF(3, 4);

/* Writes one log message with the text of ERR, as `error="..."`. */
ARY_COLD void ary_diag_failure(enum ary_diag_level level, const char *event,
			       const struct ary_error *err);

/* As ary_diag_failure, for the cause of a response that is aborted after its head was sent. */
ARY_COLD void ary_diag_cut_off(enum ary_diag_level level, const char *event,
			       const struct ary_error *err);

/* Makes ary_diag_cut_off call TAKE instead, on any thread. For a process that is its own client.
 * Call this before threads start. */
void ary_diag_divert_cut_offs(void (*take)(const struct ary_error *err));

enum { ARY_DIAG_QUOTED_BYTES = 512 };

/* Quotes TEXT for a log message into OUT: in double quotes, with \xNN for quotes, backslashes,
 * control and non-ASCII bytes, truncated to fit. Returns OUT. */
const char *ary_diag_quote(const char *text, char out[ARY_DIAG_QUOTED_BYTES]);

/* Escapes TEXT as ary_diag_quote does, but adds no quotes and no terminator. Writes at most SIZE
 * bytes to OUT, and returns their number. */
size_t ary_diag_escape(struct ary_bytes text, char *out, size_t size);

/* Writes LINES, whole lines that the caller has composed, unchanged to standard error. */
void ary_diag_write(const char *lines, size_t size);

#endif
