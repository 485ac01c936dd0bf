/* SPDX-License-Identifier: MIT */
/* The inputs for check.h. Each function tries one in ARYAVARTH_ONE_IN of its cases.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CODEC_CASES_H
#define ARY_TESTS_LIB_CODEC_CASES_H

/* Each kind of text, at every length up to four blocks and at every alignment. */
void codec_try_lengths(void);

/* Each kind of text, with each kind of defect at every position. */
void codec_try_defects(void);

/* Every byte, alone and after a backslash, at the edges of registers and blocks. */
void codec_try_bytes(void);

/* Every pair of bytes as the beginning of a character of UTF-8. */
void codec_try_pairs(void);

/* CRC-32C at every length up to two of its longest steps. */
void codec_try_checksums(void);

/* Random mixtures of the kinds of text. Prints the seed, which ARYAVARTH_SEED sets. */
void codec_try_random(void);

#endif
