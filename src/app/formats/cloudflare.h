/* SPDX-License-Identifier: MIT */
/* Reads the files of Cloudflare Workers KV: the array for `wrangler kv bulk put`, and the object
 * from `wrangler kv bulk get`. Omits expired keys, and metadata that log/meta.h does not allow. */
#ifndef ARY_APP_FORMATS_CLOUDFLARE_H
#define ARY_APP_FORMATS_CLOUDFLARE_H

#include "app/formats/reader.h"

/* Wrangler prints this line after the JSON. */
#define ARY_CLOUDFLARE_TRAILER "Success!"

/* Returns borrowed until the process ends. */
const struct ary_format *ary_cloudflare_format(void);

#endif
