/* SPDX-License-Identifier: MIT */
/* Reads old values. A large value is stored as Part lines followed by a Set, and no index knows the
 * parts of an old one. So the files are scanned for the parts, from the seq of the first part to
 * the seq of the Set.
 *
 * Threads: one at a time. Memory: 16 bytes for each part. */
#ifndef ARY_STORE_HISTORY_VALUE_H
#define ARY_STORE_HISTORY_VALUE_H

#include "base/bytes.h"
#include "base/status.h"
#include "store/history/sources.h"
#include "store/store.h"

/* Reads the value of the Set at LOCATION, as ary_store_get reads a current value. OUT keeps a
 * reference to FILES until OUT is released. Fails with NOT_FOUND if the line is not a Set, and with
 * FORGOTTEN if its archive file is gone. Also fails with CORRUPT, IO, NO_MEMORY or SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_history_value_read(struct ary_history_files *files,
						      const struct ary_location *location,
						      struct ary_value *out, struct ary_error *err);

/* Sets *SAME_OUT to whether A and B have the same attributes and bytes. Their parts may differ in
 * size. Fails as ary_value_read. */
ARY_MUST_CHECK enum ary_status ary_history_value_compare(struct ary_value *a, struct ary_value *b,
							 bool *same_out, struct ary_error *err);

#endif
