/* SPDX-License-Identifier: MIT */
/* Brings each write to the machine that leads, and its result back. Clients can use any machine.
 *
 * A write waits a moment if no machine leads. If none does in time, it gets NOT_LEADER, and nothing
 * was stored. A write that was sent to a leader which then vanished gets UNCERTAIN.
 *
 * Threads: any. Memory: of the writes in progress, and of uploads from other machines. */
#ifndef ARY_CLUSTER_FORWARD_H
#define ARY_CLUSTER_FORWARD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "env/thread.h"
#include "store/store.h"

struct ary_cluster;
struct ary_forward;
struct ary_forwarded_upload;

/* Writes in the order in which they came. */
TAILQ_HEAD(ary_forward_list, ary_forward);

SLIST_HEAD(ary_forwarded_upload_list, ary_forwarded_upload);

struct ary_forwards {
	struct ary_cluster *cluster;
	struct ary_mutex lock;		 /* guards the rest */
	struct ary_forward_list waiting; /* for a leader, or for room */
	struct ary_forward_list sent;	 /* to the leader, which has not answered yet */
	uint64_t sent_bytes;
	uint64_t id;				  /* of the last write that was sent */
	uint64_t start_id;			  /* `id` before the first one */
	uint64_t heard_ms;			  /* when the leader has answered last */
	uint64_t probe_id;			  /* the write that was sent as a trial; 0: none */
	uint64_t probe_term;			  /* its leader's */
	uint64_t ready_term;			  /* the leader of this term takes writes */
	bool is_pumping;			  /* a thread passes on what waits */
	struct ary_forwarded_upload_list uploads; /* of other machines' clients */
};

void ary_forwards_init(struct ary_forwards *forwards, struct ary_cluster *cluster);
/* No write may be in progress. */
void ary_forwards_release(struct ary_forwards *forwards);

/* Returns how many writes were sent to other machines. Threads: any. */
uint64_t ary_forwards_count(struct ary_forwards *forwards);

/* As ary_store_submit, wherever the leader is. */
void ary_forwards_propose(struct ary_forwards *forwards, struct ary_write *write);

/* Another machine leads, or none. */
void ary_forwards_leader_changed(struct ary_forwards *forwards);

/* What was sent to the machine at PEER may be lost. */
void ary_forwards_peer_lost(struct ary_forwards *forwards, size_t peer);

/* Passes on what waits, and ends what has waited for too long. */
void ary_forwards_tick(struct ary_forwards *forwards, uint64_t now_ms);

/* Ends uploads of other machines that have rested for too long. */
void ary_forwards_close_idle_uploads(struct ary_forwards *forwards, uint64_t now_ms);

/* Ends all uploads of other machines. Call this before the store is closed. */
void ary_forwards_close_uploads(struct ary_forwards *forwards);

/* Tells the leader that UPLOAD has ended, in case that it has parts of it. */
void ary_forwards_end_upload(struct ary_forwards *forwards, const struct ary_upload *upload);

/* Take the bodies of the frames WRITE, WRITE_DONE and UPLOAD_END from the machine at PEER. False:
 * the body is not valid. */
bool ary_forwards_handle_write(struct ary_forwards *forwards, size_t peer, struct ary_bytes body);
bool ary_forwards_handle_result(struct ary_forwards *forwards, size_t peer, struct ary_bytes body);
bool ary_forwards_handle_upload_end(struct ary_forwards *forwards, size_t peer,
				    struct ary_bytes body);

#endif
