/* SPDX-License-Identifier: MIT */
/* Reads values that keys had earlier. No index knows the parts of a large one, so they are searched
 * for in the files, between their upload's first seq and that of the Set.
 *
 * Threads: one at a time. Memory: 16 bytes for each part. */
#ifndef ARY_STORE_HISTORY_VALUE_H
#define ARY_STORE_HISTORY_VALUE_H

#include "base/bytes.h"
#include "base/status.h"
#include "log/record.h"
#include "store/history/sources.h"
#include "store/store.h"

struct ary_past_parts;

/* Reads the value that the line at PLACE has set, as ary_store_get reads a present one. It holds
 * FILES until its release. NOT_FOUND: the line sets no value. FORGOTTEN: its file is gone.
 * CORRUPT, IO, NO_MEMORY, SHUTDOWN. */
ARY_MUST_CHECK enum ary_status ary_past_value_read(struct ary_past_files *files,
						   const struct ary_location *place,
						   struct ary_value *out, struct ary_error *err);

/* ---- For store/core/read.c ---- */

/* Takes PARTS (NULL is fine). */
void ary_past_parts_release(struct ary_past_parts *parts);

struct ary_store *ary_past_parts_store(const struct ary_past_parts *parts);

/* Reads part NUMBER into the buffers for parts of VALUE, which has PARTS. FORGOTTEN, CORRUPT,
 * IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_past_parts_read(struct ary_value *value, uint64_t number,
						   struct ary_record *out, struct ary_error *err);

#endif
