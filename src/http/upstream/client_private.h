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

enum ary_errand_turn {
	ARY_TURN_API,
	ARY_TURN_COURIER,
	ARY_TURN_NOBODY, /* api has destroyed it, and the thread must free it */
};

/* A socket of libcurl, or that of a client. */
struct ary_courier_socket {
	int fd; /* -1: libcurl does not use it any more */
	struct ary_courier_socket *next_gone;
	struct ary_errand *errand; /* whose client it is; NULL: it is libcurl's */
};

struct ary_errand {
	struct ary_outgoing outgoing; /* must be first */
	struct ary_courier_loop *loop;
	struct ary_errand *next_given; /* guarded by `lock`, as the next one */
	bool is_destroyed;
	bool is_known; /* api's: the thread has it, or had it */
	enum ary_errand_turn turn;
	LIST_ENTRY(ary_errand) link; /* in `errands` of the loop, while `is_listed` */
	struct ary_errand *next_touched;
	bool is_listed;
	bool is_touched;
	struct ary_courier_socket client; /* watched while it names this errand */
	CURL *curl;			  /* NULL: it has ended */
	struct curl_slist *lines;	  /* an array; its texts are in `fields` */
	struct ary_bytes piece;		  /* what libcurl has not taken yet */
	bool is_last;
	unsigned times_sent;
	uint64_t moved_ms; /* when the other store took or sent something */
	bool is_paused;	   /* libcurl waits for the next turn */
	bool is_short;	   /* the reply is collected */
	bool has_begun;	   /* api knows that the reply has begun */
	bool has_ended;
	bool has_succeeded;
	struct ary_error error; /* if it has ended */
	char reason[CURL_ERROR_SIZE];
};

enum { ARY_COURIER_SPARE_MAX = 64 };

struct ary_courier_loop {
	struct ary_courier calls; /* must be first */
	const char *tls_ca;
	struct ary_sockets sockets;
	struct ary_thread thread;

	struct ary_mutex lock; /* guards what follows */
	bool has_thread;
	bool is_waiting; /* the thread waits, and nobody has woken it yet */
	bool wants_end;
	bool wants_cut;
	bool wants_stop;
	struct ary_errand *given;

	CURLM *multi;
	/* Handles for later requests, because they are expensive to make. */
	CURL *spare[ARY_COURIER_SPARE_MAX];
	size_t spare_count;
	LIST_HEAD(ary_errand_list, ary_errand) errands;
	struct ary_courier_socket *gone; /* events of this turn may still name these */
	struct ary_errand *touched; /* something has happened to these in this turn of the loop */
	uint64_t now_ms;
	uint64_t library_ms; /* when libcurl wants to be called */
	uint64_t review_ms;
};

/* Notes that something has happened to ERRAND. */
void ary_errand_touch(struct ary_errand *errand);

/* Gives ERRAND to libcurl. False: out of memory. */
ARY_MUST_CHECK bool ary_errand_launch(struct ary_errand *errand);

/* Takes ERRAND back from libcurl, and out of the list. If it was not over, libcurl closes the
 * connection. */
void ary_errand_let_go(struct ary_errand *errand);

/* Ends ERRAND. REASON: why it has failed with STATUS. */
void ary_errand_end(struct ary_errand *errand, enum ary_status status, const char *reason);

/* Prepares libcurl for LOOP. */
void ary_courier_open_library(struct ary_courier_loop *loop);

/* Lets libcurl handle EVENT. */
void ary_courier_take_event(struct ary_courier_loop *loop, const struct ary_socket_event *event);

/* Lets libcurl do what is due, and ends the errands that it has finished. */
void ary_courier_run_library(struct ary_courier_loop *loop);

/* Frees what libcurl has. */
void ary_courier_close_library(struct ary_courier_loop *loop);

#endif
