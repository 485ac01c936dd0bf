/* SPDX-License-Identifier: MIT */
#include "http/loop.h"

#include <limits.h>
#include <microhttpd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/keys/consistency.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/memory/shortage.h"
#include "base/number.h"
#include "env/env.h"
#include "http/acceptor.h"
#include "http/exchange.h"
#include "http/header_space.h"
#include "http/reclaim.h"
#include "net/socket.h"

enum {
	/* How often a loop adapts to the memory caps: with a limit; without one, or while it is
	 * idle; and while the clients use much of a short memory, or exceed their cap. */
	FIT_MS = 250,
	FIT_SELDOM_MS = 5000,
	FIT_SOON_MS = 20,
	IDLE_AFTER_MS = 1000,
};

struct ary_loop {
	struct ary_exchanges exchanges;
	struct MHD_Daemon *daemon;
	struct ary_poller poller;
	struct ary_thread thread;
	bool has_thread;
	struct ary_listener listener;
	uint64_t cache_bytes_max;
	unsigned loops;	 /* how many share the cap of the reply caches */
	uint64_t fit_ms; /* when to adapt to the memory caps next */
	uint64_t fitted_ms;
	uint64_t watched_ms;
	struct ary_reclaim reclaim;

	struct ary_mutex mutex; /* guards the three flags below */
	struct ary_cond changed;
	bool wants_quiesce;
	bool wants_stop;
	bool is_quiesced;
};

/* ---- libmicrohttpd ---- */

/* Turns off libmicrohttpd's percent-decoding, which would end the target at a %00, so that two keys
 * would become one. The api layer decodes the target as it was received. */
static size_t leave_escaped(void *context, struct MHD_Connection *connection, char *text)
{
	size_t size = 0;

	(void)context;
	(void)connection;
	while (text[size])
		size++;
	return size;
}

/* Clients cause most of libmicrohttpd's log messages, so these get the debug level. */
__attribute__((format(printf, 2, 0))) static void log_message(void *context, const char *format,
							      va_list values)
{
	char text[ARY_ERROR_TEXT_BYTES];
	char quoted[ARY_DIAG_QUOTED_BYTES];

	(void)context;
	if (!ary_diag_is_enabled(ARY_DIAG_DEBUG))
		return;
	vsnprintf(text, sizeof(text), format, values);
	for (size_t i = 0; text[i]; i++) {
		if (text[i] == '\n')
			text[i] = ' ';
	}
	ary_diag(ARY_DIAG_DEBUG, "http_library", "text=%s", ary_diag_quote(text, quoted));
}

static enum ary_status start_daemon(struct ary_loop *loop, const struct ary_loop_options *options,
				    struct ary_error *err)
{
	const union MHD_DaemonInfo *info;
	struct ary_exchanges *exchanges = &loop->exchanges;
	size_t memory_bytes = ary_loop_connection_bytes(options->server, options->library_version);

	loop->daemon = MHD_start_daemon(
		MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_ERROR_LOG |
			MHD_USE_NO_LISTEN_SOCKET,
		0, NULL, NULL, ary_exchange_on_request, exchanges, MHD_OPTION_EXTERNAL_LOGGER,
		log_message, NULL, MHD_OPTION_CONNECTION_LIMIT, options->connections_max,
		MHD_OPTION_CONNECTION_TIMEOUT, 0U, MHD_OPTION_CONNECTION_MEMORY_LIMIT, memory_bytes,
		MHD_OPTION_STRICT_FOR_CLIENT, exchanges->library.is_strict ? 1 : 0,
		MHD_OPTION_UNESCAPE_CALLBACK, leave_escaped, NULL, MHD_OPTION_URI_LOG_CALLBACK,
		ary_exchange_on_target, exchanges, MHD_OPTION_NOTIFY_COMPLETED,
		ary_exchange_on_completed, exchanges, MHD_OPTION_NOTIFY_CONNECTION,
		ary_exchange_on_connection, exchanges, MHD_OPTION_END);
	if (loop->daemon == NULL)
		return ary_fail(err, ARY_IO, "cannot start the HTTP library");
	info = MHD_get_daemon_info(loop->daemon, MHD_DAEMON_INFO_EPOLL_FD);
	ARY_CHECK(info);
	if (ary_poller_want(&loop->poller, info->epoll_fd, loop, ARY_WANT_READ, false))
		return ARY_OK;
	MHD_stop_daemon(loop->daemon);
	return ary_fail(err, ARY_NO_MEMORY, "cannot wait for the HTTP library");
}

static void stop_daemon(struct ary_loop *loop)
{
	ary_waiters_quiesce(&loop->exchanges.waiters);
	MHD_stop_daemon(loop->daemon);
	if (loop->exchanges.access_log != NULL)
		ary_access_log_flush(loop->exchanges.access_log);
	ary_request_stats_set_connections(loop->exchanges.request_stats, 0);
}

