/* SPDX-License-Identifier: MIT */
/* The state of a cluster node, and the functions that the files of this folder share. A PEER is an
 * index into the table of connections (cluster/transport/peers.h). An ID is a Raft member id. */
#ifndef ARY_CLUSTER_CLUSTER_PRIVATE_H
#define ARY_CLUSTER_CLUSTER_PRIVATE_H

#include <stdatomic.h>

#include "cluster/clock_skew.h"
#include "cluster/cluster.h"
#include "cluster/divergence.h"
#include "cluster/forward.h"
#include "cluster/membership.h"
#include "cluster/peer_health.h"
#include "cluster/raft/raft.h"
#include "cluster/read_index.h"
#include "cluster/repair/kept_file.h"
#include "cluster/room.h"
#include "cluster/transport/inbox.h"
#include "cluster/transport/pipeline.h"
#include "env/thread.h"
#include "store/datadir/node_file.h"
#include "store/raftlog/read.h"

/* The versions of the protocol between nodes. Each includes the earlier ones. */
enum ary_protocol {
	ARY_PROTOCOL_JUMP = 1,	  /* knows the Jump entry */
	ARY_PROTOCOL_QUOTA = 2,	  /* decides the `quota` of a forwarded write */
	ARY_PROTOCOL_FENCE = 3,	  /* takes a forwarded update in a batch with a Check */
	ARY_PROTOCOL_CONTROL = 4, /* accepts a control channel, and pings */
	ARY_PROTOCOL_ORDER = 5,	  /* sends the `position` of a forwarded write */
	ARY_PROTOCOL_ROOM = 6,	  /* reports its room */
	ARY_PROTOCOL_RENEW = 7,	  /* takes the renewal or release of a lock as an update */
	ARY_PROTOCOL_LATEST = ARY_PROTOCOL_RENEW,
};

/* What a peer has said about itself in its HELLO frame. */
struct ary_hello {
	bool is_known;
	uint64_t id;
	uint64_t cluster; /* the id of its cluster; 0: none */
	bool has_data;
	uint64_t peers_hash; /* hash of its --peers list */
	/* the member id that the peer has on record for the receiving node's address */
	uint64_t known_as;
	/* the peer's former member id, if it may have lost acknowledged entries; 0: none */
	uint64_t lost_id;
	char version[ARY_VERSION_BYTES]; /* the peer's program version; empty: not sent */
	/* the peer's commit index, which tells how up to date `known_as` is; 0: not sent */
	uint64_t committed;
	/* the highest on-disk format version that the peer can read; 0: not sent */
	uint64_t format;
	uint64_t last_op;  /* the highest enum ary_write_op that the peer knows; 0: not sent */
	uint64_t protocol; /* the highest enum ary_protocol that the peer speaks; 0: not sent */
	struct ary_copy_progress copied; /* the peer's last COPY_PROGRESS since that HELLO */
};

/* The Raft state as the commit thread has last published it for the other threads. */
struct ary_view {
	uint64_t term;
	uint64_t leader; /* the leader's member id; 0: no leader is known */
	bool is_leader;	 /* this node is the leader, and has applied all entries of earlier terms */
	uint64_t led_ms; /* when the commit thread last saw a leader */
	/* The next three arrays are indexed by peer. */
	uint64_t ids[ARY_PEERS_MAX];	    /* member ids; 0: that peer is not a member */
	uint64_t match_seqs[ARY_PEERS_MAX]; /* match indexes, as far as known */
	uint64_t skipped[ARY_PEERS_MAX];    /* see ary_raft_skipped_seqs; leader only */
	uint64_t committed; /* the commit index; `ids` reflects all membership changes up to it */
	uint32_t voters;    /* bit mask of the peers that are voters */
	uint32_t learners;  /* bit mask of the peers that are learners */
	/* The number of all voters. Unlike `voters`, it includes those that have no index in the
	 * list of peers. */
	int voter_count;
	/* Bit mask of the peers with a full disk. A follower knows only its own bit. */
	uint32_t full;
	bool is_quorum_full; /* no quorum of the followers has room for values; leader only */
	uint32_t lagging;    /* bit mask of the peers that do not keep up; leader only */
	int writable_voters; /* how many voters could store an entry now; set only on the leader */
};

