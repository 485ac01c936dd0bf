/* SPDX-License-Identifier: MIT */
/* Takes the socket of a connection away from the HTTP library, and gives it to the watchers.
 *
 * For a connection that waits for hours, the library needs 20 KiB, and all its other work gets
 * slower with each suspended connection. So the socket changes hands: the connection is suspended,
 * its descriptor gets another socket that is at its end, and the connection is resumed. The library
 * sees the end and frees everything. It must be suspended first, because then the library waits for
 * no events of the socket.
 *
 * The manual of the library does not promise that. With a version that was not tested, the
 * connection stays suspended until the watchers have finished with the socket.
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
	int fd;			   /* of the connection */
	struct ary_waiter *waiter; /* must be free, and live until its turn comes */
	bool is_chunked;
};

/* Hands over the connection in ARGS, with the response to CALL. The library's callback for the
 * request is called once more afterwards, and must end the connection. False: there is no memory or
 * no descriptor for it, and nothing has changed. */
ARY_MUST_CHECK bool ary_hijack(const struct ary_hijack *args, const struct ary_call *call);

#endif
