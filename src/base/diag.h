/* SPDX-License-Identifier: MIT */
/* Messages for people: one line per event to standard error, as logfmt
 * (`level=warn event=sync_failed log=42 error="..."`). The *log* is the data log; these are *diag*.
 * Only src/env reads a clock. If there is one (ary_diag_set_clock), each line begins with the time.
 *
 * Threads: any; each line is written with one call, so that lines never mix.
 * Limits: a line is cut at 1024 bytes. */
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

/* Lets each line begin with the time, which CLOCK writes to OUT as `2026-12-20T08:49:37.123Z`. It
 * is called on any thread. NULL (the default): lines have no time. Set it before threads start. */
void ary_diag_set_clock(void (*clock)(char out[ARY_DIAG_TIME_BYTES]));

/* Writes to OUT how a line begins: `time=... `, or nothing if there is no clock. Returns the number
 * of characters, without the terminator. */
size_t ary_diag_start(char out[ARY_DIAG_START_BYTES]);

/* Writes one line. EVENT is one word that people can search for. FORMAT makes the rest
 * (`key=value ...`). Pass values that have spaces or come from outside through ary_diag_quote. */
ARY_COLD void ary_diag(enum ary_diag_level level, const char *event, const char *format, ...)
	ARY_PRINTF(3, 4);

/* Writes one line that says why something failed: `error="..."`, the text of ERR. */
ARY_COLD void ary_diag_failure(enum ary_diag_level level, const char *event,
			       const struct ary_error *err);

enum { ARY_DIAG_QUOTED_BYTES = 512 };

/* Quotes TEXT for a diag line into OUT: in double quotes, with \xNN for quotes, backslashes,
 * control and non-ASCII bytes, cut to fit. Returns OUT. */
const char *ary_diag_quote(const char *text, char out[ARY_DIAG_QUOTED_BYTES]);

/* Writes TEXT to OUT as ary_diag_quote does, but without the quotes, and at most SIZE bytes without
 * a terminator. Returns their number. */
size_t ary_diag_escape(struct ary_bytes text, char *out, size_t size);

/* Writes whole lines that the caller has composed. */
void ary_diag_write(const char *lines, size_t size);

#endif
