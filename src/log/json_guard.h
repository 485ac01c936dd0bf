/* SPDX-License-Identifier: MIT */
/* Tells a lack of memory in jansson from invalid JSON. jansson reports a failed allocation as an
 * "invalid token", so a good line would count as damaged.
 *
 * Inside a guard, all allocations of jansson fail after the first one has. That includes the calls
 * that another library makes. Guards do not nest.
 * Threads: any; each has its own guard. */
#ifndef ARY_LOG_JSON_GUARD_H
#define ARY_LOG_JSON_GUARD_H

#include <stdbool.h>

void ary_json_guard_begin(void);

/* Limits the allocations of the current guard, which parses one change. A tree of small values
 * takes 80 times the memory of its text. Only unknown or invalid fields can reach the limit. */
void ary_json_guard_limit_change(void);

void ary_json_guard_end(void);

/* Whether an allocation of jansson has failed since this thread's last guard began. */
bool ary_json_guard_has_failed(void);

#endif
