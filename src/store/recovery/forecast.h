/* SPDX-License-Identifier: MIT */
/* Watches the index grow during recovery. The kernel kills a process at its memory limit without a
 * message. Before that, this frees memory with a look-ahead (lookahead.h). If that does not help,
 * it logs `store_exceeds_memory` with an estimate of the need. The estimate may be wrong, so
 * recovery goes on.
 *
 * Threads: the thread that opens the store. */
#ifndef ARY_STORE_RECOVERY_FORECAST_H
#define ARY_STORE_RECOVERY_FORECAST_H

#include "store/recovery/lookahead.h"

struct ary_forecast {
	struct ary_lookahead ahead;
	bool is_futile; /* the last look-ahead has freed too little for another */
	bool has_warned;
};

/* Warns if the index is too large. It has the keys of the first DONE_BYTES of TOTAL_BYTES. */
void ary_forecast_check(struct ary_forecast *forecast, uint64_t done_bytes, uint64_t total_bytes);

/* An ary_store_progress for a struct ary_forecast. Looks ahead if necessary, checks, and calls the
 * store's `progress`. */
void ary_forecast_progress(void *context, uint64_t done_bytes, uint64_t total_bytes);

#endif
