/* SPDX-License-Identifier: MIT */
/* Reads the members of one JSON object. With --key or --value, reads records instead, in arrays or
 * on lines. A string is stored as its text, and any other value as compact JSON. */
#ifndef ARY_APP_FORMATS_JSON_H
#define ARY_APP_FORMATS_JSON_H

#include "app/formats/reader.h"

#define ARY_JSON_KEY_HINT "add --key FIELD, with the field that has the key of each record"

/* Returns borrowed until the process ends. */
const struct ary_format *ary_json_format(void);

#endif
