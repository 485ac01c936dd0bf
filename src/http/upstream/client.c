/* SPDX-License-Identifier: MIT */
/* The event loop of the upstream client, and the calls that other threads make to it. */
#include "http/upstream/client.h"

#include <stdlib.h>

#include "api/auth/tokens.h"
#include "api/proxy/failover.h"
#include "base/memory/clients.h"
#include "base/alloc.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "env/env.h"
#include "http/upstream/client_private.h"

enum {
	/* Once a reply has begun, the idle timeout is at least this long. Change feeds send a
	 * heartbeat every 15 seconds. */
	IDLE_MS = 60000,
	/* How often to check transfers for timeouts. */
	CHECK_MS = 1000,
	EVENTS_MAX = 64,
};

/* ---- Turns: the api layer and the upstream thread take turns owning a request ---- */

/* Polls the client's socket for a disconnect, because libmicrohttpd ignores a suspended connection.
 * If epoll cannot add the socket, the transfer lasts as long as the other shard lets it. */
static void watch_client(struct ary_upstream_transfer *transfer)
{
	int fd = transfer->request.client_fd;

	if (fd > 0 && ary_poller_add(&transfer->loop->poller, fd, &transfer->client))
		transfer->client = (struct ary_upstream_socket){.fd = fd, .transfer = transfer};
}

static void begin_turn(struct ary_upstream_transfer *transfer)
{
	struct ary_upstream_loop *loop = transfer->loop;

	transfer->turn = ARY_TURN_UPSTREAM;
	transfer->chunk = transfer->request.chunk;
	transfer->is_last = transfer->request.is_last;
	watch_client(transfer);
	/* Restart the timeout, and have the loop check this transfer: it may have made progress
	 * while the api layer owned the request. */
	ary_upstream_transfer_touch(transfer);
	if (transfer->is_paused && transfer->handle != NULL) {
		transfer->is_paused = false;
		curl_easy_pause(transfer->handle->curl, CURLPAUSE_CONT);
	}
	if (transfer->has_started)
		return;
	transfer->has_started = true;
	LIST_INSERT_HEAD(&loop->transfers, transfer, link);
	transfer->is_listed = true;
	if (!ary_upstream_transfer_start(transfer))
		ary_upstream_transfer_end(transfer, ARY_NO_MEMORY, "no memory for a request");
}

/* Whether the transfer has progressed far enough to give the request back to the api layer. */
static bool is_done(const struct ary_upstream_transfer *transfer)
{
	const struct ary_upstream_request *request = &transfer->request;

	if (transfer->has_ended)
		return true;
	if (!transfer->is_last)
		return transfer->is_paused && transfer->chunk.size == 0;
	return request->status != 0 && !transfer->is_short &&
	       (!transfer->has_begun || request->body.size > 0);
}

static void end_turn(struct ary_upstream_transfer *transfer)
{
	struct ary_upstream_request *request = &transfer->request;

	if (transfer->client.transfer != NULL)
		ary_poller_remove(&transfer->loop->poller, transfer->client.fd);
	transfer->client.transfer = NULL;
	transfer->has_client_left = false;
	transfer->turn = ARY_TURN_API;
	transfer->has_begun = transfer->is_last;
	request->is_done = transfer->has_ended;
	request->error = transfer->error;
	request->is_unsent = transfer->has_ended && transfer->times_sent == 0;
	request->wake(request->wake_context);
}

static void free_transfer(struct ary_upstream_transfer *transfer)
{
	ary_clients_charge(&transfer->charged_bytes, 0);
	ary_spares_put(&transfer->loop->spare_transfers, &transfer->request);
}

static void handle_touched(struct ary_upstream_loop *loop)
{
	while (loop->touched != NULL) {
		struct ary_upstream_transfer *transfer = loop->touched;

		loop->touched = transfer->next_touched;
		transfer->is_touched = false;
		if (transfer->turn == ARY_TURN_NOBODY)
			free_transfer(transfer);
		else if (transfer->turn == ARY_TURN_UPSTREAM && is_done(transfer))
			end_turn(transfer);
	}
}

/* ---- The upstream thread's event loop ---- */

static void note_client_left(struct ary_upstream_transfer *transfer)
{
	transfer->has_client_left = true;
	if (transfer->request.is_endless)
		ary_upstream_transfer_end(transfer, ARY_CANCELLED, "the client has disconnected");
}

static void handle_event(struct ary_upstream_loop *loop, const struct ary_poller_event *event)
{
	const struct ary_upstream_socket *socket = event->context;

	if (socket->transfer == NULL)
		ary_upstream_handle_event(loop, event);
	else if ((event->is_half_closed || event->is_gone) && !socket->transfer->has_ended)
		note_client_left(socket->transfer);
}

