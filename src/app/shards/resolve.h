/* SPDX-License-Identifier: MIT */
/* Split-brain resolution, `places PREFIX --winner URL --save FILE`: of two owners of a prefix, the
 * loser (--server) saves its keys to a file, and gives the prefix up.
 *
 * The loser takes the steps of a move's source, with the file as the copy. It gives the prefix away
 * only if the durable file has its last change. So the command may die at any moment.
 *
 * These are steps 1, 5, 7 and 8 in ARCHITECTURE.md. Steps 1 and 5 may name longer prefixes that
 * stay as they are (store/placement/exemptions.c).
 *
 * Threads: one. */
#ifndef ARY_APP_SHARDS_RESOLVE_H
#define ARY_APP_SHARDS_RESOLVE_H

#include "app/command.h"

/* Runs the command of CONFIG, and prints its result or its errors. */
enum ary_exit ary_resolve_run(const struct ary_config *config);

#endif
