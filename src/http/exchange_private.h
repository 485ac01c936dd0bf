/* SPDX-License-Identifier: MIT */
/* The state of one exchange, for exchange.c and exchange_life.c. Threads: the loop's. */
#ifndef ARY_HTTP_EXCHANGE_PRIVATE_H
#define ARY_HTTP_EXCHANGE_PRIVATE_H

#include "http/exchange.h"

enum state {
	STATE_IDLE,    /* between requests; the request line may have arrived */
	STATE_ADMIT,   /* waits before the body until the api layer can check the head */
	STATE_BODY,    /* receives the body, then begins the call */
	STATE_STORING, /* waits in the middle of the body until a chunk is stored */
	STATE_DRAIN,   /* the response is set; discards the rest of the body, then replies */
	STATE_REPLIED, /* replied directly on the socket; lingering close follows */
	STATE_PARKED,  /* waits until another thread has its reply ready */
	STATE_REPLY,   /* MHD sends the response */
};

struct exchange {
	struct ary_exchanges *shared;
	struct MHD_Connection *connection;
	struct ary_deadline deadline;
	enum state state;
	struct ary_slot slot;
	bool is_in_flight;		  /* a request is counted in `shared->flight` */
	bool is_gone;			  /* the connection has ended before its reply was ready */
	struct ary_http_request *request; /* NULL between two requests */
	struct ary_waiter waiter;
};

static inline void set_deadline(struct exchange *exchange, enum ary_deadline_kind kind)
{
	ary_deadline_set(&exchange->shared->deadlines, &exchange->deadline, kind,
			 exchange->shared->now_ms);
}

#endif
