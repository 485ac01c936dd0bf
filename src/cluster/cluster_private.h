/* SPDX-License-Identifier: MIT */
/* What the files of a cluster share. */
#ifndef ARY_CLUSTER_CLUSTER_PRIVATE_H
#define ARY_CLUSTER_CLUSTER_PRIVATE_H

#include <stdatomic.h>

#include "cluster/clock_skew.h"
#include "cluster/cluster.h"
#include "cluster/forward.h"
#include "cluster/membership.h"
#include "cluster/peer_health.h"
#include "cluster/raft/raft.h"
#include "cluster/read_index.h"
#include "cluster/repair/kept_file.h"
#include "cluster/transport/inbox.h"
#include "env/thread.h"
#include "store/datadir/node_file.h"
#include "store/raftlog/read.h"

/* What a machine has said with HELLO. */
struct ary_hello {
	bool is_known;
	uint64_t id;
	uint64_t cluster; /* 0: none */
	bool has_data;
	uint64_t peers_hash; /* of its --peers */
	uint64_t known_as;   /* the id of the member that it expects at this machine's address */
	uint64_t lost_id;    /* see struct ary_node */
	char version[ARY_VERSION_BYTES]; /* of its program; empty: it does not say it */
	uint64_t committed; /* it knows the members as of this seq, or later; 0: it does not say */
	uint64_t format;    /* the highest format version that it reads; 0: it does not say */
};

/* What the commit thread has published last. */
struct ary_view {
	uint64_t term;
	uint64_t leader; /* the id of a member; 0: none is known */
	bool is_leader;	 /* this machine, and all that was committed before is in its index */
	/* By place: */
	uint64_t ids[ARY_PEERS_MAX];	    /* of the members; 0: no member belongs there */
	uint64_t match_seqs[ARY_PEERS_MAX]; /* the last seq that it has, as far as known */
	uint64_t committed;		    /* this machine knows them as of this seq, or later */
	uint32_t voters;		    /* a bit for each place */
	uint32_t learners;		    /* the same */
	int voter_count;		    /* with those that have no place */
	uint32_t full;			    /* whose disks take no records; a machine that follows
					    * only knows it of itself */
	uint32_t lagging;		    /* who does not keep up, if this node leads */
	int writable_voters; /* voters that could store a record now, if this machine leads */
};

/* What the leader has said last about all machines, and how long this one has been behind. */
struct ary_progress {
	uint64_t broadcast_ms;		/* the commit thread's own: when this machine said it */
	uint64_t ids[ARY_MEMBERS_MAX];	/* of the members */
	uint64_t seqs[ARY_MEMBERS_MAX]; /* of each; 0: unknown */
	bool are_full[ARY_MEMBERS_MAX]; /* their disks */
	bool are_lagging[ARY_MEMBERS_MAX];
	enum ary_cluster_stall stall;
	uint64_t goal_seq; /* the leader had so much at `goal_ms` */
	uint64_t goal_ms;
};

/* So many packets with records can be on their way to a machine. One that falls behind gets larger
 * ones, and not more. */
enum { ARY_INFLIGHT_MAX = 32 };

/* What is sent to a machine while this one leads. */
struct ary_pipeline {
	struct ary_raft_message
		wanted;	     /* the last one with records that the agreement wants to send */
	uint64_t connection; /* over which they go; 0: none go */
	uint64_t begun_ms;
	uint64_t first;	    /* the seq of the record before the first one that was sent */
	uint64_t last;	    /* of the last one */
	uint64_t last_term; /* its term */
	bool is_rejected;   /* the machine has said that it lacks some of them */
	/* What it has not confirmed yet, oldest first: */
	struct {
		uint64_t last; /* the seq of the last record */
		uint64_t bytes;
	} inflight[ARY_INFLIGHT_MAX];
	size_t count;
	uint64_t bytes; /* of all */
};

/* What a machine has said last to this one as its leader. */
struct ary_follower_reply {
	uint64_t heard_ms;
	bool is_full; /* its disk takes no records */
};

/* A follower keeps up as long as it reaches one goal after the other in time. */
struct ary_lag_goal {
	uint64_t seq; /* that was committed at `set_ms` */
	uint64_t set_ms;
};

struct ary_cluster {
	struct ary_cluster_options options;
	struct ary_dir *root;
	struct ary_peers *peers;
	uint64_t peers_hash;

