/* SPDX-License-Identifier: MIT */
/* Chooses the format of each file of an import: by --format, or else by content sniffing and by the
 * file's name. A file that begins with a change consists of change lines, whatever its name is. So
 * does a file that resembles them, and the parser of those lines says what is wrong with it.
 *
 * Threads: one. */
#ifndef ARY_APP_IMPORT_DETECT_H
#define ARY_APP_IMPORT_DETECT_H

#include "app/command.h"
#include "app/import/import_files.h"

#define ARY_DETECT_FORMAT_NAMES "env, csv, json, folder, etcd, consul, cloudflare or compose"
#define ARY_DETECT_HINT "type --format with " ARY_DETECT_FORMAT_NAMES

/* Returns the format with NAME, or NULL. */
const struct ary_format *ary_detect_named(const char *name);

/* Sets `format` and `is_foreign` of FILE, one of FILES. Prints the error. */
enum ary_exit ary_detect_format(const struct ary_import_files *files, struct ary_import_file *file);

#endif
