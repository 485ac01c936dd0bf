/* SPDX-License-Identifier: MIT */
/* External merge sort of keys, each with a value of a fixed size. A later value of a key replaces
 * an earlier one. Keys that exceed ARY_EXTERNAL_SORT_BYTES, or a lower cap (base/memory/memory.h),
 * go to a temporary file in sorted runs, which are merged at the end.
 *
 * Threads: one.
 * Limits: the merge takes 2 KiB and one key for each run. */
#ifndef ARY_APP_CLIENT_EXTERNAL_SORT_H
#define ARY_APP_CLIENT_EXTERNAL_SORT_H

#include "app/client/temp_file.h"

/* Fixed, because a command may share its container with a server, as with `docker exec`. */
enum { ARY_EXTERNAL_SORT_BYTES = 16 * 1024 * 1024 };

struct ary_external_sort {
	size_t value_bytes; /* set by the caller, who zeroes all other fields */
	/* A record is the size of its key as a size_t, the key, and the value. */
	struct ary_buf records; /* the records that are in no run */
	struct ary_buf offsets; /* of each of `records`, as size_t */
	struct ary_buf runs;
	struct ary_temp_file file; /* has the runs */
	bool has_file;
};

/* Copies KEY and VALUE. NO_MEMORY, and the errors of a temporary file. */
ARY_MUST_CHECK enum ary_status ary_external_sort_add(struct ary_external_sort *sort,
						     struct ary_bytes key, const void *value,
						     struct ary_error *err);

/* VALUE is borrowed, and is not aligned. Any status but OK ends the visit. */
typedef enum ary_status (*ary_external_sort_visitor)(void *context, const void *value);

/* Visits the last value of each key, in the byte order of the keys. Returns the status of VISIT, or
 * fails as ary_external_sort_add. Afterwards, SORT can only be released. */
ARY_MUST_CHECK enum ary_status ary_external_sort_visit(struct ary_external_sort *sort,
						       ary_external_sort_visitor visit,
						       void *context, struct ary_error *err);

/* Frees all keys. SORT is then empty, and may be used again. */
void ary_external_sort_release(struct ary_external_sort *sort);

#endif
