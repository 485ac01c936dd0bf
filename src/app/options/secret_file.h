/* SPDX-License-Identifier: MIT */
/* Keeps a secret out of error messages if it was given in place of the name of its file. */
#ifndef ARY_APP_OPTIONS_SECRET_FILE_H
#define ARY_APP_OPTIONS_SECRET_FILE_H

#include "base/attr.h"
#include "base/status.h"

/* Returns OK if messages may show PATH, the value of the option FLAG: PATH is shorter than any
 * generated secret, or its first component exists. Otherwise PATH cannot be opened, and this fails
 * with INVALID and a text without PATH. */
ARY_MUST_CHECK enum ary_status ary_secret_file_check(const char *flag, const char *path,
						     struct ary_error *err);

#endif
