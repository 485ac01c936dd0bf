/* SPDX-License-Identifier: MIT */
/* Internals of the upstream client. No other folder of src/http includes <curl/curl.h>.
 *
 * A transfer is one proxied request with its libcurl state. Only the upstream thread uses the
 * private fields of a transfer and of the loop, unless a comment says otherwise. */
#ifndef ARY_HTTP_UPSTREAM_CLIENT_PRIVATE_H
#define ARY_HTTP_UPSTREAM_CLIENT_PRIVATE_H

#include <curl/curl.h>
#include <sys/queue.h>

#include "api/proxy/spares.h"
#include "base/number.h"
#include "env/thread.h"
#include "http/upstream/client.h"
#include "http/upstream/dial.h"
#include "http/upstream/pool.h"
#include "net/poller.h"

enum ary_upstream_turn {
	ARY_TURN_API,
	ARY_TURN_UPSTREAM,
	/* the api layer has destroyed the request; the upstream thread must free it */
	ARY_TURN_NOBODY,
};

/* A libcurl handle. It serves one transfer after the other, because it is expensive to create. The
 * method and the URL are set only if they differ from those of the transfer before. */
struct ary_upstream_handle {
	CURL *curl;
	struct ary_upstream_transfer *transfer; /* NULL: the handle is spare */
	struct ary_buf url;			/* the URL that `curl` has */
	CURLU *parsed_url;			/* NULL: libcurl must parse `url` */
	bool is_plain_get;			/* `curl` has the method GET, and no body */
	/* An array of struct curl_slist: the request headers. The texts are in `request.fields`. */
	struct ary_buf headers;
	char reason[CURL_ERROR_SIZE];
};

struct ary_upstream_transfer {
	/* must be first: its address is cast to the transfer's */
	struct ary_upstream_request request;
	struct ary_upstream_loop *loop;
	/* The next transfer in the list `loop->queued`. Guarded by `loop->lock`. Taking that lock
	 * also makes `is_destroyed` visible to the upstream thread. */
	struct ary_upstream_transfer *next_queued;
	bool is_destroyed;
	bool is_submitted; /* was queued for the thread at least once; api layer only */
	enum ary_upstream_turn turn;
	LIST_ENTRY(ary_upstream_transfer) link; /* in `transfers` of the loop, while `is_listed` */
	struct ary_upstream_transfer *next_touched;
	LIST_ENTRY(ary_upstream_transfer) ping_link; /* in `pings` of the loop, if this is one */
	LIST_ENTRY(ary_upstream_transfer) dial_link; /* in `resolving`, while `is_resolving` */
	struct ary_dial *dial;			     /* owned; NULL: libcurl has needed no lookup */
	bool needs_lookup; /* libcurl is aborting the transfer for `dial` */
	bool is_resolving;
	bool is_listed;
	bool is_touched;
	/* The socket of the client whose request is proxied. Polled while `client.transfer` is
	 * set. */
	struct ary_upstream_socket client;
	bool has_client_left; /* in this turn; the client may only have half-closed */
	bool has_started;
	bool has_bundle;	/* `handle` counts in `loop->bundles` */
	bool lacks_room;	/* libcurl is aborting the transfer, whose reply does not fit */
	uint32_t charged_bytes; /* see base/memory/clients.h */
	struct ary_upstream_handle *handle; /* NULL: the transfer has not started, or has ended */
	uint64_t ca_version;		    /* the loop's, when the transfer got `handle` */
	struct ary_bytes chunk;		    /* request body bytes that libcurl has not read yet */
	bool is_last;
	unsigned times_sent;
	bool must_restart;  /* libcurl has chosen a stale connection, and has sent nothing */
	uint64_t active_ms; /* when the other shard last received or sent something */
	uint64_t alive_ms;  /* when it last answered a ping for this transfer */
	bool is_paused;	    /* libcurl is paused until the api layer calls `submit` again */
	bool has_reply;	    /* the head of a reply has arrived, perhaps of an interim one */
	bool is_short;	    /* the reply is small enough to be buffered whole */
	bool has_begun;	    /* the api layer was told that the reply has begun to arrive */
	bool has_ended;
	bool has_succeeded;
	struct ary_error error; /* valid if `has_ended` */
};

enum { ARY_UPSTREAM_SPARE_MAX = 64 };

struct ary_upstream_loop {
	struct ary_upstream ops; /* must be first */
	struct ary_poller poller;
	struct ary_thread thread;
	struct ary_spares spare_transfers; /* any thread may use these */

