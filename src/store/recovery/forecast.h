/* SPDX-License-Identifier: MIT */
/* Watches the index grow during recovery. The kernel kills a process at its memory limit without a
 * message, so this logs `store_exceeds_memory` before that, with an estimate of the need. The
 * estimate may be wrong, so recovery goes on.
 *
 * Threads: the thread that opens the store. */
#ifndef ARY_STORE_RECOVERY_FORECAST_H
#define ARY_STORE_RECOVERY_FORECAST_H

#include "store/recovery/loader.h"

struct ary_forecast {
	struct ary_loader *loader;
	bool has_warned;
};

/* Checks the index, which has the keys of the first DONE_BYTES of TOTAL_BYTES. */
void ary_forecast_check(struct ary_forecast *forecast, uint64_t done_bytes, uint64_t total_bytes);

/* An ary_store_progress for a struct ary_forecast. Checks, and calls the store's `progress`. */
void ary_forecast_progress(void *context, uint64_t done_bytes, uint64_t total_bytes);

#endif
