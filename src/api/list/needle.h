/* SPDX-License-Identifier: MIT */
/* Substring search that ignores the case of ASCII letters. Knuth-Morris-Pratt: the time is linear
 * in the searched bytes, even if a client chooses both them and the needle. strcasestr would stop
 * at a NUL.
 *
 * Threads: any number may search with one needle. */
#ifndef ARY_API_LIST_NEEDLE_H
#define ARY_API_LIST_NEEDLE_H

#include "base/bytes.h"

struct ary_needle;

/* Prepares a search for TEXT, which is copied. The caller frees the result. NULL: out of memory. */
struct ary_needle *ary_needle_create(struct ary_bytes text);

/* Whether NEEDLE occurs in BYTES. An empty needle always does. */
bool ary_needle_is_in(const struct ary_needle *needle, struct ary_bytes bytes);

#endif
