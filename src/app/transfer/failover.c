/* SPDX-License-Identifier: MIT */
/* Client-side failover: sends a request to the addresses of an endpoint, as transfer.h
 * describes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/proxy/failover.h"
#include "app/command.h"
#include "app/transfer/health.h"
#include "app/transfer/transfer_private.h"
#include "base/alloc.h"
#include "base/number.h"
#include "env/thread.h"

enum {
	SILENCE_MS_MAX = 5000, /* after this time without a sign of life, a node gets a ping */
	PING_MS_MAX = 3000,    /* for its reply, and for a name lookup and a connection */
	/* After a missed ping, libcurl must first read what has arrived meanwhile. */
	CATCH_UP_MS = 200,
	RETRY_MS = 250,	       /* the pause before a shed read is sent again */
	POLLS_PER_TIMEOUT = 3, /* of a request's `has_advanced` */
};

/* ---- Pings ---- */

static uint64_t ping_timeout_ms(const struct ary_endpoint *server)
{
	return ary_min_u64(server->timeout_ms, PING_MS_MAX);
}

uint64_t ary_transfer_failover_ms(const struct ary_endpoint *server)
{
	return (server->addresses.count - 1) * ping_timeout_ms(server);
}

/* Pings the current address of SERVER by TRANSFER, on behalf of REQUEST. Returns false, and sets
 * ERR, if there is no connection, if TIMEOUT_MS pass without a reply, or if REQUEST is stopped.
 * After any other failure, REQUEST itself will tell more. */
static bool ping(struct ary_transfer *transfer, const struct ary_endpoint *server,
		 const struct ary_transfer_request *request, uint64_t timeout_ms,
		 struct ary_error *err)
{
	const struct ary_transfer_request livez = {
		.method = ARY_GET,
		.path = "/livez",
		.should_stop = request->should_stop,
		.sink_context = request->sink_context,
	};
	struct ary_endpoint brief = *server;

	brief.timeout_ms = timeout_ms;
	enum ary_status status = ary_transfer_attempt(transfer, &brief, &livez, 0, err);
	/* The lookup goes on, and the C library asks the second name server after 5 seconds. */
	if (transfer->is_unresolved && server->timeout_ms > timeout_ms)
		status = ary_transfer_attempt(transfer, &brief, &livez, 0, err);
	transfer->server = server;
	transfer->is_frozen = ary_transfer_has_timed_out(transfer);
	return status == ARY_OK ||
	       !(transfer->is_frozen || transfer->was_stopped || transfer->times_sent == 0);
}

/* Pings the node of the running attempt TRANSFER, on another connection. */
static void ping_beside(struct ary_transfer *transfer, uint64_t timeout_ms)
{
	struct ary_error err;

	if (transfer->pinger == NULL)
		transfer->pinger = ARY_NEW(struct ary_transfer);
	transfer->has_missed_ping =
		!ping(transfer->pinger, transfer->server, &transfer->request, timeout_ms, &err) &&
		transfer->pinger->is_frozen;
	transfer->pinged_ms = ary_command_now_ms();
}

bool ary_transfer_finds_frozen(struct ary_transfer *transfer)
{
	uint64_t silent_ms = ary_command_now_ms() -
			     ary_max_u64(transfer->progress_ms, transfer->pinged_ms);

	if (transfer->progress_ms >= transfer->pinged_ms)
		transfer->has_missed_ping = false;
	if (transfer->has_missed_ping)
		return silent_ms >= CATCH_UP_MS;
	if (silent_ms >= SILENCE_MS_MAX)
		ping_beside(transfer, transfer->ping_ms);
	return false;
}

bool ary_transfer_finds_progress(struct ary_transfer *transfer)
{
	const struct ary_transfer_request *request = &transfer->request;
	uint64_t silent_ms = ary_command_now_ms() -
			     ary_max_u64(transfer->progress_ms, transfer->polled_ms);

	if (request->has_advanced == NULL || transfer->times_sent == 0 ||
	    silent_ms < transfer->server->timeout_ms / POLLS_PER_TIMEOUT)
		return false;
	bool has_advanced = request->has_advanced(request->sink_context);

	transfer->polled_ms = ary_command_now_ms();
	return has_advanced;
}

