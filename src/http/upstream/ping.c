/* SPDX-License-Identifier: MIT */
/* Tells a busy shard from a frozen one. A cluster on slow links may need a minute to commit a large
 * write and the writes behind it, and sends nothing meanwhile. So a silent write goes on while its
 * address answers GET /livez, and its client waits. So does a read, which a lagging follower holds
 * for up to a minute, unless another address is left. All requests to one address share a ping. */
#include "api/proxy/failover.h"
#include "api/proxy/proxy_headers.h"
#include "http/upstream/client_private.h"

/* A ping begins this long before a timeout, or up to a second later. */
enum { LEAD_MS = ARY_FAILOVER_PING_MS + 500 };

static bool may_wait(const struct ary_upstream_transfer *transfer)
{
	const struct ary_upstream_request *request = &transfer->request;
	uint64_t waited_ms = transfer->loop->now_ms - transfer->active_ms;

	return transfer->turn == ARY_TURN_UPSTREAM &&
	       (!ary_upstream_is_read(request) || request->is_last_attempt) &&
	       transfer->times_sent > 0 && !transfer->has_begun &&
	       waited_ms < ARY_FAILOVER_BUSY_MS &&
	       (request->call == NULL || !ary_call_is_abandoned(request->call, waited_ms));
}

static bool have_same_url(const struct ary_upstream_transfer *a,
			  const struct ary_upstream_transfer *b)
{
	return ary_bytes_equal(ary_buf_view(&a->request.url), ary_buf_view(&b->request.url));
}

static void end_ping(void *context)
{
	struct ary_upstream_transfer *ping = context;
	struct ary_upstream_loop *loop = ping->loop;

	for (struct ary_upstream_transfer *transfer = LIST_FIRST(&loop->transfers);
	     transfer != NULL && ping->request.status == 200; transfer = LIST_NEXT(transfer, link))
		if (may_wait(transfer) && have_same_url(transfer, ping))
			transfer->alive_ms = loop->now_ms;
	LIST_REMOVE(ping, ping_link);
	ary_upstream_transfer_detach(ping);
	ary_spares_put(&loop->spare_transfers, &ping->request);
}

static bool needs_ping(const struct ary_upstream_transfer *transfer)
{
	if (!may_wait(transfer) || transfer->request.timeout_ms <= LEAD_MS ||
	    ary_upstream_transfer_silent_ms(transfer) + LEAD_MS < transfer->request.timeout_ms)
		return false;
	for (const struct ary_upstream_transfer *ping = LIST_FIRST(&transfer->loop->pings);
	     ping != NULL; ping = LIST_NEXT(ping, ping_link))
		if (have_same_url(transfer, ping))
			return false;
	return true;
}

static bool compose(struct ary_upstream_request *ping, const struct ary_buf *url)
{
	struct ary_bytes path = ary_proxy_headers_path(ary_bytes_of((const char *)url->data));

	ping->method = ARY_GET;
	ping->timeout_ms = ARY_FAILOVER_TIMEOUT_MS;
	ping->is_last = true;
	ping->wake = end_ping;
	ping->wake_context = ping;
	return ary_buf_append(&ping->url, ary_buf_view(url)) &&
	       ary_buf_append(&ping->target, ary_bytes_of(path.size > 0 ? "/" : "")) &&
	       ary_buf_append(&ping->target, path) &&
	       ary_buf_printf(&ping->target, "/livez%c", '\0') &&
	       ary_buf_printf(&ping->fields, "Expect:%c", '\0');
}

struct ary_upstream_transfer *ary_upstream_make_ping(const struct ary_upstream_transfer *transfer)
{
	struct ary_upstream_loop *loop = transfer->loop;
	struct ary_upstream_transfer *ping =
		needs_ping(transfer) ? (void *)loop->ops.create(&loop->ops) : NULL;

	if (ping == NULL)
		return NULL;
	if (!compose(&ping->request, &transfer->request.url)) {
		loop->ops.destroy(&ping->request);
		return NULL;
	}
	LIST_INSERT_HEAD(&loop->pings, ping, ping_link);
	return ping;
}
