/* SPDX-License-Identifier: MIT */
/* Copies from the memory map of a file, and survives SIGBUS. The kernel sends that signal if the
 * disk fails to read a mapped page, or if the file was truncated.
 *
 * The first copy installs a handler for the whole process. Any other SIGBUS goes to the action that
 * was set before.
 *
 * Threads: any that does not block SIGBUS. Those of env/thread.h do not. */
#ifndef ARY_ENV_MAPPED_COPY_H
#define ARY_ENV_MAPPED_COPY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"

/* Copies the SIZE mapped bytes at FROM to TO. False: a page is lost, and TO is undefined. */
ARY_MUST_CHECK bool ary_mapped_copy(void *to, const uint8_t *from, size_t size);

#endif