bool ary_transfer_finds_busy(struct ary_transfer *transfer)
{
	const struct ary_endpoint *server = transfer->server;
	uint64_t now_ms = ary_command_now_ms();

	if (!ary_transfer_is_write(transfer) || transfer->times_sent == 0 ||
	    server->config->is_set[ARY_OPTION_timeout_ms] ||
	    (server->timeout_ms != server->config->timeout_ms && !transfer->request.is_slow) ||
	    now_ms - transfer->progress_ms >= ARY_FAILOVER_BUSY_MS)
		return false;
	if (transfer->pinged_ms == 0 || now_ms - transfer->pinged_ms >= SILENCE_MS_MAX)
		ping_beside(transfer, PING_MS_MAX);
	return transfer->pinger->status == 200;
}

static bool needs_ping(const char *base)
{
	struct ary_health health = ary_health_of(base);

	return health.turn == 0 || health.state != ARY_HEALTH_GOOD ||
	       ary_command_now_ms() - health.noted_ms >= SILENCE_MS_MAX;
}

/* ---- Failures ---- */

/* How one request has failed at the addresses of an endpoint. */
struct failures {
	size_t count;
	struct ary_error best; /* of the first address that has replied, or else of the first */
	const char *best_base; /* the address of `best` */
	bool has_reply;	       /* `best` is from a reply */
	char others[ARY_ERROR_TEXT_BYTES]; /* the other addresses, each after a space */
	/* borrowed: the first address that has missed a ping; `base` NULL: none has */
	struct ary_server_url silent;
	struct ary_error forgotten; /* of the first node that lacks the history; OK: none does */
};

static void note_failure(const struct ary_transfer *transfer, const struct ary_error *err,
			 struct failures *failures)
{
	const char *base = transfer->server->url.base, *other = base;
	size_t size = strlen(failures->others);

	if (failures->count == 0 || (transfer->status != 0 && !failures->has_reply)) {
		other = failures->best_base;
		failures->best = *err;
		failures->best_base = base;
		failures->has_reply = transfer->status != 0;
	}
	if (failures->count++ > 0)
		snprintf(failures->others + size, sizeof(failures->others) - size, " %s", other);
}

/* Sets ERR to the most telling of FAILURES, and names the other addresses in its text. */
static enum ary_status sum_up(const struct failures *failures, struct ary_error *err)
{
	if (failures->forgotten.status != ARY_OK) {
		*err = failures->forgotten;
		return failures->count == 0 ? err->status
					    : ary_fail(err, err->status, "%s; also failed: %s%s",
						       failures->forgotten.text,
						       failures->best_base, failures->others);
	}
	*err = failures->best;
	if (failures->count == 1)
		return err->status;
	return ary_fail(err, err->status, "%s; also failed:%s", failures->best.text,
			failures->others);
}

/* Whether the reply to a write says that nothing was stored. A gateway's 503 does not: some send it
 * when they lose the connection to the server. */
static bool has_stored_nothing(const struct ary_transfer *transfer)
{
	return (transfer->status == 503 || transfer->status == 507) &&
	       ary_reply_is_refusal(&transfer->reply);
}

static bool may_repeat(const struct ary_transfer *transfer)
{
	return !transfer->has_streamed && !transfer->was_stopped &&
	       (!ary_transfer_is_write(transfer) || transfer->times_sent == 0 ||
		has_stored_nothing(transfer));
}

/* Each node of a cluster has its own history. A server without a cluster shares its revisions with
 * no other address. */
static bool lacks_history(const struct ary_transfer *transfer)
{
	return ary_reply_is(&transfer->reply, ARY_PROBLEM_HISTORY_NOT_RETAINED) &&
	       ary_transfer_is_from_cluster(transfer);
}

static bool may_go_on(const struct ary_transfer *transfer)
{
	return (transfer->has_node_failed || lacks_history(transfer)) && may_repeat(transfer);
}

