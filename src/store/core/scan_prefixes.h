/* SPDX-License-Identifier: MIT */
/* Lists and counts only those keys that are within a set of prefixes.
 *
 * Threads: as for the functions of store/store.h that these call. */
#ifndef ARY_STORE_CORE_SCAN_PREFIXES_H
#define ARY_STORE_CORE_SCAN_PREFIXES_H

#include "base/prefix_set.h"
#include "store/store.h"

/* Whether a client that has a permission for FILTER (NULL: all keys) has it for KEY.
 * ARY_PLACEMENT_KEY concerns all keys, so no prefix but the empty one covers it. */
bool ary_store_key_in_prefixes(const struct ary_prefixes *filter, struct ary_bytes key);

/* As ary_store_scan, for the keys of RANGE that are within FILTER (NULL: all of them). Each prefix
 * counts as a key. `last` may then be a prefix without keys. */
ARY_MUST_CHECK enum ary_status ary_store_scan_prefixes(struct ary_store *store,
						       const struct ary_prefixes *filter,
						       const struct ary_key_range *range,
						       ary_store_visit visit, void *context,
						       struct ary_scanned *scanned);

/* How far a count came. All zero before it begins; the caller releases `part.from`. */
struct ary_counted_prefixes {
	uint64_t keys;
	bool is_done;
	size_t next;		 /* private: the prefix that comes next */
	struct ary_counted part; /* private: of this prefix */
};

/* As ary_store_count, for the keys of RANGE that pass ary_store_key_in_prefixes for FILTER. FILTER
 * must be the same in each call, too. */
ARY_MUST_CHECK enum ary_status ary_store_count_prefixes(struct ary_store *store,
							const struct ary_prefixes *filter,
							const struct ary_key_range *range,
							struct ary_counted_prefixes *counted);

#endif