/* The leader's last progress report on all members, and how long this node has been behind. */
struct ary_progress {
	uint64_t broadcast_ms;		/* when this node last sent a report; commit thread only */
	uint64_t ids[ARY_MEMBERS_MAX];	/* member ids */
	uint64_t seqs[ARY_MEMBERS_MAX]; /* match index of each member; 0: unknown */
	/* how many seqs above each match index belong to no entry, because of a Jump */
	uint64_t skipped[ARY_MEMBERS_MAX];
	bool are_full[ARY_MEMBERS_MAX]; /* whether each member's disk is full */
	bool are_lagging[ARY_MEMBERS_MAX];
	enum ary_cluster_stall stall;
	uint64_t leader; /* the id of the report's sender */
	uint64_t received_ms;
	/* To measure this node's lag: the leader had applied the seq `goal_seq` at the time
	 * `goal_ms`. Until this node has applied that seq too, its lag is the time since
	 * `goal_ms`. */
	uint64_t goal_seq;
	uint64_t goal_ms;
	/* The goal's age at the last report that found it unreached, and the same for the goal
	 * before. A new goal is too young to show a lag that lasts. */
	uint64_t late_ms;
	uint64_t former_late_ms;
};

/* The last ping that the leader has sent to a follower. */
struct ary_ping {
	uint64_t sent_ms;
	uint64_t time_ms; /* the store's time in it */
};

/* What has come on a peer's control channel. */
struct ary_control {
	uint64_t id;	  /* the node id in its HELLO frame */
	uint64_t ping_ms; /* when the last ping came */
	/* The bytes of the peer's data channel at the last look, and when they last changed: */
	uint64_t data_bytes;
	uint64_t data_ms;
};

/* A follower's last AppendEntries result, as the leader remembers it. */
struct ary_follower_reply {
	uint64_t heard_ms;
	uint64_t committed; /* the follower's commit index */
	bool is_full;	    /* the follower's disk is full */
};

/* Lag detection on the leader: a goal is a seq that one follower must reach in time. A follower
 * that reaches its goal gets the next one. A follower that does not is lagging. */
struct ary_lag_goal {
	uint64_t seq; /* the commit index at `set_ms` */
	uint64_t set_ms;
};

/* What this node knows of one peer. */
struct ary_peer {
	/* Guarded by the cluster's lock: */
	struct ary_hello hello;
	struct ary_control control;
	struct ary_room_report report;

	/* For other threads: the `bytes` of `pipeline`, as of its last send. */
	_Atomic uint64_t inflight_bytes;

	/* Commit thread only: */
	struct ary_raft_log_reader reader;
	struct ary_pipeline pipeline;
	struct ary_follower_reply reply;
	struct ary_lag_goal goal;
	struct ary_ping ping;
	struct ary_peer_liveness liveness;
};

struct ary_cluster {
	struct ary_cluster_options options;
	struct ary_dir *root;
	struct ary_peers *peers;
	uint64_t peers_hash;
	struct ary_peer by_peer[ARY_PEERS_MAX];

	struct ary_mutex lock; /* guards what follows */
	struct ary_cond changed;
	struct ary_node node;
	struct ary_members members; /* the initial members, if this node bootstraps the cluster */
	struct ary_view view;
	struct ary_progress progress;
	struct ary_clock_skew clocks; /* only some of its fields are guarded by `lock` */
	uint64_t elections;	      /* how many leader changes this node has seen */
	bool is_removed;	      /* this node was removed from the cluster */
	bool is_cancelled;
	struct ary_link *copy_link; /* the connection of a store copy in progress; NULL: none */
	struct ary_copy_progress copied; /* of this node's own copy */
	/* The member that waits for a compaction here before it copies the store; 0: none. */
	uint64_t unspared_id;
	bool is_stepping_down;
	bool has_data;

	/* Only the thread that opens the store sets the next two fields. `surviving_tail` has the
	 * last intact entries of this node's damaged store. `copied_from` is the peer from which
	 * this node last copied the store. */
	struct ary_surviving_tail surviving_tail;
	size_t copied_from;

