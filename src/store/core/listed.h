/* SPDX-License-Identifier: MIT */
/* Reads the record of an index entry that a key scan or a look-up has found, even if the key has
 * changed since. For many entries, see store/multiread/multiread.h.
 *
 * Threads: any. */
#ifndef ARY_STORE_CORE_LISTED_H
#define ARY_STORE_CORE_LISTED_H

#include "base/memory/charge.h"
#include "index/index.h"
#include "log/segment.h"
#include "store/store.h"

/* A record up to this size is *short*, and is read without a charge. */
enum { ARY_SHORT_RECORD_BYTES = 16 * 1024 };

/* Sets *SEGMENT to a new reference to the segment that ENTRY, the index entry of KEY, points to. If
 * a compaction has replaced that segment, reloads ENTRY from the index first. Returns false if KEY
 * has been removed. */
bool ary_listed_ref_segment(struct ary_store *store, struct ary_bytes key, struct ary_entry *entry,
			    struct ary_segment **segment);

/* Reads the record of ENTRY from SEGMENT into the buffers of VALUE, and verifies that it is a Set
 * with that KEY and seq. Checks no TTL. The caller releases VALUE, also after a failure. */
ARY_MUST_CHECK enum ary_status ary_listed_read(struct ary_segment *segment, struct ary_bytes key,
					       const struct ary_entry *entry, bool may_block,
					       struct ary_value *value, struct ary_error *err);

/* As ary_listed_read, if VALUE has the record's line already. */
ARY_MUST_CHECK enum ary_status ary_listed_decode(const struct ary_segment *segment,
						 struct ary_bytes key,
						 const struct ary_entry *entry,
						 struct ary_value *value, struct ary_error *err);

/* Raises CHARGE to the memory that a read of ENTRY takes, unless the record is short. BUSY. */
ARY_MUST_CHECK enum ary_status ary_listed_charge(const struct ary_entry *entry,
						 struct ary_charge *charge, struct ary_error *err);

/* As ary_store_get, after ary_listed_charge for the entry of KEY. */
ARY_MUST_CHECK enum ary_status ary_listed_get_charged(struct ary_store *store, struct ary_bytes key,
						      struct ary_charge *charge,
						      struct ary_value *out, struct ary_error *err);

#endif
