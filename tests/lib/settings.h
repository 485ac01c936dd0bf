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
 * script/test sets it to 45, and with --all to 1. */
static inline unsigned one_in(void)
{
	uint64_t many = number_from("ARYAVARTH_ONE_IN", 1);

	return many > 0 && many <= 1000 ? (unsigned)many : 1;
}

/* As one_in, for a test with few cases, which tries five times as many of them. Up to an N of 15,
 * it tries all. */
static inline unsigned one_in_few(void)
{
	unsigned fifth = one_in() / 5;

	return fifth > 0 && one_in() > 15 ? fifth : 1;
}

/* Returns how many of a test's few CASES are in the sample: at least one. */
static inline unsigned sample_of(unsigned cases)
{
	return (cases + one_in_few() - 1) / one_in_few();
}

#endif
