/* SPDX-License-Identifier: MIT */
/* The command rm for keys by name, on a directory or on a server. */
#ifndef ARY_APP_COMMANDS_RM_KEYS_H
#define ARY_APP_COMMANDS_RM_KEYS_H

#include "app/command.h"

/* Deletes the keys in CONFIG's `arguments`, at least one, in turn. Continues after a missing key,
 * and stops at a failure. With --dry-run, only reads. Prints errors to standard error. */
enum ary_exit ary_rm_keys(const struct ary_config *config);

/* Prints the line of --dry-run for KEY. */
void ary_rm_keys_preview(struct ary_bytes key);

#endif