/* ---- The thread ---- */

/* Whether LOOP has had no request for a while, and memory is plentiful. It may then sleep beyond
 * `fit_ms`, because its next turn begins by adapting to the caps. */
static bool is_idle(const struct ary_loop *loop)
{
	return loop->fitted_ms >= ary_loop_requested_ms(loop) + IDLE_AFTER_MS &&
	       !ary_memory_is_short() &&
	       ary_clients_bytes() <= ary_budgets_floor(ARY_MEMORY_CLIENTS);
}

/* A negative time means never. As an unsigned number, it is later than all others. */
static int64_t sooner(int64_t a_ms, int64_t b_ms)
{
	return (uint64_t)b_ms < (uint64_t)a_ms ? b_ms : a_ms;
}

/* Returns how many milliseconds the loop may sleep until its next timer. */
static int wait_ms(struct ary_loop *loop)
{
	MHD_UNSIGNED_LONG_LONG library_ms;
	uint64_t now_ms = loop->exchanges.now_ms;
	int64_t least_ms = is_idle(loop) ? FIT_SELDOM_MS : (int64_t)(loop->fit_ms - now_ms);

	if (MHD_get_timeout(loop->daemon, &library_ms) == MHD_YES) {
		library_ms = ary_waiters_wait_ms(&loop->exchanges.waiters, library_ms);
		/* This is usual in the middle of a request, and no timer can be sooner. */
		if (library_ms == 0)
			return 0;
		least_ms = sooner(least_ms, library_ms < INT_MAX ? (int64_t)library_ms : INT_MAX);
	}
	least_ms = sooner(least_ms, ary_deadlines_wait_ms(&loop->exchanges.deadlines, now_ms));
	least_ms = sooner(least_ms, ary_listener_wait_ms(&loop->listener, now_ms));
	least_ms = sooner(least_ms, ary_loop_slots_wait_ms(&loop->exchanges.slots, now_ms));
	least_ms = sooner(least_ms, ary_waiters_check_ms(&loop->exchanges.waiters, now_ms));
	return least_ms < INT_MAX ? (int)least_ms : INT_MAX;
}

/* Handles quiesce and stop requests from other threads. False: the loop must end. */
static bool handle_commands(struct ary_loop *loop)
{
	bool goes_on;

	ary_mutex_lock(&loop->mutex);
	if (loop->wants_quiesce && !loop->is_quiesced) {
		ary_listener_close(&loop->listener);
		loop->is_quiesced = true;
		ary_cond_broadcast(&loop->changed);
	}
	loop->exchanges.is_closing = loop->wants_stop;
	goes_on = !loop->wants_stop || loop->exchanges.waiters.count > 0;
	ary_mutex_unlock(&loop->mutex);
	return goes_on;
}

static void show_slots(const struct ary_loop *loop)
{
	const struct ary_slots *slots = loop->exchanges.slots.all;

	if (!loop->exchanges.is_for_probes)
		ary_api_set_connections(loop->exchanges.api, ary_budget_used(&slots->used),
					ary_slots_max(slots));
}

/* Updates the number of connections from libmicrohttpd's own count. If libmicrohttpd closes a new
 * connection at once for lack of memory, it may not report that connection. */
static void count_connections(struct ary_loop *loop)
{
	const union MHD_DaemonInfo *info =
		MHD_get_daemon_info(loop->daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS);

	ARY_CHECK(info);
	ary_listener_count(&loop->listener, info->num_connections);
	ary_request_stats_set_connections(loop->exchanges.request_stats, info->num_connections);
	show_slots(loop);
}

static void take_connections(struct ary_loop *loop)
{
	for (int fd = ary_listener_take(&loop->listener); fd >= 0;
	     fd = ary_listener_take(&loop->listener)) {
		(void)ary_loop_take(loop, fd);
		loop->exchanges.has_changed = true;
	}
}

static uint64_t fit_interval_ms(const struct ary_exchanges *exchanges)
{
	if (ary_memory_limit() == 0)
		return FIT_SELDOM_MS;
	return !exchanges->is_for_probes && ary_clients_level() != ARY_CLIENTS_ROOMY &&
			       ary_pressure_applies()
		       ? FIT_SOON_MS
		       : FIT_MS;
}

