/* SPDX-License-Identifier: MIT */
/* Decompresses gzip data, for tests. */
#ifndef ARY_TESTS_LIB_GUNZIP_H
#define ARY_TESTS_LIB_GUNZIP_H

#include "base/bytes.h"

/* Returns PACKED, decompressed; the caller releases it. Fails the test unless PACKED is exactly one
 * gzip member. */
struct ary_buf gunzip(struct ary_bytes packed);

#endif