static void note_health(const struct ary_transfer *transfer)
{
	const struct ary_endpoint *server = transfer->server;
	/* A timeout that a command has made very short says little about the node. */
	bool has_waited = server->timeout_ms >=
			  ary_min_u64(server->config->timeout_ms, PING_MS_MAX);

	if (transfer->has_node_failed)
		ary_health_note(server->url.base, has_waited && ary_transfer_has_timed_out(transfer)
							  ? ARY_HEALTH_FROZEN
							  : ARY_HEALTH_FAILED);
	else if (transfer->status != 0)
		ary_health_note(server->url.base, ARY_HEALTH_GOOD);
}

/* ---- From address to address ---- */

/* Sends REQUEST to the current address of SERVER. PING_MS is as for ary_transfer_attempt. */
static enum ary_status try_address(struct ary_transfer *transfer, const struct ary_endpoint *server,
				   const struct ary_transfer_request *request, uint64_t ping_ms,
				   struct ary_error *err)
{
	const char *base = server->url.base;

	if (server->is_optional && ary_health_is_frozen(base))
		return ary_transfer_skip(transfer, server, request, err);
	enum ary_status status =
		ping_ms == 0 || !needs_ping(base) || ping(transfer, server, request, ping_ms, err)
			? ary_transfer_attempt(transfer, server, request, ping_ms, err)
			: err->status;

	note_health(transfer);
	return status;
}

/* Tries each address once, until one works or REQUEST must not go on. */
static enum ary_status try_each(struct ary_transfer *transfer, struct ary_endpoint *server,
				const struct ary_transfer_request *request,
				struct failures *failures, struct ary_error *err)
{
	size_t left = request->is_pinned ? 1 : server->addresses.count;
	uint64_t ping_ms = left > 1 || server->is_optional ? ping_timeout_ms(server) : 0;
	bool *is_tried = ary_alloc(server->addresses.count * sizeof(*is_tried));
	enum ary_status status;

	do {
		if (!request->is_pinned)
			is_tried[ary_endpoint_select(server, is_tried)] = true;
		status = try_address(transfer, server, request, ping_ms, err);
		if (transfer->has_node_failed)
			note_failure(transfer, err, failures);
		if (lacks_history(transfer) && failures->forgotten.status == ARY_OK)
			failures->forgotten = *err;
		if (transfer->is_frozen && failures->silent.base == NULL)
			failures->silent = server->url;
	} while (may_go_on(transfer) && --left > 0);
	free(is_tried);
	return status;
}

static enum ary_status run_with_failover(struct ary_transfer *transfer, struct ary_endpoint *server,
					 const struct ary_transfer_request *request,
					 struct ary_error *err)
{
	struct failures failures = {.count = 0};
	struct ary_error failure = {.status = ARY_OK};
	enum ary_status status = try_each(transfer, server, request, &failures, &failure);

	/* All nodes may be slow, or the network. */
	if (transfer->has_node_failed && may_repeat(transfer) && !failures.has_reply &&
	    failures.forgotten.status == ARY_OK && failures.silent.base != NULL &&
	    !server->is_optional && server->timeout_ms > PING_MS_MAX) {
		server->url = failures.silent;
		status = try_address(transfer, server, request, server->timeout_ms, &failure);
	}
	if (may_go_on(transfer) &&
	    (failures.has_reply || failures.forgotten.status != ARY_OK || transfer->status == 0))
		status = sum_up(&failures, &failure);
	else if (status != ARY_OK && transfer->was_stopped && failures.count > 0)
		ary_error_wrap(&failure, status, "%s; then", failures.best.text);
	if (status != ARY_OK && err != NULL)
		*err = failure;
	return status;
}

/* ---- Overload ---- */

static bool was_shed(const struct ary_transfer *transfer)
{
	return !ary_transfer_is_write(transfer) && may_repeat(transfer) &&
	       ary_reply_is(&transfer->reply, ARY_PROBLEM_OVERLOADED);
}

enum ary_status ary_transfer_run(struct ary_transfer *transfer, struct ary_endpoint *server,
				 const struct ary_transfer_request *request, struct ary_error *err)
{
	uint64_t end_ms = ary_command_now_ms() + server->timeout_ms;
	enum ary_status status = run_with_failover(transfer, server, request, err);

	while (was_shed(transfer) && ary_command_now_ms() + RETRY_MS < end_ms) {
		ary_thread_sleep(RETRY_MS);
		status = run_with_failover(transfer, server, request, err);
	}
	return status;
}