static void handle_queued(struct ary_upstream_transfer *transfer)
{
	while (transfer != NULL) {
		struct ary_upstream_transfer *next = transfer->next_queued;

		if (transfer->is_destroyed) {
			ary_upstream_transfer_detach(transfer);
			transfer->turn = ARY_TURN_NOBODY;
			ary_upstream_transfer_touch(transfer);
		} else {
			begin_turn(transfer);
		}
		transfer = next;
	}
}

static uint64_t timeout_ms(const struct ary_upstream_transfer *transfer)
{
	uint64_t limit_ms = transfer->request.timeout_ms;

	/* The lookup has a limit of its own. Only a request in a hurry, a ping, ends before it. */
	if (transfer->is_resolving && limit_ms >= ARY_FAILOVER_TIMEOUT_MS)
		return UINT64_MAX;
	return transfer->has_begun ? ary_max_u64(limit_ms, IDLE_MS) : limit_ms;
}

static bool is_abandoned(const struct ary_upstream_transfer *transfer)
{
	return transfer->has_client_left &&
	       transfer->active_ms + CHECK_MS <= transfer->loop->now_ms;
}

static void ping_if_silent(const struct ary_upstream_transfer *transfer)
{
	/* While the server drains, `expire` runs in each iteration. */
	bool is_due = transfer->loop->check_ms <= transfer->loop->now_ms;
	struct ary_upstream_transfer *ping = is_due ? ary_upstream_make_ping(transfer) : NULL;

	if (ping != NULL)
		begin_turn(ping);
}

/* Ends the transfers that have timed out, whose client has left or lost its permissions, whose CA
 * was withdrawn, or that a shutdown cancels. */
static void expire(struct ary_upstream_loop *loop, bool wants_drain, bool wants_abort)
{
	struct ary_upstream_transfer *next;

	for (struct ary_upstream_transfer *transfer = LIST_FIRST(&loop->transfers);
	     transfer != NULL; transfer = next) {
		next = LIST_NEXT(transfer, link);
		if (wants_abort || (wants_drain && transfer->request.is_endless))
			ary_upstream_transfer_end(transfer, ARY_SHUTDOWN,
						  "this server is shutting down");
		else if (transfer->turn == ARY_TURN_UPSTREAM &&
			 ary_grant_is_revoked(transfer->request.grant))
			ary_upstream_transfer_end(transfer, ARY_CANCELLED,
						  "the client's permissions have changed");
		else if (is_abandoned(transfer))
			ary_upstream_transfer_end(transfer, ARY_CANCELLED,
						  "the client has disconnected");
		else if (ary_upstream_transfer_is_untrusted(transfer))
			ary_upstream_transfer_end(transfer, ARY_IO, "the trusted CAs have changed");
		else if (transfer->turn == ARY_TURN_UPSTREAM &&
			 ary_upstream_transfer_silent_ms(transfer) >= timeout_ms(transfer))
			ary_upstream_transfer_end(transfer, ARY_IO,
						  transfer->is_resolving
							  ? "the name server does not respond"
							  : "the shard does not respond");
		else
			ping_if_silent(transfer);
	}
	if (loop->check_ms <= loop->now_ms)
		loop->check_ms = loop->now_ms + CHECK_MS;
}

static int wait_ms(struct ary_upstream_loop *loop)
{
	uint64_t until_ms = ary_min_u64(loop->curl_ms,
					LIST_EMPTY(&loop->transfers) ? UINT64_MAX : loop->check_ms);
	bool may_wait;

	if (!LIST_EMPTY(&loop->resolving))
		until_ms = ary_min_u64(until_ms, loop->resolve_ms);
	ary_mutex_lock(&loop->lock);
	may_wait = loop->queued == NULL;
	loop->is_waiting = may_wait;
	ary_mutex_unlock(&loop->lock);
	if (!may_wait || until_ms <= loop->now_ms)
		return 0;
	return (int)ary_min_u64(until_ms - loop->now_ms, IDLE_MS);
}

/* One iteration of the event loop. False: the thread must end. */
static bool turn(struct ary_upstream_loop *loop)
{
	struct ary_poller_event events[EVENTS_MAX];
	size_t count = ary_poller_wait(&loop->poller, wait_ms(loop), events, EVENTS_MAX);

	ary_mutex_lock(&loop->lock);
	struct ary_upstream_transfer *queued = loop->queued;
	bool wants_drain = loop->wants_drain, wants_abort = loop->wants_abort;
	bool wants_stop = loop->wants_stop;
	struct ary_buf next_ca = loop->next_ca;
	loop->next_ca = (struct ary_buf){0};
	loop->queued = NULL;
	loop->is_waiting = false;
	ary_mutex_unlock(&loop->lock);

	loop->now_ms = ary_monotonic_ms(ary_env_posix());
	loop->pool.waits++;
	if (next_ca.size > 0)
		ary_upstream_replace_ca(loop, next_ca);
	for (size_t i = 0; i < count; i++)
		handle_event(loop, &events[i]);
	handle_queued(queued);
	ary_upstream_run_curl(loop);
	if (wants_drain || wants_stop || loop->check_ms <= loop->now_ms)
		expire(loop, wants_drain, wants_abort || wants_stop);
	handle_touched(loop);
	return !wants_stop;
}

