/* SPDX-License-Identifier: MIT */
/* Content sniffing: chooses the reader for a JSON text that is not in our own format of changes. It
 * does not guess where a wrong guess would store wrong values. */
#ifndef ARY_APP_FORMATS_JSON_DETECT_H
#define ARY_APP_FORMATS_JSON_DETECT_H

#include "app/formats/reader.h"

/* Sets *OUT to the format of the text that begins with START, which has no byte order mark, and may
 * be cut anywhere. HAS_KEY: --key or --value was given. *OUT is NULL if the text is neither an
 * object nor an array of objects, and the format of change lines if it resembles a mistyped change.
 * INVALID: the format is unclear, and ERR says what to type or mend. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_json_detect_format(struct ary_bytes start, bool has_key,
						      const struct ary_format **out,
						      struct ary_error *err);

#endif
