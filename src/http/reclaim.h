/* SPDX-License-Identifier: MIT */
/* Takes memory back from the connections of one event loop. net/meter.h does that for the sockets
 * of all threads.
 *
 *   when                                  closes
 *   the level is SHORT                    connections that have been idle for 5 s
 *   a client was refused for memory       uploads that have sent nothing for 10 s
 *   the clients have an excess over 2 MiB  idle connections, then requests that have been arriving
 *                                         for 1 s; the oldest first
 *
 * --connections-max turns all that off.
 *
 * Threads: the loop's. */
#ifndef ARY_HTTP_RECLAIM_H
#define ARY_HTTP_RECLAIM_H

#include "http/exchange.h"

struct ary_reclaim {
	unsigned loops;		/* how many share the excess */
	uint64_t refused_count; /* ary_shortage_refused_clients at the last run */
};

void ary_reclaim_init(struct ary_reclaim *reclaim, unsigned loops);

/* Also checks the sockets, if that is due. */
void ary_reclaim_run(struct ary_reclaim *reclaim, struct ary_exchanges *exchanges);

#endif
