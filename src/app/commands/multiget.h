/* SPDX-License-Identifier: MIT */
/* The commands that read keys by multi-get: `stat`, and `get` with several keys or with --json. */
#ifndef ARY_APP_COMMANDS_MULTIGET_H
#define ARY_APP_COMMANDS_MULTIGET_H

#include "api/reply/reply.h"
#include "app/command.h"

/* Prints a JSON line for each key in CONFIG's `arguments`; all values are of one snapshot. Names on
 * standard error each key that is missing (ARY_EXIT_MISS), and each value that is too long for its
 * line (ARY_EXIT_STORE). */
enum ary_exit ary_multiget_print(const struct ary_config *config);

/* Prints LINE, the JSON object of KEY, from which ITEM was parsed. If LINE lacks the value, names
 * KEY on standard error, and returns ARY_EXIT_STORE. */
enum ary_exit ary_multiget_print_item(struct ary_bytes key, struct ary_bytes line,
				      const struct ary_reply *item);

/* Prints a line for people: KEY, a tab, and the value of ITEM. Of a binary or large value, prints
 * the size. */
void ary_multiget_print_row(struct ary_bytes key, const struct ary_reply *item);

#endif