	struct ary_mutex lock; /* guards what follows */
	struct ary_cond changed;
	struct ary_hello hellos[ARY_PEERS_MAX];
	struct ary_node node;
	struct ary_members members; /* of the cluster that this machine founds */
	struct ary_view view;
	struct ary_progress progress;
	struct ary_clock_skew clocks; /* in part */
	uint64_t elections;	      /* how often another machine began to lead */
	bool is_removed;	      /* the others have removed this machine */
	bool is_cancelled;
	struct ary_link *copy_link; /* over which the store comes; NULL: it does not */
	bool is_stepping_down;
	bool has_data;

	/* The opener's own: what this machine still has of its damaged store, and the place of the
	 * machine whose store it has copied last. */
	struct ary_surviving_tail surviving_tail;
	size_t copied_from;

	/* Stored by this machine, and told to others. It is set before any message of that term
	 * leaves. */
	_Atomic uint64_t stored_term;
	_Atomic(struct ary_store *) store; /* NULL: not open */
	_Atomic uint64_t uncommitted_ms;   /* a write waits since then; 0: none does */
	_Atomic uint64_t alone_ms;	   /* since then no other machine was there that could lead
					    * instead; 0: one was */
	struct ary_replicator replicator;  /* what the store calls */
	struct ary_flight peer_requests;   /* threads that serve other machines */
	_Atomic bool is_closed;		   /* to them */
	_Atomic bool is_broken;		   /* it takes no part any more; nobody may wait */

	struct ary_inbox inbox;
	struct ary_forwards forwards;
	struct ary_read_index read_index;
	struct ary_membership membership;

	/* The commit thread's own: */
	struct ary_raft *raft;
	struct ary_vote vote;
	struct ary_peer_health health;
	struct ary_raft_log_reader readers[ARY_PEERS_MAX];
	struct ary_pipeline pipelines[ARY_PEERS_MAX];	  /* also by place */
	struct ary_follower_reply replies[ARY_PEERS_MAX]; /* too */
	struct ary_lag_goal goals[ARY_PEERS_MAX];	  /* too */
	struct ary_replicator_group group;		  /* in progress; `last` 0: none */
	uint64_t group_first;
	uint64_t group_term;
	struct ary_shared_frames *group_frames;	   /* its messages; NULL: not made yet */
	const struct ary_inbound_message *inbound; /* the one that is being handled */
	uint64_t trim_seq;    /* the others must copy what comes before; 0: nothing */
	struct ary_buf frame; /* what is sent next */
};

/* The id of the machine at PEER, by its own word; 0: it has not said it, or does not belong to
 * this cluster. A machine that has lost its disk has another id than the member that was there. */
uint64_t ary_cluster_id_at(struct ary_cluster *cluster, size_t peer);

/* Whether the machine at PEER is connected in both directions, so that what it has said last still
 * holds. SIZE_MAX: there is none. */
bool ary_cluster_is_reachable(const struct ary_cluster *cluster, size_t peer);

/* Whether the machine at PEER can also help to decide. As long as its store is not open, it knows
 * no members. */
bool ary_cluster_can_participate(struct ary_cluster *cluster, size_t peer);

/* Returns the place of the machine with ID; SIZE_MAX: it has not said that it is there. */
size_t ary_cluster_peer_of(struct ary_cluster *cluster, uint64_t id);

/* Returns the store for a thread that serves another machine, until ary_cluster_leave. NULL: it is
 * not open, or about to close. */
struct ary_store *ary_cluster_enter(struct ary_cluster *cluster);
void ary_cluster_leave(struct ary_cluster *cluster);

/* Lets no such thread in any more, and waits for those that are there. */
void ary_cluster_close_gate(struct ary_cluster *cluster);

/* If another machine leads, waits until this one has every write that was acknowledged before, and
 * knows that it is committed. Gives up after a moment. */
void ary_cluster_catch_up(struct ary_cluster *cluster);

/* Copies the published view. */
void ary_cluster_view(struct ary_cluster *cluster, struct ary_view *out);

/* If this machine leads, tells the others now and then how far each one is. Threads: commit. */
void ary_cluster_broadcast_progress(struct ary_cluster *cluster, uint64_t now_ms);

/* Takes the body of what the machine at FROM has told so. False: it is not valid. */
bool ary_cluster_handle_progress(struct ary_cluster *cluster, size_t from, struct ary_bytes body);

/* Says why no write can be stored now. Returns borrowed for ever. */
const char *ary_cluster_unavailable_reason(struct ary_cluster *cluster);

