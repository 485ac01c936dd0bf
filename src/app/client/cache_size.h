/* SPDX-License-Identifier: MIT */
/* Asks a server whether it is a cache, for the commands that bring it keys. */
#ifndef ARY_APP_CLIENT_CACHE_SIZE_H
#define ARY_APP_CLIENT_CACHE_SIZE_H

#include <stdint.h>

#include "app/transfer/endpoint.h"

/* Returns the --cache-bytes of SERVER. Returns 0 if SERVER is not a cache, or does not tell: it may
 * be too old, or the token may not read /stats. */
uint64_t ary_cache_size_get(struct ary_endpoint *server);

#endif
