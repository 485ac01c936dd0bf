/* SPDX-License-Identifier: MIT */
/* Connection hijacking: takes a socket away from libmicrohttpd, and gives it to the watchers
 * thread.
 *
 * For a connection that waits for hours, libmicrohttpd needs 20 KiB, and all its other work gets
 * slower with each suspended connection. So the connection is suspended, its descriptor is replaced
 * by a socket at EOF, and the connection is resumed. libmicrohttpd sees the EOF and frees
 * everything. The suspension comes first, because it removes the socket from libmicrohttpd's epoll
 * set.
 *
 * The manual of libmicrohttpd does not promise that removal. With a version that was not tested,
 * the connection stays suspended until the watchers thread has finished with the socket.
 * Threads: the loop's. */
#ifndef ARY_HTTP_HIJACK_H
#define ARY_HTTP_HIJACK_H

#include <microhttpd.h>
#include <stdbool.h>

#include "api/message/call.h"
#include "http/exchange.h"
#include "http/suspend.h"

struct ary_hijack {
	struct ary_exchanges *shared;
	struct MHD_Connection *connection;
	int fd; /* of the connection */
	/* must not be in use, and must stay valid until the connection is resumed */
	struct ary_waiter *waiter;
	bool is_chunked;
};

/* Hijacks the connection in ARGS, and subscribes it to the changes that CALL asks for. CALL's
 * response gives the head of the reply. Takes CALL's `usage`. Afterwards libmicrohttpd calls the
 * request's callback once more, which must end the connection. False: out of memory or descriptors.
 * CALL has then given back its watcher slot, and has a 503 as its response. */
ARY_MUST_CHECK bool ary_hijack(const struct ary_hijack *args, struct ary_call *call);

#endif
