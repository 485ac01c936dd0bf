/* SPDX-License-Identifier: MIT */
/* Fits the process to its container: the defaults of --memory-bytes and --threads.
 *
 * Threads: the main thread, before others start. */
#ifndef ARY_APP_OPTIONS_RESOURCES_H
#define ARY_APP_OPTIONS_RESOURCES_H

#include "app/options/config.h"

/* Sets the memory limit of the process, and replaces the defaults of `memory_bytes` and `threads`
 * in CONFIG. Logs what it has found and chosen. A COMMAND that opens no store gets no limit. */
void ary_resources_apply(uint64_t command, struct ary_config *config);

/* Follows a limit that has changed to LIMIT_BYTES. The number of threads stays. Threads: any. */
void ary_resources_change_limit(uint64_t limit_bytes);

#endif
