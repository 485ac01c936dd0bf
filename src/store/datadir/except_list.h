/* SPDX-License-Identifier: MIT */
/* The value of --history-except: the prefixes whose records a compaction does not archive,
 * separated by commas. NULL or "" is the empty list. Pure functions. */
#ifndef ARY_STORE_DATADIR_EXCEPT_LIST_H
#define ARY_STORE_DATADIR_EXCEPT_LIST_H

#include "base/bytes.h"
#include "base/status.h"

enum { ARY_EXCEPT_LIST_PREFIXES_MAX = 32, ARY_EXCEPT_LIST_BYTES_MAX = 512 };

/* A subset of the prefixes of a list is a uint32_t, with bit N for prefix N. */

static inline struct ary_bytes ary_except_list_text(const char *list)
{
	return ary_bytes_of(list != NULL ? list : "");
}

/* INVALID if LIST is too long, or has a prefix that is empty or probably mistyped. */
ARY_MUST_CHECK enum ary_status ary_except_list_check(const char *list, struct ary_error *err);

/* Returns the bit of the first prefix of KEY in the valid LIST, or 0. The placement map is never
 * excepted, because queries for other keys read its history. */
uint32_t ary_except_list_match(const char *list, struct ary_bytes key);

#endif
