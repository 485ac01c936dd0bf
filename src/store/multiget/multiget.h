/* SPDX-License-Identifier: MIT */
/* Multi-get: a snapshot read of several keys. All values are those of one point in time.
 *
 * The keys are looked up while the index cannot change (store/core/apply.h). Each value that is
 * found is pinned by a reference to its segment, and to its parts if it is large. The records are
 * read after that, without a lock (store/multiread/multiread.h). The log is append-only, so neither
 * a later write nor a compaction changes a pinned record. Nothing is retried, so writes cannot
 * starve the read.
 *
 * Threads: any. The commit thread waits for the look-ups, never for the reads.
 * Limits: ARY_MULTIGET_KEYS_MAX keys. Memory: about 160 bytes a key, and one record at a time. */
#ifndef ARY_STORE_MULTIGET_MULTIGET_H
#define ARY_STORE_MULTIGET_MULTIGET_H

#include "base/memory/charge.h"
#include "store/store.h"

enum { ARY_MULTIGET_KEYS_MAX = 1000 };

/* Gets KEY and its VALUE, which is borrowed during the call, and is NULL with `omits_values`. May
 * call the store. Returns false to end the multi-get. */
typedef bool (*ary_multiget_visit)(void *context, struct ary_bytes key, struct ary_value *value);

struct ary_multiget {
	const struct ary_bytes *keys; /* borrowed */
	size_t count;
	bool omits_values; /* only find out which keys exist, and read no record */
	/* For event loops: fail with WOULD_BLOCK if a record is not in the page cache. */
	bool is_nonblocking;
	struct ary_charge *charge; /* raised before each read; NULL: no limit */
	ary_multiget_visit visit;
	void *context;
	struct ary_bytes failed_key; /* a result: the key whose record could not be read */
};

/* Visits the keys of GET that have a value, in the order of `keys`. A repeated key is visited once.
 * TOO_LARGE: there are more than ARY_MULTIGET_KEYS_MAX keys. CANCELLED: the visitor returned false.
 * Fails also with WOULD_BLOCK, BUSY, IO, CORRUPT or NO_MEMORY, perhaps after some visits. */
ARY_MUST_CHECK enum ary_status ary_multiget_read(struct ary_store *store, struct ary_multiget *get,
						 struct ary_error *err);

#endif
