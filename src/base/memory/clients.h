/* SPDX-License-Identifier: MIT */
/* Accounts for the memory of all clients, and says how short it is. A connection, waiter or watcher
 * is charged what it is known to take in its present state. Socket buffers are measured
 * (net/meter.h). The *room* is what neither clients nor bodies use of their pool (budgets.h).
 *
 * Each level adds to those before it:
 *
 *   level    room             what yields
 *   ROOMY    half or more     nothing
 *   HALF     less than half   Socket buffers are bounded, and woken waiters are closed.
 *   SHORT    less than 2 MiB  New waiters and watchers are refused. Stalled sockets are reset, and
 *                             connections are closed after 5 idle seconds.
 *   CROWDED  less than 1 MiB  Each response closes its connection, so that clients take turns.
 *   FULL     none             New connections are refused, and sends to watchers pause.
 *
 * Growing keys or a lower limit may leave the clients with more than their cap. That *excess* is
 * taken back: from idle connections and slow requests (http/loop.c), and from large socket buffers,
 * waiters and watchers (net/meter.h).
 *
 * Threads: any. The figures are global, as the caps are. */
#ifndef ARY_BASE_MEMORY_CLIENTS_H
#define ARY_BASE_MEMORY_CLIENTS_H

#include <stdint.h>

enum { ARY_CLIENTS_CROWDED_BYTES = 1024 * 1024 };

enum ary_clients_level {
	ARY_CLIENTS_ROOMY,
	ARY_CLIENTS_HALF,
	ARY_CLIENTS_SHORT,
	ARY_CLIENTS_CROWDED,
	ARY_CLIENTS_FULL,
};

/* Changes the charge of one client from *CHARGE to BYTES. Never refuses. 0 releases the charge. */
void ary_clients_charge(uint32_t *charge, uint64_t bytes);

/* Changes the bytes in the buffers of one socket from BEFORE to BYTES. */
void ary_clients_change_queued(uint64_t before, uint64_t bytes);

/* Notes that all bodies hold BYTES. */
void ary_clients_note_bodies(uint64_t bytes);

/* What a socket takes in the kernel without its buffers, which is part of each client's charge.
 * It depends on the kernel, and is 0 until it is set. */
void ary_clients_set_socket_bytes(uint64_t bytes);
uint64_t ary_clients_socket_bytes(void);

/* Notes that COUNT sockets are open. */
void ary_clients_note_sockets(uint64_t count);

/* The sockets with their buffers, which the resident memory of the process does not show. */
uint64_t ary_clients_kernel_bytes(void);

/* All that clients hold, and the part of it in socket buffers. */
uint64_t ary_clients_bytes(void);
uint64_t ary_clients_queued_bytes(void);

uint64_t ary_clients_room(void);
enum ary_clients_level ary_clients_level(void);

/* By how much the clients exceed their cap, whatever the bodies hold. */
uint64_t ary_clients_excess(void);

#endif
