/* SPDX-License-Identifier: MIT */
/* The media type of a file. The table is built in, so that every host stores the same types.
 *
 * Threads: any. */
#ifndef ARY_APP_FORMATS_FILE_TYPE_H
#define ARY_APP_FORMATS_FILE_TYPE_H

#include <stdbool.h>

/* Returns the type for the extension of PATH, as a static string. IS_TEXT: the file is UTF-8
 * without binary bytes. Other files get no textual type: clients would decode them with loss. */
const char *ary_file_type_of(const char *path, bool is_text);

#endif
