/* SPDX-License-Identifier: MIT */
/* Numeric settings of tests, from environment variables. */
#ifndef ARY_TESTS_LIB_SETTINGS_H
#define ARY_TESTS_LIB_SETTINGS_H

#include <stdint.h>
#include <stdlib.h>

/* The number in the variable NAME, or OTHERWISE if it is not set. */
static inline uint64_t number_from(const char *name, uint64_t otherwise)
{
	const char *text = getenv(name);

	return text != NULL ? strtoull(text, NULL, 10) : otherwise;
}

/* Returns N: a test with many cases tries one of every N. N is ARYAVARTH_ONE_IN, by default 1.
 * script/test tries all cases; builds with other options are checked with a sample. */
static inline unsigned one_in(void)
{
	uint64_t many = number_from("ARYAVARTH_ONE_IN", 1);

	return many > 0 && many <= 1000 ? (unsigned)many : 1;
}

#endif
