/* SPDX-License-Identifier: MIT */
/* The TLS terminator's threads, called workers, and the state that they share. */
#ifndef ARY_NET_TLS_TERMINATOR_PRIVATE_H
#define ARY_NET_TLS_TERMINATOR_PRIVATE_H

#include "env/thread.h"
#include "net/tls/terminator.h"
#include "net/tls/tls_private.h"

/* How long to wait if the server or the system has no room for a connection. */
enum { ARY_TLS_PAUSE_MS = 10 };

/* A worker's connections that are in one state, oldest first. All have the same timeout, so the
 * first one expires first. */
struct ary_tls_list {
	TAILQ_HEAD(ary_tls_connection_list, ary_tls_connection) connections;
	atomic_uint count;
	uint64_t timeout_ms; /* how long a connection may stay in this list; 0: no limit */
};

/* The steps of a graceful shutdown, in their order. */
enum ary_tls_phase { ARY_TLS_ACCEPTING, ARY_TLS_NOT_ACCEPTING, ARY_TLS_QUIESCED };

/* Other workers only read the atomic fields, and wake `poller`. */
struct ary_tls_worker {
	struct ary_tls_terminator *tls;
	struct ary_thread thread;
	struct ary_poller poller; /* `handshake_poller`, and all sockets that are not in it */
	struct ary_poller handshake_poller; /* the listening socket, and clients in a handshake */
	struct ary_tls_list lists[ARY_TLS_STATES];
	_Atomic uint64_t oldest_handshake; /* its `serial`; UINT64_MAX: there is none */
	uint64_t relayed_bytes;		   /* since the last handshake step */
	uint64_t now_ms;
	uint64_t listens_from_ms;
	bool is_listening;
	enum ary_tls_phase phase;
};

struct ary_tls_terminator {
	struct ary_tls_terminator_options options;
	struct ary_tls_worker *_Atomic acceptor; /* the worker that accepts the next client */
	uint64_t accepted_count;		 /* belongs to `acceptor` */
	_Atomic enum ary_tls_phase phase;	 /* the workers follow it */
	_Atomic uint64_t stop_ms; /* when to drop the remaining connections; UINT64_MAX: never */

	struct ary_mutex mutex; /* guards the next three fields, and calls of `options.take` */
	struct ary_cond followed;
	unsigned followed_count;		 /* workers that have entered `phase` */
	struct ary_tls_credentials *credentials; /* for new handshakes */

	unsigned worker_count;
	struct ary_tls_worker workers[];
};

static inline struct ary_tls_connection *ary_tls_list_first(const struct ary_tls_list *list)
{
	return TAILQ_FIRST(&list->connections);
}

/* ---- worker.c ---- */

/* Initializes WORKER, which is all zero. Fails with BUSY or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_tls_worker_init(struct ary_tls_worker *worker,
						   struct ary_tls_terminator *tls,
						   struct ary_error *err);

/* Also closes the connections of WORKER. The threads of all workers must have ended. */
void ary_tls_worker_release(struct ary_tls_worker *worker);

/* The thread of the worker CONTEXT. */
void ary_tls_worker_run(void *context);

/* ---- admission.c ---- */

/* Polls the listening socket if WORKER may accept a client now, and otherwise stops polling it. The
 * socket's events have WORKER as their context. */
void ary_tls_worker_update_listening(struct ary_tls_worker *worker);

/* Accepts a client, if the limits allow one. Returns owned, or NULL. *EVICTS_OUT: the client
 * replaces the oldest handshake of WORKER. After adding the client, call ary_tls_worker_rotate. */
ARY_MUST_CHECK struct ary_tls_connection *ary_tls_worker_accept(struct ary_tls_worker *worker,
								bool *evicts_out);

/* Chooses the acceptor that follows WORKER. */
void ary_tls_worker_rotate(struct ary_tls_worker *worker);

#endif
