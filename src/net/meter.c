/* SPDX-License-Identifier: MIT */
#include "net/meter.h"

#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/memory/shortage.h"
#include "base/number.h"
#include "env/env.h"
#include "env/thread.h"
#include "net/buffers.h"
#include "net/socket.h"

enum {
	KIB = 1024,
	MIB = 1024 * KIB,
	/* Checks are rarer with many sockets. They take less than 1 % of one CPU, or 10 % while
	 * clients are refused. */
	CHECK_MS = 200,
	SOCKETS_PER_MS = 4,
	SOON_MS = 10,
	SOON_SOCKETS_PER_MS = 100,
	/* No link fills this room between two rare checks. */
	VAST_MIB = 4096,
	VAST_CHECK_MS = 5000,
	/* The most that a socket is given between two measurements. */
	STEP_BYTES_MAX = 32 * KIB,
	/* The default of net.ipv4.tcp_wmem. */
	UNBOUNDED_BYTES = 4 * MIB,
	/* The head of a response, and the kernel's overhead. */
	HEAD_BYTES = 512,
	FILLED_BYTES = 4 * KIB,
	LINGERING_STALLED_MS = 60 * 1000,
	STALLED_BYTES_KEPT = MIB,
	EXCESS_BYTES_MAX = 2 * MIB,
	MUCH_BYTES = 8 * KIB,
};

TAILQ_HEAD(meter_list, ary_meter);

static struct ary_mutex lock = ARY_MUTEX_INIT; /* guards the variables down to `refused_count` */
static struct meter_list open_meters = TAILQ_HEAD_INITIALIZER(open_meters);
static struct meter_list lingering = TAILQ_HEAD_INITIALIZER(lingering); /* owned */
static unsigned open_count, lingering_count, lingering_max;
static uint64_t refused_count; /* ary_shortage_refused_clients at the last check */
static _Atomic uint64_t check_due_ms, soon_due_ms;
static _Atomic uint32_t step_bytes;
static _Atomic unsigned unlogged_resets;

/* ---- One socket ---- */

struct queues {
	uint64_t bytes; /* what a cgroup is charged for them */
	bool has_tcp_output;
};

/* TCP counts its output in WMEM_QUEUED, and a socket pair in WMEM_ALLOC. */
static struct queues measure(int fd)
{
	uint32_t memory[SK_MEMINFO_VARS] = {0};
	socklen_t size = sizeof(memory);

	(void)getsockopt(fd, SOL_SOCKET, SO_MEMINFO, memory, &size);
	uint64_t bytes = memory[SK_MEMINFO_RMEM_ALLOC] +
			 ary_max_u64(memory[SK_MEMINFO_WMEM_QUEUED], memory[SK_MEMINFO_WMEM_ALLOC]);

	return (struct queues){bytes > 0 ? bytes + memory[SK_MEMINFO_FWD_ALLOC] : 0,
			       memory[SK_MEMINFO_WMEM_QUEUED] > 0};
}

static void set_queued(struct ary_meter *meter, uint64_t bytes)
{
	uint32_t queued = (uint32_t)ary_min_u64(bytes, UINT32_MAX);

	ary_clients_change_queued(atomic_exchange(&meter->queued_bytes, queued), queued);
}

/* Bounds the socket of METER if it may hold BYTES, and those are many for the room. */
static void bound_if_needed(struct ary_meter *meter, uint64_t bytes)
{
	if (meter->is_bounded || bytes <= ARY_BUFFERS_RESTRAINED_BYTES ||
	    ary_clients_level() == ARY_CLIENTS_ROOMY)
		return;
	meter->is_bounded = true;
	ary_buffers_restrain(meter->fd);
}

void ary_meter_read(struct ary_meter *meter)
{
	if (!meter->is_open)
		return;
	uint64_t bytes = measure(meter->fd).bytes;

	set_queued(meter, bytes);
	bound_if_needed(meter, bytes);
}

