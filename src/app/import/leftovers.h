/* SPDX-License-Identifier: MIT */
/* The notice of an import without --sync: a variable that was taken out of a .env file stays in the
 * store, and programs still get it.
 *
 * Limits: ten names, out of the first ten pages of the prefix. */
#ifndef ARY_APP_IMPORT_LEFTOVERS_H
#define ARY_APP_IMPORT_LEFTOVERS_H

#include "app/import/import_files.h"

/* If FILES are .env files with a --prefix, names on standard error the variables of that prefix
 * which they lack. Reads the server, or the inner server, which must run. Ignores a failed read. */
void ary_leftovers_warn(const struct ary_import_files *files);

#endif
