/* SPDX-License-Identifier: MIT */
/* Help texts. The command `help` also prints the manual page and the table of options. All these
 * texts are generated from the tables of commands and options.
 *
 * Threads: one. */
#ifndef ARY_APP_HELP_H
#define ARY_APP_HELP_H

#include <stdio.h>

#include "app/command.h"

/* Writes how to use the program. */
void ary_help_overview(FILE *out);

/* Writes the usage lines of COMMAND. */
void ary_help_usage(const struct ary_command *command, FILE *out);

/* Writes how to use COMMAND, with its own options. WITH_ALL adds its rarer rules, the options that
 * it shares with other commands, the tuning options, and all ranges and variables. */
void ary_help_command(const struct ary_command *command, bool with_all, FILE *out);

#endif
