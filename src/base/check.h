/* SPDX-License-Identifier: MIT */
/* Assertions of contracts and invariants. A failed assertion is a bug in our code, and aborts the
 * process before it can damage data. ARY_CHECK is on in every build. So it must never depend on a
 * request, a peer's message, stored content, a clock or a failing disk. */
#ifndef ARY_BASE_CHECK_H
#define ARY_BASE_CHECK_H

#include "base/attr.h"

#define ARY_CHECK(expression) \
	((expression) ? (void)0 : ary_check_failed(#expression, __FILE__, __LINE__))

/* Prints EXPRESSION, FILE and LINE to standard error, and aborts. */
ARY_COLD ARY_NORETURN void ary_check_failed(const char *expression, const char *file, int line);

/* 1 with `configure --enable-dchecks`, as in the builds of the tests. */
#ifndef ARY_HAS_DCHECKS
#define ARY_HAS_DCHECKS 0
#endif

/* A debug check: an assertion that costs time, or that trusts peers and stored content. Other
 * builds compile EXPRESSION but do not evaluate it, so it must have no side effects. */
#define ARY_DCHECK(expression) \
	(!ARY_HAS_DCHECKS || (expression) ? (void)0 \
					  : ary_check_failed(#expression, __FILE__, __LINE__))

#endif
