/* SPDX-License-Identifier: MIT */
/* Reads values that keys had earlier. No index knows the parts of a large one, so they are searched
 * for in the files, between their upload's first seq and that of the Set.
 *
 * Threads: one at a time. Memory: 16 bytes for each part. */
#ifndef ARY_STORE_HISTORY_VALUE_H
#define ARY_STORE_HISTORY_VALUE_H

#include "base/bytes.h"
#include "base/status.h"
#include "store/history/sources.h"
#include "store/store.h"

/* Reads the value that the line at LOCATION has set, as ary_store_get reads a present one. It holds
 * FILES until its release. NOT_FOUND: the line sets no value. FORGOTTEN: its file is gone.
 * CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_value_read(struct ary_history_files *files,
						      const struct ary_location *location,
						      struct ary_value *out, struct ary_error *err);

#endif