	/* The election timeout in effect: that of the options, or more (peer_health.h). */
	_Atomic uint64_t election_ms;
	/* The durable current term, with which this node confirms ReadIndex rounds. It is set
	 * before any message of that term is sent. */
	_Atomic uint64_t stored_term;
	/* The term of the last AppendEntries that has arrived, even if Raft has not seen it yet. */
	_Atomic uint64_t heard_term;
	/* The first commit index that a leader has sent since the store was opened; 0: none. */
	_Atomic uint64_t missed_seq;
	/* Raised before the log is truncated or closed; see struct ary_shared_frames. */
	_Atomic uint64_t log_generation;
	_Atomic(struct ary_store *) store; /* NULL: not open */
	/* since when a write has been waiting for a quorum without progress; 0: none is waiting */
	_Atomic uint64_t uncommitted_ms;
	/* When a leadership transfer first failed to find a voter to take over. 0: the last attempt
	 * has found one, or there was no attempt. */
	_Atomic uint64_t no_successor_ms;
	/* The seq that the followers are to apply before this leader stops. 0: no wait is on. */
	_Atomic uint64_t catch_up_seq;
	struct ary_replicator replicator;    /* the callbacks for the store */
	struct ary_wait_group peer_requests; /* counts the threads that use the store for a peer */
	_Atomic bool is_closed; /* shutdown has begun: no new peer request may use the store */
	_Atomic bool is_broken; /* this node has failed and left Raft; no request may wait */
	_Atomic uint64_t deadline_ms; /* see ary_cluster_set_deadline; 0: none */

	struct ary_inbox inbox;
	struct ary_forwards forwards;
	struct ary_read_index read_index;
	struct ary_membership membership;
	struct ary_divergence divergence;

	/* Commit thread only: */
	struct ary_raft *raft;
	struct ary_vote vote;
	struct ary_peer_health health;
	struct ary_room_state room;
	uint64_t transfer_due_ms; /* when an unfit leader may try the next transfer */
	uint64_t announce_ms;	  /* when to send the commit index to the followers; 0: never */
	bool is_announce_due;
	uint64_t awaited_due_ms; /* when to update the store's awaited seq */
	uint64_t trial_ms;	 /* when this passive node next tries a write; UINT64_MAX: never */
	/* the group commit being replicated; its `last` is 0 if there is none */
	struct ary_replicator_group group;
	uint64_t group_first;
	uint64_t group_term;
	/* `group` as AppendEntries frames; NULL: not encoded yet */
	struct ary_shared_frames *group_frames;
	const struct ary_inbound_message *inbound; /* the message that is being handled */
	/* A pending call of ary_raft_trim: libraft must still be told that the log no longer has
	 * the entries up to this seq. 0: no call is pending. */
	uint64_t trim_seq;
	struct ary_buf frame; /* buffer for the next frame to send */
};

static inline uint64_t ary_cluster_now_ms(const struct ary_cluster *cluster)
{
	return ary_monotonic_ms(cluster->options.env);
}

/* Returns the node id that PEER has stated in its HELLO frame. Returns 0 if PEER has sent none, or
 * does not belong to this cluster. The id may differ from that of the member with PEER's address,
 * because a node gets a new id when it loses its disk. */
uint64_t ary_cluster_id_at(struct ary_cluster *cluster, size_t peer);
uint64_t ary_cluster_id_at_locked(const struct ary_cluster *cluster, size_t peer)
	ARY_REQUIRES(&cluster->lock);

/* Whether the HELLO of PEER says that it knows this node as a member of its cluster. */
bool ary_cluster_is_known_at(struct ary_cluster *cluster, size_t peer);

/* Whether PEER is connected in both directions, so that what it said in its last HELLO frame is
 * still true. Returns false if PEER is SIZE_MAX (no peer). */
bool ary_cluster_is_reachable(const struct ary_cluster *cluster, size_t peer);

/* Whether this node's disk is full: for values on the leader, and for entries on a follower.
 * Threads: the commit thread. */
bool ary_cluster_is_disk_full(struct ary_cluster *cluster);

/* Returns after how long a silence a follower counts as unresponsive. */
uint64_t ary_cluster_silent_ms_max(const struct ary_cluster *cluster);

/* Returns how long a silent data channel still counts as working. */
uint64_t ary_cluster_data_timeout_ms(const struct ary_cluster *cluster);

/* Whether bytes have lately arrived on the data channel of PEER. Only these calls notice them. */
bool ary_cluster_delivers_data(struct ary_cluster *cluster, size_t peer);

/* Whether PEER can take part in a quorum: it is reachable, and it knows that this node is a member.
 * A peer learns who the members are only when its store is open. */
