/* SPDX-License-Identifier: MIT */
/* The differential check of the two decoders of plain changes (change/plain_line.h).
 * Threads: any. */
#ifndef ARY_TESTS_LIB_CHANGE_PATHS_H
#define ARY_TESTS_LIB_CHANGE_PATHS_H

#include "base/bytes.h"

/* Returns whether the fast path accepts LINE, which is not empty. If so, prints LINE and aborts
 * unless the slow path reads the same change. */
bool change_paths_check(struct ary_bytes line);

/* As change_paths_check, for the element of a batch at the front of TEXT. Both paths must also
 * consume the same text and the same memory. A fast path that declines must change nothing. */
bool change_paths_check_element(struct ary_bytes text);

#endif
