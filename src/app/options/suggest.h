/* SPDX-License-Identifier: MIT */
/* Guesses what a person meant by a word that the program does not know: it may be a typing error,
 * or the name that other programs use.
 *
 * Threads: any. */
#ifndef ARY_APP_OPTIONS_SUGGEST_H
#define ARY_APP_OPTIONS_SUGGEST_H

#include "base/bytes.h"

/* Returns the name of the command that WORD probably means, borrowed until the process ends. NULL:
 * nothing is close. */
const char *ary_suggest_command(const char *word);

/* Returns the flag, without dashes, that NAME probably means, among the options that one of
 * COMMANDS (ARY_FOR_ bits) takes. It is borrowed until the process ends. NULL: nothing is close. */
const char *ary_suggest_option(unsigned commands, struct ary_bytes name);

#endif