/* Counts BYTES more as sent. Returns whether a measurement is due. */
static bool add_unmeasured(struct ary_meter *meter, uint64_t bytes)
{
	meter->sent_bytes += bytes + HEAD_BYTES;
	if (meter->sent_bytes - meter->measured_bytes <=
	    atomic_load_explicit(&step_bytes, memory_order_relaxed))
		return false;
	meter->measured_bytes = meter->sent_bytes;
	return meter->is_open;
}

/* The sender of a response does not say when it has sent how much. */
static ARY_COLD void charge_in_advance(struct ary_meter *meter, uint64_t bytes)
{
	if (!meter->is_bounded && ary_clients_level() != ARY_CLIENTS_ROOMY)
		ary_meter_check_soon();
	uint64_t queued = measure(meter->fd).bytes;

	bound_if_needed(meter, queued + bytes);
	if (meter->is_bounded)
		bytes = ary_min_u64(bytes, ary_buffers_fit(ARY_BUFFERS_RESTRAINED_BYTES));
	set_queued(meter, queued + bytes);
}

void ary_meter_expect(struct ary_meter *meter, uint64_t bytes)
{
	bytes = ary_min_u64(bytes, UNBOUNDED_BYTES);
	if (add_unmeasured(meter, bytes))
		charge_in_advance(meter, bytes);
}

void ary_meter_note_sent(struct ary_meter *meter, uint64_t bytes)
{
	if (add_unmeasured(meter, bytes))
		ary_meter_read(meter);
}

void ary_meter_set_waiting(struct ary_meter *meter, uint64_t bytes)
{
	meter->waiter_bytes = (uint32_t)ary_min_u64(bytes, UINT32_MAX);
}

/* False for a socket other than TCP. */
static bool has_stalled(const struct ary_meter *meter, uint64_t ms)
{
	const struct tcp_info info = ary_net_tcp_info(meter->fd);

	return info.tcpi_last_data_sent >= ms && info.tcpi_last_data_recv >= ms;
}

/* Resets the connection, and keeps its descriptor open. Unlike a shutdown, a connect to AF_UNSPEC
 * frees both queues at once. It fails for a socket pair. */
static void evict(struct ary_meter *meter)
{
	const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};

	if (connect(meter->fd, &nowhere, sizeof(nowhere)) != 0)
		return;
	set_queued(meter, 0);
	unlogged_resets++;
	ary_shortage_note(ARY_SHORTAGE_EVICTION);
}

/* ---- Closed sockets ---- */

static void end_lingering_locked(struct ary_meter *meter) ARY_REQUIRES(&lock)
{
	TAILQ_REMOVE(&lingering, meter, link);
	lingering_count--;
	set_queued(meter, 0);
	ary_net_close(meter->fd);
	free(meter);
}

/* Measures the COUNT sockets that were measured longest ago, and closes those that are done. */
static void read_lingering_locked(unsigned count) ARY_REQUIRES(&lock)
{
	for (count = (unsigned)ary_min_u64(count, lingering_count); count > 0; count--) {
		struct ary_meter *meter = TAILQ_FIRST(&lingering);
		const struct queues queues = measure(meter->fd);

		if (queues.has_tcp_output && !has_stalled(meter, LINGERING_STALLED_MS)) {
			set_queued(meter, queues.bytes + ary_clients_socket_bytes());
			TAILQ_REMOVE(&lingering, meter, link);
			TAILQ_INSERT_TAIL(&lingering, meter, link);
			continue;
		}
		if (queues.has_tcp_output)
			ary_net_reset_on_close(meter->fd);
		end_lingering_locked(meter);
	}
}

/* A close also resets a connection whose input is unread. */
static bool resets_on_close(int fd)
{
	struct linger option = {0};
	socklen_t size = sizeof(option);
	int unread = 0;

	(void)getsockopt(fd, SOL_SOCKET, SO_LINGER, &option, &size);
	(void)ioctl(fd, FIONREAD, &unread);
	return option.l_onoff != 0 || unread > 0;
}

