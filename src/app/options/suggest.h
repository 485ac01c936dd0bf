/* SPDX-License-Identifier: MIT */
/* "Did you mean" suggestions for unknown commands and options. Finds typos by edit distance, and
 * knows the synonyms that other programs use.
 *
 * Threads: any. */
#ifndef ARY_APP_OPTIONS_SUGGEST_H
#define ARY_APP_OPTIONS_SUGGEST_H

#include "base/bytes.h"

struct ary_command;

/* Returns the name that WORD probably means, among the COUNT COMMANDS and their synonyms. The name
 * is borrowed as long as COMMANDS. NULL: nothing is close. */
const char *ary_suggest_command(const char *word, const struct ary_command *commands, size_t count);

/* Returns the flag, without dashes, that NAME probably means, among the options that one of
 * COMMANDS (ARY_FOR_ bits) takes. It is borrowed until the process ends. NULL: nothing is close. */
const char *ary_suggest_option(uint64_t commands, struct ary_bytes name);

#endif
