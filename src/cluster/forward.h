/* SPDX-License-Identifier: MIT */
/* Write forwarding: brings each write to the leader, and its result back. So clients can use any
 * node.
 *
 * If there is no leader, a write waits for a few election timeouts. Then it fails with NOT_LEADER,
 * and nothing was stored. A write fails with UNCERTAIN if the leader vanishes after the write was
 * sent. So no write is sent on a connection that the leader has closed: it waits instead.
 *
 * A write that changes nothing, such as a failed compare-and-swap, is a read, and a deposed leader
 * could decide it by outdated values. So its result waits until ReadIndex has confirmed the term.
 * If ReadIndex times out, the write fails with NOT_LEADER, as a read does.
 *
 * Flow control: a leader with a memory cap advertises a window in each result, and a follower sends
 * no further write while that much is unanswered. The leader cannot just stop reading, because the
 * acknowledgements that would free its memory may come on the same connection. A transaction or
 * update may take far more than a window. It fails with BUSY if the leader has no memory for it, as
 * it would for the leader's own clients. While the window is full, small writes get a quarter more.
 *
 * A result comes on the data channel, where a loss is noticed. If many entries are ahead of it, a
 * copy takes the control channel. So small writes stay quick at a follower that lags.
 *
 * Threads: any. Memory: the writes in progress, and the uploads that peers have forwarded. */
#ifndef ARY_CLUSTER_FORWARD_H
#define ARY_CLUSTER_FORWARD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "cluster/transport/peers.h"
#include "env/thread.h"
#include "store/store.h"

struct ary_cluster;
struct ary_forward;
struct ary_forwarded_upload;

/* A queue of writes, in the order in which they are dispatched. */
TAILQ_HEAD(ary_forward_list, ary_forward);

SLIST_HEAD(ary_forwarded_upload_list, ary_forwarded_upload);

/* The writes in flight that one window limits. */
struct ary_forward_load {
	uint64_t bytes;
	uint64_t writes; /* counting each write of a batch */
};

struct ary_forwards {
	struct ary_cluster *cluster;
	/* On the leader: how many writes of each peer it is receiving or has not answered yet. */
	_Atomic size_t held[ARY_PEERS_MAX];
	_Atomic uint64_t received; /* how many writes of peers have begun to arrive */
	struct ary_mutex lock;	   /* guards the fields below */
	/* writes that wait for a leader, or until fewer bytes are in flight */
	struct ary_forward_list waiting;
	struct ary_forward_list sent;	    /* writes that the leader has not answered yet */
	struct ary_forward_load ordinary;   /* of `sent` */
	struct ary_forward_load overtaking; /* the rest of `sent`; see store/commit/overtake.h */
	uint64_t window_bytes; /* as the leader has last advertised it; UINT64_MAX: none */
	uint64_t id;	       /* the id of the last write that was sent */
	uint64_t start_id;     /* the initial value of `id`, before any write was sent */
	uint64_t heard_ms;     /* when the leader last answered, or showed progress */
	/* A new leader gets only one forwarded write, as a probe, until it has accepted one. This
	 * is the id of that write; 0: none. */
	uint64_t probe_id;
	uint64_t probe_term; /* the term in which the write `probe_id` was sent */
	uint64_t ready_term; /* the last term whose leader is known to accept forwarded writes */
	bool is_pumping;     /* a thread is dispatching the waiting writes */
	/* on the leader: uploads that peers have forwarded */
	struct ary_forwarded_upload_list uploads;
};

void ary_forwards_init(struct ary_forwards *forwards, struct ary_cluster *cluster);
/* Releases FORWARDS. The caller must ensure that no write is in progress. */
void ary_forwards_release(struct ary_forwards *forwards);

/* Returns how many writes were forwarded to other nodes. Threads: any. */
uint64_t ary_forwards_count(struct ary_forwards *forwards);

/* As ary_store_submit, but on the leader's store, whichever node that is. */
void ary_forwards_propose(struct ary_forwards *forwards, struct ary_write *write);

/* Call this when the leader or the term has changed. Dispatches the waiting writes. */
void ary_forwards_leader_changed(struct ary_forwards *forwards);

/* Call this while the leader is at work for this node. Restarts the timeouts of the writes. */
void ary_forwards_note_progress(struct ary_forwards *forwards);

/* Call this when PEER shows that it runs. If PEER is a former leader, it will still answer or
 * refuse the writes that are on their way to it. So they wait, and can then be retried. */
void ary_forwards_note_alive(struct ary_forwards *forwards, size_t peer);

/* A connection with PEER has lost frames. Fails the writes that PEER has not answered. */
void ary_forwards_peer_lost(struct ary_forwards *forwards, size_t peer);

/* Dispatches the waiting writes, and fails the writes that have timed out. */
void ary_forwards_tick(struct ary_forwards *forwards, uint64_t now_ms);

/* Closes the forwarded uploads that have been idle for too long. */
void ary_forwards_close_idle_uploads(struct ary_forwards *forwards, uint64_t now_ms);

/* Closes the uploads that PEER, a former member, has forwarded. */
void ary_forwards_forget(struct ary_forwards *forwards, size_t peer);

/* Closes all forwarded uploads. Call this before the store is closed. */
void ary_forwards_close_uploads(struct ary_forwards *forwards);

/* Tells the leader that UPLOAD, a large value sent in parts, is finished or abandoned. The leader
 * can then release the parts that it holds. */
void ary_forwards_end_upload(struct ary_forwards *forwards, const struct ary_upload *upload);

/* Each handles the BODY of one kind of frame from PEER: WRITE, WRITE_DONE or UPLOAD_END. False:
 * BODY is invalid. */
bool ary_forwards_handle_write(struct ary_forwards *forwards, size_t peer,
			       struct ary_frame_body *body);
bool ary_forwards_handle_result(struct ary_forwards *forwards, size_t peer,
				enum ary_channel channel, struct ary_bytes body);
bool ary_forwards_handle_upload_end(struct ary_forwards *forwards, size_t peer,
				    struct ary_bytes body);

#endif
