/* SPDX-License-Identifier: MIT */
/* The format `folder`: each file below `path` is a key, which is its relative path. The walk is
 * depth-first, in the byte order of the names. It follows symbolic links that stay inside.
 *
 * Threads: as in reader.h. Limits: holds one Part, and the names that it has listed but not read.
 * A step may also fail as a system call has. */
#ifndef ARY_APP_FORMATS_FOLDER_H
#define ARY_APP_FORMATS_FOLDER_H

#include "app/formats/reader.h"

const struct ary_format *ary_folder_format(void);

#endif
