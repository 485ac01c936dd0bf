/* SPDX-License-Identifier: MIT */
/* Measures the kernel's buffers of each socket, and takes memory back from the clients that make no
 * progress. The bytes count as the clients' (base/memory/clients.h), with cgroup v1 and v2 alike.
 *
 * A socket is measured after some of its sends, and all sockets in a periodic *check*. The sends
 * between two measurements take at most a quarter of the room, of all sockets together.
 *
 * A socket is *stalled* if it holds bytes, and none has moved in either direction. A check frees
 * memory in this order, from the youngest sockets first:
 *
 *   when                                    what
 *   a client was refused for memory         resets all that have stalled for 10 s
 *   the level is SHORT                      resets those that have stalled for 1 s, down to 1 MiB
 *   buffers cause an excess of over 2 MiB   resets those that hold much, stalled or not
 *   waiters and watchers alone use the cap  ends their waits, as a half-close does
 *
 * --connections-max turns the resets off, and keeps the waiters. --watchers-max keeps the watchers.
 *
 * A closed socket would hold its unsent bytes unseen, for as long as its client reads slowly. So it
 * *lingers* here, with a descriptor of its own, until the client has them.
 *
 * Threads: a meter belongs to the thread that owns its socket, unless a function says otherwise.
 * The list of all meters is global, as the caps are.
 * Limits: only a check sees the unread bytes of an upload. Without spare descriptors, a closed
 * socket is not counted. Nor is one that was given at most 4 KiB. */
#ifndef ARY_NET_METER_H
#define ARY_NET_METER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

enum { ARY_METER_STALLED_MS = 1000, ARY_METER_ABANDONED_MS = 10 * 1000 };

/* The meter of one socket, embedded in its owner. All zero: closed. The fields are private. */
struct ary_meter {
	TAILQ_ENTRY(ary_meter) link;
	int fd;
	bool is_open;
	bool is_client;
	bool is_shed;		/* a check has ended its wait */
	atomic_bool is_bounded; /* its buffers cannot grow to megabytes */
	uint64_t sent_bytes;
	uint64_t measured_bytes; /* `sent_bytes` at the last measurement after a send */
	_Atomic uint32_t queued_bytes;
	_Atomic uint32_t waiter_bytes; /* see ary_meter_set_waiting */
};

/* Lets COUNT closed sockets linger at once. 0, the default, also closes those that do now. */
void ary_meter_allow_lingering(unsigned count);

/* Borrows METER and FD until ary_meter_close. Only a socket that IS_CLIENT is ever reset, or
 * lingers; and only if it is TCP. */
void ary_meter_open(struct ary_meter *meter, int fd, bool is_client);

/* Call before the socket is closed, and take it out of any poller. Does nothing if METER is
 * closed. */
void ary_meter_close(struct ary_meter *meter);

/* Marks the client as a waiter or watcher, whose end would free BYTES. 0: no check may end it. */
void ary_meter_set_waiting(struct ary_meter *meter, uint64_t bytes);

/* Call before a response of BYTES is sent, which may be UINT64_MAX. */
void ary_meter_expect(struct ary_meter *meter, uint64_t bytes);

/* Call after the socket has taken BYTES of a stream. */
void ary_meter_note_sent(struct ary_meter *meter, uint64_t bytes);

/* Measures the socket now. Threads: any, while the owner cannot close METER. */
void ary_meter_read(struct ary_meter *meter);

/* Checks all sockets, if that is due. Call it several times a second. Threads: any. */
void ary_meter_check(void);

/* Whether one more waiter or watcher of BYTES fits. Threads: any. */
bool ary_meter_admits_waiter(uint64_t bytes);

/* As ary_meter_check, but sooner. Call it before a client is refused or delayed for memory, because
 * the buffers may have emptied since they were measured. */
void ary_meter_check_soon(void);

#endif
