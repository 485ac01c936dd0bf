/* SPDX-License-Identifier: MIT */
/* The inputs for the differential test of check.h. Each function tries one of every
 * ARYAVARTH_ONE_IN cases; by default, all.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CODEC_CASES_H
#define ARY_TESTS_LIB_CODEC_CASES_H

/* Tries each kind of text, at every length up to four blocks of 64 bytes and at every alignment. */
void codec_try_lengths(void);

/* Each kind of text, with each kind of defect at every position. */
void codec_try_defects(void);

/* Tries every byte, alone and after a backslash, at the edges of SIMD registers and blocks. */
void codec_try_bytes(void);

/* Every pair of bytes as the beginning of a character of UTF-8. */
void codec_try_pairs(void);

/* Tries CRC-32C at every length up to twice the longest stride of its SIMD code. */
void codec_try_checksums(void);

/* Random mixtures of the kinds of text. Prints the seed, which ARYAVARTH_SEED sets. */
void codec_try_random(void);

#endif
