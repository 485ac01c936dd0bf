/* SPDX-License-Identifier: MIT */
/* Appends lines, all or none, to a text file that people also edit, such as the token file.
 *
 * The file is changed in place, under flock. So it keeps its owner, mode and ACL. Write-and-rename
 * would also cut it off from a container into which it is bind-mounted.
 *
 * Root follows no link in a directory that another user can change, because that user could
 * redirect the write. This holds for each name of the path, and for hard links.
 *
 * Threads: one for each appender. */
#ifndef ARY_ENV_APPENDER_H
#define ARY_ENV_APPENDER_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/status.h"

struct ary_appender;

/* Opens the file PATH (borrowed until close), waits for other appenders, and reads the file. A
 * missing file counts as empty. BYTES_MAX bounds the file, also after the append. Returns owned.
 * DENIED for a link that root must not follow. INVALID if PATH is no regular file, or is standard
 * output. EXISTS as below. TOO_LARGE. Other statuses follow ary_fail_errno. */
ARY_MUST_CHECK enum ary_status ary_appender_open(const char *path, size_t bytes_max,
						 struct ary_appender **out, struct ary_error *err);

/* The contents of the file when it was opened. Returns borrowed until close. */
struct ary_bytes ary_appender_text(const struct ary_appender *appender);

/* Appends LINES, which begin on a line of their own, and makes them durable. Call it only once. A
 * blank line may precede LINES: it keeps them within one page, so that a kill cannot cut them.
 * LINES of more than 4 KiB can be cut, but only between two lines.
 * A missing file is created with mode 0640. Root gives it the owner and group of its directory.
 * EXISTS if another program has created or replaced the file since it was opened: open it again.
 * TOO_LARGE. Other statuses follow ary_fail_errno. A failure leaves the old contents. */
ARY_MUST_CHECK enum ary_status ary_appender_commit(struct ary_appender *appender,
						   struct ary_bytes lines, struct ary_error *err);

/* Takes APPENDER (may be NULL), and unlocks the file. */
void ary_appender_close(struct ary_appender *appender);

#endif
