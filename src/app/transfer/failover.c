/* SPDX-License-Identifier: MIT */
/* Client-side failover: sends a request to the addresses of an endpoint, as transfer.h describes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/transfer/health.h"
#include "app/transfer/transfer_private.h"
#include "base/alloc.h"
#include "base/number.h"

/* How long connecting may take if another address is left to try. A host that is switched off
 * refuses no connection, so it would take the whole timeout. */
enum { CONNECT_MS_MAX = 3000 };

/* How one request has failed at the addresses of an endpoint. */
struct failures {
	size_t count;
	struct ary_error best; /* of the first address that has replied, or else of the first */
	const char *best_base; /* the address of `best` */
	bool has_reply;	       /* `best` is from a reply */
	char others[ARY_ERROR_TEXT_BYTES]; /* the other addresses, each after a space */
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

static void note_health(const struct ary_transfer *transfer)
{
	const struct ary_endpoint *server = transfer->server;
	/* A timeout that a command has made very short says little about the node. */
	bool has_waited = server->timeout_ms >=
			  ary_min_u64(server->config->timeout_ms, CONNECT_MS_MAX);

	if (transfer->has_node_failed)
		ary_health_note(server->url.base, has_waited && ary_transfer_has_timed_out(transfer)
							  ? ARY_HEALTH_FROZEN
							  : ARY_HEALTH_FAILED);
	else if (transfer->status != 0)
		ary_health_note(server->url.base, ARY_HEALTH_GOOD);
}

/* Sends REQUEST to the current address of SERVER. HAS_NEXT: another address is left to try. */
static enum ary_status try_address(struct ary_transfer *transfer, const struct ary_endpoint *server,
				   const struct ary_transfer_request *request, bool has_next,
				   struct ary_error *err)
{
	uint64_t connect_ms = has_next ? ary_min_u64(server->timeout_ms, CONNECT_MS_MAX) : 0;

	if (server->is_optional && ary_health_is_frozen(server->url.base))
		return ary_transfer_skip(transfer, server, request, err);
	enum ary_status status = ary_transfer_attempt(transfer, server, request, connect_ms, err);

	note_health(transfer);
	return status;
}

enum ary_status ary_transfer_run(struct ary_transfer *transfer, struct ary_endpoint *server,
				 const struct ary_transfer_request *request, struct ary_error *err)
{
	size_t left = request->is_pinned ? 1 : server->addresses.count;
	bool *is_tried = ary_alloc(server->addresses.count * sizeof(*is_tried));
	struct failures failures = {.count = 0};
	struct ary_error failure = {.status = ARY_OK};
	enum ary_status status;

	do {
		if (!request->is_pinned)
			is_tried[ary_endpoint_select(server, is_tried)] = true;
		status = try_address(transfer, server, request, --left > 0, &failure);
		if (transfer->has_node_failed)
			note_failure(transfer, &failure, &failures);
	} while (transfer->has_node_failed && may_repeat(transfer) && left > 0);
	free(is_tried);
	if (transfer->has_node_failed && may_repeat(transfer))
		status = sum_up(&failures, &failure);
	else if (status != ARY_OK && transfer->was_stopped && failures.count > 0)
		ary_error_wrap(&failure, status, "%s; then", failures.best.text);
	if (status != ARY_OK && err != NULL)
		*err = failure;
	return status;
}
