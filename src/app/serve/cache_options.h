/* SPDX-License-Identifier: MIT */
/* What --cache-bytes means for the other options of a server (store/cache/cache.h).
 *
 * Threads: any. */
#ifndef ARY_APP_SERVE_CACHE_OPTIONS_H
#define ARY_APP_SERVE_CACHE_OPTIONS_H

#include "app/options/config.h"

/* With --cache-bytes, gives the options that CONFIG does not set the defaults of a cache, and
 * limits the size of a value. They then count as set, so that commands inherit them (served_options.h).
 * INVALID: the options contradict each other, or the size is too small. */
ARY_MUST_CHECK enum ary_status ary_cache_options_apply(struct ary_config *config,
						       struct ary_error *err);

/* Sets the fields of OUT that make a server's store a cache, or end its being one. */
void ary_cache_options_fill(const struct ary_config *config, struct ary_store_options *out);

/* With --cache-bytes, logs that the store evicts. */
void ary_cache_options_log(const struct ary_config *config);

#endif
