/* SPDX-License-Identifier: MIT */
/* Hints for error messages. People sometimes import a file that is not JSON Lines, and its first
 * bytes show its real format.
 *
 * Threads: any. */
#ifndef ARY_CHANGE_FORMAT_HINT_H
#define ARY_CHANGE_FORMAT_HINT_H

#include "base/bytes.h"

/* Guesses the format of LINE, an input line that is not a JSON object. Returns advice for the user
 * on how to convert it, or NULL if the format is unknown. */
const char *ary_format_hint(struct ary_bytes line);

#endif
