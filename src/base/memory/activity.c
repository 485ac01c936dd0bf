/* SPDX-License-Identifier: MIT */
#include "base/memory/activity.h"

#include <stdatomic.h>
#include <stddef.h>

static atomic_bool is_active;
static void (*on_first)(void *context);
static void *on_first_context;

void ary_activity_set_wake(void (*wake)(void *context), void *context)
{
	on_first = wake;
	on_first_context = context;
}

void ary_activity_note(void)
{
	if (!atomic_load_explicit(&is_active, memory_order_relaxed) &&
	    !atomic_exchange(&is_active, true) && on_first != NULL)
		on_first(on_first_context);
}

bool ary_activity_take(void)
{
	return atomic_exchange(&is_active, false);
}