/* Gives back what exceeds the memory caps, which shrink as the index grows. */
static void fit_memory(struct ary_loop *loop)
{
	struct ary_exchanges *exchanges = &loop->exchanges;

	loop->fitted_ms = exchanges->now_ms;
	loop->fit_ms = exchanges->now_ms + fit_interval_ms(exchanges);
	if (exchanges->is_for_probes)
		return;
	ary_reply_cache_fit(exchanges->replies,
			    ary_min_u64(loop->cache_bytes_max,
					ary_memory_cap(ARY_MEMORY_HOT) / loop->loops),
			    exchanges->now_ms);
	ary_reclaim_run(&loop->reclaim, exchanges);
	ary_api_fit_memory(exchanges->api);
	show_slots(loop);
	ary_shortage_log(exchanges->now_ms);
}

/* A busy loop does this once a millisecond, because bodies and keys may grow fast. */
static void watch_memory(struct ary_loop *loop)
{
	struct ary_exchanges *exchanges = &loop->exchanges;
	uint64_t now_ms = exchanges->now_ms;

	loop->watched_ms = now_ms;
	if (!exchanges->is_for_probes)
		ary_clients_note_bodies(ary_budget_used(ary_api_flight_bytes(exchanges->api)));
	if (now_ms >= loop->fit_ms ||
	    (now_ms >= loop->fitted_ms + FIT_SOON_MS && ary_clients_excess() > 0))
		fit_memory(loop);
}

/* One iteration of the event loop. If there is work to do at once, it does not wait for events.
 * None is missed, because MHD_run polls libmicrohttpd's sockets itself. */
static void turn(struct ary_loop *loop, int wait_ms)
{
	struct ary_exchanges *exchanges = &loop->exchanges;
	bool may_wait = wait_ms != 0 && ary_waiters_may_wait(&exchanges->waiters);

	ary_listener_wait(&loop->listener, may_wait ? wait_ms : 0, exchanges->now_ms);
	exchanges->now_ns = ary_monotonic_ns(ary_env_posix());
	exchanges->now_ms = exchanges->now_ns / 1000000;
	exchanges->has_changed = false;
	exchanges->has_read_value = false;
	ary_shed_begin_iteration(&exchanges->queue, loop->listener.backlog_ms);
	if (exchanges->now_ms != loop->watched_ms)
		watch_memory(loop);
	take_connections(loop);
	ary_deadlines_expire(&exchanges->deadlines, exchanges->now_ms);
	ary_waiters_resume(&exchanges->waiters);
	if (exchanges->now_ms >= exchanges->waiters.check_due_ms)
		ary_waiters_drop_gone(&exchanges->waiters,
				      ary_slots_are_half_used(exchanges->slots.all),
				      ary_api_is_disk_hung(exchanges->api), exchanges->now_ms);
	ary_consistency_begin_batch();
	ARY_CHECK(MHD_run(loop->daemon) == MHD_YES);
	ary_consistency_end_batch(exchanges->api);
	if (exchanges->queue.first_ns != 0)
		ary_shed_end_iteration(exchanges->api, &exchanges->queue);
	ary_deadlines_drop_gone(&exchanges->deadlines, exchanges->now_ms);
	ary_loop_slots_age(&exchanges->slots, exchanges->now_ms);
	if (exchanges->has_changed)
		count_connections(loop);
	if (exchanges->access_log != NULL)
		ary_access_log_flush(exchanges->access_log);
}

static void run(void *context)
{
	struct ary_loop *loop = context;

	ary_pressure_guard_thread(ARY_CLAIM_AT_ONCE);
	while (handle_commands(loop))
		turn(loop, wait_ms(loop));
	/* Sends an error reply to clients that still stream a request body, which may never end.
	 * MHD_stop_daemon would close their sockets without a reply. */
	if (!ary_deadlines_abort_bodies(&loop->exchanges.deadlines))
		return;
	for (int i = 0; i < ARY_WAITERS_RUNS; i++)
		turn(loop, 0);
	while (handle_commands(loop))
		turn(loop, wait_ms(loop));
}

/* ---- Called by other threads ---- */

static void release(struct ary_loop *loop)
{
	ary_cond_release(&loop->changed);
	ary_mutex_release(&loop->mutex);
	ary_waiters_release(&loop->exchanges.waiters);
	ary_wait_group_release(&loop->exchanges.inbound.bodies);
	ary_poller_release(&loop->poller);
	ary_reply_cache_destroy(loop->exchanges.replies);
	ary_request_pool_release(&loop->exchanges.pool);
	ary_net_close(loop->exchanges.dead_fd);
	free(loop->exchanges.access_log);
	free(loop);
}

enum ary_status ary_loop_create(const struct ary_loop_options *options, struct ary_loop **out,
				struct ary_error *err)
{
	struct ary_loop *loop = ARY_NEW(struct ary_loop);
	enum ary_status status = ary_poller_init(&loop->poller, err);

