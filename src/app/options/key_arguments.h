/* SPDX-License-Identifier: MIT */
/* Checks the arguments and options that the commands for one key share.
 *
 * These functions print errors to standard error; callers only pass the exit code on. */
#ifndef ARY_APP_OPTIONS_KEY_ARGUMENTS_H
#define ARY_APP_OPTIONS_KEY_ARGUMENTS_H

#include "app/command.h"
#include "change/change.h"

/* Sets the `key` of OUT to CONFIG's first argument, which it borrows, and the precondition of OUT
 * to that of --if-match or --if-absent. Fails with ARY_EXIT_USAGE if one of them is invalid. */
enum ary_exit ary_key_arguments_read(const struct ary_config *config, struct ary_change *out);

/* Fails with ARY_EXIT_USAGE if KEY is empty, or too long for CONFIG's directory. */
enum ary_exit ary_key_arguments_check(const struct ary_config *config, struct ary_bytes key);

#endif
