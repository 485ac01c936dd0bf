/* SPDX-License-Identifier: MIT */
/* `places --plan`: prints a rebalancing plan (balance.h) as a script for a POSIX shell.
 * `aryavarth help places --all` has its rules.
 *
 * Threads: one. */
#ifndef ARY_APP_SHARDS_BALANCE_SCRIPT_H
#define ARY_APP_SHARDS_BALANCE_SCRIPT_H

#include "app/shards/topology.h"

/* Prints the moves for the shards of TOPOLOGY, and for the new shard in `to` of its config. Prints
 * no script if it fails:
 * - with CONFLICT if a shard is silent, restored or in a move, if keys have two owners or none, or
 *   if the new shard has keys
 * - like ary_shard_open and ary_balance_plan */
ARY_MUST_CHECK enum ary_status ary_balance_script_print(const struct ary_topology *topology,
							struct ary_error *err);

#endif
