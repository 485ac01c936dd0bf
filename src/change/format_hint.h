/* SPDX-License-Identifier: MIT */
/* Hints for error messages. People sometimes import a file that is not JSON Lines, and its first
 * bytes show its real format. Private to src/change.
 *
 * Threads: any. */
#ifndef ARY_CHANGE_FORMAT_HINT_H
#define ARY_CHANGE_FORMAT_HINT_H

#include "base/bytes.h"

/* Returns a hint for LINE, which is not a JSON object: its real format, and how to convert it.
 * NULL: the format is unknown. */
const char *ary_format_hint(struct ary_bytes line);

#endif
