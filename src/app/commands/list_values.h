/* SPDX-License-Identifier: MIT */
/* The output of `list --values`.
 *
 * The functions print errors to standard error. Threads: one. */
#ifndef ARY_APP_COMMANDS_LIST_VALUES_H
#define ARY_APP_COMMANDS_LIST_VALUES_H

#include "app/command.h"

/* Prints the keys and values in LINES, a valid page of GET /keys as JSON lines. Returns false if
 * the output lacks a value. The other keys are printed all the same. */
bool ary_list_values_print(struct ary_bytes lines, bool as_json);

#endif