	struct ary_mutex lock; /* guards the fields from here to `queued` */
	bool has_thread;
	bool is_waiting; /* the thread sleeps, and has not been woken yet */
	bool wants_drain;
	bool wants_abort;
	bool wants_stop;
	struct ary_buf next_ca; /* replaces `ca`; empty: no change */
	struct ary_upstream_transfer *queued;

	struct ary_buf ca;   /* the trusted CAs in PEM, and a newline; empty: the system's */
	uint64_t ca_version; /* counts the changes of `ca` */
	uint64_t trusted_version_min; /* earlier versions may have a CA that `ca` lacks */
	CURLM *multi;
	struct ary_pool pool;
	struct ary_upstream_handle *spare[ARY_UPSTREAM_SPARE_MAX];
	size_t spare_count;
	size_t bundles;	     /* transfers whose connection has a copy of the system's CAs */
	bool has_had_bundle; /* idle connections may have such a copy */
	size_t waiters;	     /* transfers with a handle whose request `is_waiter` */
	size_t idle_max;     /* the most idle connections, and the most spare handles */
	LIST_HEAD(ary_transfer_list, ary_upstream_transfer) transfers;
	struct ary_transfer_list resolving; /* the transfers that wait for a DNS lookup */
	struct ary_transfer_list pings;
	struct ary_upstream_transfer *touched; /* transfers with activity in this iteration */
	uint64_t now_ms;
	uint64_t curl_ms; /* when libcurl wants to be called */
	uint64_t check_ms;
	uint64_t resolve_ms; /* when to poll the lookups of `resolving` */
};

/* The transfer of CONTEXT, the handle that a callback of libcurl gets. */
static inline struct ary_upstream_transfer *ary_upstream_transfer_of(void *context)
{
	return ((struct ary_upstream_handle *)context)->transfer;
}

/* Lets libcurl read the request from the transfer of HANDLE, and write the reply to it. */
void ary_upstream_attach_buffers(struct ary_upstream_handle *handle);

/* Charge TRANSFER when it gets its handle, and when it loses it. */
void ary_upstream_charge_start(struct ary_upstream_transfer *transfer);
void ary_upstream_charge_end(struct ary_upstream_transfer *transfer);

/* Whether another server than the shard has replied, as when it has got the shard's IP address. */
bool ary_upstream_is_misdirected(const struct ary_upstream_request *request);

/* Notes activity on TRANSFER: restarts its timeout, and adds it to `touched`. */
void ary_upstream_transfer_touch(struct ary_upstream_transfer *transfer);

static inline uint64_t ary_upstream_transfer_silent_ms(const struct ary_upstream_transfer *transfer)
{
	return ary_less_u64(transfer->loop->now_ms,
			    ary_max_u64(transfer->active_ms, transfer->alive_ms));
}

/* Returns a ping if TRANSFER needs one now, or else NULL. The caller starts the ping, which frees
 * itself when it ends. */
struct ary_upstream_transfer *ary_upstream_make_ping(const struct ary_upstream_transfer *transfer);

/* Starts TRANSFER in libcurl. False: out of memory. */
ARY_MUST_CHECK bool ary_upstream_transfer_start(struct ary_upstream_transfer *transfer);

/* Removes TRANSFER from libcurl and from the loop's list. If TRANSFER was not complete, libcurl
 * closes the connection. */
void ary_upstream_transfer_detach(struct ary_upstream_transfer *transfer);

/* Ends TRANSFER with STATUS. REASON is the error text if STATUS is not OK. */
void ary_upstream_transfer_end(struct ary_upstream_transfer *transfer, enum ary_status status,
			       const char *reason);

/* Whether TRANSFER is a change feed from a shard whose CA may have been withdrawn since. */
bool ary_upstream_transfer_is_untrusted(const struct ary_upstream_transfer *transfer);

/* Takes CA, and makes it the `ca` of LOOP. */
void ary_upstream_replace_ca(struct ary_upstream_loop *loop, struct ary_buf ca);

/* Prepares libcurl for LOOP. */
void ary_upstream_open_curl(struct ary_upstream_loop *loop);

/* Lets libcurl handle EVENT. */
void ary_upstream_handle_event(struct ary_upstream_loop *loop,
			       const struct ary_poller_event *event);

/* Runs libcurl's due timers, and ends the transfers that libcurl has finished. */
void ary_upstream_run_curl(struct ary_upstream_loop *loop);

/* Frees all libcurl state of LOOP. */
void ary_upstream_close_curl(struct ary_upstream_loop *loop);

#endif
