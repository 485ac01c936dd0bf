/* SPDX-License-Identifier: MIT */
#include "base/memory/shortage.h"

#include <inttypes.h>
#include <stdatomic.h>

#include "base/diag.h"
#include "base/memory/clients.h"

enum { WARNING_INTERVAL_MS = 60 * 1000 };

static _Atomic uint64_t counts[ARY_SHORTAGE_KINDS];
static _Atomic uint64_t logged_total;
static _Atomic uint64_t warns_from_ms;

void ary_shortage_note(enum ary_shortage kind)
{
	counts[kind]++;
}

uint64_t ary_shortage_count(enum ary_shortage kind)
{
	return counts[kind];
}

const char *ary_shortage_name(enum ary_shortage kind)
{
	static const char *const names[ARY_SHORTAGE_KINDS] = {
		[ARY_SHORTAGE_CONNECTION] = "connection",
		[ARY_SHORTAGE_WAITER] = "waiter",
		[ARY_SHORTAGE_WATCHER] = "watcher",
		[ARY_SHORTAGE_REQUEST] = "request",
		[ARY_SHORTAGE_KEY] = "key",
		[ARY_SHORTAGE_EVICTION] = "eviction",
	};

	return names[kind];
}

uint64_t ary_shortage_refused_clients(void)
{
	return counts[ARY_SHORTAGE_CONNECTION] + counts[ARY_SHORTAGE_WAITER] +
	       counts[ARY_SHORTAGE_WATCHER] + counts[ARY_SHORTAGE_REQUEST];
}

void ary_shortage_log(uint64_t now_ms)
{
	uint64_t total = ary_shortage_refused_clients() + counts[ARY_SHORTAGE_EVICTION];
	uint64_t from_ms = warns_from_ms;

	if (total == logged_total || now_ms < from_ms ||
	    !atomic_compare_exchange_strong(&warns_from_ms, &from_ms, now_ms + WARNING_INTERVAL_MS))
		return;
	logged_total = total;
	ary_diag(ARY_DIAG_WARN, "memory_short",
		 "connections=%" PRIu64 " waiters=%" PRIu64 " watchers=%" PRIu64
		 " requests=%" PRIu64 " evictions=%" PRIu64 " client_bytes=%" PRIu64
		 " hint=\"clients were refused or disconnected; raise the memory limit, or send "
		 "less at once\"",
		 ary_shortage_count(ARY_SHORTAGE_CONNECTION),
		 ary_shortage_count(ARY_SHORTAGE_WAITER), ary_shortage_count(ARY_SHORTAGE_WATCHER),
		 ary_shortage_count(ARY_SHORTAGE_REQUEST),
		 ary_shortage_count(ARY_SHORTAGE_EVICTION), ary_clients_bytes());
}
