/* SPDX-License-Identifier: MIT */
/* Assertions of contracts and invariants, checked in every build. A failed assertion is a bug in
 * our code, and aborts the process before it can damage data. Never use this for input, disk
 * contents or network data. */
#ifndef ARY_BASE_CHECK_H
#define ARY_BASE_CHECK_H

#include "base/attr.h"

#define ARY_CHECK(expression) \
	((expression) ? (void)0 : ary_check_failed(#expression, __FILE__, __LINE__))

/* Prints EXPRESSION, FILE and LINE to standard error, and aborts. */
ARY_COLD ARY_NORETURN void ary_check_failed(const char *expression, const char *file, int line);

#endif
