/* SPDX-License-Identifier: MIT */
/* ReadIndex: makes reads linearizable. A read on any node sees every write that was acknowledged,
 * on any node, before the read began. No lease is used.
 *
 * A leader may have been deposed without knowing it. So it asks the voters to confirm its term. If
 * a quorum does, no other leader can have committed anything, and the read may proceed. A follower
 * asks the leader, which confirms its term in the same way and replies with its last applied seq:
 * the read index. The read then waits until the follower has applied that seq.
 *
 * Reads are batched: a round serves all reads that began before it. The next round begins when one
 * is answered. On a distant link it begins earlier, so rounds overlap, and a read does not wait for
 * the round trips of earlier reads.
 *
 * Threads: any. */
#ifndef ARY_CLUSTER_READ_INDEX_H
#define ARY_CLUSTER_READ_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "cluster/transport/peers.h"
#include "env/thread.h"

struct ary_cluster;

/* A read that waits for ReadIndex. The caller allocates it; it is borrowed until `done`. */
struct ary_read {
	/* Called exactly once, on any thread. It must not block. */
	void (*done)(struct ary_read *read);
	void *context;
	/* OK: the store can be read now. NOT_LEADER: there is no leader, or no quorum. */
	enum ary_status status;
	struct ary_read *next; /* links a batch; private to read_index.c after the begin */
	/* The remaining fields are private to read_index.c. */
	uint64_t seq;	/* the read index: the read waits until this seq is applied */
	uint64_t round; /* the number of the first round that began after the read */
	uint64_t begun_ms;
};

/* In a *round*, the leader confirms its term with a quorum, or a follower asks the leader for the
 * read index. Rounds have rising numbers. */
struct ary_read_index {
	struct ary_cluster *cluster;
	struct ary_mutex lock;	      /* guards the rest */
	uint64_t number;	      /* of the last round */
	uint64_t closed;	      /* the rounds up to this number are answered or abandoned */
	uint64_t term;		      /* of the open rounds */
	uint64_t sent_ms;	      /* when the last round began */
	uint64_t acks[ARY_PEERS_MAX]; /* the last round in which each peer has confirmed the term */
	uint64_t progress_ms;	  /* when entries were last known to be on their way to this node */
	struct ary_read *waiting; /* reads that wait for the next round */
	struct ary_read *asked;	  /* reads that wait for the answer of an open round */
	struct ary_read *unapplied; /* reads that wait until their read index is applied */
};

void ary_read_index_init(struct ary_read_index *reads, struct ary_cluster *cluster);
void ary_read_index_release(struct ary_read_index *reads);

/* Begins READ (borrowed until its `done`, which may be called before this returns). */
void ary_read_index_begin(struct ary_read_index *reads, struct ary_read *read);

/* As ary_read_index_begin, for each read of the list BATCH. They all get the same round. */
void ary_read_index_begin_batch(struct ary_read_index *reads, struct ary_read *batch);

/* Call this when the leader or the term has changed. Abandons the open rounds. */
void ary_read_index_leader_changed(struct ary_read_index *reads);

/* This node has applied all entries up to SEQ. Completes the reads that waited for them. */
void ary_read_index_applied(struct ary_read_index *reads, uint64_t seq);

/* Call this while entries are on their way to this node. Restarts the timeouts of the reads that
 * wait for them. */
void ary_read_index_note_progress(struct ary_read_index *reads);

/* Drops the confirmation of PEER, whose index another node may get. */
void ary_read_index_forget(struct ary_read_index *reads, size_t peer);

/* Begins a round if one is due, and fails the reads that have timed out. */
void ary_read_index_tick(struct ary_read_index *reads, uint64_t now_ms);

/* Fails all reads with NOT_LEADER. Call this when the store is about to close: the reads of this
 * node's clients have ended, and no more come from peers. */
void ary_read_index_abort_all(struct ary_read_index *reads);

/* Each handles the BODY of one kind of frame from PEER: CONFIRM_TERM, TERM_CONFIRMED, READ_INDEX or
 * READ_INDEX_DONE. False: BODY is invalid. */
bool ary_read_index_handle_confirm(struct ary_read_index *reads, size_t peer,
				   struct ary_bytes body);
bool ary_read_index_handle_confirmed(struct ary_read_index *reads, size_t peer,
				     struct ary_bytes body);
bool ary_read_index_handle_request(struct ary_read_index *reads, size_t peer,
				   struct ary_bytes body);
bool ary_read_index_handle_reply(struct ary_read_index *reads, size_t peer, struct ary_bytes body);

#endif
