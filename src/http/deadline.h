/* SPDX-License-Identifier: MIT */
/* Connection timeouts: a defence against slow clients (Slowloris).
 *
 * Without timeouts, a client that sends or reads one byte at a time could hold a connection for
 * ever. All deadlines of one kind have the same timeout, so a FIFO queue for each kind is sorted by
 * time. Setting, clearing and expiring a deadline cost O(1).
 * Threads: the loop's only. */
#ifndef ARY_HTTP_DEADLINE_H
#define ARY_HTTP_DEADLINE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "http/server.h"

enum ary_deadline_kind {
	ARY_DEADLINE_HEADER,
	ARY_DEADLINE_BODY,
	ARY_DEADLINE_REPLY,
	ARY_DEADLINE_IDLE,
	ARY_DEADLINE_KINDS, /* the number of kinds; also the `kind` of a deadline that is not set */
};

/* The deadline of one connection, embedded in the connection's own struct. A new one is unset: all
 * fields are zero except `kind` and `fd`. */
struct ary_deadline {
	TAILQ_ENTRY(ary_deadline) link;
	enum ary_deadline_kind kind; /* ARY_DEADLINE_KINDS means that no deadline is set */
	uint64_t at_ms;
	uint64_t progress_ms; /* when the owner last got bytes of a body */
	int fd;		      /* the socket to shut down when the deadline expires */
	bool was_at_eof;      /* the last check found that the client had closed */
	bool keeps_output;    /* shut down only reading, so that an error reply can be sent */
};

struct ary_deadline_queue {
	TAILQ_HEAD(ary_deadline_list, ary_deadline) list;
	uint64_t length_ms;
};

struct ary_deadlines {
	struct ary_deadline_queue queues[ARY_DEADLINE_KINDS];
	uint64_t checked_ms; /* when the sockets were last checked for EOF */
	unsigned opened;     /* the connections that have begun since then; the loop counts them */
	unsigned opened_max; /* more of them make a check due */
};

/* Initializes DEADLINES: none is set, and the timeouts come from OPTIONS. */
void ary_deadlines_init(struct ary_deadlines *deadlines, const struct ary_server_options *options);

/* Initializes DEADLINE for socket FD; it is unset. */
void ary_deadline_init(struct ary_deadline *deadline, int fd);

/* Sets DEADLINE (borrowed until it is cleared) to NOW_MS plus the timeout of KIND. Replaces its
 * earlier setting. */
void ary_deadline_set(struct ary_deadlines *deadlines, struct ary_deadline *deadline,
		      enum ary_deadline_kind kind, uint64_t now_ms);

void ary_deadline_clear(struct ary_deadlines *deadlines, struct ary_deadline *deadline);

/* Milliseconds from NOW_MS to the next deadline or to the next check for closed clients
 * (ary_deadlines_drop_gone), whichever comes first. 0: it is due now. -1: there is none. */
int64_t ary_deadlines_wait_ms(const struct ary_deadlines *deadlines, uint64_t now_ms);

/* Shuts down the sockets whose deadline has expired at NOW_MS, and clears these deadlines. */
void ary_deadlines_expire(struct ary_deadlines *deadlines, uint64_t now_ms);

/* Which deadlines ary_deadlines_hasten lets expire. */
struct ary_deadline_choice {
	enum ary_deadline_kind kind;
	uint64_t age_ms;     /* at least so long ago it was set */
	uint64_t stalled_ms; /* at least so long ago it was set, or the client made progress */
	uint64_t count_max;
};

/* To free memory, lets the oldest deadlines of CHOICE expire at NOW_MS. Returns their number.
 * A stream of lines is spared until it has been silent for 20 seconds. */
uint64_t ary_deadlines_hasten(struct ary_deadlines *deadlines, struct ary_deadline_choice choice,
			      uint64_t now_ms);

/* Aborts all unfinished request bodies. Shuts down only the reading side of their sockets, so that
 * the clients can still get an error reply. False: there are no such bodies. */
bool ary_deadlines_abort_bodies(struct ary_deadlines *deadlines);

/* Shuts down the sockets that wait for bytes (of a head, a body or the next request) but are at
 * EOF, and clears their deadlines. A socket with unread bytes is not at EOF.
 *
 * This is needed because libmicrohttpd can miss an EOF that arrives together with the client's last
 * bytes. This function checks once a second, and acts if two checks in a row find EOF: by then
 * libmicrohttpd has finished its pending work. It checks sooner after many new connections, so that
 * those at EOF take only about a quarter of `connections_max`.
 *
 * A client that has only half-closed and waits for a reply is left alone here. libmicrohttpd may
 * still close the connection if it was suspended meanwhile. */
void ary_deadlines_drop_gone(struct ary_deadlines *deadlines, uint64_t now_ms);

#endif
