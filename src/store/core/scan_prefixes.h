/* SPDX-License-Identifier: MIT */
/* Scans and counts with a prefix filter: only keys that begin with one of a set of prefixes.
 *
 * Threads: as for the functions of store/store.h that these call. */
#ifndef ARY_STORE_CORE_SCAN_PREFIXES_H
#define ARY_STORE_CORE_SCAN_PREFIXES_H

#include "base/prefix_set.h"
#include "store/store.h"

/* Whether a permission for the prefixes in FILTER (NULL: all keys) covers KEY. The key of the
 * placement map (ARY_PLACEMENT_KEY) is special: it affects all keys, so only the empty prefix
 * covers it. */
bool ary_store_key_in_prefixes(const struct ary_prefixes *filter, struct ary_bytes key);

/* As ary_store_scan, for the keys of RANGE that match FILTER (NULL: all keys). Seeking to a prefix
 * of FILTER counts as one key towards the scan's limit. So the scan may stop at a prefix that has
 * no keys, and `scanned->last` is then that prefix. */
ARY_MUST_CHECK enum ary_status ary_store_scan_prefixes(struct ary_store *store,
						       const struct ary_prefixes *filter,
						       const struct ary_key_range *range,
						       ary_store_visit visit, void *context,
						       struct ary_scanned *scanned);

/* The progress of counting the keys that match a prefix filter. It must be all zero at the start,
 * except for `with_bytes`. Afterwards the caller must release `part.from`. */
struct ary_counted_prefixes {
	bool with_bytes; /* also add up `bytes`, as in struct ary_counted */
	uint64_t keys;
	uint64_t bytes;
	bool is_done;
	size_t next;		 /* private: index of the prefix being counted */
	struct ary_counted part; /* private: the keys counted so far for prefix number `next` */
};

/* As ary_store_count, for the keys of RANGE that pass ary_store_key_in_prefixes for FILTER. FILTER
 * and RANGE must be the same in each call of one count. */
ARY_MUST_CHECK enum ary_status ary_store_count_prefixes(struct ary_store *store,
							const struct ary_prefixes *filter,
							const struct ary_key_range *range,
							struct ary_counted_prefixes *counted);

#endif
