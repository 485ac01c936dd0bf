/* SPDX-License-Identifier: MIT */
/* The output of `list --values`. For a directory, this file makes the lines that a server would
 * send, so that the same code prints both.
 *
 * The functions print errors to standard error. Threads: one. */
#ifndef ARY_APP_COMMANDS_LIST_VALUES_H
#define ARY_APP_COMMANDS_LIST_VALUES_H

#include "app/command.h"

/* Prints the keys and values in LINES, a valid page of GET /keys as JSON lines. Returns false if
 * the output lacks a value. The other keys are printed all the same. */
bool ary_list_values_print(struct ary_bytes lines, bool as_json);

/* Prints KEY and its value in STORE, unless KEY has expired. Returns as ary_list_values_print. */
bool ary_list_values_print_local(struct ary_store *store, struct ary_bytes key, bool as_json);

#endif
