/* SPDX-License-Identifier: MIT */
/* An exchange is the state machine of one connection. It carries each request from libmicrohttpd to
 * the api layer, and the reply back. The api layer's view of a request is a call (struct ary_call).
 *
 * The states of a request:
 *   IDLE -> BODY -> PARKED -> REPLY -> IDLE  waits in PARKED, unless its reply is ready at once
 *   BODY -> STORING -> BODY                  for each chunk of a long body, while it is stored
 *   IDLE or BODY -> DRAIN -> REPLY           refused; the rest of the body is discarded first
 *   BODY -> DRAIN -> REPLY                   the reply is batched (ary_finalize_defer)
 *   IDLE -> REPLY                            refused without reading the body; the connection ends
 *   IDLE, BODY or DRAIN -> REPLIED           refused; the reply is sent before the end of a long
 *                                            body, and the connection ends
 *   BODY -> REPLIED                          another thread sends the reply (http/hijack.h)
 *
 * An exchange handles one request at a time, and lives as long as its connection. If the connection
 * ends while a request waits, the exchange lives until the reply is ready.
 * Threads: the loop's; only the wake-up of a waiting call may come on any thread. */
#ifndef ARY_HTTP_EXCHANGE_H
#define ARY_HTTP_EXCHANGE_H

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/admin/access_log.h"
#include "api/admin/request_stats.h"
#include "api/api.h"
#include "api/rate/shed.h"
#include "http/body.h"
#include "http/deadline.h"
#include "http/reply.h"
#include "http/request.h"
#include "http/slots.h"
#include "http/suspend.h"
#include "http/watch/watchers.h"

/* Properties of the libmicrohttpd version at run time, which can be newer than at build time.
 *
 * The http layer relies on three undocumented behaviours, but only with tested versions:
 * - A callback may return without a response, and is then called again (http/suspend.h).
 * - A connection needs no more memory than its heads take (http/header_space.h).
 * - The socket of a suspended connection is in no epoll set (http/hijack.h).
 * With any other version, every waiting request is suspended, connections have twice the memory,
 * and no socket is taken away from libmicrohttpd. */
struct ary_library {
	/* this libmicrohttpd version is known to have the undocumented behaviours listed above */
	bool is_tested;
	/* This version's strict mode refuses ambiguous requests (request smuggling) by itself.
	 * Other versions need ary_request_check_layout. */
	bool is_strict;
};

/* The state that all connections of one event loop share. An "exchange" is the state machine of one
 * connection. */
struct ary_exchanges {
	struct ary_api *api;
	struct ary_wait_group *flight;
	struct ary_loop_slots slots;
	struct ary_reply_cache *replies;
	struct ary_library library;
	struct ary_watchers *watchers; /* borrowed; NULL: watches are not served */
	/* a socket at EOF; libmicrohttpd is left with a duplicate of it in place of a hijacked
	 * socket */
	int dead_fd;
	struct ary_request_pool pool; /* free request objects, for reuse */
	/* Bytes that each connection has for a request's head and its reply's head together. */
	size_t room_bytes;
	struct ary_deadlines deadlines;
	uint64_t now_ns;	       /* when this iteration of the event loop began */
	uint64_t now_ms;	       /* `now_ns` in milliseconds */
	_Atomic uint64_t requested_ms; /* when the last request began; any thread may read it */
	bool is_for_probes;	       /* this loop answers only health probes */
	bool is_closing;	       /* the loop ends: requests that have not begun are dropped */
	bool has_changed;	       /* connections may have opened or closed in this iteration */
	/* A small value was read in this iteration of the event loop, so the replies to further
	 * reads are batched (ary_finalize_defer). */
	bool has_read_value;
	struct ary_shed_queue queue;
	struct ary_waiters waiters;
	struct ary_inbound_bodies inbound;
	struct ary_request_stats *request_stats; /* borrowed from `api` */
	struct ary_access_log *access_log;	 /* NULL: access logging is off */
};

/* Frees or resets the exchange (the state of a connection) that WAITER belongs to. It is called if
 * a reply becomes ready after its request has already ended. This is the on_orphan callback of
 * struct ary_waiters (http/suspend.h). */
void ary_exchange_on_orphan(struct ary_waiter *waiter);

/* libmicrohttpd's callbacks; CONTEXT is the struct ary_exchanges. */
void ary_exchange_on_connection(void *context, struct MHD_Connection *connection, void **socket,
				enum MHD_ConnectionNotificationCode code);
void *ary_exchange_on_target(void *context, const char *target, struct MHD_Connection *connection);
enum MHD_Result ary_exchange_on_request(void *context, struct MHD_Connection *connection,
					const char *url, const char *method, const char *version,
					const char *data, size_t *data_size, void **request);
void ary_exchange_on_completed(void *context, struct MHD_Connection *connection, void **request,
			       enum MHD_RequestTerminationCode code);

#endif
