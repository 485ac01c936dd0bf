/* SPDX-License-Identifier: MIT */
/* Generates shell completion scripts from the tables of commands and options. */
#ifndef ARY_APP_COMPLETION_H
#define ARY_APP_COMPLETION_H

#include <stdio.h>

void ary_completion_bash(FILE *out);
void ary_completion_zsh(FILE *out);

#endif
