/* SPDX-License-Identifier: MIT */
/* Blocks a thread in an env call of a chosen kind until the test releases it.
 *
 * Threads: any. */
#ifndef ARY_TESTS_LIB_SIM_HOLD_H
#define ARY_TESTS_LIB_SIM_HOLD_H

#include <stdbool.h>

#include "env/thread.h"
#include "lib/sim/fault_env.h"

struct hold {
	enum fault_kind kind;  /* of the calls that are held */
	const char *name_part; /* only calls on files whose name contains this */
	struct ary_mutex lock;
	struct ary_cond cond;
	bool wanted;
	bool holding;
};

/* Initializes HOLD, which blocks no call until hold_set. NAME_PART is borrowed. */
void hold_init(struct hold *hold, enum fault_kind kind, const char *name_part);
void hold_release(struct hold *hold);

/* The hook for a fault_env, with the hold as context. */
void hold_hook(void *context, enum fault_kind kind, const char *name);

/* From now on matching calls block if WANTED. Otherwise blocked and later calls go on. */
void hold_set(struct hold *hold, bool wanted);
/* Waits until a call is held. */
void hold_await(struct hold *hold);

#endif
