/* SPDX-License-Identifier: MIT */
/* People sometimes send a file that has no lines of JSON. Its first bytes say what it is. Private
 * to src/log.
 *
 * Threads: any. */
#ifndef ARY_CHANGE_FORMAT_HINT_H
#define ARY_CHANGE_FORMAT_HINT_H

#include "base/bytes.h"

/* Says what LINE, which is not a JSON object, is instead, and what to do. Returns NULL if this is
 * unknown. */
const char *ary_format_hint(struct ary_bytes line);

#endif
