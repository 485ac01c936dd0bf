/* SPDX-License-Identifier: MIT */
#include "app/transfer/health.h"

#include <string.h>

#include "app/command.h"
#include "base/alloc.h"
#include "env/thread.h"

/* A long command, such as a move, must notice that a node is back. */
enum { FROZEN_MS_MAX = 60000 };

struct entry {
	struct entry *next;
	struct ary_health health;
	char base[];
};

static struct ary_mutex lock = ARY_MUTEX_INIT;
static struct entry *entries;
static uint64_t turns;

static struct entry *find_locked(const char *base) ARY_REQUIRES(&lock)
{
	struct entry *entry = entries;

	while (entry != NULL && strcmp(entry->base, base) != 0)
		entry = entry->next;
	return entry;
}

void ary_health_note(const char *base, enum ary_health_state state)
{
	ary_mutex_lock(&lock);
	struct entry *entry = find_locked(base);

	if (entry == NULL) {
		entry = ary_alloc(sizeof(*entry) + strlen(base) + 1);
		memcpy(entry->base, base, strlen(base) + 1);
		entry->next = entries;
		entries = entry;
	}
	entry->health = (struct ary_health){state, ary_command_now_ms(), ++turns};
	ary_mutex_unlock(&lock);
}

struct ary_health ary_health_of(const char *base)
{
	ary_mutex_lock(&lock);
	const struct entry *entry = find_locked(base);
	struct ary_health health = entry != NULL ? entry->health : (struct ary_health){.turn = 0};

	ary_mutex_unlock(&lock);
	return health;
}

bool ary_health_is_frozen(const char *base)
{
	struct ary_health health = ary_health_of(base);

	return health.state == ARY_HEALTH_FROZEN &&
	       ary_command_now_ms() - health.noted_ms < FROZEN_MS_MAX;
}
