/* SPDX-License-Identifier: MIT */
#include "lib/sim/hold.h"

#include <string.h>

void hold_init(struct hold *hold, enum fault_kind kind, const char *name_part)
{
	*hold = (struct hold){.kind = kind, .name_part = name_part};
	ary_mutex_init(&hold->lock);
	ary_cond_init(&hold->cond);
}

void hold_release(struct hold *hold)
{
	ary_cond_release(&hold->cond);
	ary_mutex_release(&hold->lock);
}

void hold_hook(void *context, enum fault_kind kind, const char *name)
{
	struct hold *hold = context;

	if (kind != hold->kind || strstr(name, hold->name_part) == NULL)
		return;
	ary_mutex_lock(&hold->lock);
	while (hold->wanted) {
		hold->holding = true;
		ary_cond_broadcast(&hold->cond);
		ary_cond_wait(&hold->cond, &hold->lock);
	}
	ary_mutex_unlock(&hold->lock);
}

void hold_set(struct hold *hold, bool wanted)
{
	ary_mutex_lock(&hold->lock);
	hold->wanted = wanted;
	hold->holding = false;
	ary_cond_broadcast(&hold->cond);
	ary_mutex_unlock(&hold->lock);
}

void hold_await(struct hold *hold)
{
	ary_mutex_lock(&hold->lock);
	while (!hold->holding)
		ary_cond_wait(&hold->cond, &hold->lock);
	ary_mutex_unlock(&hold->lock);
}
