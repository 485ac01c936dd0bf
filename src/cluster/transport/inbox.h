/* SPDX-License-Identifier: MIT */
/* The queue of received Raft messages that wait for the commit thread. Consecutive AppendEntries
 * are coalesced, so that one write and one sync serve all that have arrived in the meantime.
 *
 * Backpressure: with a memory cap, a receiver waits for room before it reads entries from its
 * socket. Entries fit if they stay within half of the cap, or if they are alone.
 *
 * Threads: any may put, one takes. Limits: 64 MiB of entries; further messages are dropped, as on a
 * broken connection. */
#ifndef ARY_CLUSTER_TRANSPORT_INBOX_H
#define ARY_CLUSTER_TRANSPORT_INBOX_H

#include <sys/queue.h>

#include "base/bytes.h"
#include "cluster/raft/raft.h"
#include "env/thread.h"

struct ary_inbound_message {
	STAILQ_ENTRY(ary_inbound_message) link;
	size_t from; /* the peer */
	struct ary_raft_message message;
	struct ary_buf lines; /* the Raft entries of the message, as lines of the log */
	struct ary_buf terms; /* the term of each entry, as uint64_t */
	/* the members in the message's Raft configuration entry; owned. NULL: it has no such
	 * entry */
	struct ary_members *members;
	/* not sent by a peer: read_index.c made this heartbeat, to tell the commit thread a new
	 * commit index */
	bool is_commit_hint;
};

struct ary_inbox {
	struct ary_mutex lock;
	STAILQ_HEAD(ary_inbound_message_list, ary_inbound_message) messages;
	struct ary_cond has_finished;
	size_t count;	 /* of `messages` */
	uint64_t bytes;	 /* of the entries in `messages`, and in the message that is taken */
	bool is_stalled; /* a wait for room has timed out, and no message was finished since */
};

void ary_inbox_init(struct ary_inbox *inbox);
void ary_inbox_release(struct ary_inbox *inbox);

/* Waits until BYTES of entries fit. False: no message was finished for TIMEOUT_MS. Later waits then
 * fail at once, until one is finished. */
ARY_MUST_CHECK bool ary_inbox_wait_for_room(struct ary_inbox *inbox, uint64_t bytes,
					    uint64_t timeout_ms);

/* Queues INBOUND, and takes it. False: the inbox is full, and the caller still owns INBOUND. */
ARY_MUST_CHECK bool ary_inbox_put(struct ary_inbox *inbox, struct ary_inbound_message *inbound);

/* Removes and returns the first message, coalesced with as many following messages as possible. The
 * caller must finish it, or put it back. Returns NULL if the inbox is empty. */
struct ary_inbound_message *ary_inbox_take(struct ary_inbox *inbox);

/* Frees INBOUND, which was taken from INBOX, and so makes room. */
void ary_inbox_finish(struct ary_inbox *inbox, struct ary_inbound_message *inbound);

/* Puts INBOUND back at the head of the queue, and takes ownership of it. */
void ary_inbox_put_back(struct ary_inbox *inbox, struct ary_inbound_message *inbound);

void ary_inbound_message_free(struct ary_inbound_message *inbound);

/* Merges NEXT into the earlier MESSAGE, if both can be handled as one AppendEntries, and returns
 * whether it did. The entries of NEXT then follow those of MESSAGE. */
bool ary_inbox_coalesce(struct ary_raft_message *message, const struct ary_raft_message *next);

#endif
