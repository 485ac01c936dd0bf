/* SPDX-License-Identifier: MIT */
/* Passive health checks: what the last request to each address has met. The whole process shares
 * this memory, because a command opens many endpoints, and a frozen node must not cost a timeout at
 * each of them.
 *
 * Threads: any. Limits: one entry for each address that the command has used. */
#ifndef ARY_APP_TRANSFER_HEALTH_H
#define ARY_APP_TRANSFER_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

/* The best comes first. */
enum ary_health_state {
	ARY_HEALTH_GOOD,   /* it has replied, or was never asked */
	ARY_HEALTH_FAILED, /* it was unreachable, or has replied with a server error */
	ARY_HEALTH_FROZEN, /* it has let a timeout pass */
};

struct ary_health {
	enum ary_health_state state;
	uint64_t noted_ms; /* 0: the address was never asked */
	uint64_t turn;	   /* orders the notes of all addresses */
};

void ary_health_note(const char *base, enum ary_health_state state);

struct ary_health ary_health_of(const char *base);

/* Whether BASE has let a timeout pass within the last minute. */
bool ary_health_is_frozen(const char *base);

#endif
