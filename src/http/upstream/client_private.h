/* SPDX-License-Identifier: MIT */
/* What the files courier*.c share. Door of <curl/curl.h>.
 *
 * An errand is a request that the courier carries. Only the courier's thread uses its private
 * fields, and those of the loop, unless they say otherwise. */
#ifndef ARY_HTTP_UPSTREAM_CLIENT_PRIVATE_H
#define ARY_HTTP_UPSTREAM_CLIENT_PRIVATE_H

#include <curl/curl.h>
#include <sys/queue.h>

#include "env/thread.h"
#include "http/upstream/client.h"
#include "net/poller.h"

enum ary_upstream_turn {
	ARY_TURN_API,
	ARY_TURN_UPSTREAM,
	ARY_TURN_NOBODY, /* api has destroyed it, and the thread must free it */
};

/* A socket of libcurl, or that of a client. */
struct ary_upstream_socket {
	int fd; /* -1: libcurl does not use it any more */
	struct ary_upstream_socket *next_gone;
	struct ary_upstream_transfer *transfer; /* whose client it is; NULL: it is libcurl's */
};

struct ary_upstream_transfer {
	struct ary_upstream_request request; /* must be first */
	struct ary_upstream_loop *loop;
	struct ary_upstream_transfer *next_queued; /* guarded by `lock`, as the next one */
	bool is_destroyed;
	bool is_submitted; /* api's: the thread has it, or had it */
	enum ary_upstream_turn turn;
	LIST_ENTRY(ary_upstream_transfer) link; /* in `transfers` of the loop, while `is_listed` */
	struct ary_upstream_transfer *next_touched;
	bool is_listed;
	bool is_touched;
	struct ary_upstream_socket client; /* watched while it names this errand */
	CURL *curl;			   /* NULL: it has ended */
	struct curl_slist *headers;	   /* an array; its texts are in `fields` */
	struct ary_bytes chunk;		   /* what libcurl has not taken yet */
	bool is_last;
	unsigned times_sent;
	uint64_t active_ms; /* when the other store took or sent something */
	bool is_paused;	    /* libcurl waits for the next turn */
	bool is_short;	    /* the reply is collected */
	bool has_begun;	    /* api knows that the reply has begun */
	bool has_ended;
	bool has_succeeded;
	struct ary_error error; /* if it has ended */
	char reason[CURL_ERROR_SIZE];
};

enum { ARY_UPSTREAM_SPARE_MAX = 64 };

struct ary_upstream_loop {
	struct ary_upstream ops; /* must be first */
	const char *tls_ca;
	struct ary_poller poller;
	struct ary_thread thread;

	struct ary_mutex lock; /* guards what follows */
	bool has_thread;
	bool is_waiting; /* the thread waits, and nobody has woken it yet */
	bool wants_drain;
	bool wants_abort;
	bool wants_stop;
	struct ary_upstream_transfer *queued;

	CURLM *multi;
	/* Handles for later requests, because they are expensive to make. */
	CURL *spare[ARY_UPSTREAM_SPARE_MAX];
	size_t spare_count;
	LIST_HEAD(ary_transfer_list, ary_upstream_transfer) transfers;
	struct ary_upstream_socket *gone; /* events of this turn may still name these */
	/* something has happened to these in this turn of the loop */
	struct ary_upstream_transfer *touched;
	uint64_t now_ms;
	uint64_t curl_ms; /* when libcurl wants to be called */
	uint64_t check_ms;
};

/* Notes that something has happened to TRANSFER. */
void ary_upstream_transfer_touch(struct ary_upstream_transfer *transfer);

/* Gives TRANSFER to libcurl. False: out of memory. */
ARY_MUST_CHECK bool ary_upstream_transfer_start(struct ary_upstream_transfer *transfer);

/* Takes TRANSFER back from libcurl, and out of the list. If it was not over, libcurl closes the
 * connection. */
void ary_upstream_transfer_detach(struct ary_upstream_transfer *transfer);

/* Ends TRANSFER. REASON: why it has failed with STATUS. */
void ary_upstream_transfer_end(struct ary_upstream_transfer *transfer, enum ary_status status,
			       const char *reason);

/* Prepares libcurl for LOOP. */
void ary_upstream_open_curl(struct ary_upstream_loop *loop);

/* Lets libcurl handle EVENT. */
void ary_upstream_handle_event(struct ary_upstream_loop *loop,
			       const struct ary_poller_event *event);

/* Lets libcurl do what is due, and ends the transfers that it has finished. */
void ary_upstream_run_curl(struct ary_upstream_loop *loop);

/* Frees what libcurl has. */
void ary_upstream_close_curl(struct ary_upstream_loop *loop);

#endif
