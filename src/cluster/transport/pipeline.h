/* SPDX-License-Identifier: MIT */
/* Flow control for the entries that a leader sends to one follower.
 *
 * libraft wants to resend all that a follower lacks whenever the follower has not answered within a
 * heartbeat. But a TCP connection loses nothing as long as it lasts. So each entry is sent once,
 * and again only if its connection broke or the follower rejected it.
 *
 * A pipeline begins with a *probe*, an empty AppendEntries. So no entries go to a follower that
 * would drop them, because it is still starting or its log ends elsewhere.
 *
 * Threads: one. */
#ifndef ARY_CLUSTER_TRANSPORT_PIPELINE_H
#define ARY_CLUSTER_TRANSPORT_PIPELINE_H

#include "cluster/raft/raft.h"

/* With this many bytes in flight, further entries wait for an acknowledgement. */
enum { ARY_INFLIGHT_BYTES_MAX = 8 << 20 };

/* The most AppendEntries sends that may be in flight to one follower. A follower that falls behind
 * gets larger messages, not more. */
enum { ARY_INFLIGHT_MAX = 32 };

/* The leader's pipeline of AppendEntries to one follower. */
struct ary_pipeline {
	struct ary_raft_message
		/* The latest non-empty AppendEntries that libraft wanted to send. The pipeline
		 * sends the entries up to the last one of this message. */
		wanted;
	/* The connection to the follower on which the entries were sent, as ary_peers_connection
	 * numbers it. 0: the pipeline is idle. */
	uint64_t connection;
	uint64_t begun_ms;
	uint64_t first;	    /* the seq before the first entry that was sent */
	uint64_t last;	    /* the seq of the last entry that was sent */
	uint64_t last_term; /* the term of entry `last` */
	bool is_rejected;   /* the follower has rejected an AppendEntries */
	bool is_probing;    /* entries wait until the follower confirms the entry `first` */
	/* How often entries were sent in vain since the follower last acknowledged any: */
	uint64_t rejections; /* because it has dropped them */
	uint64_t breaks;     /* because the connection broke */
	/* The sends that the follower has not acknowledged yet, oldest first: */
	struct {
		uint64_t last; /* seq of the last entry in this send */
		uint64_t bytes;
		uint64_t memory_bytes; /* `bytes`, without those that are streamed from the log */
	} inflight[ARY_INFLIGHT_MAX];
	size_t count;
	/* The sums over `inflight`: */
	uint64_t bytes;
	uint64_t memory_bytes;
};

/* Takes MESSAGE, an AppendEntries that libraft wants to send on CONNECTION. PIPELINE begins again
 * if MESSAGE does not continue it, or if the follower has rejected it. A follower that keeps
 * dropping entries, as with a full disk, gets one message of them per BACKOFF_MS. */
void ary_pipeline_want(struct ary_pipeline *pipeline, const struct ary_raft_message *message,
		       uint64_t connection, uint64_t now_ms, uint64_t backoff_ms);

/* Whether more entries may be sent, if those in flight may hold MEMORY_BYTES_MAX. */
bool ary_pipeline_has_room(const struct ary_pipeline *pipeline, uint64_t memory_bytes_max);

/* Notes that the entries up to LAST, which has LAST_TERM, were sent: MEMORY_BYTES from memory, and
 * LOG_BYTES from the log. */
void ary_pipeline_add(struct ary_pipeline *pipeline, uint64_t last, uint64_t last_term,
		      uint64_t memory_bytes, uint64_t log_bytes);

/* Handles RESULT, an AppendEntries result of the pipeline's term. PIPELINE becomes idle if RESULT
 * acknowledges entries that were not sent. */
void ary_pipeline_note_result(struct ary_pipeline *pipeline, const struct ary_raft_message *result);

/* Whether entries are in flight that the follower is expected to store. */
bool ary_pipeline_is_sending(const struct ary_pipeline *pipeline);

/* Whether the connection keeps breaking under the entries. The follower then gets no probes, and
 * must get no pings. They would keep a leader in office that cannot replicate. */
bool ary_pipeline_is_stuck(const struct ary_pipeline *pipeline);

#endif