bool ary_cluster_can_participate(struct ary_cluster *cluster, size_t peer);

/* Returns the peer index of the node with ID; SIZE_MAX if no HELLO has stated that id. */
size_t ary_cluster_peer_of(struct ary_cluster *cluster, uint64_t id);

/* Returns how much of the leader's memory one follower may hold: once for its entries in flight,
 * and once for its forwarded writes. UINT64_MAX: there is no cap. */
uint64_t ary_cluster_peer_bytes(const struct ary_cluster *cluster);

/* Whether WRITE or the rest of its batch has a quota that PEER, the leader, cannot decide. */
bool ary_cluster_lacks_quota(struct ary_cluster *cluster, size_t peer,
			     const struct ary_write *write);

/* Returns why PEER, the leader, cannot compute WRITE. NULL: it can, or WRITE is not an update. */
const char *ary_cluster_why_no_update(struct ary_cluster *cluster, size_t peer,
				      const struct ary_write *write);

/* Whether the last HELLO of PEER states an earlier version than PROTOCOL. False if PEER is this
 * node or SIZE_MAX, or has sent no HELLO. */
bool ary_cluster_lacks(struct ary_cluster *cluster, size_t peer, enum ary_protocol protocol);

/* Returns the store for a thread that serves a peer, borrowed until ary_cluster_leave. NULL if the
 * store is not open, or is about to close. */
struct ary_store *ary_cluster_enter(struct ary_cluster *cluster);
void ary_cluster_leave(struct ary_cluster *cluster);

/* For a shutdown: makes ary_cluster_enter return NULL from now on, and waits until no thread uses
 * the store for a peer any more. */
void ary_cluster_close_gate(struct ary_cluster *cluster);

/* Whether a request may wait for other nodes. False once this node has failed, or the deadline of
 * its shutdown has passed. */
bool ary_cluster_may_wait(const struct ary_cluster *cluster);

/* Returns DUE_MS, or the deadline of the shutdown if that is between NOW_MS and DUE_MS. */
uint64_t ary_cluster_clamp_due_ms(const struct ary_cluster *cluster, uint64_t now_ms,
				  uint64_t due_ms);

/* On a follower, waits until it has applied every write that was acknowledged before this call.
 * Gives up after `options.catch_up_ms`. */
void ary_cluster_catch_up(struct ary_cluster *cluster);

/* On a leader that is stopping, sends the commit index to the followers that have not applied
 * `catch_up_seq` yet. Sets `catch_up_seq` to 0 if there are none. Followers that are unreachable,
 * lagging or out of disk space do not count. Threads: the commit thread. */
void ary_cluster_advance_catch_up(struct ary_cluster *cluster);

/* Sets OUT to a copy of the Raft state, as the commit thread last published it. */
void ary_cluster_view(struct ary_cluster *cluster, struct ary_view *out);

/* On the leader, periodically sends the match index of each member to all peers. Threads: the
 * commit thread. */
void ary_cluster_broadcast_progress(struct ary_cluster *cluster, uint64_t now_ms);

/* Handles BODY, a PROGRESS frame from peer FROM: the leader's report of each member's match index.
 * Returns false if BODY is invalid. */
bool ary_cluster_handle_progress(struct ary_cluster *cluster, size_t from, struct ary_bytes body);

/* Tells all peers how much of a store this node has copied. */
void ary_cluster_broadcast_copy_progress(struct ary_cluster *cluster,
					 struct ary_copy_progress progress);

/* Handles BODY, a COPY_PROGRESS frame from peer FROM. Returns false if BODY is invalid. */
bool ary_cluster_handle_copy_progress(struct ary_cluster *cluster, size_t from,
				      struct ary_bytes body);

/* Raises the store's replicated seq to the lowest match index of all members. A follower takes them
 * from the leader's progress report. The seq stays while a match index is unknown, as that of a new
 * member is during its snapshot install. Threads: the commit thread. */
void ary_cluster_advance_replicated_seq(struct ary_cluster *cluster);

/* Periodically sets the store's awaited seq (store/raftlog/raft_log.h). Only the leader awaits
 * members, so the followers keep their history. Threads: the commit thread. */
void ary_cluster_update_awaited_seq(struct ary_cluster *cluster, uint64_t now_ms);

/* Sets ERR to NOT_LEADER, with a text that says why no write can be stored now. */
void ary_cluster_explain_unavailable(struct ary_cluster *cluster, struct ary_error *err);

