/* SPDX-License-Identifier: MIT */
/* Reads the number in an entity tag, also if a proxy has changed the tag. */
#ifndef ARY_BASE_ETAG_H
#define ARY_BASE_ETAG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"

/* Reads TEXT, what an entity tag has between its quotes: a number, as ary_parse_u64 reads it.
 * Proxies that compress a reply append the name of the coding: "2-gzip" (Apache, Caddy), "2--gzip"
 * (Jetty), "2;gzip" or "2/gzip". The number still identifies the value. False: TEXT is something
 * else; OUT is untouched. */
ARY_MUST_CHECK bool ary_etag_read(struct ary_bytes text, uint64_t *out);

#endif