/* This machine leads: gives WRITE to the store, or to `membership`. */
void ary_cluster_submit(struct ary_cluster *cluster, struct ary_store *store,
			struct ary_write *write);

/* Takes INBOUND for the commit thread. */
void ary_cluster_enqueue(struct ary_cluster *cluster, struct ary_inbound_message *inbound);

/* Sends MESSAGE; see struct ary_raft_driver. Threads: the commit thread, as the next two. */
void ary_cluster_send(void *context, const struct ary_raft_message *message);

/* If this machine leads, tells the others at once what is committed. They would hear it only with
 * the next message, which may never come. Threads: commit. */
void ary_cluster_broadcast_commit(struct ary_cluster *cluster);

/* A machine answers records, or a sign of this one, with RESULT. Call the first one before the
 * agreement takes it, and the second one afterwards: it sends what had to wait. */
void ary_cluster_note_result(struct ary_cluster *cluster, const struct ary_raft_message *result);
void ary_cluster_send_more(struct ary_cluster *cluster, const struct ary_raft_message *result);

uint64_t ary_cluster_hash_peers(const struct ary_peers_options *peers);

/* Appends the body of HELLO; see struct ary_peers_handler. */
bool ary_cluster_put_hello(void *context, size_t to, struct ary_buf *out);

/* Whether the sender of a HELLO may get a place; see struct ary_peers_handler. */
bool ary_cluster_admit_peer(void *context, struct ary_bytes body);

/* Takes the body of a HELLO from machine FROM. */
bool ary_cluster_handle_hello(struct ary_cluster *cluster, size_t from, struct ary_bytes body);

/* Publishes who leads. If that has changed, requests that wait for a leader go on. */
void ary_cluster_publish(struct ary_cluster *cluster);

/* Lets the machine lead that has most of the log, if its clock is not wrong. Threads: the commit
 * thread. */
ARY_MUST_CHECK enum ary_status ary_cluster_yield_leadership(struct ary_cluster *cluster,
							    struct ary_error *err);

/* Copies the store of the machine at FROM, and removes what this one had. After a failure it has no
 * store, and must copy one again. WANTS_LEADER: only if that machine leads. */
ARY_MUST_CHECK enum ary_status ary_cluster_copy_from(struct ary_cluster *cluster, size_t from,
						     bool wants_leader, struct ary_error *err);

/* The store is open, and is to be copied from another machine. Keeps the records that the copy may
 * lack (cluster/repair/surviving_tail.h), if that is possible. Threads: commit. */
ARY_MUST_CHECK enum ary_status ary_cluster_keep_tail(struct ary_cluster *cluster,
						     struct ary_error *err);

/* Opens the folder of logs, and locks it unless LOCK_OUT is NULL. The caller closes both, also
 * after a failure. */
ARY_MUST_CHECK enum ary_status ary_cluster_open_logs(struct ary_cluster *cluster,
						     struct ary_dir **logs_out,
						     struct ary_file **lock_out,
						     struct ary_error *err);

/* Until this machine got the lock of the store, `cluster recover` may have made a new machine of
 * it, or somebody may have emptied the directory of a member. INVALID then. Threads: the one that
 * has the lock. */
ARY_MUST_CHECK enum ary_status ary_cluster_check_node(struct ary_cluster *cluster,
						      struct ary_error *err);

/* STORE is open. If this machine has founded a cluster with it, notes that it belongs to that. */
ARY_MUST_CHECK enum ary_status ary_cluster_bootstrap(struct ary_cluster *cluster,
						     struct ary_store *store,
						     struct ary_error *err);

/* Changes what this machine says of itself, durably. */
ARY_MUST_CHECK enum ary_status ary_cluster_set_node(struct ary_cluster *cluster,
						    const struct ary_node *node,
						    struct ary_error *err);

/* Sends the store's files on LINK; see struct ary_peers_handler. */
void ary_cluster_serve_copy(void *context, struct ary_link *link, struct ary_bytes body);

/* Finds out whether this machine has data already. */
ARY_MUST_CHECK enum ary_status ary_cluster_detect_data(struct ary_cluster *cluster,
						       struct ary_error *err);

/* Members find each other by their addresses. So this one must be where the others expect it.
 * INVALID: it is not. */
ARY_MUST_CHECK enum ary_status ary_cluster_check_members(const struct ary_cluster *cluster,
							 const struct ary_members *members,
							 struct ary_error *err);

/* The order that the store calls; see store/core/replicator.h. */
extern const struct ary_replicator ary_cluster_replicator;

#endif
