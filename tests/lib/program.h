/* SPDX-License-Identifier: MIT */
/* Runs the built program, $ARYAVARTH, until it exits.
 *
 * A failed setup fails the running test. Threads: any. */
#ifndef TESTS_LIB_PROGRAM_H
#define TESTS_LIB_PROGRAM_H

#include <stddef.h>

/* The result of one run of the program. */
struct program {
	int status; /* the exit status, or 128 plus the number of the fatal signal */
	char *out;  /* standard output, NUL-terminated */
	size_t out_size;
	char *err;	/* standard error, NUL-terminated */
	long rss_bytes; /* peak resident memory */
};

/* Runs `aryavarth WORD...` (NULL-terminated) with INPUT (NULL: none) as standard input, and fills
 * PROGRAM; release it. */
void program_run(struct program *program, const char *input, const char *const *words);

/* As program_run, with the open file INPUT, borrowed, as standard input. */
void program_run_from(struct program *program, int input, const char *const *words);

/* As program_run, but drops standard output: `out` is NULL. */
void program_run_silent(struct program *program, const char *const *words);

void program_release(struct program *program);

/* Makes LINK a link to the library of tests/lib/preload/NAME.c in the program's build folder, as
 * LD_PRELOAD cannot name a path with blanks. */
void program_link_preload(const char *name, const char *link);

#endif