static void run(void *context)
{
	struct ary_upstream_loop *loop = context;

	ary_pressure_guard_thread(ARY_CLAIM_AT_ONCE);
	ary_upstream_open_curl(loop);
	while (turn(loop))
		continue;
	ary_upstream_close_curl(loop);
}

/* ---- Functions that other threads call ---- */

static struct ary_upstream_loop *loop_of(struct ary_upstream *ops)
{
	return (struct ary_upstream_loop *)(void *)ops;
}

static struct ary_upstream_transfer *transfer_of(struct ary_upstream_request *request)
{
	return (struct ary_upstream_transfer *)(void *)request;
}

static struct ary_upstream_request *create(struct ary_upstream *ops)
{
	struct ary_upstream_transfer *transfer =
		transfer_of(ary_spares_get(&loop_of(ops)->spare_transfers));

	if (transfer == NULL)
		return NULL;
	transfer->loop = loop_of(ops);
	transfer->request.upstream = ops;
	return &transfer->request;
}

/* Queues TRANSFER for the upstream thread, and starts that thread on first use. */
static enum ary_status enqueue(struct ary_upstream_transfer *transfer, struct ary_error *err)
{
	struct ary_upstream_loop *loop = transfer->loop;
	enum ary_status status = ARY_OK;
	bool must_wake;

	ary_mutex_lock(&loop->lock);
	if (!loop->has_thread)
		status = ary_thread_start(&loop->thread, "courier", run, loop, err);
	loop->has_thread = status == ARY_OK;
	if (status == ARY_OK) {
		transfer->next_queued = loop->queued;
		loop->queued = transfer;
	}
	must_wake = loop->is_waiting;
	loop->is_waiting = false;
	ary_mutex_unlock(&loop->lock);
	if (must_wake)
		ary_wake_signal(&loop->poller.wake);
	return status;
}

static void submit(struct ary_upstream_request *request)
{
	struct ary_upstream_transfer *transfer = transfer_of(request);

	transfer->is_submitted = true;
	if (enqueue(transfer, &request->error) == ARY_OK)
		return;
	request->is_done = true;
	request->wake(request->wake_context);
}

static void destroy(struct ary_upstream_request *request)
{
	struct ary_upstream_transfer *transfer = transfer_of(request);

	transfer->is_destroyed = true;
	if (!transfer->is_submitted || request->is_done || enqueue(transfer, NULL) != ARY_OK)
		free_transfer(transfer);
}

enum ary_status ary_upstream_start(struct ary_upstream **out, struct ary_error *err)
{
	struct ary_upstream_loop *loop = ARY_NEW(struct ary_upstream_loop);
	enum ary_status status = ary_poller_init(&loop->poller, err);

	if (status != ARY_OK) {
		free(loop);
		return status;
	}
	loop->ops = (struct ary_upstream){create, submit, destroy};
	loop->curl_ms = UINT64_MAX;
	loop->pool.poller = &loop->poller;
	ary_spares_init(&loop->spare_transfers, sizeof(struct ary_upstream_transfer));
	ary_mutex_init(&loop->lock);
	*out = &loop->ops;
	return ARY_OK;
}

bool ary_upstream_set_ca(struct ary_upstream *upstream, struct ary_bytes pem)
{
	struct ary_upstream_loop *loop = loop_of(upstream);
	struct ary_buf copy = {0};

	/* The newline tells an empty PEM from the system's CAs. */
	if (!ary_buf_append(&copy, pem) || !ary_buf_append(&copy, ary_bytes_of("\n"))) {
		ary_buf_release(&copy);
		return false;
	}
	ary_mutex_lock(&loop->lock);
	ary_buf_release(&loop->next_ca);
	loop->next_ca = copy;
	ary_mutex_unlock(&loop->lock);
	return true;
}

void ary_upstream_cancel(struct ary_upstream *upstream, bool everything)
{
	struct ary_upstream_loop *loop = loop_of(upstream);

	ary_mutex_lock(&loop->lock);
	loop->wants_drain = true;
	loop->wants_abort = loop->wants_abort || everything;
	ary_mutex_unlock(&loop->lock);
	ary_wake_signal(&loop->poller.wake);
}

void ary_upstream_stop(struct ary_upstream *upstream)
{
	struct ary_upstream_loop *loop = loop_of(upstream);

	if (loop == NULL)
		return;
	ary_mutex_lock(&loop->lock);
	loop->wants_stop = true;
	ary_mutex_unlock(&loop->lock);
	ary_wake_signal(&loop->poller.wake);
	if (loop->has_thread)
		ary_thread_join(&loop->thread);
	ary_spares_release(&loop->spare_transfers);
	ary_mutex_release(&loop->lock);
	ary_poller_release(&loop->poller);
	ary_buf_release(&loop->next_ca);
	ary_buf_release(&loop->ca);
	free(loop);
}
