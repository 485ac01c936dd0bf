/* SPDX-License-Identifier: MIT */
/* A look-ahead frees memory in the middle of a replay: it scans the rest of the log, and removes
 * each entry from the index that a later record overwrites or deletes. Only entries of the final
 * index remain, and the result of the replay is the same.
 *
 * A replay can need more memory than the store ever held, because a merge may drop the record that
 * ended a value while an older segment still has that value. So a deleted key, or the timer of a
 * removed TTL, lives on until the key's next record. A replay also holds the uploads of replaced
 * large values.
 *
 * Threads: the thread that opens the store.
 * Memory: that of one scan (log/scan.h). */
#ifndef ARY_STORE_RECOVERY_LOOKAHEAD_H
#define ARY_STORE_RECOVERY_LOOKAHEAD_H

#include "store/datadir/log_reader.h"
#include "store/recovery/loader.h"

struct ary_lookahead {
	const struct ary_log_reader *reader;
	struct ary_loader *loader;
	struct ary_upload **held;
	uint64_t committed;  /* later records of the scanned segment may be uncommitted */
	uint64_t needed_seq; /* the last record for which an entry was removed */
	bool has_failed;     /* the loader has lost a change */
};

/* Borrows the READER, the LOADER and the list of uploads HELD (store/core/parts.h) of a replay. */
void ary_lookahead_init(struct ary_lookahead *ahead, const struct ary_log_reader *reader,
			struct ary_loader *loader, struct ary_upload **held);

/* Call this between two records of the replay. Stops silently at a record that is unreadable or
 * may be uncommitted: the replay will judge that record. */
void ary_lookahead_run(struct ary_lookahead *ahead);

/* Checks that the index is complete, after a replay that has applied the records up to SEQ.
 * IO: a look-ahead relied on a record that the replay did not find. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_lookahead_check(const struct ary_lookahead *ahead, uint64_t seq,
						   struct ary_error *err);

#endif