/* On the leader: submits WRITE to the store. A membership change goes to `cluster->membership`
 * instead, and an update to ary_update_submit. */
void ary_cluster_submit(struct ary_cluster *cluster, struct ary_store *store,
			struct ary_write *write);

/* Takes INBOUND, and queues it for the commit thread. Drops it if the inbox is full or the store is
 * not open. */
void ary_cluster_enqueue(struct ary_cluster *cluster, struct ary_inbound_message *inbound);

/* Handles a frame from peer FROM. This is `on_frame` of struct ary_peers_handler. */
bool ary_cluster_handle_frame(void *context, size_t from, enum ary_frame_kind kind,
			      struct ary_frame_body *body);

/* Sends the Raft MESSAGE; this is `send` of struct ary_raft_driver. Threads: the commit thread. */
void ary_cluster_send(void *context, const struct ary_raft_message *message);

/* Sends the open group to each follower that was sent all earlier entries. libraft would wait for
 * the next heartbeat if that follower has once answered late. Threads: the commit thread. */
void ary_cluster_send_group(struct ary_cluster *cluster);

/* On the leader, these send the commit index at once: to the follower PEER, or to all followers.
 * Otherwise a follower would learn it only from the next AppendEntries, which may never come.
 * Threads: the commit thread. */
void ary_cluster_send_commit(struct ary_cluster *cluster, size_t peer);
void ary_cluster_broadcast_commit(struct ary_cluster *cluster);

/* Call the first after a group commit. The second then broadcasts the commit index, unless another
 * group follows soon, and returns when to call it again. Threads: the commit thread. */
void ary_cluster_plan_announcement(struct ary_cluster *cluster);
uint64_t ary_cluster_announce(struct ary_cluster *cluster, uint64_t now_ms);

/* Both handle RESULT, a follower's AppendEntries result. Call ary_cluster_note_result before Raft
 * receives RESULT. Call ary_cluster_send_more afterwards: it sends the entries that waited for room
 * in the pipeline, or InstallSnapshot if the follower has lost entries. Threads: the commit
 * thread. */
void ary_cluster_note_result(struct ary_cluster *cluster, const struct ary_raft_message *result);
void ary_cluster_send_more(struct ary_cluster *cluster, const struct ary_raft_message *result);

uint64_t ary_cluster_hash_peers(const struct ary_peers_options *peers);

/* Appends the body of this node's HELLO frame for peer TO to OUT. A callback of struct
 * ary_peers_handler. */
bool ary_cluster_put_hello(void *context, size_t to, struct ary_buf *out);

/* Both return the address that the sender has dialled; see struct ary_peers_handler. The second
 * takes the BODY of a COPY frame. */
struct ary_bytes ary_cluster_read_dialled(struct ary_bytes body, bool is_copy);
struct ary_bytes ary_cluster_read_copy_dialled(struct ary_bytes body);

/* Whether the unknown sender of a HELLO may become a peer; see struct ary_peers_handler. */
bool ary_cluster_admit_peer(void *context, struct ary_bytes body);

/* Handles the BODY of a HELLO from peer FROM. False: BODY is invalid, or the peer belongs to
 * another cluster. */
bool ary_cluster_handle_hello(struct ary_cluster *cluster, size_t from, struct ary_bytes body);

/* Publishes the Raft state in `view`. If the leader or the term has changed, resumes the requests
 * that wait for a leader. */
void ary_cluster_publish(struct ary_cluster *cluster);

/* Tries a leadership transfer to the reachable voter with the highest match index. Prefers voters
 * that are fit to lead. Threads: the commit thread. */
ARY_MUST_CHECK enum ary_status ary_cluster_yield_leadership(struct ary_cluster *cluster,
							    struct ary_error *err);

/* Avoids being the leader while this node is unfit, and another voter is not. A node is unfit if
 * its clock is wrong, or if it lacks room (room_policy.h). Transfers leadership, and lets other
 * nodes stand for election first. Threads: the commit thread. */
ARY_MUST_CHECK enum ary_status ary_cluster_yield_if_unfit(struct ary_cluster *cluster,
							  struct ary_error *err);

/* Call this when Raft or the store has failed with ERR. If that is a lack of disk space, makes this
 * node passive (passive.c), and returns OK. Threads of these four: the commit thread. */
