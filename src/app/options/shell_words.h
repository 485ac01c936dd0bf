/* SPDX-License-Identifier: MIT */
/* Prints the words of a command that the operator is to run in a shell.
 *
 * Threads: one. */
#ifndef ARY_APP_OPTIONS_SHELL_WORDS_H
#define ARY_APP_OPTIONS_SHELL_WORDS_H

#include <stdio.h>

#include "app/options/address_set.h"
#include "app/options/config.h"

/* Whether the character C needs no quotes, wherever it is in a word. */
bool ary_shell_is_plain(uint8_t c);

/* Prints a blank, and TEXT as one word. */
void ary_shell_print_word(FILE *out, struct ary_bytes text);

/* Prints a blank, and ADDRESSES as one word, without their passwords. */
void ary_shell_print_addresses(FILE *out, const struct ary_address_set *addresses);

/* Prints the flags by which CONFIG connects. The shell passes variables on by itself. */
void ary_shell_print_connection_flags(FILE *out, const struct ary_config *config);

#endif