/* Lets the socket FD linger, which holds BYTES. Most sockets are done at once, so each newcomer
 * looks at two others. */
static void linger_locked(int fd, uint64_t bytes) ARY_REQUIRES(&lock)
{
	read_lingering_locked(2);
	struct ary_meter *meter =
		lingering_count < lingering_max ? ary_try_alloc_zeroed(sizeof(*meter)) : NULL;

	if (meter == NULL)
		return;
	meter->fd = ary_net_duplicate(fd);
	if (meter->fd < 0) {
		free(meter);
		return;
	}
	meter->is_client = true;
	/* As after a close, further bytes of the client reset the connection. */
	ary_net_shutdown(meter->fd);
	set_queued(meter, bytes + ary_clients_socket_bytes());
	TAILQ_INSERT_TAIL(&lingering, meter, link);
	lingering_count++;
}

void ary_meter_allow_lingering(unsigned count)
{
	ary_mutex_lock(&lock);
	lingering_max = count;
	while (lingering_count > count)
		end_lingering_locked(TAILQ_FIRST(&lingering));
	ary_mutex_unlock(&lock);
}

/* ---- All sockets ---- */

static void set_step_locked(void) ARY_REQUIRES(&lock)
{
	step_bytes =
		(uint32_t)ary_min_u64(ary_clients_room() / 4 / (open_count + 1), STEP_BYTES_MAX);
}

void ary_meter_open(struct ary_meter *meter, int fd, bool is_client)
{
	if (ary_memory_limit() == 0)
		return;
	meter->fd = fd;
	meter->is_open = true;
	meter->is_client = is_client;
	meter->is_bounded = ary_memory_is_short();
	ary_mutex_lock(&lock);
	TAILQ_INSERT_HEAD(&open_meters, meter, link);
	ary_clients_note_sockets(++open_count);
	set_step_locked();
	ary_mutex_unlock(&lock);
}

void ary_meter_close(struct ary_meter *meter)
{
	struct queues queues = {0};

	if (!meter->is_open)
		return;
	if (meter->is_client && meter->sent_bytes > FILLED_BYTES)
		queues = measure(meter->fd);
	bool lingers = queues.has_tcp_output && !resets_on_close(meter->fd);

	ary_mutex_lock(&lock);
	TAILQ_REMOVE(&open_meters, meter, link);
	ary_clients_note_sockets(--open_count);
	meter->is_open = false;
	set_queued(meter, 0);
	if (lingers)
		linger_locked(meter->fd, queues.bytes);
	ary_mutex_unlock(&lock);
}

/* Which sockets a check resets, and until when. */
struct eviction {
	uint64_t bytes_min;    /* only sockets that hold more */
	uint64_t stalled_ms;   /* only those that have stalled for so long */
	uint64_t queued_bytes; /* until all sockets hold no more than this */
};

static void evict_from(struct meter_list *list, struct eviction eviction)
{
	for (struct ary_meter *meter = TAILQ_FIRST(list);
	     meter != NULL && ary_clients_queued_bytes() > eviction.queued_bytes;
	     meter = TAILQ_NEXT(meter, link))
		if (meter->is_client && meter->queued_bytes > eviction.bytes_min &&
		    has_stalled(meter, eviction.stalled_ms))
			evict(meter);
}

static void evict_locked(struct eviction eviction) ARY_REQUIRES(&lock)
{
	evict_from(&lingering, eviction);
	evict_from(&open_meters, eviction);
}

