/* SPDX-License-Identifier: MIT */
/* Parses the revision in an ETag, even if a proxy has changed the ETag. */
#ifndef ARY_BASE_ETAG_H
#define ARY_BASE_ETAG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"

/* Removes the quotes around *TAG, and the W/ of a weak ETag before them. False: *TAG has another
 * form, and is unchanged. */
bool ary_etag_unquote(struct ary_bytes *tag);

/* Parses TEXT, an ETag without its quotes: a number, as for ary_parse_u64. Proxies that compress a
 * response append the name of the content coding: "2-gzip" (Apache, Caddy), "2--gzip" (Jetty),
 * "2;gzip" or "2/gzip". The number still identifies the value. False: TEXT has another form; OUT is
 * untouched. */
ARY_MUST_CHECK bool ary_etag_read(struct ary_bytes text, uint64_t *out);

#endif
