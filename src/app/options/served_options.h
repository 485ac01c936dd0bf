/* SPDX-License-Identifier: MIT */
/* The file DIR/OPTIONS, in which a server records its retention and its size limits. Commands that
 * work on the directory inherit them. With their own defaults they would drop history that the
 * server keeps, or refuse keys that the server has stored.
 *
 * Threads: any one. */
#ifndef ARY_APP_OPTIONS_SERVED_OPTIONS_H
#define ARY_APP_OPTIONS_SERVED_OPTIONS_H

#include "app/command.h"
#include "app/options/config.h"

/* Records the options of the server with CONFIG, which holds the lock of its store. A server that
 * sets none of them leaves no file. A failure is logged as a warning. */
void ary_served_options_record(const struct ary_config *config);

/* If COMMAND (one ARY_FOR_ bit) works on a directory, replaces defaults in CONFIG by the recorded
 * options. If the file cannot be read, a command that changes the store must not run: then this
 * prints why, and does not return OK. */
enum ary_exit ary_served_options_inherit(unsigned command, struct ary_config *config);

#endif