ARY_MUST_CHECK enum ary_status ary_cluster_become_passive(struct ary_cluster *cluster,
							  struct ary_error *err);

/* Call this when Raft has started as a passive node, because of CAUSE. */
void ary_cluster_note_passive(struct ary_cluster *cluster, const struct ary_error *cause);

/* Whether a small file can be written now, as a trial shows. */
bool ary_cluster_can_write(struct ary_cluster *cluster);

/* Fails if the store is read-only, unless this node is passive because of that. Lets a passive node
 * take entries again when it has room. Due at `trial_ms`. */
ARY_MUST_CHECK enum ary_status ary_cluster_check_store(struct ary_cluster *cluster,
						       struct ary_error *err);

/* Snapshot install: replaces this node's store by a copy from peer FROM. After a failure the node
 * may have no store, and must copy again. If WANTS_LEADER is set and this node is already a member,
 * the copy fails unless FROM is the leader. Sets *HAS_ADVANCED_OUT to whether new bytes have
 * arrived. */
ARY_MUST_CHECK enum ary_status ary_cluster_copy_from(struct ary_cluster *cluster, size_t from,
						     bool wants_leader, bool *has_advanced_out,
						     struct ary_error *err);

/* Begins a snapshot install, because the leader of TERM can no longer send the entries that this
 * node lacks. Records in the file NODE that a copy is needed, and calls `options.must_reopen`. Does
 * nothing while the disk is too full for that file. Threads: the commit thread. */
ARY_MUST_CHECK enum ary_status ary_cluster_begin_copy(struct ary_cluster *cluster, uint64_t term,
						      struct ary_error *err);

/* Counts that compaction at another node has outdated this node's copy, or a part of it. */
void ary_cluster_note_outdated_copy(struct ary_cluster *cluster);

/* This is `store_vote` of struct ary_raft_driver. Sets `vote`, even if it cannot be stored.
 * Threads: the commit thread. */
ARY_MUST_CHECK enum ary_status ary_cluster_store_vote(void *context, uint64_t term, uint64_t vote,
						      struct ary_error *err);

/* Opens the folder of the segments into *LOGS_OUT. If LOCK_OUT is not NULL, also locks the store,
 * and returns the lock file there. The caller closes the folder and the lock file, also after a
 * failure. */
ARY_MUST_CHECK enum ary_status ary_cluster_open_logs(struct ary_cluster *cluster,
						     struct ary_dir **logs_out,
						     struct ary_file **lock_out,
						     struct ary_error *err);

/* Checks that the file NODE still has this node's id; INVALID if not. Before this process got the
 * store's lock, `cluster recover` may have changed the id, or an operator may have emptied a
 * member's directory. Threads: the thread that holds the store's lock. */
ARY_MUST_CHECK enum ary_status ary_cluster_check_node(struct ary_cluster *cluster,
						      struct ary_error *err);

/* Call this when STORE is open. If this node has just bootstrapped a cluster with STORE, writes the
 * cluster's id to the file NODE. */
ARY_MUST_CHECK enum ary_status ary_cluster_bootstrap(struct ary_cluster *cluster,
						     struct ary_store *store,
						     struct ary_error *err);

/* Durably replaces this node's identity (its id, cluster and flags) by *NODE. */
ARY_MUST_CHECK enum ary_status ary_cluster_set_node(struct ary_cluster *cluster,
						    const struct ary_node *node,
						    struct ary_error *err);

/* Snapshot install, sender's side: sends the segment files on LINK to the peer whose request is
 * BODY. This is `serve_copy` of struct ary_peers_handler. */
void ary_cluster_serve_copy(void *context, struct ary_link *link, struct ary_bytes body);

/* Sets `has_data`: whether this node's directory already has segments with data. */
ARY_MUST_CHECK enum ary_status ary_cluster_detect_data(struct ary_cluster *cluster,
						       struct ary_error *err);

/* Checks that MEMBERS lists this node under the address at which it runs, because members find each
 * other by address. INVALID if MEMBERS has another address for it. */
ARY_MUST_CHECK enum ary_status ary_cluster_check_members(const struct ary_cluster *cluster,
							 const struct ary_members *members,
							 struct ary_error *err);

/* The callbacks through which the store replicates its writes; see store/core/replicator.h. */
extern const struct ary_replicator ary_cluster_replicator;

#endif
