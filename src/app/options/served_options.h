/* SPDX-License-Identifier: MIT */
/* The file DIR/OPTIONS, in which a server records its retention settings and size limits. Commands
 * that work on the directory inherit these settings. With their own defaults, the commands would
 * drop history that the server keeps, or refuse keys that the server has stored.
 *
 * Threads: one at a time. */
#ifndef ARY_APP_OPTIONS_SERVED_OPTIONS_H
#define ARY_APP_OPTIONS_SERVED_OPTIONS_H

#include "app/command.h"
#include "app/options/config.h"

/* Saves the server options that commands with --dir inherit to the file DIR/OPTIONS, as far as
 * CONFIG sets them. If CONFIG sets none, the file is removed. The server must hold the lock of its
 * store. A failure is logged as a warning. */
void ary_served_options_record(const struct ary_config *config);

/* If COMMAND (one ARY_FOR_ bit) works on a directory, replaces the defaults in CONFIG by the
 * options that the last server recorded in DIR/OPTIONS. If that file cannot be read and COMMAND
 * changes the store, prints the reason and returns an error: the command must not run. */
enum ary_exit ary_served_options_inherit(uint64_t command, struct ary_config *config);

#endif