	if (status != ARY_OK) {
		free(loop);
		return status;
	}
	loop->exchanges.dead_fd = -1;
	loop->exchanges.api = options->api;
	loop->exchanges.flight = options->flight;
	ary_loop_slots_init(&loop->exchanges.slots, options->slots);
	loop->exchanges.replies = ary_reply_cache_create();
	loop->exchanges.is_for_probes = options->is_for_probes;
	loop->exchanges.library = ary_loop_library_of(options->library_version);
	loop->exchanges.room_bytes = ary_header_space_total(options->server);
	loop->cache_bytes_max = options->server->cache_bytes_max;
	loop->loops = options->server->loops;
	ary_reclaim_init(&loop->reclaim, loop->loops);
	loop->exchanges.now_ns = ary_monotonic_ns(ary_env_posix());
	loop->exchanges.now_ms = loop->exchanges.now_ns / 1000000;
	loop->exchanges.request_stats = ary_request_stats_add_thread(options->api);
	if (options->server->has_access_log)
		loop->exchanges.access_log = ARY_NEW(struct ary_access_log);
	ary_deadlines_init(&loop->exchanges.deadlines, options->server);
	ary_wait_group_init(&loop->exchanges.inbound.bodies);
	ary_waiters_init(&loop->exchanges.waiters, &loop->poller.wake, ary_exchange_on_orphan);
	ary_mutex_init(&loop->mutex);
	ary_cond_init(&loop->changed);
	loop->exchanges.watchers = options->watchers;
	status = ary_net_open_dead(&loop->exchanges.dead_fd, err);
	if (status == ARY_OK)
		status = start_daemon(loop, options, err);
	if (status != ARY_OK) {
		release(loop);
		return status;
	}
	fit_memory(loop);
	ary_listener_init(&loop->listener, options->acceptor, options->index, &loop->poller);
	*out = loop;
	return ARY_OK;
}

enum ary_status ary_loop_start(struct ary_loop *loop, struct ary_error *err)
{
	enum ary_status status = ary_thread_start(&loop->thread, "http", run, loop, err);

	loop->has_thread = status == ARY_OK;
	return status;
}

bool ary_loop_take(struct ary_loop *loop, int fd)
{
	static const struct sockaddr nowhere;

	return MHD_add_connection(loop->daemon, fd, &nowhere, sizeof(nowhere)) == MHD_YES;
}

void ary_loop_turn(struct ary_loop *loop, int wait_ms_max)
{
	int own_ms = wait_ms(loop);

	turn(loop, own_ms > wait_ms_max ? wait_ms_max : own_ms);
}

void ary_loop_quiesce(struct ary_loop *loop)
{
	ary_mutex_lock(&loop->mutex);
	loop->wants_quiesce = true;
	ary_mutex_unlock(&loop->mutex);
	ary_wake_signal(&loop->poller.wake);
}

void ary_loop_await_quiesced(struct ary_loop *loop)
{
	ary_mutex_lock(&loop->mutex);
	while (!loop->is_quiesced)
		ary_cond_wait(&loop->changed, &loop->mutex);
	ary_mutex_unlock(&loop->mutex);
}

uint64_t ary_loop_requested_ms(const struct ary_loop *loop)
{
	return atomic_load_explicit(&loop->exchanges.requested_ms, memory_order_relaxed);
}

void ary_loop_await_bodies(struct ary_loop *loop, uint64_t begin_ms, uint64_t end_ms)
{
	enum { STALL_MS = 2000 };
	struct ary_inbound_bodies *inbound = &loop->exchanges.inbound;
	uint64_t now_ms, until_ms;

	do {
		now_ms = ary_monotonic_ms(ary_env_posix());
		if (inbound->held_count > 0)
			begin_ms = now_ms;
		until_ms = ary_max_u64(atomic_load(&inbound->last_ms), begin_ms) + STALL_MS;
		until_ms = ary_min_u64(until_ms, end_ms);
	} while (now_ms < until_ms && !ary_wait_group_wait(&inbound->bodies, until_ms - now_ms));
}

void ary_loop_stop(struct ary_loop *loop)
{
	if (loop == NULL)
		return;
	ary_mutex_lock(&loop->mutex);
	loop->wants_stop = true;
	ary_mutex_unlock(&loop->mutex);
	ary_wake_signal(&loop->poller.wake);
	if (loop->has_thread)
		ary_thread_join(&loop->thread);
	ary_listener_release(&loop->listener);
	stop_daemon(loop);
	release(loop);
}

struct ary_library ary_loop_library_of(const char *version)
{
	return (struct ary_library){
		.is_tested = strcmp(version, "0.9.75") == 0 || strcmp(version, "1.0.1") == 0,
		.is_strict = strncmp(version, "0.", 2) != 0,
	};
}

size_t ary_loop_connection_bytes(const struct ary_server_options *options, const char *version)
{
	return ary_header_space_total(options) * (ary_loop_library_of(version).is_tested ? 1 : 2);
}