static void reclaim_buffers_locked(void) ARY_REQUIRES(&lock)
{
	uint64_t cap = ary_memory_cap(ARY_MEMORY_CLIENTS);
	uint64_t refused = ary_shortage_refused_clients();

	if (refused != refused_count && ary_memory_cap(ARY_MEMORY_BODIES) != UINT64_MAX)
		evict_locked((struct eviction){.stalled_ms = ARY_METER_ABANDONED_MS});
	refused_count = refused;
	if (ary_clients_level() >= ARY_CLIENTS_SHORT) {
		/* A quarter goes at once, so that newcomers find room between two checks. */
		uint64_t wanted = ary_clients_excess() + ARY_BUDGETS_RESERVE_BYTES + cap / 4;
		uint64_t kept = ary_less_u64(ary_clients_queued_bytes(), wanted);

		evict_locked((struct eviction){0, ARY_METER_STALLED_MS,
					       ary_max_u64(kept, STALLED_BYTES_KEPT)});
	}
	if (ary_clients_excess() > EXCESS_BYTES_MAX) {
		uint64_t kept = ary_less_u64(ary_clients_queued_bytes(), ary_clients_excess());

		evict_locked((struct eviction){MUCH_BYTES, 0,
					       ary_max_u64(kept, cap / 4 + EXCESS_BYTES_MAX)});
	}
}

/* Ends the youngest waits, which take BYTES too many. */
static void shed_locked(uint64_t bytes) ARY_REQUIRES(&lock)
{
	for (struct ary_meter *meter = TAILQ_FIRST(&open_meters); meter != NULL && bytes > 0;
	     meter = TAILQ_NEXT(meter, link)) {
		uint64_t own_bytes = meter->waiter_bytes;

		bytes = ary_less_u64(bytes, own_bytes);
		if (own_bytes == 0 || meter->is_shed)
			continue;
		meter->is_shed = true;
		ary_net_shutdown_read(meter->fd);
		ary_shortage_note(ARY_SHORTAGE_EVICTION);
	}
}

static void check_locked(uint64_t now_ms) ARY_REQUIRES(&lock)
{
	uint64_t waiter_bytes = 0, count = open_count + lingering_count;

	for (struct ary_meter *meter = TAILQ_FIRST(&open_meters); meter != NULL;
	     meter = TAILQ_NEXT(meter, link)) {
		ary_meter_read(meter);
		waiter_bytes += meter->waiter_bytes;
	}
	read_lingering_locked(lingering_count);
	if (!ary_memory_has_option(ARY_MEMORY_OPTION_CONNECTIONS))
		reclaim_buffers_locked();
	shed_locked(ary_less_u64(waiter_bytes + ARY_CLIENTS_CROWDED_BYTES,
				 ary_memory_cap(ARY_MEMORY_CLIENTS)));
	set_step_locked();
	soon_due_ms = now_ms + SOON_MS + count / SOON_SOCKETS_PER_MS;
	check_due_ms = now_ms + (ary_clients_room() / MIB > VAST_MIB
					 ? VAST_CHECK_MS
					 : CHECK_MS + count / SOCKETS_PER_MS);
}

static void check_if_due(const _Atomic uint64_t *due_ms)
{
	uint64_t now_ms = ary_monotonic_ms(ary_env_posix());

	if (now_ms < *due_ms)
		return;
	ary_mutex_lock(&lock);
	if (now_ms >= *due_ms)
		check_locked(now_ms);
	ary_mutex_unlock(&lock);
}

void ary_meter_check(void)
{
	check_if_due(ary_clients_excess() > 0 ? &soon_due_ms : &check_due_ms);
	unsigned resets = atomic_exchange(&unlogged_resets, 0);

	if (resets > 0)
		ary_diag(ARY_DIAG_WARN, "stalled_clients_reset", "count=%u", resets);
}

void ary_meter_check_soon(void)
{
	check_if_due(&soon_due_ms);
}

bool ary_meter_admits_waiter(uint64_t bytes)
{
	if (ary_clients_level() >= ARY_CLIENTS_SHORT)
		ary_meter_check_soon();
	return ary_clients_level() < ARY_CLIENTS_SHORT && ary_pressure_admits(bytes);
}
