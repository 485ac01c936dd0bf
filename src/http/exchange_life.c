/* SPDX-License-Identifier: MIT */
/* Creates the exchange of a connection, resets it after each request, and frees it. */
#include <stdlib.h>

#include "base/alloc.h"
#include "http/exchange_private.h"
#include "http/finalize.h"

static struct exchange *create(struct ary_exchanges *shared, struct MHD_Connection *connection)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
	struct exchange *exchange = info != NULL ? ary_try_alloc_zeroed(sizeof(*exchange)) : NULL;

	if (exchange == NULL)
		return NULL;
	exchange->shared = shared;
	exchange->connection = connection;
	ary_deadline_init(&exchange->deadline, info->connect_fd);
	shared->deadlines.opened++;
	set_deadline(exchange, ARY_DEADLINE_HEADER);
	exchange->slot.fd = info->connect_fd;
	ary_slot_open(&shared->slots, &exchange->slot, shared->now_ms);
	return exchange;
}

static void reset(struct exchange *exchange)
{
	if (exchange->request != NULL && exchange->request->has_call) {
		ary_finalize_end(exchange->shared, exchange->request);
		ary_body_end(&exchange->request->body);
		ary_api_release_call(&exchange->request->call);
	}
	if (exchange->is_in_flight) {
		exchange->is_in_flight = false;
		ary_wait_group_leave(exchange->shared->flight);
	}
	ary_request_pool_put(&exchange->shared->pool, exchange->request);
	exchange->request = NULL;
	exchange->state = STATE_IDLE;
}

static void destroy(struct exchange *exchange)
{
	reset(exchange);
	ary_slot_release(&exchange->shared->slots, &exchange->slot);
	free(exchange);
}

/* Call when the connection has ended. Frees EXCHANGE (NULL is fine), unless its reply is still
 * pending. Such an exchange is an orphan (http/slots.h). */
static void disconnect(struct exchange *exchange)
{
	if (exchange == NULL)
		return;
	ary_deadline_clear(&exchange->shared->deadlines, &exchange->deadline);
	exchange->is_gone = ary_waiters_abandon(&exchange->shared->waiters, &exchange->waiter);
	if (exchange->is_gone)
		ary_slot_orphan(exchange->shared->slots.all, &exchange->slot);
	else
		destroy(exchange);
}

void ary_exchange_on_orphan(struct ary_waiter *waiter)
{
	struct exchange *exchange =
		(struct exchange *)(void *)((char *)waiter - offsetof(struct exchange, waiter));

	if (exchange->is_gone)
		destroy(exchange);
	else
		reset(exchange);
}

void ary_exchange_on_connection(void *context, struct MHD_Connection *connection, void **socket,
				enum MHD_ConnectionNotificationCode code)
{
	if (code == MHD_CONNECTION_NOTIFY_STARTED) {
		*socket = create(context, connection);
		return;
	}
	disconnect(*socket);
	*socket = NULL;
	((struct ary_exchanges *)context)->has_changed = true;
}

void ary_exchange_on_completed(void *context, struct MHD_Connection *connection, void **request,
			       enum MHD_RequestTerminationCode code)
{
	struct exchange *exchange = *request;

	(void)context;
	(void)connection;
	(void)code;
	*request = NULL;
	if (exchange == NULL)
		return;
	ary_waiters_note_work(&exchange->shared->waiters);
	if (ary_waiters_abandon(&exchange->shared->waiters, &exchange->waiter)) {
		exchange->request->call.client_fd = -1;
		return;
	}
	bool is_refused = exchange->state == STATE_DRAIN && !exchange->is_in_flight;
	if ((exchange->state == STATE_BODY || is_refused) &&
	    (exchange->deadline.keeps_output || exchange->shared->is_closing))
		exchange->request->abort_status =
			ary_body_abort(&exchange->request->body, exchange->deadline.fd, is_refused);
	exchange->deadline.keeps_output = false;
	exchange->slot.has_replied = true;
	reset(exchange);
	set_deadline(exchange, ARY_DEADLINE_IDLE);
	ary_slot_idle(&exchange->shared->slots, &exchange->slot, exchange->shared->now_ms);
}
